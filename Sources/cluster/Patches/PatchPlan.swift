package import ClusterModel
internal import ReleaseBundle
package import Wire

/// What follows from the cluster's records for patches. The view needs `RecordKind.updating`.
package struct PatchPlan {
    let view: ClusterView
    /// The highest version that a member has confirmed, of those that have a builder. One that a
    /// rollout has given up counts only if no member has another: that rollout may have been for one
    /// new machine. Nil while patches are off.
    package private(set) var current: String?
    package private(set) var builder: ReleaseBuilder?

    package init(_ view: ClusterView) {
        self.view = view
        guard view.patches.settings.on else { return }
        let rejected = view.rejectedVersions
        let rank = { (version: String) in
            (rejected.contains(version) ? 0 : 1, ReleaseVersion(version))
        }
        for member in view.updateRecords.values where member.buildsPatches && member.confirmed {
            guard let own = settings.builders.first(where: { $0.isFor(member) }),
                current.map({ rank($0) < rank(member.version) }) ?? true
            else { continue }
            (current, builder) = (member.version, own)
        }
    }

    var settings: PatchSettings { view.patches.settings }
    var record: PatchRecord { view.patches.record }

    /// The release that has been built, and waits for its rollout.
    package var waiting: PatchRelease? {
        guard let release = record.release, let current, !record.withdrawn,
            PatchVersion(release.version).base == builder?.version,
            ReleaseVersion(current) < ReleaseVersion(release.version),
            !view.rejectedVersions.contains(release.version)
        else { return nil }
        return release
    }

    /// A rollout that has begun to change machines.
    var busyRollout: ReleaseRollout? { view.activeRollout.flatMap { $0.isPlanning ? nil : $0 } }

    // MARK: What machines take

    /// Whether the cluster's releases are for this machine.
    package func serves(_ machine: UpdateRecord) -> Bool {
        machine.takesPatches && machine.genericKernel == builder?.genericKernel
    }

    /// Whether they also reach it. None follows a release that is newer than the cluster's base.
    package func reaches(_ machine: UpdateRecord) -> Bool {
        serves(machine)
            && ReleaseVersion(PatchVersion(machine.version).base)
                <= ReleaseVersion(builder?.version ?? "")
    }

    /// The releases that a machine may take, the best first. A new one catches up before it waits for
    /// the window. An offer without `content` is for any build of its version.
    package func offers(isNew: Bool) -> [UpdateOffer] {
        guard let current else { return [] }
        let next = waiting.map { [UpdateOffer(version: $0.version, content: $0.content)] } ?? []
        let own = [UpdateOffer(version: current)]
        let usual = isNew ? own + next : next + own
        // A build that ends during a rollout must not take its machines away.
        guard let rollout = busyRollout, rollout.automatic != nil,
            (usual.map(\.version) + [record.previous?.version]).contains(rollout.version)
        else { return usual }
        return [rollout.offer] + usual
    }

    /// What a machine is doing to reach the cluster's release. Nil if it has that, or if waiting for
    /// some minutes would not get it there.
    package func catchUp(of name: String) -> String? {
        guard let current, let machine = view.updateRecords[name], serves(machine),
            machine.hold.isEmpty, !machine.outsideWindow, machine.failure?.booted != true
        else { return nil }
        if let rollout = view.activeRollout {
            let isMoving = rollout.phase == .running && rollout.automatic?.blockedSince == 0
            return isMoving && rollout.includes(name) ? rollout.summary(in: view) : nil
        }
        guard ReleaseVersion(machine.floor) < ReleaseVersion(current) else { return nil }
        return machine.progress.isEmpty ? "it runs version \(machine.version)" : machine.progress
    }

    /// Whether an online machine has the full bundle, with a signature of one of these keys.
    func hasBundle(of version: String, signedBy keys: [String]) -> Bool {
        view.updateRecords.contains { name, machine in
            view.machines[name] != nil
                && machine.bundles.contains {
                    $0.version == version && $0.baseVersion.isEmpty && $0.isTrusted(by: keys)
                }
        }
    }

    /// Whether a machine is behind, and no other has a bundle of the cluster's release for it.
    package var needsBundle: Bool {
        guard let current, busyRollout == nil else { return false }
        return view.updateRecords.contains { name, machine in
            machine.version != current && serves(machine) && view.machines[name] != nil
                && ReleaseVersion(machine.floor) < ReleaseVersion(current)
                && machine.offer == nil && machine.hold.isEmpty && !distrustsKey(machine)
                && !hasBundle(of: current, signedBy: machine.keys)
        }
    }

    private func distrustsKey(_ machine: UpdateRecord) -> Bool {
        guard !record.key.isEmpty else { return false }
        return ReleaseKey(pem: record.key).map { !machine.keys.contains($0.fingerprint) } ?? true
    }

    // MARK: The job

    /// The member whose job turns patches on, or sends the builder that has come on its disk. Patches
    /// begin with the first builder of the members' release, unless an operator has turned them off.
    package var startingMachine: String? {
        guard settings.isWanted, current == nil, view.activeRollout == nil else { return nil }
        return view.machines { member in
            member.buildsPatches && member.takesPatches && member.confirmed
                && (member.hasBuilder || settings.builders.contains { $0.isFor(member) })
        }.first { view.machines[$0] != nil }
    }

    /// The member that runs the job next. The last one has the builder's image already, and after a
    /// failure the next one tries.
    package var jobMachine: String? {
        let able = view.machines {
            $0.buildsPatches && $0.confirmed && $0.version == current
                && $0.genericKernel == builder?.genericKernel
        }.filter { view.machines[$0] != nil && view.rebootLocks[$0] == nil }
        guard let run = record.run, let last = able.firstIndex(of: run.machine) else {
            return able.max { view.machines[$0]!.memory < view.machines[$1]!.memory }
        }
        return able[(last + (run.failures > 0 ? 1 : 0)) % able.count]
    }

    /// For a job that is due and does not run.
    package var reasonForNoJob: String {
        guard view.updateRecords.values.contains(where: serves) else {
            return "no machine takes patches, because each has a source or another strategy"
        }
        return jobMachine.map { "martlet-patch.service does not start on '\($0)'" }
            ?? "no member with version \(current ?? "") is online and at rest"
    }

    /// Whether the job should start. `time` is in seconds since 1970, and `interval` in seconds.
    package func isJobDue(at time: UInt64, every interval: UInt64 = PatchLimits.day) -> Bool {
        guard current != nil, view.patches.job == nil,
            view.updateRecords.values.contains(where: serves)
        else { return false }
        guard settings.generation == record.run?.generation ?? 0 else { return true }
        guard let run = record.run else {
            return needsBundle
                || hasPassed(min(PatchLimits.firstCheck, interval), since: settings.since, at: time)
        }
        // The member may be about to reboot, or run a release that is still being judged.
        if let rollout = busyRollout, rollout.phase == .running, !rollout.waveMachines.isEmpty {
            return false
        }
        let end = max(run.started, run.ended)
        guard run.failures == 0 else {
            return hasPassed(min(pause(after: run), interval), since: end, at: time)
        }
        if hasPassed(interval, since: end, at: time) { return true }
        guard hasPassed(PatchLimits.spacing, since: end, at: time), busyRollout == nil else {
            return false
        }
        return record.checkedVersion != current || needsBundle
            || jobMachine.flatMap { view.updateRecords[$0] }.map(distrustsKey) == true
    }

    /// The seconds from a run that has failed to the next. A new machine does not wait for long.
    func pause(after run: PatchRun) -> UInt64 {
        let doublings = needsBundle ? 0 : min(run.failures - 1, 16)
        return min(PatchLimits.firstBackoff << doublings, PatchLimits.day)
    }

    /// A time that a wrong clock has put far ahead holds nothing up.
    private func hasPassed(_ seconds: UInt64, since start: UInt64, at time: UInt64) -> Bool {
        time >= start ? time - start >= seconds : start - time > PatchLimits.day
    }
}

extension PatchSettings {
    /// They are on, or nobody has turned them off.
    package var isWanted: Bool { on || since == 0 }
}

extension ReleaseBuilder {
    /// Of the pushed images.
    package static let repository = "martlet-builder"

    /// Where compose/os/make-disk puts the builder of this release.
    package static func pathOnDisk(of version: String, genericKernel: Bool) -> String {
        "/var/lib/martlet-builder/martlet-\(PatchVersion(version).base)"
            + (genericKernel ? "-generic" : "") + ".builder.tar"
    }

    package func isFor(_ machine: UpdateRecord) -> Bool {
        PatchVersion(machine.version).base == version && machine.genericKernel == genericKernel
    }
}

extension CachedBundle {
    /// It counts as trusted if its signers or the keys are not known.
    package func isTrusted(by keys: [String]) -> Bool {
        signers.isEmpty || keys.isEmpty || signers.contains(where: keys.contains)
    }
}
