internal import Base
internal import BootSlots
internal import ClusterModel
internal import UpdateEngine
internal import Wire

/// Performs the agent's actions on the models.
extension SimulatedUpdater {
    private static let actionsPerTick = 6

    var view: MachineView {
        var view = MachineView(
            name: name, boot: "\(boots)", table: table, now: environment.now, time: environment.time
        )
        (view.bundles, view.bootFailure) = (
            bundles, BootFailure.latest(recorded: failure, in: table)
        )
        (view.cluster, view.isWorker) = (
            environment.cluster(seenBy: name), !environment.members.contains(name)
        )
        return view
    }

    func runAgent() throws(Interruption) {
        for _ in 0..<Self.actionsPerTick where agent != nil {
            let before = view
            let action = agent!.next(before)
            if agent!.journal != journal {
                try environment.mayCutPower()
                journal = agent!.journal
            }
            if before.cluster != nil {
                var record = agent!.record(before)
                record.address = "\(name):2387"
                if record != before.cluster?.updateRecords[name] {
                    environment.publish(record, of: name)
                }
            }
            guard let action else { return }
            let outcome = try perform(action)
            let after = view
            agent?.finish(action, outcome, after)
        }
    }

    private func perform(_ action: UpdateAgent.Action) throws(Interruption) -> UpdateAgent.Outcome {
        try environment.mayCutPower()
        switch action {
        case .check:
            return .offered(
                ["\(release)", ""].map {
                    Candidate(version: "\(environment.offered)", baseVersion: $0, urls: ["source"])
                })
        case .report: break
        case .download(let candidate, let peers):
            let isServed =
                !candidate.urls.isEmpty
                || peers.contains { environment.isOnline(String($0.prefix { $0 != ":" })) }
            guard isServed, !environment.happens(perMillion: 100_000) else {
                return .unavailable("connection refused")
            }
            bundles.append(
                CachedBundle(
                    version: candidate.version, baseVersion: candidate.baseVersion,
                    content: candidate.version))
        case .install(let bundle, _):
            do { try install(bundle) } catch {
                guard case .failed(let reason) = error else { throw error }
                return .failed(reason)
            }
        case .rollBack:
            let before = view
            guard let plan = try? table.planRollback() else { return .failed("refused") }
            try perform(plan)
            agent!.rolledBack(from: before)
        case .cancelRollback: try perform(table.planCancelRollback())
        case .survey: return .surveyed(environment.survey(for: name))
        case .requestLock(let record): environment.requestLock(record, for: name)
        case .releaseLock: environment.releaseLock(of: name)
        case .startPatchJob: environment.startPatchJob(on: name)
        case .checkHealth: return isHealthy ? .done : .unhealthy("broken", checks: [])
        case .reboot:
            environment.willReboot(name)
            powerOff()
        }
        return .done
    }

    private func install(_ bundle: CachedBundle) throws(Interruption) {
        let release = SimulatedLoader.release(of: bundle.version)
        if fallenBack.contains(release), environment.scenario == .machine {
            environment.fail("\(name) installs the failed release \(release) again")
        }
        guard
            var writer = try? SlotWriter(
                table, release: bundle.version, content: bundle.content, saved: progress,
                checkpoint: 2)
        else { throw .failed("refused") }
        if writer.durableSize > 0 { environment.report.resumedInstallations += 1 }
        for (part, blocks) in [
            (SlotWriter.Part.root, SimulatedDisk.rootBlocks), (.kernel, SimulatedDisk.kernelBlocks),
        ] {
            for block in 0..<blocks {
                if !bundle.baseVersion.isEmpty, environment.happens(perMillion: 20_000) {
                    throw .failed("the running slot is damaged")
                }
                try perform(writer.receive(part, block..<block + 1), of: release, block: block)
            }
        }
        guard let steps = try? writer.finish(image: KernelImage(commandLine: "quiet")) else {
            throw .failed("refused")
        }
        (triesOfRelease, tornCounts) = (0, 0)
        try perform(steps, of: release)
        agent!.installed(
            PendingUpdate(version: bundle.version, content: bundle.content), byOperator: false,
            at: environment.time)
    }
}
