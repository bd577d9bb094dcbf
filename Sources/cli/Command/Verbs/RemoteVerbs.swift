package import ArgumentParser
internal import Base
internal import Client
internal import EventLoop
internal import Fleet
internal import Tickets
internal import UnitFiles
internal import Wire

package struct UnitJournalVerb: Verb {
    package static let examples = [
        Example("What it said last", "martlet unit journal web.service"),
        Example("Go on, wherever it goes", "martlet unit journal -f web.service"),
        Example("All instances of a template", "martlet unit journal --lines 100 worker@.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "journal", "Show what a unit says, wherever it runs.",
            more: """
                With --follow it goes on until Ctrl-C, also when the unit moves to another machine. --json gives \
                one object for each entry, with the journal's own fields.
                """)
    }
    @Argument(help: "Its name, or that of a template.") package var unit: String
    @Flag(name: .shortAndLong, help: "Go on with what it says from now on.") package var follow =
        false
    @Option(name: [.customShort("n"), .long], help: "So many lines of what it said before.")
    package var lines: UInt32 = 10
    @Option(help: "What it said on this machine, also when it runs there no more.")
    package var machine: String?
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let book = try session.unitBook()
        let name = try session.known(unit, book)
        let paper = CallTicket(lines: lines, follow: follow, json: session.isJSON)
        let reader = try JournalReader(session, name, paper) { text in
            session.terminal.print(text)
            session.terminal.flush()
        }
        defer { reader.close() }
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        reader.look(at: book, on: machine)
        if reader.isDone, reader.failures.isEmpty, !follow {
            throw .failed(
                "\(Rendering.reason(name.description, book)). With --machine it is read where it was"
            )
        }
        func isOver() -> Bool {
            interrupt.came || !reader.failures.isEmpty || session.terminal.brokenBecause != nil
        }
        if follow {
            // What was lost is looked for again though nothing is heard.
            let pulse = Timer(on: session.loop) { _ in }
            pulse.start(every: .seconds(1))
            defer { pulse.close() }
            while !isOver() {
                _ = try session.watchUnits(for: .seconds(3_600)) { book in
                    reader.look(at: book, on: machine)
                    return isOver()
                }
            }
        } else {
            while !isOver(), !reader.isDone {
                _ = session.loop.run(for: .seconds(3_600)) { isOver() || reader.isDone }
            }
        }
        if let failure = reader.failures.first { throw .failed(failure) }
    }
}

package struct UnitExecVerb: Verb {
    package static let examples = [
        Example("A shell beside it", "martlet unit exec web.service"),
        Example("One command", "martlet unit exec web.service -- ls -l /var/lib/web"),
        Example("With a file as its input", "martlet unit exec db.service -- psql <dump.sql"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "exec", "Run a command beside a unit, where it runs.",
            more: """
                It runs in the unit's cgroup and namespaces, as its user, with its environment and no more rights \
                than it has; only a filter of system calls does not hold for it. Its exit code is handed on. On a \
                terminal it has one, too; there, Ctrl-] three times leaves a command that does not listen.
                """)
    }
    @Argument(help: "Its name.") package var unit: String
    @Option(help: "Where, if it runs on several machines.") package var machine: String?
    @Flag(name: .customLong("no-terminal"), help: "Pipes, though this is a terminal.")
    package var noTerminal = false
    @Argument(parsing: .postTerminator, help: "What to run, after '--'; a shell when left out.")
    package var command: [String] = []
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let book = try session.unitBook()
        let name = try session.known(unit, book)
        let running = book.kept(name.description).filter { $0.report?.active == "active" }
            .map(\.machine)
        guard let place = machine ?? running.first else {
            throw .failed("'\(name)' does not run now. Try 'martlet unit why \(name)'")
        }
        guard running.contains(place) else {
            throw .failed("'\(name)' does not run on '\(place)'. Try 'martlet unit status \(name)'")
        }
        guard machine != nil || running.count == 1 else {
            throw .misused(
                "'\(name)' runs on \(running.joined(separator: ", ")): say which with --machine")
        }
        let remote = try RemoteCommand(
            session, "run a command beside '\(name)'", on: place, book, wantsTerminal: !noTerminal)
        try remote.run(.exec(name), command)
    }
}

package struct MachineShellVerb: Verb {
    package static let examples = [
        Example("A shell", "martlet machine shell m1"),
        Example("One command", "martlet machine shell m1 -- df -h"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "shell", "Run a shell or a command on a machine, as root.",
            more: """
                It goes through the machine's martlet-scheduler, and needs no account there: who may is decided by \
                the store ('martlet store role grant ROLE --call shell'), which writes down who did. A scheduler \
                that runs a user's units runs it as that user. On a terminal, Ctrl-] three times leaves a command \
                that does not listen.
                """)
    }
    @Argument(help: "Its name.") package var machine: String
    @Flag(name: .customLong("no-terminal"), help: "Pipes, though this is a terminal.")
    package var noTerminal = false
    @Argument(parsing: .postTerminator, help: "What to run, after '--'; a shell when left out.")
    package var command: [String] = []
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let book = try session.unitBook(ofAll: true)
        let machine = try session.knownMachine(machine, book)
        let remote = try RemoteCommand(
            session, "run a command on '\(machine)'", on: machine, book, wantsTerminal: !noTerminal)
        try remote.run(.shell, command)
    }
}
