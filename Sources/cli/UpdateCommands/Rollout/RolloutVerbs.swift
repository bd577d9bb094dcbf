package import ArgumentParser
internal import Base
internal import ClusterModel
package import ClusterQueries
package import CommandBase
internal import EventLoop
internal import ReleaseBundle
internal import RolloutEngine
internal import UpdateOperations
internal import Wire

/// The flags that `plan` and `rollout` share.
package struct RolloutFlags: ParsableArguments {
    @Option(help: ArgumentHelp("Leave this machine out. May be repeated.", valueName: "name"))
    package var skip: [String] = []
    @Flag(help: "Accept a version below the highest that a machine has run.") package
        var allowDowngrade = false
    @Flag(help: "Ignore the machines' maintenance windows.") package var now = false
    @Option(
        help: ArgumentHelp(
            "Reboot a machine after draining it for this long, even if some units cannot move.",
            valueName: "time"))
    package var drainTimeout: DurationArgument?
    @OptionGroup package var waves: WaveFlags

    package init() {}

    /// The files of a release, verified: the full bundle first, then its deltas. None if it names a version.
    static func bundles(_ words: [String]) throws(CommandError) -> [BundleFile] {
        if words.count == 1, ReleaseManifest.isValidName(words[0]), !words[0].contains(".update"),
            !Descriptor.exists(words[0])
        {
            return []
        }
        return try CommandError.mapping(BundleFile.release(words))
    }

    /// `word` is the version if there is no bundle.
    func plan(
        _ word: String, _ bundle: BundleFile?, rebootTimeout: Instant.Span? = nil,
        _ session: CommandContext
    ) throws(CommandError) -> RolloutPlan {
        let release = bundle.map(RolloutPlan.Release.init) ?? RolloutPlan.Release(version: word)
        var options = try waves.options()
        (options.allowsDowngrade, options.ignoresWindows, options.skipped) = (
            allowDowngrade, now, skip
        )
        (options.drainTimeout, options.rebootTimeout) = (drainTimeout?.span, rebootTimeout)
        return try OperationRunner(session).run {
            Rollouts($0, timeout: session.globalOptions.timeout?.span).plan(
                .release(release), options, then: $1)
        }
    }
}

package struct UpdatePlanVerb: Verb {
    package static let examples = [
        Example("Check a release against the cluster", "martlet update plan martlet-2.update"),
        Example("The same without the file", "martlet update plan 2"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "plan",
            "Show the waves of a rollout, its outages and its time, and what would block it.",
            more:
                "It changes nothing. The exit code is 1 if there is a blocker, such as a pinned unit, no spare capacity or a member that is down."
        )
    }

    @Argument(help: "A release bundle, or a version.") package var release: String
    @OptionGroup package var flags: RolloutFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let bundle = try RolloutFlags.bundles([release]).first
        let plan = try flags.plan(release, bundle, session)
        session.print(plan.json, or: plan.text)
        guard plan.blockers.isEmpty else { throw CommandError(.silent, "") }
    }
}

package struct UpdateRolloutVerb: Verb {
    package static let examples = [
        Example("Update the cluster", "martlet update rollout martlet-2.update"),
        Example(
            "Let machines that run version 1 use a delta",
            "martlet update rollout martlet-2.update martlet-2.update.from-1"),
        Example("Follow the rollout in progress", "martlet update rollout"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rollout", "Update every machine, in waves.",
            more: """
                The files go to one machine, and the others fetch them from each other. One worker and one \
                follower go first. Each wave is drained, rebooted and judged by the applications before \
                the next. If the release fails on one machine, all are rolled back. The machines carry on if this command ends; the exit code is 0 only \
                if it has seen the rollout complete. 'martlet rollout' pauses, resumes and aborts it.
                """)
    }

    @Argument(help: "A release bundle and its deltas, or a version that a machine has downloaded.")
    package var release: [String] = []
    @OptionGroup package var flags: RolloutFlags
    @Option(
        help: ArgumentHelp(
            "Halt if a machine is not healthy this long after it took the reboot lock. Default: 20m.",
            valueName: "time"))
    package var rebootTimeout: DurationArgument?
    @Flag(help: "Do not wait for the rollout to end.") package var noBlock = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let word = release.first else {
            return try follow(session)
        }
        if ["pause", "resume", "abort"].contains(word) {
            throw .usage("did you mean 'martlet rollout \(word)'?")
        }
        let files = try RolloutFlags.bundles(release)
        let plan = try flags.plan(word, files.first, rebootTimeout: rebootTimeout?.span, session)
        if !session.isJSON || plan.steps.isEmpty || !plan.blockers.isEmpty {
            session.print(plan.json, or: plan.text)
        }
        session.terminal.flush()
        guard try CommandError.mapping(plan.rollout(at: Loop.wallClock)) != nil else { return }
        try session.confirm(
            yes,
            "reboot \(counted(plan.steps.count, "machine")) into \(plan.draft.subject)")
        if let bundle = files.first,
            let warning = try PatchSetup(session).pushBuilder(
                beside: bundle.path, of: plan.draft.version)
        {
            session.note("warning: \(warning)")
        }
        try start(plan, files, session)
        try follow(session)
    }

    private func follow(_ session: CommandContext) throws(CommandError) {
        try RolloutFollower(.release, session).run(
            waits: !noBlock, timeout: globalOptions.timeout?.span)
    }

    private func start(_ plan: RolloutPlan, _ files: [BundleFile], _ session: CommandContext)
        throws(CommandError)
    {
        let runner = OperationRunner(session)
        let rollouts = Rollouts(try runner.caller(), timeout: globalOptions.timeout?.span)
        let progress =
            files.isEmpty
            ? nil
            : ProgressReporter(session, "uploading", unit: .bytes) {
                (rollouts.upload?.sent ?? 0, rollouts.upload?.size, 0)
            }
        defer { progress?.end() }
        _ = try runner.wait { rollouts.start(plan, files: files, then: $0) }
    }
}
