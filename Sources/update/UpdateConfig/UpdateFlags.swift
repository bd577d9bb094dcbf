internal import ArgumentParser
internal import Base
internal import ClusterModel
internal import Omaha
internal import UpdateEngine

/// The settings of automatic updates.
struct UpdateFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The URL of an Omaha server, such as 'http://10.0.0.1:2388/v1/update'.",
            valueName: "url"))
    var server: String?

    @Option(help: ArgumentHelp("This machine's group on that server.", valueName: "name"))
    var group = "stable"

    @Option(help: ArgumentHelp("The application on that server.", valueName: "id"))
    var appID = Omaha.martletID

    @Option(
        help: ArgumentHelp(
            "Instead of a server: the URL or absolute path of a release bundle, which is replaced when there is a new release.",
            valueName: "url"))
    var source: String?

    @Option(
        help: ArgumentHelp(
            "The time between checks of the server or source (default: 45m), or of Debian's archive "
                + "for patches (default: 24h).", valueName: "time"))
    var checkInterval: String?

    @Option(
        help: ArgumentHelp(
            "What follows an automatic download: 'cluster' (also 'etcd-lock') has the cluster roll the release out, 'reboot' installs it and reboots without a rollout, and 'off' installs it and leaves the reboot to you.",
            valueName: "name"))
    var strategy = "cluster"

    @Option(
        help: ArgumentHelp(
            "Reboot only in this window: optional days, start and length, as in 'Sat,Sun 02:00 3h' or 'Mon-Fri 23:00 1h30m'. May be repeated.",
            valueName: "window"))
    var window: [String] = []

    @Option(
        help: ArgumentHelp(
            "The time zone of the windows, such as 'Europe/Berlin'. Default: the machine's.",
            valueName: "zone"))
    var timeZone: String?

    @Option(
        help: ArgumentHelp(
            "Reboot after draining for this long, even if some units cannot move. Default: wait for them.",
            valueName: "time"))
    var drainTimeout: String?

    @Option(
        help: ArgumentHelp(
            "The most bytes per second for a download, as in '2MiB'; at least 16KiB. Default: no limit.",
            valueName: "size"))
    var downloadRate: String?

    @Option(
        help: ArgumentHelp(
            "How long a server may take to accept a connection, or stay silent.", valueName: "time")
    )
    var downloadTimeout = "30s"

    @Option(
        help: ArgumentHelp(
            "The proxy for the server or source. Default: that of http_proxy or https_proxy; no_proxy applies to both.",
            valueName: "url"))
    var proxy: String?

    @Option(
        help: ArgumentHelp(
            "The CA certificates (PEM) of the server or source. Default: the system's.",
            valueName: "file"))
    var sourceCaFile: String?

    static func span(_ text: String, _ flag: String) throws -> Instant.Span {
        guard let span = Quantity.span(text), span.nanoseconds > 0, span <= Limits.longestSetting
        else {
            throw ValidationError(
                "--\(flag) '\(text)': use a duration such as '5m', of 30 days at most")
        }
        return span
    }

    func policy() throws -> UpdatePolicy {
        var policy = UpdatePolicy()
        let name = strategy.lowercased()
        guard let strategy = UpdatePolicy.Strategy(rawValue: name == "etcd-lock" ? "cluster" : name)
        else {
            throw ValidationError("--strategy '\(strategy)': use 'cluster', 'reboot' or 'off'")
        }
        (policy.strategy, policy.hasSource) = (strategy, server != nil || source != nil)
        if let checkInterval {
            policy.checkInterval = try Self.span(checkInterval, "check-interval")
            policy.patchInterval = policy.checkInterval
        }
        policy.drainSeconds =
            try drainTimeout.map { try Self.span($0, "drain-timeout").wholeSeconds } ?? 0
        policy.windows = try window.map {
            guard let window = MaintenanceWindow($0) else {
                throw ValidationError(
                    "--window '\($0)': use days, a start and a length, as in 'Mon-Fri 23:00 1h30m'")
            }
            return window
        }
        return policy
    }

    func rate() throws -> Int? {
        try downloadRate.map {
            guard let rate = Quantity.bytes($0), rate >= Limits.lowestRate else {
                throw ValidationError(
                    "--download-rate '\($0)': use a size such as '2MiB', of at least 16KiB")
            }
            return rate
        }
    }

    /// The errors do not repeat the URL, which may hold a password.
    func releaseSource() throws -> UpdateConfig.Source? {
        let isHTTP = { (url: String) in url.hasPrefix("http://") || url.hasPrefix("https://") }
        switch (server, source) {
        case (nil, nil): return nil
        case (_?, _?): throw ValidationError("--server and --source cannot both be set")
        case (let url?, nil):
            guard isHTTP(url) else {
                throw ValidationError("--server: use an http or https URL")
            }
            return UpdateConfig.Source(kind: .omaha(appID: appID, group: group), url: url)
        case (nil, let text?):
            let url = text.hasPrefix("/") ? "file://" + Escape.path(Array(text.utf8)) : text
            guard isHTTP(url) || url.hasPrefix("file:///") else {
                throw ValidationError(
                    "--source: use an http or https URL, or an absolute path")
            }
            return UpdateConfig.Source(kind: .bundle, url: url)
        }
    }
}
