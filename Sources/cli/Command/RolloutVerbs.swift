internal import ActiveRollouts
package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import ComposeCommands
internal import EventLoop
internal import Plans
internal import UnitCommands

package struct RolloutNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "rollout", abstract: "Show and control whatever is rolling out.",
            discussion: """
                A rollout is started by 'martlet update rollout' (its name is 'os'), by 'martlet \
                provision apply --machines' ('cloud-config'), by 'martlet compose up' (the project's \
                name) or by 'martlet unit update' (the unit's name).
                """,
            subcommands: [
                RolloutStatusVerb.self, RolloutFollowVerb.self, RolloutPauseVerb.self,
                RolloutResumeVerb.self, RolloutAbortVerb.self,
            ], defaultSubcommand: RolloutStatusVerb.self)
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct RolloutStatusVerb: Verb {
    package static let examples = [
        Example("List what is rolling out; 'status' may be left out", "martlet rollout status"),
        Example("Show one rollout, for a script", "martlet rollout status os --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "List the rollouts, with their progress and what they wait for.",
            more: """
                The state is 'running', 'rolling-back', 'paused' or 'halted'. A user who may not read \
                one kind of rollout sees the others, and is told so; --json has those kinds in 'denied'.
                """, aliases: ["list", "ls"])
    }
    @Argument(help: "Show only this rollout, and fail if it is not under way.")
    package var name: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let list = try RolloutList(for: name, session)
        let shown = name == nil ? list.rollouts : [try list.choose(name, to: "show", session)]
        if name == nil, let gap = list.gap { session.note(gap) }
        let json = JSON([
            "rollouts": .array(shown.map(\.json)), "denied": .strings(list.denied.map(\.rawValue)),
        ])
        session.print(json, or: shown.isEmpty ? list.absence : text(shown))
    }

    private func text(_ rollouts: [ActiveRollout]) -> String {
        var table = Table(["NAME", "WHAT", "STATE", "PROGRESS", "WAITING FOR"])
        for row in rollouts {
            let cells = [row.name, row.what, row.state.rawValue, row.progress, row.waiting]
            table.add(cells.map { $0.isEmpty ? "-" : $0 })
        }
        let notes = rollouts.compactMap(\.note).map(\.printable)
        return ([table.text] + (notes.isEmpty ? [] : [""] + notes)).joined(separator: "\n")
    }
}

/// The argument that names one rollout.
package struct RolloutChoice: ParsableArguments {
    @Argument(
        help: "'os', 'cloud-config', a Compose project or a unit. Default: the only one under way.")
    package var name: String?
    package init() {}

    func rollout(to verb: String, _ session: CommandContext) throws(CommandError) -> ActiveRollout {
        try RolloutList(for: name, session).choose(name, to: verb, session)
    }

    func perform(_ control: RolloutControl, _ session: CommandContext) throws(CommandError) {
        let chosen = try rollout(to: control.verb, session)
        switch try planned({ () throws(PlanRefusal) in try chosen.action(for: control) }) {
        case .control(let kind): try control.perform(on: kind, session)
        case .edit(let unit, let edit): try RollingUpdateClient(unit, session).apply(edit)
        }
    }
}

package struct RolloutFollowVerb: Verb {
    package static let examples = [
        Example("Wait for the only rollout", "martlet rollout follow"),
        Example("Wait for that of a cloud-config", "martlet rollout follow cloud-config"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "follow", "Show the progress of a rollout until it ends.",
            more: """
                The exit code is 0 only if the rollout completes, or if a unit's update waits to be \
                resumed. 'os' and 'cloud-config' can also be named after they have ended. Interrupting \
                the command does not stop the rollout.
                """)
    }
    @OptionGroup package var choice: RolloutChoice
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let kind = choice.name.flatMap(RolloutKind.init(name:)) {
            return try follow(kind, session)
        }
        switch try choice.rollout(to: "follow", session).subject {
        case .machines(let kind): try follow(kind, session)
        case .project(let name, let record): try DeploymentFollower.run(name, record, session)
        case .unit(let unit, _): try RollingUpdateClient(unit, session).follow()
        }
    }

    private func follow(_ kind: RolloutKind, _ session: CommandContext) throws(CommandError) {
        try RolloutFollower(kind, session).run(waits: true, timeout: globalOptions.timeout?.span)
    }
}

package struct RolloutPauseVerb: Verb {
    package static let examples = [
        Example("Pause the only rollout", "martlet rollout pause"),
        Example("Pause one of several", "martlet rollout pause os"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "pause", "Pause a rollout.",
            more: """
                A machine or an instance that is already changing finishes. No other changes until \
                'martlet rollout resume'. A Compose deployment cannot be paused.
                """)
    }
    @OptionGroup package var choice: RolloutChoice
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try choice.perform(.pause, session)
    }
}

package struct RolloutResumeVerb: Verb {
    package static let examples = [
        Example("Continue the only rollout", "martlet rollout resume"),
        Example(
            "Continue without a machine that has failed", "martlet rollout resume os --skip m4"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "resume", "Continue a paused or halted rollout.",
            more: """
                The update of a unit also goes on past its canaries. To wait for the end, run \
                'martlet rollout follow'.
                """)
    }
    @OptionGroup package var choice: RolloutChoice
    @Option(
        help: ArgumentHelp(
            "Leave this machine out of 'os' or 'cloud-config' from now on. May be repeated.",
            valueName: "machine"))
    package var skip: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try choice.perform(.resume(skipping: skip), session)
    }
}

package struct RolloutAbortVerb: Verb {
    package static let examples = [
        Example("Stop, and leave each machine on its version", "martlet rollout abort os"),
        Example("Stop, and undo what has changed", "martlet rollout abort --roll-back"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "abort", "End a rollout, or roll it back.",
            more: """
                For 'os', a machine that is already rebooting finishes, and one that has only installed \
                the release withdraws it. For 'cloud-config', a machine that is on trial reverts. \
                Machines that are done keep the change, unless --roll-back is given.

                The update of a unit ends only with --roll-back. A Compose deployment cannot be \
                aborted: it rolls back by itself if it fails, and another 'martlet compose up' replaces it.
                """)
    }
    @OptionGroup package var choice: RolloutChoice
    @Flag(help: "Return the changed machines or instances to what they had before.")
    package var rollBack = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try choice.perform(rollBack ? .rollBack : .abort, session)
    }
}

extension RolloutList {
    /// Reads the default namespace or, for a name, as much as the user may.
    init(for name: String?, _ session: CommandContext) throws(CommandError) {
        let namespace = session.namespace
        try self.init(scope: name == nil ? namespace : nil, session)
        if mayGainFromScope, let scope = name.flatMap({ Self.scope(of: $0, in: namespace) }) {
            let narrow = try RolloutList(scope: scope, session)
            if narrow.denied.count < denied.count { self = narrow }
        }
        if isUnreadable, let gap { throw .failed(gap) }
    }

    private init(scope: String?, _ session: CommandContext) throws(CommandError) {
        let reader = ClusterReader([], optional: Self.records, in: scope)
        let snapshot = try session.read(reader, "read the rollouts")
        self.init(snapshot.view, unread: snapshot.denied, scope: scope, at: Loop.wallClock)
    }

    fileprivate func choose(_ name: String?, to verb: String, _ session: CommandContext)
        throws(CommandError) -> ActiveRollout
    {
        try planned { () throws(PlanRefusal) in try choose(name, in: session.namespace, to: verb) }
    }
}
