package import ArgumentParser
internal import ClusterQueries
package import CommandBase
internal import OmahaServer

package struct SetGroupVerb: Verb {
    package static let examples = [
        Example(
            "Update a group in three stages",
            "martlet update-server set-group web --channel stable --stages 5%:1h,25%:4h")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "set-group", "Add a group of machines, or change how it is updated.",
            more:
                "A stage ends after its soak time, once one of its machines has updated or it has none left that could, and none is silent after its installation. The last stage is always 100 %."
        )
    }

    @Argument(help: "The name that clients send as their group, or 'track'.") package var group:
        String
    @Option(
        help: ArgumentHelp(
            "The channel that it follows. Default for a new group: that of its name.",
            valueName: "name")) package var channel: String?
    @Option(
        help: ArgumentHelp(
            "Rising percentages with soak times, as in '5%:1h,25%:4h', or 'none'.",
            valueName: "list")) package var stages: String?
    @Option(
        help: ArgumentHelp(
            "Halt when more than this percentage of the machines that were offered a release fail. Default for a new group: 10.",
            valueName: "percent"))
    package var maxFailures: UInt32?
    @Option(
        help: ArgumentHelp(
            "A machine that has installed a release and is then silent for this long counts as failed. Default for a new group: 2h.",
            valueName: "time"))
    package var maxSilence: String?
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let edit = try CommandError.mapping(
            ApplicationEdit.group(
                group, channel: channel, stages: stages, maxFailures: maxFailures,
                maxSilence: maxSilence)
        )
        try application.change(edit, session)
    }
}

package struct PinGroupVerb: Verb {
    package static let examples = [
        Example("Keep a group at version 2", "martlet update-server pin web 2"),
        Example("Let it follow its channel again", "martlet update-server pin web"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "pin", "Offer a group one version, whatever its channel has.",
            more: "Machines that run a higher version are not downgraded.")
    }

    @Argument(help: "The name of the group.") package var group: String
    @Argument(help: "The version; none to remove the pin.") package var release: String?
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try application.change(.pin(group: group, version: release), session)
    }
}

package struct PauseGroupVerb: Verb {
    package static let examples = [
        Example("Offer a group nothing for now", "martlet update-server pause web")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "pause", "Stop offering releases to a group.",
            more: "Machines that have already installed one still reboot into it.")
    }

    @Argument(help: "The name of the group.") package var group: String
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try application.change(.pause(group: group), session)
    }
}

package struct ResumeGroupVerb: Verb {
    package static let examples = [
        Example("Continue a group's rollout", "martlet update-server resume web")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "resume", "End a group's pause or halt.",
            more:
                "The failures so far no longer count towards a halt, and machines that fell back are offered the release again."
        )
    }

    @Argument(help: "The name of the group.") package var group: String
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try application.change(.resume(group: group), session)
    }
}
