package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import ReleaseBundle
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

    package init() {}

    /// The files of a release, verified: the full bundle first, then its deltas. None if it names a version.
    static func bundles(_ words: [String]) throws(CommandError) -> [BundleFile] {
        if words.count == 1, ReleaseManifest.isValidName(words[0]), !words[0].contains(".update"),
            !Descriptor.exists(words[0])
        {
            return []
        }
        let files = try words.map { path throws(CommandError) in
            try BundleFile(path, depth: .stored)
        }
        let full = files.filter { $0.header.manifest.baseVersion == nil }
        guard full.count == 1 else {
            throw .usage("specify one full bundle, and any number of its deltas")
        }
        let manifest = full[0].header.manifest
        if let other = files.first(where: {
            ($0.header.manifest.version, $0.header.manifest.content) != (
                manifest.version, manifest.content
            )
        }) {
            throw .usage("'\(other.path)' is not a delta of '\(full[0].path)'")
        }
        return full + files.filter { $0.header.manifest.baseVersion != nil }
    }

    /// A record outlives its daemon, so each is asked.
    private func unreachable(_ cluster: ClusterView, _ session: CommandContext)
        throws(CommandError) -> [String: String]
    {
        let targets = cluster.machines { !$0.address.isEmpty }.map {
            UpdateTarget($0, cluster.machines[$0])
        }
        var reasons: [String: String] = [:]
        for answer in try UpdateTargetFlags.ask(
            targets, session,
            { $0.updateStatus(within: min($1, UpdateLimits.pollTimeout), then: $2) })
        {
            if case .failure(let error) = answer.result {
                reasons[answer.target.machine] = error.message
            }
        }
        return reasons
    }

    func plan(
        _ version: String, _ bundle: BundleFile?, _ cluster: ClusterView,
        _ session: CommandContext
    ) throws(CommandError) -> RolloutPlan {
        let view = try session.clusterSnapshot(of: nil, with: [.volumes])
        let skipped = try skip.map { name throws(CommandError) in
            try session.resolveMachineOrRecord(name, view)
        }
        var survey = RebootSurvey()
        survey.voters = RebootSurvey.voters(
            try session.call("list the members") { $0.voters(then: $1) }, machines: view.machines)
        try session.scan(SystemKeys.services, "read the services") {
            if let instance = try? Instance(decoding: $0.value.span) {
                survey.instances.append(instance)
            }
        }
        let request = RolloutPlan.Request(
            version: version, signers: bundle?.header.signers.map(\.fingerprint) ?? [],
            skipped: skipped, unreachable: try unreachable(cluster, session),
            allowsDowngrade: allowDowngrade, ignoresWindows: now,
            hasDrainTimeout: drainTimeout != nil)
        return RolloutPlan(request, cluster, view, survey)
    }
}

package struct UpdatePlanVerb: Verb {
    package static let examples = [
        Example("Check a release against the cluster", "martlet update plan martlet-2.update"),
        Example("The same without the file", "martlet update plan 2"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "plan", "Show the order of a rollout's reboots, and what would block it.",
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
        let plan = try flags.plan(
            bundle?.header.manifest.version ?? release, bundle, try session.updateCluster(), session
        )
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
            "rollout", "Update every machine, one at a time.",
            more: """
                The files go to one machine, and the others fetch them from each other. Each machine is \
                drained, rebooted and verified before the next. If the release fails on one, all \
                are rolled back. The machines carry on if this command ends; the exit code is 0 only \
                if it has seen the rollout complete.
                """)
    }

    @Argument(help: "A release bundle and its deltas, or a version that a machine has downloaded.")
    package var release: [String] = []
    @OptionGroup package var flags: RolloutFlags
    @Option(
        help: ArgumentHelp(
            "Halt if a machine is not healthy this long after its reboot began. Default: 20m.",
            valueName: "time"))
    package var rebootTimeout: DurationArgument?
    @Flag(help: "Do not wait for the rollout to end.") package var noBlock = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let word = release.first else {
            return try RolloutFollower(session).run(waits: !noBlock)
        }
        if ["pause", "resume", "abort"].contains(word) {
            throw .usage("did you mean 'martlet update \(word)'?")
        }
        let files = try RolloutFlags.bundles(release)
        let cluster = try session.updateCluster()
        let version = files.first?.header.manifest.version ?? word
        let plan = try flags.plan(version, files.first, cluster, session)
        if !session.isJSON || plan.steps.isEmpty || !plan.blockers.isEmpty {
            session.print(plan.json, or: plan.text)
        }
        session.terminal.flush()
        guard plan.blockers.isEmpty else {
            throw .failed(
                "cannot roll out version \(version): \(counted(plan.blockers.count, "blocker")); nothing was changed"
            )
        }
        guard !plan.steps.isEmpty else { return }
        let content =
            files.isEmpty
            ? try cachedContent(of: version, in: cluster) : files[0].header.manifest.content
        try session.confirm(
            yes, "reboot \(counted(plan.steps.count, "machine")) into version \(version)")
        try upload(files, to: plan.steps.last!.machine, cluster, session)
        try start(plan, content: content, session)
        try RolloutFollower(session).run(waits: !noBlock)
    }

    private func cachedContent(of version: String, in cluster: ClusterView) throws(CommandError)
        -> String
    {
        let bundles = cluster.updateRecords.values.flatMap(\.bundles).filter {
            $0.version == version && $0.baseVersion.isEmpty
        }
        let contents = Set(bundles.map(\.content))
        guard contents.count == 1 else {
            throw .failed(
                "cannot roll out version \(version): "
                    + (contents.isEmpty
                        ? "no machine has its full bundle"
                        : "the machines have different builds of it") + ". Specify the file")
        }
        return contents.first!
    }

    private func upload(
        _ files: [BundleFile], to machine: String, _ cluster: ClusterView,
        _ session: CommandContext
    ) throws(CommandError) {
        let target = UpdateTarget(machine, cluster.machines[machine])
        // The deltas first, so that no machine takes the full bundle only because it hears of that sooner.
        for file in files.reversed() {
            do {
                _ = try BundleUpload(file.path, installs: false).send(to: target, session)
            } catch {
                throw .failed("cannot send '\(file.path)' to \(target.name): \(error.message)")
            }
        }
    }

    private func start(_ plan: RolloutPlan, content: String, _ session: CommandContext)
        throws(CommandError)
    {
        let time = Loop.wallClock.nanoseconds
        let rollout = ReleaseRollout(
            attempt: time, version: plan.request.version, content: content,
            machines: plan.steps.map { RolloutMachine(name: $0.machine, previous: $0.version) },
            allowDowngrade: flags.allowDowngrade, ignoreWindows: flags.now,
            drainSeconds: flags.drainTimeout?.span.wholeSeconds ?? 0,
            rebootSeconds: (rebootTimeout?.span ?? UpdateLimits.reboot).wholeSeconds,
            since: time / 1_000_000_000)
        try session.changeRollout("start the rollout") { cluster throws(CommandError) in
            guard cluster.activeRollout == nil else {
                throw .failed("another rollout has just started")
            }
            return rollout
        }
    }
}
