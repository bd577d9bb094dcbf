internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Plans
internal import UnitFiles
internal import Wire

extension CommandContext {
    /// Waits until each goal is reached or has failed, and calls `report` for those reached.
    /// `UnitWait` decides when to give up.
    func wait(
        for goals: [UnitGoal], report: (UnitGoal, _ line: String, ClusterView) -> Void
    ) throws(CommandError) {
        guard !goals.isEmpty else { return }
        let (view, wait) = try watch(goals)
        for (goal, line) in wait.reached { report(goal, line, view) }
        if let failure = wait.failure { throw .failed(failure) }
    }

    /// Waits for units to be loaded or started, and prints where they are.
    func waitForArrival(_ goals: [UnitGoal]) throws(CommandError) {
        try wait(for: goals) { goal, line, view in
            print(UnitRenderer(view).json(goal.name.description), or: TerminalText.escape(line))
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

    /// The last state of the cluster, and the wait that has ended in it.
    private func watch(_ goals: [UnitGoal]) throws(CommandError) -> (ClusterView, UnitWait) {
        let scope = try scope(of: goals.map(\.name))
        var wait = UnitWait(goals, timeout: globalOptions.timeout?.span, at: loop.now)
        // A settle time ends without news from the store.
        let pulse = Timer(on: loop) { _ in }
        pulse.start(every: Limits.settleTick)
        defer { pulse.close() }
        let display = WaitDisplay(self)
        // Each round reads the state again, so a stale copy cannot prolong the wait for ever.
        while true {
            let span = wait.deadline.since(loop.now)
            let (view, _) = try watchUnits(
                for: span, in: scope, withProgress: true, remind: display.remind
            ) { view in
                wait.step(view, at: loop.now)
                if let bar = wait.summary { display.show(bar, wait.pulls) }
                return wait.isOver(at: loop.now)
            }
            if wait.isOver(at: loop.now) || loop.isStopping { return (view, wait) }
        }
    }
}

/// Shows the progress of a wait. Without a terminal, it names each image that is pulled, and how far
/// a long wait has come.
final class WaitDisplay {
    private let session: CommandContext
    private var shown = ""
    private var reminded = ""
    private var isPulling = false
    private var images: Set<String> = []

    init(_ session: CommandContext) { self.session = session }

    func show(_ bar: String, _ pulls: [ImagePull]) {
        if bar != shown { session.terminal.show(bar: bar) }
        (shown, isPulling) = (bar, !pulls.isEmpty)
        guard !session.terminal.err.isTerminal else { return }
        for pull in pulls where images.insert(pull.image).inserted {
            session.note("pulling \(pull.image.printable)")
        }
    }

    func remind() {
        guard !session.terminal.err.isTerminal, !isPulling, shown != reminded else { return }
        reminded = shown
        session.note(shown.printable)
    }
}

extension ClusterView {
    /// What a command has not reached, although its goal is met.
    fileprivate func remarks(after goal: UnitGoal) -> [String] {
        var remarks: [String] = []
        let named = goal.independentInstances(in: self)
        if !named.isEmpty {
            remarks.append(
                "instances that were started by name are not affected: "
                    + Formatting.names(named))
        }
        let offline = goal.offlineMachines(in: self)
        if !offline.isEmpty {
            remarks.append(
                "'\(goal.name)' may keep running on \(Formatting.names(offline)) while "
                    + "offline")
        }
        return remarks
    }
}
