internal import Base
internal import ClusterModel
internal import UnitFiles
internal import VolumeControl
internal import Volumes
internal import Wire

/// The backups that come before an automatic update. The members' backup job takes those that a
/// `FollowedTag` requests.
struct UpdateBackups {
    /// Why no backup is requested.
    private enum Obstacle: String {
        case noTarget = "the cluster has no backup target"
        case turnedOff = "its volume has 'backup: no'"
        case unsupported = "the cluster cannot back up its volumes"
    }

    private let view: ClusterView
    private let groups: [VolumeGroup]
    private let hasTarget: Bool
    /// In seconds since 1970.
    private let now: UInt64
    /// When the project's last deployment ended. It may have changed the data.
    private let deployed: UInt64

    init(of record: ProjectRecord, _ view: ClusterView, hasTarget: Bool, at time: Instant) {
        deployed = Instant(nanoseconds: record.since).wholeSeconds
        (self.view, self.hasTarget, now) = (view, hasTarget, time.wholeSeconds)
        groups = view.volumeGroups.filter { !$0.data.volumes.isEmpty }
    }

    /// A backup ages only once the last of the project's is there, or two long ones would expire each
    /// other.
    func advance(_ services: inout [FollowedService], at indices: [Int], mayRequest: Bool) {
        for index in indices { advance(&services[index], mayRequest: mayRequest) }
        guard !services.contains(where: \.awaitsBackup) else { return }
        for index in indices {
            let tag = services[index].tag
            guard tag.backupRequested != 0, tag.backupFailure.isEmpty, tag.backedUp == 0 else {
                continue
            }
            services[index].tag.backedUp = now
        }
    }

    private func advance(_ followed: inout FollowedService, mayRequest: Bool) {
        let own = groups.filter { $0.isUsed(by: followed.service, in: view) }
        var tag = followed.tag
        defer { followed.tag = tag }
        let obstacle = obstacle(of: followed.service, own)
        guard obstacle == nil, !own.isEmpty else {
            (tag.backupRequested, tag.backedUp, tag.backupFailure) = (
                0, 0, obstacle?.rawValue ?? ""
            )
            return
        }
        if Obstacle(rawValue: tag.backupFailure) != nil { tag.backupFailure = "" }
        let isOpen = view.patches.isWindowOpen(at: now)
        if tag.backupRequested != 0 { judge(&tag, own, isOver: !isOpen) }
        if !isOpen || hasExpired(tag) { (tag.backupRequested, tag.backedUp) = (0, 0) }
        if tag.backupRequested == 0, mayRequest { tag.backupRequested = now }
        followed.awaitsBackup =
            tag.backupFailure.isEmpty
            && (tag.backupRequested == 0 || !missing(own, since: tag.backupRequested).isEmpty)
    }

    private func judge(_ tag: inout FollowedTag, _ own: [VolumeGroup], isOver: Bool) {
        let missing = missing(own, since: tag.backupRequested)
        if missing.isEmpty {
            tag.backupFailure = ""
        } else if let failed = missing.first(where: { !$0.failure.isEmpty }) {
            tag.backupFailure = String(
                "the backup has failed: \(failed.failure)".prefix(Limits.tagReason))
        } else if isOver || now >= tag.backupRequested + Limits.backupWait {
            tag.backupFailure = "no backup was taken in time"
        }
    }

    private func missing(_ own: [VolumeGroup], since time: UInt64) -> [VolumeBackup] {
        own.map { group in
            let blank = VolumeBackup(data: group.data)
            return view.volumeTransfers.backups.first { $0.key == blank.key } ?? blank
        }.filter { $0.time < time }
    }

    private func hasExpired(_ tag: FollowedTag) -> Bool {
        let age = { (time: UInt64) in max(now, time) - min(now, time) }
        return age(tag.backupRequested) >= Limits.backupRequest
            || tag.backupRequested < deployed && deployed <= now
            || tag.backedUp != 0 && age(tag.backedUp) >= Limits.backupAge
    }

    /// The volumes of a global service have no records.
    private func obstacle(of service: ProjectService, _ own: [VolumeGroup]) -> Obstacle? {
        if let unit = UnitName(exactly: service.unit),
            let desired = view.desiredStates[service.unit]
        {
            let spec = UnitSpec(desired.text, of: unit)
            if spec.isGlobal, !spec.isEphemeral, !spec.volumes.isEmpty { return .unsupported }
        }
        if own.contains(where: { $0.backup?.isEnabled == false }) { return .turnedOff }
        return own.isEmpty || hasTarget ? nil : .noTarget
    }
}
