internal import Base
internal import ClusterQueries
internal import CommandBase
internal import Fleet
internal import UnitFiles
internal import Wire

extension CommandContext {
    /// Waits until each goal is reached or has failed, and calls `report` for those reached.
    /// Without `--timeout`, it gives up only when nothing has progressed for a while.
    func wait(
        for goals: [UnitGoal], report: (UnitGoal, _ line: String, SchedulerState) -> Void
    ) throws(CommandError) {
        guard let patience = goals.map(\.patience).max() else { return }
        var (book, results) = try watch(goals, for: globalOptions.timeout?.span ?? patience)
        var before = results.first
        while globalOptions.timeout == nil, results.last != before,
            results.last.contains(where: \.isWaiting)
        {
            before = results.last
            (book, results) = try watch(goals, for: patience)
        }
        var failures: [String] = []
        for (goal, progress) in zip(goals, results.last) {
            switch progress {
            case .reached(let line): report(goal, line, book)
            case .failed(let message): failures.append(message)
            case .waiting(_, let next): failures.append("'\(next)' is not \(goal.kind) yet")
            }
        }
        guard !failures.isEmpty else { return }
        let advice =
            results.last.contains(where: \.isWaiting)
            ? ". Timed out, but the cluster keeps trying: see 'martlet unit status'" : ""
        throw .failed(failures.joined(separator: "; ") + advice)
    }

    /// Waits for units to be loaded or started, and prints where they are.
    func waitForArrival(_ goals: [UnitGoal]) throws(CommandError) {
        try wait(for: goals) { goal, line, book in
            print(Rendering.json(goal.name.description, book), or: TerminalText.escape(line))
        }
    }

    /// Waits for changes to existing units, unless `noBlock`, and prints the units.
    func finish(_ changes: [UnitChange], _ kind: UnitGoal.Kind, noBlock: Bool) throws(CommandError)
    {
        let names = changes.map(\.name.description)
        if !noBlock {
            try wait(for: changes.map { UnitGoal($0, kind) }) { goal, _, book in
                for remark in book.remarks(after: goal) { note(remark) }
            }
        }
        print(
            .array(names.map { .string($0) }),
            or: names.map { "\($0) \(noBlock ? "will be " : "")\(kind)" }.joined(separator: "\n"))
    }

    /// The goals' progress at the start and at the end of one period of watching.
    private func watch(_ goals: [UnitGoal], for span: Instant.Span) throws(CommandError) -> (
        SchedulerState, (first: [UnitGoal.Progress], last: [UnitGoal.Progress])
    ) {
        var first: [UnitGoal.Progress]?
        var last = goals.map { UnitGoal.Progress.waiting(done: 0, next: $0.name.description) }
        var shown = ""
        let scope = try scope(of: goals.map(\.name))
        let (book, _) = try watchUnits(for: span, in: scope, withProgress: true) { book in
            for index in goals.indices where last[index].isWaiting {
                last[index] = goals[index].progress(in: book)
            }
            first = first ?? last
            guard case .waiting(_, let next)? = last.first(where: \.isWaiting) else { return true }
            let done = last.count { !$0.isWaiting }
            let bar = "\(done) of \(goals.count) \(goals[0].kind); waiting for \(next)"
            if bar != shown { terminal.show(bar: bar) }
            shown = bar
            return false
        }
        return (book, (first ?? last, last))
    }
}

extension UnitGoal.Progress {
    fileprivate var isWaiting: Bool { if case .waiting = self { true } else { false } }
}

extension SchedulerState {
    /// What a command has not reached, although its goal is met.
    fileprivate func remarks(after goal: UnitGoal) -> [String] {
        var remarks: [String] = []
        let named = desiredStates.keys.filter {
            desiredStates[$0]?.target == .launched && (try? UnitName($0))?.template == goal.name
        }
        if !named.isEmpty {
            remarks.append(
                "instances that were started by name are not affected: "
                    + Formatting.names(named.sorted()))
        }
        let places = placedUnits(of: goal.name).flatMap { locations[$0] ?? [] }
        let offline = Set(places.map(\.machine)).filter { machines[$0] == nil }
        if !offline.isEmpty {
            remarks.append(
                "'\(goal.name)' may keep running on \(Formatting.names(offline.sorted())) while "
                    + "offline")
        }
        return remarks
    }
}
