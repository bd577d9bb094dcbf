package import ArgumentParser
internal import ClusterModel
internal import ClusterQueries
package import CommandBase

package struct ProvisionRolloutVerb: Verb {
    package static let examples = [
        Example("Follow the change of the cluster's machines", "martlet provision rollout")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rollout",
            "Follow the rollout that 'apply --machines' or 'rollback --machines' has started.",
            more: "The exit code is 0 only if the rollout is complete, or with --no-block.",
            isHidden: true)
    }

    @Flag(help: "Show its state, and do not wait for it to end.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try RolloutFollower(.config, session).run(
            waits: !noBlock, timeout: globalOptions.timeout?.span)
    }
}

package struct ProvisionPauseVerb: Verb {
    package static let examples = [
        Example("Stop after the present wave", "martlet provision pause")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "pause", "Pause the rollout of a cloud-config.",
            more:
                "A machine that is on trial finishes. No other changes until 'martlet rollout resume'.",
            isHidden: true)
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try RolloutControl.pause.perform(on: .config, session)
    }
}

package struct ProvisionResumeVerb: Verb {
    package static let examples = [
        Example("Continue without a machine that has failed", "martlet provision resume --skip w4")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "resume", "Continue the paused or halted rollout of a cloud-config.",
            more: "To follow it again, run 'martlet rollout follow'.", isHidden: true)
    }

    @Option(
        help: ArgumentHelp(
            "Leave this machine out from now on. May be repeated.", valueName: "name"))
    package var skip: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try RolloutControl.resume(skipping: skip).perform(on: .config, session)
    }
}

package struct ProvisionAbortVerb: Verb {
    package static let examples = [
        Example(
            "Stop, and undo the change where it was made", "martlet provision abort --roll-back")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "abort", "End the rollout of a cloud-config.",
            more:
                "A machine that is on trial reverts. Those that are done keep the change, unless --roll-back is given.",
            isHidden: true)
    }

    @Flag(help: "Return the changed machines to their previous cloud-config.") package
        var rollBack = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try (rollBack ? RolloutControl.rollBack : .abort).perform(on: .config, session)
    }
}
