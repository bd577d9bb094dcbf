package import Base
package import ClusterModel
package import CommandBase
internal import EventLoop
package import Tickets
package import UnitFiles

/// Runs commands on a machine, as `martlet machine shell` does.
package struct MachineShell {
    package struct Exit {
        package let code: UInt32
        /// Its standard error as one line, without the program's name.
        package let message: String
    }

    package let machine: String
    package let view: ClusterView
    package let session: CommandContext

    package init(_ machine: String, _ view: ClusterView, _ session: CommandContext) {
        (self.machine, self.view, self.session) = (machine, view, session)
    }

    /// `receive` gets the standard output, and returns false to end the command. It may print
    /// nothing for as long as `silence`. `send` gives its input first, and no bytes at the end.
    package func run(
        _ arguments: [String], as purpose: Ticket.Purpose = .shell,
        silence: Instant.Span = .seconds(1_800), send: (() throws -> [UInt8])? = nil,
        receive: ([UInt8]) -> Bool
    ) throws(CommandError) -> Exit {
        let call = try ShellCall(arguments, purpose, on: self, silence: silence)
        if let send {
            while case let bytes = try CommandError.describing(send), !bytes.isEmpty,
                try call.write(bytes)
            {}
            try call.endInput()
        }
        while case let bytes = try call.read(), !bytes.isEmpty {
            guard receive(bytes) else { throw .failed("the transfer was stopped") }
        }
        return try call.exit()
    }

    /// Starts the container of a unit that waits for its client, and stops it after `body`.
    package func keepContainer(of unit: UnitName, during body: () throws(CommandError) -> Void)
        throws(CommandError)
    {
        let (limit, pause) = (Instant.Span.seconds(120), Instant.Span.milliseconds(200))
        let call = try ShellCall([], .container(unit, .attach), on: self, silence: limit)
        defer { withExtendedLifetime(call) {} }
        let deadline = session.loop.now + limit
        while true {
            if session.loop.run(for: pause, until: { call.hasEnded }) {
                try call.finish()
                throw .failed("the container of '\(unit)' has ended too early")
            }
            let probe = try run(["/"], as: .container(unit, .stat), silence: limit) { _ in true }
            guard probe.code != 0 else { return try body() }
            guard session.loop.now < deadline else {
                throw .failed("the container of '\(unit)' has not started: \(probe.message)")
            }
        }
    }
}
