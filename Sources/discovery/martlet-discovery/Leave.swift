import ArgumentParser
import Daemon
import EventLoop

/// Stands between the order to stop a unit and its end: see services/martlet-drain@.service.
struct Leave: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Keep new callers away from a unit, and wait until it may be stopped.",
        discussion: """
            It ends when nobody is connected to the unit's services any more, or when the time is \
            over that its 'Drain=' gives. Units that offer services have a companion, \
            martlet-drain@UNIT, which does this when they are stopped.
            """)

    @Argument(help: "As systemd calls it, or as it was registered.")
    var unit: String

    @Option(help: ArgumentHelp("Where the daemon hears programs.", valueName: "path"))
    var to = Options.socket

    /// Without the daemon nobody can be sent elsewhere: that keeps no unit from being stopped.
    func run() throws {
        let log = Log(program: "martlet-discovery", level: .info)
        let loop = Loop()
        var stream: EventLoop.Stream?
        Connect.start(on: loop, to: .unix(to)) { [unit] outcome in
            switch outcome {
            case .failure(let failure):
                log.warning("callers of '\(unit)' are not sent elsewhere: \(failure)")
                loop.stop()
            case .success(let found):
                stream = found
                found.onRead = {
                    loop.stop()
                    return $0.count
                }
                found.onEnd = { _ in loop.stop() }
                found.resumeReading()
                let request = "PUT /units/\(unit)/leave HTTP/1.1\r\nHost: localhost\r\n"
                found.send { $0 += Array((request + "Content-Length: 0\r\n\r\n").utf8) }
            }
        }
        withExtendedLifetime(stream) { loop.run() }
    }
}
