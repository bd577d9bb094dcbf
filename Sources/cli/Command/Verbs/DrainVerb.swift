package import ArgumentParser
internal import Base
internal import EventLoop
internal import Fleet
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

package struct MachineDrainVerb: Verb {
    package static let examples = [
        Example("Before it is switched off", "martlet machine drain m1"),
        Example("What would go where, and what could not", "martlet machine drain m1 --dry-run"),
        Example("Empty in an hour, whatever happens", "martlet machine drain m1 --deadline 1h"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "drain", "Move what a machine runs elsewhere.",
            more: """
                Each unit runs elsewhere before it is stopped here; one that suits no other machine stays, unless \
                there is a deadline. Units that are to be everywhere stay, too. It waits until nothing is left to \
                move, for as long as --timeout says.
                """)
    }
    @Argument(help: "Its name.") package var machine: String
    @Flag(help: "Do not wait until it is empty.") package var noBlock = false
    @Flag(help: "Only say what would go where, and what could not.") package var dryRun = false
    @Option(
        help: ArgumentHelp(
            "Stop what has no other place after this time, as in '30m'.", valueName: "time"))
    package var deadline: String?
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let end = try deadline.map { text throws(Complaint) in
            guard let span = Quantity.span(text) else {
                throw .misused("'\(text)' is no time: write '30s', '10m' or '2h'")
            }
            return Loop.wallClock + span
        }
        let book = try session.unitBook(ofAll: true)
        let machine = try session.knownMachine(machine, book)
        if dryRun { return try rehearse(machine, book, session) }
        try session.mark([machine], "is to be emptied") {
            $0.cordoned = true
            $0.draining = true
            $0.deadline = end?.nanoseconds ?? 0
        }
        if noBlock { return }
        var shown = -1
        let span = session.reach.timeout?.span ?? Limits.drain
        let (after, isEmpty) = try session.watchUnits(for: span, ofAll: true) { book in
            let left = book.toMove(from: machine).count
            if left != shown { session.terminal.show(bar: "\(left) units are still to go") }
            shown = left
            return left == 0
        }
        guard !isEmpty else { return session.note("'\(machine)' is empty") }
        let left = after.toMove(from: machine)
        throw .failed(
            "'\(machine)' still runs \(left.joined(separator: ", ")): "
                + (left.compactMap { after.verdicts[$0] }.first ?? "it goes on"))
    }

    private func rehearse(
        _ machine: String, _ book: UnitBook, _ session: Session
    ) throws(Complaint) {
        guard let record = book.machines[machine] else {
            throw .failed("'\(machine)' is away: what it ran runs elsewhere, or waits")
        }
        let moves = book.placement().rehearse(
            emptying: Machine(record, book.marks[machine], name: machine), at: .zero)
        var table = Table(["unit", "goes to", "stays because"])
        var rows: [JSON] = []
        for move in moves {
            switch move {
            case .moves(let unit, let target):
                table.add([unit, target, "-"])
                rows.append(Rendering.object([("unit", .string(unit)), ("to", .string(target))]))
            case .stays(let unit, let reason):
                table.add([unit, "-", reason])
                rows.append(
                    Rendering.object([("unit", .string(unit)), ("because", .string(reason))]))
            }
        }
        session.print(
            .array(rows), or: moves.isEmpty ? "'\(machine)' has nothing to move" : table.text)
    }
}

extension UnitBook {
    /// The scheduler's rules, with what the store says of the cluster now.
    func placement() -> Placement {
        var placement = Placement(seed: 0)
        for name in machines.keys.sorted() {
            let machine = Machine(machines[name]!, marks[name], name: name)
            placement.set(machine: name, machine, at: .zero)
        }
        for text in places.keys.sorted() {
            guard let unit = try? UnitName(text) else { continue }
            for place in places[text]! {
                placement.set(unit, on: place.machine, place.assignment?.assigned)
                placement.heard(
                    unit, on: place.machine, place.report?.condition,
                    version: place.report?.version ?? 0)
            }
        }
        for text in wishes.keys.sorted() {
            guard let unit = try? UnitName(text) else { continue }
            var faults: [UnitFault] = []
            let demand = Demand(UnitFile(wishes[text]!.text), of: unit, &faults)
            // Which of a job's instances are to run, only its leader knows.
            guard faults.isEmpty, !demand.isJob else { continue }
            placement.set(unit: unit, wishes[text]!.wish(demand))
        }
        return placement
    }
}
