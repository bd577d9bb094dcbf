package import Base
package import Wire

/// What a rollout changes. The cluster has one record of each kind.
package enum RolloutKind: String, CaseIterable, Sendable {
    case config, release

    package var key: [UInt8] {
        self == .release ? SystemKeys.releaseRollout : SystemKeys.configRollout
    }
    package var logKey: [UInt8] { SystemKeys.rolloutLogs + Array(rawValue.utf8) }
    package var other: RolloutKind { self == .release ? .config : .release }
    /// What `martlet rollout` calls it.
    package var name: String { self == .release ? "os" : "cloud-config" }

    package func command(_ verb: String) -> String { "martlet rollout \(verb) \(name)" }

    package init?(name: String) {
        guard let kind = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = kind
    }

    init?(key: [UInt8]) {
        guard key.starts(with: SystemKeys.releaseRollout) else { return nil }
        self = key.count == SystemKeys.releaseRollout.count ? .release : .config
        guard key == self.key else { return nil }
    }
}

/// Updates of the operating system, and rollouts; see proto/update.proto.
extension ClusterView {
    package subscript(kind: RolloutKind) -> ReleaseRollout? {
        get { kind == .release ? releaseRollout : configRollout }
        set { if kind == .release { releaseRollout = newValue } else { configRollout = newValue } }
    }

    /// The rollout, unless it has finished or was aborted.
    package func active(_ kind: RolloutKind) -> ReleaseRollout? {
        self[kind].flatMap { $0.hasEnded ? nil : $0 }
    }

    /// That of a release.
    package var activeRollout: ReleaseRollout? { active(.release) }

    /// The versions that only an operator installs, because a rollout has given them up. One that has
    /// ended for lack of machines says nothing about its release.
    package var rejectedVersions: [String] {
        guard let last = releaseRollout else { return [] }
        let isGivenUp =
            last.hasEnded && (last.rollingBack || last.phase == .aborted && !last.machines.isEmpty)
        return (last.rejected + (isGivenUp ? [last.version] : [])).suffix(Limits.rejectedVersions)
    }

    /// The last rollout of a release, if it was automatic and has been rolled back.
    package var failedAutomaticRollout: ReleaseRollout? {
        releaseRollout.flatMap {
            $0.automatic != nil && $0.rollingBack && $0.phase == .finished ? $0 : nil
        }
    }

    package func rolloutJSON(_ kind: RolloutKind) -> JSON { self[kind]?.json(in: self) ?? .null }

    /// The machines whose record passes the test, by name.
    package func machines(where isIncluded: (UpdateRecord) -> Bool) -> [String] {
        updateRecords.filter { isIncluded($0.value) }.keys.sorted()
    }

    /// The machines that may reboot or are being drained for it, by name.
    package var lockHolders: [String] {
        rebootLocks.filter { $0.value.granted != 0 || !$0.value.reason.isEmpty }.keys.sorted()
    }

    package func describeLock(of machine: String) -> String {
        let lock = rebootLocks[machine] ?? RebootRecord()
        let since = UTC.text(seconds: max(lock.granted, lock.asked) / 1_000_000_000)
        let progress = updateRecords[machine].flatMap { $0.progress.isEmpty ? nil : $0.progress }
        let state =
            machines[machine] == nil
            ? "is offline. If it will not come back, use 'martlet update unlock \(machine)'"
            : lock.keepsUnits ? "is trying a cloud-config" : "is \(progress ?? "online")"
        return "'\(machine)' has had the reboot lock since \(since), and \(state)"
    }

    /// A condition that holds while the rollout's record is as this view has it.
    package func isUnchanged(_ kind: RolloutKind) -> Compare {
        Compare(target: .mod, key: kind.key, number: rolloutRevisions[kind] ?? 0)
    }
}
