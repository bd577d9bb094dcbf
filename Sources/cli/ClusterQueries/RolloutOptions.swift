package import ArgumentParser
package import ClusterModel
package import CommandBase
package import RolloutEngine
internal import UpdateOperations

/// The flags that rollouts of releases and of cloud-configs share.
package struct WaveFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The most workers that change at once. Default: a tenth of them.", valueName: "count"))
    package var parallel: Int?
    @Option(
        help: ArgumentHelp(
            "How long an application must stay healthy on the first changed machine that runs it. Default: \(RolloutLimits.soak)s.",
            valueName: "time"))
    package var soak: DurationArgument?

    package init() {}

    package var isGiven: Bool { parallel != nil || soak != nil }

    package func options() throws(CommandError) -> RolloutPlan.Options {
        guard parallel ?? 1 > 0 else { throw .usage("--parallel must be at least 1") }
        var options = RolloutPlan.Options()
        (options.parallel, options.soak) = (parallel, soak?.span)
        return options
    }
}

extension RolloutControl {
    package func perform(on kind: RolloutKind, _ session: CommandContext) throws(CommandError) {
        let changed = try OperationRunner(session).run {
            Rollouts($0).control(self, of: kind, then: $1)
        }
        session.print(changed.rolloutJSON(kind), or: changed.rolloutLine(kind)!)
    }
}
