internal import Base
package import ClusterModel
package import CommandBase
internal import EventLoop
internal import Tickets
package import UnitFiles
internal import UserOperations
internal import Wire

/// Prints the logs of units, from the machines that run them.
package struct JournalPrinter {
    private let ticket: CallTicket
    private let session: CommandContext

    /// `since` is in seconds since 1970.
    package init(lines: UInt32, follow: Bool, since: UInt64 = 0, _ session: CommandContext) {
        if lines > Tickets.Limits.lines {
            session.note("showing at most \(Tickets.Limits.lines) lines from each machine")
        }
        ticket = CallTicket(
            lines: lines, follow: follow, sinceUs: since * 1_000_000, json: session.isJSON)
        self.session = session
    }

    /// Returns false if no machine has any of the units, and they are not followed.
    package func print(
        _ names: [UnitName], _ view: ClusterView, in namespace: String?, on machine: String? = nil
    ) throws(CommandError) -> Bool {
        let caller = try OperationRunner(session).caller()
        let readers = names.map { JournalReader(caller, $0, ticket, onLine: write) }
        defer { for reader in readers { reader.close() } }
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        for reader in readers { reader.connect(at: view, on: machine) }
        let isDone = { !ticket.follow && readers.allSatisfy(\.isDone) }
        if isDone(), readers.allSatisfy(\.failures.isEmpty) { return false }
        // A machine that cannot be asked does not hide the logs of the others.
        func isOver() -> Bool {
            interrupt.came || session.terminal.writeError != nil || isDone()
                || ticket.follow && readers.allSatisfy { !$0.failures.isEmpty }
        }
        for reader in readers where ticket.follow {
            reader.follow(in: namespace, on: machine)
            guard readers.count > 1 else { continue }
            reader.onFailure = { [session] in session.note(CommandError($0, session).message) }
            reader.failures.forEach(reader.onFailure)
        }
        while !isOver() { _ = session.loop.run(for: .seconds(3_600), until: isOver) }
        if let failure = readers.flatMap(\.failures).first { throw CommandError(failure, session) }
        return true
    }

    private func write(_ text: [UInt8]) {
        session.terminal.print(
            session.isJSON ? text : Array(TerminalText.escape(text, keepingLayout: true).utf8))
        session.terminal.flush()
    }
}
