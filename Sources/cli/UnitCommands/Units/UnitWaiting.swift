internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import UnitFiles
internal import Wire

extension CommandContext {
    /// Waits until each goal is reached or has failed, and calls `report` for those reached.
    /// `UnitWait` decides when to give up.
    func wait(
        for goals: [UnitGoal], report: (UnitGoal, _ line: String, ClusterView) -> Void
    ) throws(CommandError) {
        guard !goals.isEmpty else { return }
        let (view, results) = try watch(goals)
        var failures: [String] = []
        for (goal, progress) in zip(goals, results) {
            switch progress {
            case .reached(let line): report(goal, line, view)
            case .failed(let message): failures.append(message)
            case .waiting(_, let next): failures.append("'\(next)' is not \(goal.kind) yet")
            }
        }
        guard !failures.isEmpty else { return }
        let advice =
            results.contains(where: \.isWaiting)
            ? ". Timed out, but the cluster keeps trying: see 'martlet unit status'" : ""
        throw .failed(failures.joined(separator: "; ") + advice)
    }

    /// Waits for units to be loaded or started, and prints where they are.
    func waitForArrival(_ goals: [UnitGoal]) throws(CommandError) {
        try wait(for: goals) { goal, line, view in
            print(Rendering.json(goal.name.description, view), or: TerminalText.escape(line))
        }
    }

    /// Waits for changes to existing units, unless `noBlock`, and prints the units.
    func finish(_ changes: [UnitChange], _ kind: UnitGoal.Kind, noBlock: Bool) throws(CommandError)
    {
        let names = changes.map(\.name.description)
        if !noBlock {
            try wait(for: changes.map { UnitGoal($0, kind) }) { goal, _, view in
                for remark in view.remarks(after: goal) { note(remark) }
            }
        }
        print(
            .array(names.map { .string($0) }),
            or: names.map { "\($0) \(noBlock ? "will be " : "")\(kind)" }.joined(separator: "\n"))
    }

    /// The last state of the cluster, and the goals' progress in it.
    private func watch(_ goals: [UnitGoal]) throws(CommandError) -> (
        ClusterView, [UnitGoal.Progress]
    ) {
        let scope = try scope(of: goals.map(\.name))
        var wait = UnitWait(goals, timeout: globalOptions.timeout?.span, at: loop.now)
        // A settle time ends without news from the store.
        let pulse = Timer(on: loop) { _ in }
        pulse.start(every: Limits.settleTick)
        defer { pulse.close() }
        var shown = ""
        // Each round reads the state again, so a stale copy cannot prolong the wait for ever.
        while true {
            let span = wait.deadline.since(loop.now)
            let (view, _) = try watchUnits(for: span, in: scope, withProgress: true) { view in
                wait.step(view, at: loop.now)
                if let bar = wait.summary, bar != shown {
                    terminal.show(bar: bar)
                    shown = bar
                }
                return wait.isOver(at: loop.now)
            }
            if wait.isOver(at: loop.now) || loop.isStopping { return (view, wait.results) }
        }
    }
}

extension UnitGoal.Progress {
    fileprivate var isWaiting: Bool { if case .waiting = self { true } else { false } }
}

extension ClusterView {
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
