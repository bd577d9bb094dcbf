internal import Base
internal import BootSlots
internal import ClusterModel
internal import UpdateEngine
internal import Wire

/// Performs the agent's actions on the models.
extension SimulatedMachine {
    private static let actionsPerTick = 6

    private var view: MachineView {
        var view = MachineView(
            name: name, boot: "\(boots)", table: table, now: world.now, time: world.time)
        (view.bundles, view.bootFailure) = (
            bundles, BootFailure.latest(recorded: failure, in: table)
        )
        (view.cluster, view.isWorker) = (
            world.hasStore && isOnline ? world.cluster : nil, !world.members.contains(name)
        )
        return view
    }

    func runAgent() throws(Interruption) {
        for _ in 0..<Self.actionsPerTick where agent != nil {
            let before = view
            let action = agent!.next(before)
            if agent!.journal != journal {
                try world.mayCutPower()
                journal = agent!.journal
            }
            if before.cluster != nil {
                var record = agent!.record(before)
                record.address = "\(name):2387"
                if record != world.cluster.updateRecords[name] {
                    world.cluster.updateRecords[name] = record
                }
            }
            guard let action else { return }
            let outcome = try perform(action)
            let after = view
            agent?.finish(action, outcome, after)
        }
    }

    private func perform(_ action: UpdateAgent.Action) throws(Interruption) -> UpdateAgent.Outcome {
        try world.mayCutPower()
        switch action {
        case .check:
            return .offered(
                ["\(release)", ""].map {
                    Candidate(version: "\(world.offered)", baseVersion: $0, urls: ["source"])
                })
        case .report: break
        case .download(let candidate, let peers):
            let isServed =
                !candidate.urls.isEmpty
                || peers.contains { world.machine(String($0.prefix { $0 != ":" })).isOnline }
            guard isServed, !world.happens(perMillion: 100_000) else {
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
        case .survey: return .surveyed(world.survey(for: name))
        case .requestLock(let record):
            world.cluster.rebootLocks[name] = world.cluster.rebootLocks[name] ?? record
        case .releaseLock: world.cluster.rebootLocks[name] = nil
        case .checkHealth: return isHealthy ? .done : .failed("broken")
        case .reboot:
            world.checkReboot(of: self)
            powerOff()
        }
        return .done
    }

    private func install(_ bundle: CachedBundle) throws(Interruption) {
        let release = Int(bundle.version)!
        if fallenBack.contains(release), world.scenario == .machine {
            world.fail("\(name) installs the failed release \(release) again")
        }
        guard
            var writer = try? SlotWriter(
                table, release: bundle.version, content: bundle.content, saved: progress,
                checkpoint: 2)
        else { throw .failed("refused") }
        if writer.durableSize > 0 { world.report.resumedInstallations += 1 }
        for (part, blocks) in [
            (SlotWriter.Part.root, SimulatedDisk.rootBlocks), (.kernel, SimulatedDisk.kernelBlocks),
        ] {
            for block in 0..<blocks {
                if !bundle.baseVersion.isEmpty, world.happens(perMillion: 20_000) {
                    throw .failed("the running slot is damaged")
                }
                try perform(writer.receive(part, block..<block + 1), of: release, block: block)
            }
        }
        guard let steps = try? writer.finish(image: KernelImage(commandLine: "quiet")) else {
            throw .failed("refused")
        }
        triesOfRelease = 0
        try perform(steps, of: release)
        agent!.installed(
            PendingUpdate(version: bundle.version, content: bundle.content), byOperator: false,
            at: world.time)
    }
}
