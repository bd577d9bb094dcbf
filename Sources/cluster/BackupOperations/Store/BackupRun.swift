package import Backups
internal import Base
internal import Client
internal import ClusterModel
internal import Daemon
internal import EventLoop
internal import ObjectStorage
internal import Wire

/// One run of a member's schedule: verify, take, delete, send, and publish the result.
package struct BackupRun {
    private let session: any BackupSession
    private let statusKey: [UInt8]
    private let local: any MemberBackups
    private var schedule: BackupSchedule
    private let previous: BackupStatus?
    private var status: BackupStatus
    private var damaged: [BackupName] = []
    package private(set) var taken: BackupName?
    /// The address that a backup was sent to.
    package private(set) var sentTo: String?

    /// A failure of `open` is published too.
    package init(
        _ session: any BackupSession, machine: String, open: () throws -> any MemberBackups
    ) throws {
        self.session = session
        statusKey = SystemKeys.backupStatuses + Array(machine.utf8)
        do {
            local = try open()
        } catch {
            var status = BackupStatus()
            status.failure = BackupFailure(error).message
            try? BackupRun.publish(status, as: statusKey, session)
            throw error
        }
        schedule = try BackupSchedule(reading: session, keyID: local.caKey?.id ?? BackupName.noKey)
        schedule.lastChange = try BackupSchedule.lastChange(session)
        previous = BackupStatus(stored: try session.readKey(statusKey, "read the last run")?.value)
        status = previous ?? BackupStatus()
    }

    /// What went wrong in this run.
    package var failures: [String] {
        [status.failure, status.sendFailure, status.deleteFailure].filter { !$0.isEmpty }
    }
    /// Why a backup has failed its verification in this run.
    package var damage: String? { damaged.isEmpty ? nil : status.damage }

    /// With `isForced`, a backup is taken and sent even if none is due.
    package mutating func perform(isForced: Bool) throws {
        // A setting that cannot be read must not prevent the backup; `send` reports it.
        let setting = try? session.readKey(SystemKeys.backupTarget, "read the backup target")
        let isUnsent =
            status.targetRevision != setting?.modRevision ?? 0 || status.sendFailure != ""
            || status.deleteFailure != ""
        let isDue = isForced || schedule.isDue(local.names)
        if isDue || isUnsent { verify(within: isDue ? Limits.verifiedBytes : 0) }
        status.failure = BackupFailure.message {
            if isDue || !damaged.isEmpty { try take() }
            // Until a damaged backup is replaced, an older one is the newest that counts.
            if taken != nil || damaged.isEmpty { try local.prune(schedule) }
        }
        if taken != nil || isUnsent {
            status.targetRevision = setting?.modRevision ?? 0
            status.sendFailure = BackupFailure.message {
                try send(isForced: isForced && taken != nil)
            }
        }
        try publish()
    }

    private var newest: BackupName? { schedule.own(local.names).first { !damaged.contains($0) } }

    private mutating func verify(within bytes: Int) {
        let found = local.damaged(schedule, within: bytes)
        damaged = found.map(\.0)
        if let first = found.first { status.damage = first.reason }
    }

    /// Damaged backups go only when a new one has passed the same verification.
    private mutating func take() throws {
        taken = try local.take(schedule)
        if damaged.isEmpty { status.damage = "" }
        for name in damaged where name != taken { try local.remove(name) }
    }

    private mutating func send(isForced: Bool) throws {
        guard let target = try BackupTarget(reading: session), let backup = taken ?? newest else {
            status.deleteFailure = ""
            return
        }
        guard backup.keyID != BackupName.noKey else {
            throw BackupFailure("this member has no CA key to encrypt backups with")
        }
        let (store, address) = (target.location.open(), target.location.description)
        var names = try storage("list the backups in '\(address)'") { () throws(StorageFailure) in
            try store.list(prefix: BackupName.prefix)
        }.compactMap { BackupName($0.name) }
        if !names.contains(backup), isForced || schedule.sends(backup, to: names) {
            try put(backup, into: store, at: target.location)
            names.append(backup)
            sentTo = address
        }
        let expired = schedule.expiredOfStore(names, target.retention)
        status.deleteFailure = BackupFailure.message {
            for name in expired {
                try storage("delete '\(name)' in '\(address)'") { () throws(StorageFailure) in
                    try store.delete(name.description)
                }
            }
        }
    }

    private func put(
        _ backup: BackupName, into store: any ObjectStore, at location: StorageLocation
    )
        throws
    {
        let size = local.size(of: backup)
        if case .directory(let other) = location, local.sharesVolume(with: other),
            try local.space().shortfall(writing: size, ofBackup: size) > 0
        {
            throw BackupFailure("'\(other)' has too little free space beside what the store needs")
        }
        let file = try local.open(backup)
        try storage("write to '\(location)'") { () throws(StorageFailure) in
            try store.put(backup.description, file)
        }
    }

    /// A run that finds nothing to do writes nothing.
    private mutating func publish() throws {
        status.newest = (taken ?? newest)?.time ?? 0
        status.files = local.names.prefix(Limits.listedFiles).map {
            BackupStatus.File(name: $0.description, size: local.size(of: $0))
        }
        guard status != previous || !failures.isEmpty else { return }
        try BackupRun.publish(status, as: statusKey, session)
    }

    private static func publish(
        _ status: BackupStatus, as key: [UInt8], _ session: any BackupSession
    )
        throws
    {
        var status = status
        status.checked = Loop.wallSeconds
        try session.put(key, status.encoded, "record the result of the backup")
    }
}
