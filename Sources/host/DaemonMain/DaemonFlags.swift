package import ArgumentParser
package import Daemon
package import EventLoop

/// The flags that every daemon has.
package struct DaemonFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Config file of 'key = value' lines. Keys are flag names; use 'yes' or 'no' for a "
                + "switch. Flags override it. Default: /etc/martlet/NAME.conf for martlet-NAME, if "
                + "it exists.", valueName: "file"))
    package var config: String?

    @Option(
        help: ArgumentHelp(
            "Address for GET /metrics and /health, or 'none'. Default: the daemon's own port on "
                + "127.0.0.1, if it is free.", valueName: "host:port"))
    var metricsAddress: String?

    @Option(
        help: ArgumentHelp(
            "Log level: error, warning, notice, info or debug. Default: info.",
            valueName: "level"))
    var logLevel: String?

    @Option(
        name: .customLong("generate-man-pages"),
        help: ArgumentHelp("Write the man page to this directory.", visibility: .hidden))
    var manPages: String?

    package init() {}

    func level() throws -> LogLevel { try LogLevel(flag: logLevel ?? "info") }

    func parsed() throws -> (level: LogLevel, metrics: MetricsAddress) {
        (try level(), try MetricsAddress(metricsAddress))
    }
}

extension LogLevel {
    /// From the value of `--log-level`.
    package init(flag word: String) throws {
        guard let level = LogLevel(word: word) else {
            throw ValidationError(
                "invalid --log-level '\(word)': use error, warning, notice, info or debug")
        }
        self = level
    }
}

extension Address {
    /// From the value of a flag; a wrong one is a usage error.
    package init(flag text: String, defaultPort: UInt16? = nil) throws {
        do throws(Address.Fault) {
            self = try Address(text, defaultPort: defaultPort)
        } catch {
            throw ValidationError("'\(text)': \(error)")
        }
    }
}

/// The value of `--metrics-address`.
package enum MetricsAddress: Equatable {
    /// The daemon's own port on the loopback, unless another program has it.
    case usual
    case given(Address)
    case none

    package init(_ text: String?) throws {
        switch text {
        case nil: self = .usual
        case "none": self = .none
        case let text?: self = .given(try Address(flag: text))
        }
    }

    /// Starts to listen. Only an address that was given must be free.
    package func open(
        on loop: Loop, defaultPort: UInt16?, _ log: Log,
        serve: @escaping MetricsServer.Handler
    ) throws(LoopFailure) -> MetricsServer? {
        switch (self, defaultPort) {
        case (.none, _), (.usual, nil): return nil
        case (.given(let address), _): return try MetricsServer(on: loop, address, serve: serve)
        case (.usual, let port?):
            do throws(LoopFailure) {
                return try MetricsServer(on: loop, .host("127.0.0.1", port: port), serve: serve)
            } catch {
                log.notice(
                    "not serving metrics: \(error.description). Set --metrics-address to a free address or 'none'"
                )
                return nil
            }
        }
    }
}
