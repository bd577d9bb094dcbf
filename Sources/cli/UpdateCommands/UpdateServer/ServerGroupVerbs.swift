package import ArgumentParser
internal import Base
internal import ClusterModel
package import CommandBase
internal import Wire

extension OmahaGroup {
    init(following channel: String, name: String) {
        self.init(name: name, channel: channel, maxFailurePercent: 10)
    }

    var stagesText: String {
        (stages.map { "\($0.percent)%:\($0.soakSeconds)s" } + ["100%"]).joined(separator: ",")
    }
}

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
                "A stage ends after its soak time, once one of its machines has updated or it has none left that could. The last stage is always 100 %."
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
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        for name in [group, channel ?? group] {
            try OmahaApplication.requireName(name, of: "a name")
        }
        guard maxFailures ?? 0 <= 100 else { throw .usage("--max-failures must be 0 to 100") }
        let stages = try stages.map(Self.parse)
        try application.change(session) { application in
            var changed =
                application.groups.first { $0.name == group }
                ?? OmahaGroup(following: group, name: group)
            changed.channel = channel ?? changed.channel
            changed.stages = stages ?? changed.stages
            changed.maxFailurePercent = maxFailures ?? changed.maxFailurePercent
            application.groups = (application.groups.filter { $0.name != group } + [changed]).sorted
            { $0.name < $1.name }
            let isEmpty = !application.channels.contains { $0.name == changed.channel }
            return
                "group '\(group)' follows channel '\(changed.channel)'\(isEmpty ? ", which has no release yet," : "") in the stages \(changed.stagesText)"
        }
    }

    private static func parse(_ text: String) throws(CommandError) -> [OmahaStage] {
        let items = text.split(separator: ",").map { $0.filter { $0 != " " } }.filter {
            $0 != "none" && $0 != "100%"
        }
        let stages = items.compactMap { item -> OmahaStage? in
            let halves = item.split(separator: "%:")
            guard halves.count == 2, let percent = UInt32(halves[0]), (1..<100).contains(percent),
                let soak = Quantity.span(String(halves[1]))
            else { return nil }
            return OmahaStage(percent: percent, soakSeconds: soak.wholeSeconds)
        }
        guard stages.count == items.count,
            zip(stages, stages.dropFirst()).allSatisfy({ $0.percent < $1.percent })
        else {
            throw .usage(
                "invalid --stages '\(text)': use rising percentages below 100 with soak times, as in '5%:1h,25%:4h'"
            )
        }
        return stages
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
        try application.changeGroup(group, session) { group, application throws(CommandError) in
            if let release { try application.requireRelease(release) }
            group.pin = release ?? ""
            return release.map { "is pinned to version \($0)" }
                ?? "follows channel '\(group.channel)'"
        }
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
        try application.changeGroup(group, session) { group, _ in
            group.paused = true
            return "is paused"
        }
    }
}

package struct ResumeGroupVerb: Verb {
    package static let examples = [
        Example("Continue a group's rollout", "martlet update-server resume web")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "resume", "End a group's pause or halt.",
            more: "The failures so far no longer count towards a halt.")
    }

    @Argument(help: "The name of the group.") package var group: String
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try application.changeGroup(group, session) { group, _ in
            (group.paused, group.resumes) = (false, group.resumes + 1)
            return "is resumed"
        }
    }
}
