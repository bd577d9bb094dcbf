package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import UpdateOperations

package struct UpdatePauseVerb: Verb {
    package static let examples = [
        Example("Stop after the machines that are rebooting", "martlet update pause")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "pause", "Pause the rollout.",
            more:
                "A machine that is already rebooting finishes. No other reboots until 'martlet rollout resume'.",
            isHidden: true)
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try RolloutControl.pause.perform(on: .release, session)
    }
}

package struct UpdateResumeVerb: Verb {
    package static let examples = [
        Example("Continue", "martlet update resume"),
        Example("Continue without a machine that has failed", "martlet update resume --skip m4"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "resume", "Continue a paused or halted rollout.",
            more: "To follow it again, run 'martlet update rollout'.", isHidden: true)
    }

    @Option(
        help: ArgumentHelp(
            "Leave this machine out from now on. May be repeated.", valueName: "name")) package
        var skip: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try RolloutControl.resume(skipping: skip).perform(on: .release, session)
    }
}

package struct UpdateAbortVerb: Verb {
    package static let examples = [
        Example("Stop, and leave each machine on its version", "martlet update abort"),
        Example(
            "Stop, and return the updated machines to their previous version",
            "martlet update abort --roll-back"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "abort", "End the rollout.",
            more:
                "A machine that is already rebooting finishes. One that has only installed the release withdraws it.",
            isHidden: true)
    }

    @Flag(help: "Roll the updated machines back.") package var rollBack = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try (rollBack ? RolloutControl.rollBack : .abort).perform(on: .release, session)
    }
}
