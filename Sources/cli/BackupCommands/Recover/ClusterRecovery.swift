internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Plans
internal import RPC
internal import VolumeControl
internal import Wire

/// The work of `martlet cluster recover`; the properties are its arguments.
package struct ClusterRecovery {
    private let dir: String?
    private let backup: String?
    private let from: String?
    private let overwrite: Bool
    private let yes: Bool
    /// The command goes on to add machines.
    package var hasNewMachines = false

    package init(dir: String?, backup: String?, from: String?, overwrite: Bool, yes: Bool) {
        (self.dir, self.backup, self.from) = (dir, backup, from)
        (self.overwrite, self.yes) = (overwrite, yes)
    }

    /// `prepare` runs once the backup is known to be usable, and before any member is asked.
    package func perform(_ given: CommandContext, prepare: () throws(CommandError) -> Void = {})
        throws(CommandError)
    {
        guard backup != nil || !overwrite else { throw .usage("--overwrite needs --backup") }
        let session = try context(given)
        defer { if session !== given { session.close() } }
        // The store's ID changes while this command runs.
        session.clusterCheck = .note
        let source = try backup.map { (what) throws(CommandError) in
            guard let dir else {
                throw .usage("--backup needs the directory from 'martlet cluster init'")
            }
            return try RecoveryBackup(what, folder: dir, context: session)
        }
        defer { source?.discard() }
        try prepare()
        let client = try RecoveryClient(session)
        if source != nil, let dir { try client.passOnNewCA(RotationFiles(in: dir)) }
        var (plan, survey) = try plan(source, client, session)
        if plan.isUnderWay {
            session.note("following the recovery that began on '\(plan.record.machine)'")
        } else {
            try confirm(plan, source, session)
            // The question may have been open for a long time.
            guard try self.plan(source, client, session, isQuiet: true).0.isSame(as: plan) else {
                throw .failed("the members have changed meanwhile. Nothing was changed; try again")
            }
            plan.record.id = Loop.seed() | 1
            try start(plan, source, client)
        }
        var wait = RecoveryWait(id: plan.record.id, at: plan.machine.address, after: survey)
        let deadline = session.loop.now + (given.globalOptions.timeout?.span ?? Limits.recovery)
        var shown = ""
        while true {
            survey = try client.survey()
            switch wait.progress(survey) {
            case .failed(let reason):
                throw .failed(
                    "the recovery failed on '\(plan.machine.name)', and \(reason). You can run this "
                        + "command again")
            case .waiting(let reason):
                if reason != shown { session.note("waiting for \(reason)") }
                shown = reason
            case .done(let members, let missing):
                let finish = RecoverRequest(action: .recoverFinish, recovery: plan.record)
                if (try? client.send(finish, to: plan.machine.address)) != nil {
                    if let dir, backup != nil { try KeptRevocations(in: dir).apply(session) }
                    report(members, missing, session)
                    return try restoreData(members, session)
                }
            }
            guard session.loop.now < deadline else {
                throw .failed(
                    "the recovery has not finished, and goes on. It waits for \(shown). Run this "
                        + "command again to follow it")
            }
            _ = session.loop.run(for: Limits.surveyPause) { false }
        }
    }

    /// A cluster that is overwritten has lost no machine.
    private func restoreData(_ members: [String], _ session: CommandContext) throws(CommandError) {
        guard backup != nil, !overwrite, let dir else { return }
        do throws(CommandError) {
            try DataRecovery(session: session, members: members).perform(
                try ClusterDirectory(dir), isAgreed: yes)
        } catch {
            throw .failed(
                "the store is recovered, but not all applications: \(error.message). See 'martlet health', and "
                    + "run 'martlet volume restore --lost' for volumes that are still lost"
            )
        }
    }

    /// With a directory, its config file is the default.
    private func context(_ given: CommandContext) throws(CommandError) -> CommandContext {
        guard let dir, given.globalOptions.config == nil else { return given }
        var options = given.globalOptions
        (options.config, options.context) = (dir + "/config", nil)
        guard Descriptor.exists(dir + "/config") else {
            throw .usage(
                "'\(dir)' is not a directory from 'martlet cluster init': it has no config")
        }
        return CommandContext(
            given.terminal, options, environment: Descriptor.environment(),
            daemonParsers: given.daemonParsers, on: given.loop)
    }

    private func plan(
        _ source: RecoveryBackup?, _ client: RecoveryClient, _ session: CommandContext,
        isQuiet: Bool = false
    ) throws(CommandError) -> (RecoveryPlan, RecoverySurvey) {
        let backup = source.map {
            RecoveryPlan.Backup(
                clusterID: $0.clusterID, revision: $0.revision, time: $0.takenAt / 1_000_000_000)
        }
        let request = RecoveryPlan.Request(backup: backup, member: from, overwrites: overwrite)
        let deadline = session.loop.now + Limits.settling
        while true {
            let survey = try client.survey()
            let outcome = Result { () throws(RecoveryPlan.Refusal) in
                try RecoveryPlan(request, survey)
            }
            if case .failure(let refusal) = outcome, refusal.mayPass, session.loop.now < deadline {
                _ = session.loop.run(for: Limits.surveyPause) { false }
                continue
            }
            if !isQuiet { session.terminal.printError(table(survey)) }
            switch outcome {
            case .success(let plan): return (plan, survey)
            case .failure(let refusal): throw .failed("\(refusal.message). Nothing was changed")
            }
        }
    }

    private func table(_ survey: RecoverySurvey) -> String {
        var table = Table(["ADDRESS", "MACHINE", "STATE"])
        for machine in survey.machines {
            table.add([machine.address, machine.status?.machine ?? "-", machine.summary])
        }
        return table.text
    }

    private func confirm(_ plan: RecoveryPlan, _ source: RecoveryBackup?, _ session: CommandContext)
        throws(CommandError)
    {
        let view =
            plan.replacesRunning ? try? session.clusterSnapshot(of: nil, with: [.volumes]) : nil
        for line in plan.consequences + RecoveryNotice(view).lines {
            session.terminal.printError(TerminalText.escape(line))
        }
        let data = source.map { "'\(TerminalText.escape($0.origin))'" }
        if let source, let data {
            session.terminal.printError(
                "The backup \(data) has \(Formatting.count(source.keys, "key")) at revision \(source.revision)."
            )
        }
        let name = TerminalText.escape(plan.machine.name)
        try session.confirm(yes, "make a new cluster on '\(name)' from \(data ?? "its data")")
    }

    private func start(_ plan: RecoveryPlan, _ source: RecoveryBackup?, _ client: RecoveryClient)
        throws(CommandError)
    {
        let host = plan.machine.address
        if let source { try client.upload(source.path, for: plan.record.id, to: host) }
        let request = RecoverRequest(
            action: .recoverStart, recovery: plan.record, decryptKey: source?.decryptKey ?? [],
            secretsKey: source?.secretsKey ?? [], replacesRunning: plan.replacesRunning)
        do { try client.send(request, to: host) } catch {
            throw .failed(
                "cannot start the recovery at \(host): \(error). "
                    + (error.cause == .answered ? "Nothing was changed" : "Run this command again"))
        }
    }

    private func report(_ members: [String], _ missing: [String], _ session: CommandContext) {
        let paused = RolloutKind.allCases.filter { kind in
            let found = try? session.readKey(kind.key, "read the rollout")
            return found.map { ReleaseRollout.isUnderWay($0.value) } ?? false
        }
        let lines = [
            "recovered the store, with \(Formatting.count(members.count, "member")): "
                + members.joined(separator: ", "),
            missing.isEmpty || hasNewMachines
                ? nil
                : "To replace the members at \(missing.joined(separator: ", ")), run 'martlet machine "
                    + "replace OLD HOST', or boot blank machines with member.yaml.",
            paused.isEmpty ? nil : ReleaseRollout.pauseNotice,
            "Run 'martlet health' in a minute: until their leases end, lost machines count as online.",
        ]
        session.print(
            Rendering.object([
                ("members", .array(members.map { .string($0) })),
                ("missing", .array(missing.map { .string($0) })),
                ("rollout_paused", .bool(!paused.isEmpty)),
            ]), or: lines.compactMap { $0 }.joined(separator: "\n"))
    }
}
