package import Base
internal import Client
package import ClusterModel
package import CommandBase
internal import EventLoop
internal import Tickets
internal import UserOperations
internal import Wire

/// Runs commands on a machine, as `martlet machine shell` does.
package struct MachineShell {
    package struct Exit {
        package let code: UInt32
        /// Its standard error as one line, without the program's name.
        package let message: String
    }

    package let machine: String
    private let view: ClusterView
    package let session: CommandContext

    /// The bytes of a command's messages that are kept.
    private static let errorBytes = 4_096

    package init(_ machine: String, _ view: ClusterView, _ session: CommandContext) {
        (self.machine, self.view, self.session) = (machine, view, session)
    }

    /// `receive` gets the standard output, and returns false to end the command. It may print
    /// nothing for as long as `silence`.
    package func run(
        _ arguments: [String], silence: Instant.Span = .seconds(1_800), receive: ([UInt8]) -> Bool
    ) throws(CommandError) -> Exit {
        let address = try CommandError.mapping(view.agentAddress(of: machine))
        var (output, errors) = ([UInt8](), [UInt8]())
        var outcome: Result<UInt32, ClientFailure>?
        let call = TicketedCall(
            try session.client(), to: address, .shell, on: machine,
            CallTicket(arguments: arguments),
            onOutput: { part in
                output += part.output
                errors += part.errors.prefix(MachineShell.errorBytes - errors.count)
            }, then: { outcome = $0 })
        defer { call.cancel() }
        let silence = session.globalOptions.timeout?.span ?? silence
        while outcome == nil || !output.isEmpty {
            guard session.loop.run(for: silence, until: { outcome != nil || !output.isEmpty })
            else {
                throw .failed("'\(machine)' has not finished in time. Try a longer --timeout")
            }
            guard receive(exchange(&output, with: [])) else {
                throw .failed("the transfer was stopped")
            }
        }
        switch outcome! {
        case .success(let code): return Exit(code: code, message: Self.line(errors))
        case .failure(let failure):
            throw CommandError(
                .agent("run a command on '\(machine)'", on: machine, address, failure), session)
        }
    }

    private static func line(_ errors: [UInt8]) -> String {
        String(decoding: errors, as: UTF8.self).split(separator: "\n")
            .map { String($0.trimmingPrefix("martlet: ")).printable }.joined(separator: "; ")
    }
}
