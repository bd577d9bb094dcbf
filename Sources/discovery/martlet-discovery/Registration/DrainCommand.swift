import ArgumentParser
import Daemon
import DiscoveryConfig
import EventLoop

/// Drains a unit before systemd stops it: see services/martlet-drain@.service.
struct Drain: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Stop routing new connections to a unit, and wait until it can be stopped.",
        discussion: """
            Exits when the unit's services have no connections left, or when their Drain= timeout \
            expires. martlet-drain@UNIT runs this command when a unit with services is stopped. \
            To drain a unit that keeps running, use 'martlet service drain'.
            """)

    @Argument(help: "The systemd unit, or the name under which it was registered.")
    var unit: String

    @Option(
        help: ArgumentHelp(
            "The daemon's --socket. Default: \(Options.socket).", valueName: "path"))
    var daemonSocket: String?

    @Option(help: ArgumentHelp("An alias of --daemon-socket.", visibility: .private))
    var to: String?

    /// Succeeds even if the daemon is unreachable, so that it never prevents a unit from stopping.
    func run() throws {
        let log = Log(program: "martlet-discovery", level: .info)
        let loop = Loop()
        var stream: EventLoop.Stream?
        Connect.start(on: loop, to: .unix(daemonSocket ?? to ?? Options.socket)) { [unit] outcome in
            switch outcome {
            case .failure(let failure):
                log.warning("cannot drain '\(unit)': \(failure)")
                loop.stop()
            case .success(let found):
                stream = found
                found.onRead = {
                    loop.stop()
                    return $0.count
                }
                found.onEnd = { _ in loop.stop() }
                found.resumeReading()
                // During an upgrade the running daemon may not know /pre-stop yet.
                let request = "PUT /units/\(unit)/leave HTTP/1.1\r\nHost: localhost\r\n"
                found.send { $0 += Array((request + "Content-Length: 0\r\n\r\n").utf8) }
            }
        }
        withExtendedLifetime(stream) { loop.run() }
    }
}

/// The hidden alias "leave" of the drain subcommand.
struct DrainAlias: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave", abstract: "An alias of 'drain'.", shouldDisplay: false)

    @OptionGroup var drain: Drain

    func run() throws { try drain.run() }
}
