internal import Base
internal import BootSlots
internal import ClusterModel
internal import Patches
internal import ReleaseBundle
internal import Wire

/// A machine without a source of its own has the cluster as its source, while patches are on.
extension UpdateAgent {
    var takesPatches: Bool { !policy.hasSource && policy.strategy == .cluster }

    /// Takes the place of a check. After a failure it waits as long as a check would.
    mutating func followPatches(_ view: MachineView) {
        guard takesPatches, let cluster = view.cluster else { return }
        noteJoin(cluster, view)
        let plan = PatchPlan(cluster)
        followsPatches = plan.serves(
            UpdateRecord(takesPatches: true, genericKernel: view.hasGenericKernel))
        if nextCheck != .never {
            guard isCheckDue(at: view.now) else { return }
            nextCheck = .never
            if failed.attempt == 0 { failed.bundles = [] }
        }
        let running = view.table.runningRelease
        let best = plan.offers(isNew: isNew(at: view.time)).first {
            followsPatches && ReleaseVersion(running) < ReleaseVersion($0.version)
                && refusal(of: $0.version, view) == nil
        }
        if best?.version != journal.failure?.version { sourceFailures = 0 }
        offer = [running, ""].compactMap { base in
            best.map { Candidate(version: $0.version, baseVersion: base, content: $0.content) }
        }
        dropWithdrawnOffer(view)
    }

    /// The journal may be older: a machine without a cloud-config is a cluster of one until it is added.
    private mutating func noteJoin(_ cluster: ClusterView, _ view: MachineView) {
        guard cluster.updateRecords[view.name] == nil else { return }
        // The first record waits for the machine's registration, and each change is a write to the disk.
        if view.time &- journal.joined >= Limits.joinPrecision { journal.joined = view.time }
    }

    private func isNew(at time: UInt64) -> Bool {
        journal.joined != 0 && time < journal.joined + PatchLimits.newMachine
    }

    /// An operator's rollout does not wait for the cluster's window.
    func usesClusterWindow(_ view: MachineView) -> Bool {
        followsPatches && policy.windows.isEmpty
            && view.cluster?.activeRollout.map { $0.automatic != nil } ?? true
    }

    /// A machine that has just joined does not wait for a release that others ran before it came.
    func isInClusterWindow(_ view: MachineView) -> Bool {
        guard let cluster = view.cluster else { return false }
        if cluster.patches.isWindowOpen(at: view.time) { return true }
        let version = cluster.activeRollout?.version ?? journal.offer?.version
        return isNew(at: cluster.activeRollout?.since ?? view.time)
            && cluster.updateRecords.values.contains {
                $0.version == version && $0.confirmed && $0.updated < journal.joined
            }
    }

    func duePatchJob(_ view: MachineView) -> Action? {
        guard !view.isWorker, view.now >= nextPatchJob, let cluster = view.cluster else {
            return nil
        }
        let plan = PatchPlan(cluster)
        if plan.startingMachine == view.name { return .startPatchJob }
        return plan.jobMachine == view.name
            && plan.isJobDue(at: view.time, every: UInt64(policy.patchInterval.wholeSeconds))
            ? .startPatchJob : nil
    }

    func describePatches(in record: inout UpdateRecord, _ view: MachineView) {
        (record.takesPatches, record.buildsPatches) = (takesPatches, !view.isWorker)
        (record.hasSource, record.built) = (policy.hasSource, view.buildTime)
        (record.newestPackage, record.genericKernel) = (view.newestPackage, view.hasGenericKernel)
        (record.keys, record.hasBuilder) = (view.keys, view.hasBuilder)
    }
}
