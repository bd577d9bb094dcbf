internal import Base
internal import YAML

/// A daemon that has a section of its own under `martlet`.
package enum ConfiguredDaemon: String, CaseIterable, Sendable {
    case scheduler, discovery, update

    /// The keys of its config file that a cloud-config may set. Any other is ignored with a warning,
    /// so that it cannot keep the daemon from starting. The daemon's own parser checks the values.
    package var keys: [String] {
        let own =
            switch self {
            case .scheduler:
                "label cpu memory listen fleet-socket fleet-group no-units rebalance"
            case .discovery:
                "listen dns-listen dns-domain dns-upstream skydns-domain advertise anonymous address "
                    + "zone registrator skydns route no-label-routes kernel-routes registry"
            case .update:
                "listen boot-deadline health-check health-unit server group app-id source "
                    + "check-interval strategy window time-zone drain-timeout download-rate "
                    + "download-timeout proxy source-ca-file"
            }
        return own.split(separator: " ").map(String.init) + ["metrics-address", "log-level"]
    }

    package var configPath: String { "/etc/martlet/\(rawValue).conf" }
    package var unit: String { "martlet-\(rawValue).service" }
}

/// The lines of a daemon's config file.
struct DaemonSettings {
    static let header = "# Written by martlet-provision from the cloud-config."

    var values: [(key: String, value: String, line: Int)] = []
    var line: Int

    static func line(_ key: String, _ value: String) -> String {
        guard value.contains("#") || value.hasPrefix("\"") else { return "\(key) = \(value)" }
        return "\(key) = \"\(value.replacing("\\", with: "\\\\").replacing("\"", with: "\\\""))\""
    }
}

/// Reads `martlet.scheduler`, `martlet.discovery` and `martlet.update`.
extension Reader {
    /// Replaces what an earlier section has set under this key.
    mutating func set(_ key: String, of daemon: ConfiguredDaemon, to values: [String], line: Int) {
        set(key, of: daemon, toLocated: values.map { ($0, line) }, line: line)
    }

    private mutating func set(
        _ key: String, of daemon: ConfiguredDaemon, toLocated values: [(String, line: Int)],
        line: Int
    ) {
        guard !values.isEmpty else { return }
        var settings = daemonSettings[daemon] ?? DaemonSettings(line: line)
        settings.values =
            settings.values.filter { $0.key != key } + values.map { (key, $0.0, $0.line) }
        daemonSettings[daemon] = settings
    }

    mutating func readDaemons(_ martlet: [String: YAML]) {
        for daemon in ConfiguredDaemon.allCases {
            let keys = daemon.keys + (daemon == .scheduler ? ["labels"] : [])
            let values = section(martlet[daemon.rawValue], "martlet.\(daemon)", keys: keys)
            for key in keys {
                guard let value = values[key] else { continue }
                let name = key == "labels" ? "label" : key
                set(name, of: daemon, toLocated: settingValues(value, name), line: value.line)
            }
            guard let settings = daemonSettings[daemon] else { continue }
            // A URL may hold a password. Only martlet-update, which runs as root, takes URLs.
            let hasURL = settings.values.contains { $0.value.contains("://") }
            generate(
                daemon.configPath,
                [DaemonSettings.header]
                    + settings.values.map { DaemonSettings.line($0.key, $0.value) },
                mode: hasURL && daemon == .update ? 0o600 : 0o644, line: settings.line,
                daemon: daemon.unit, contentLines: [settings.line] + settings.values.map(\.line))
        }
    }

    /// A value, a list of values, or a mapping, which yields `name=value`.
    private mutating func settingValues(_ value: YAML, _ key: String) -> [(String, line: Int)] {
        let pairs = value.entries?.map { entry in
            scalar(entry.value, key).map {
                YAML(.scalar("\(entry.key)=\($0)", isPlain: false), line: entry.line)
            }
        }
        let items =
            pairs?.compactMap { $0 } ?? (value.items == nil ? [value] : limitedList(value, key))
        let isSwitch = key.hasPrefix("no-") || ["rebalance", "kernel-routes"].contains(key)
        return items.compactMap { item in
            guard !isSwitch else { return flag(item, key).map { ($0 ? "yes" : "no", item.line) } }
            return (key == "proxy" ? daemonProxy(item) : oneLine(item, key)).map {
                ($0, item.line)
            }
        }
    }
}
