package import Backups
package import ClusterModel
internal import ObjectStorage
package import VolumeControl
internal import Volumes
package import Wire

/// Finds the backups of volumes in a target, and reads them.
package final class VolumeCatalog {
    private let vault: DataVault
    private let session: any BackupSession
    private let series: String?
    /// The backups of each subject, with the volumes and units that they are of, if any index opens.
    private var subjects: [(data: VolumeSet?, backups: [BackupName])] = []
    private var indexes: [BackupName: BackupIndex?] = [:]

    package init(_ target: BackupTarget, _ keys: [CAKey], _ session: any BackupSession) throws {
        vault = try DataVault(target.location, keys, session)
        (self.session, series) = (session, try BackupSchedule.series(session))
        let all = try BackupName.volumePrefixes.flatMap(vault.list).filter {
            $0.series == series || vault.canOpen($0)
        }
        for (_, backups) in Dictionary(grouping: all.sorted(by: >), by: \.label) {
            let readable = try backups.first { try readableIndex($0) != nil }
            subjects.append((try readable.map(index)?.data, backups))
        }
    }

    /// Whether the target has no backup of a volume or an image.
    package func isEmpty() throws -> Bool {
        try subjects.isEmpty && vault.list(ImageBackups.prefix).isEmpty
    }

    /// Nil if it is damaged, or no key opens it. An error of the target is thrown.
    package func readableIndex(_ name: BackupName) throws -> BackupIndex? {
        if let known = indexes[name] { return known }
        let index = vault.canOpen(name) ? try vault.intactIndex(name) : nil
        indexes[name] = .some(index)
        return index
    }

    package func index(_ name: BackupName) throws -> BackupIndex {
        try readableIndex(name) ?? vault.index(name)
    }

    /// Newest first, and those of an earlier cluster from the same directory last. Those without a
    /// readable index are recognised by their names.
    package func backups(for request: VolumeRequest) -> [BackupName] {
        let own = request.group.data
        var found = subjects.filter {
            $0.data.map(request.canUseBackup) ?? ($0.backups[0].label == own.backupLabel)
        }
        if found.isEmpty {
            found = subjects.filter { data, backups in
                data == nil
                    && own.volumes.contains { backups[0].label.hasPrefix($0.backupLabel + ".") }
            }
        }
        let all = found.flatMap(\.backups).sorted(by: >)
        return all.filter { $0.series == series } + all.filter { $0.series != series }
    }

    package func history(of request: VolumeRequest, in view: ClusterView) throws -> VolumeHistory {
        VolumeHistory(
            try backups(for: request).map { ($0, try readableIndex($0)?.freshStart) },
            known: LossHistory(of: request.group.data, view.volumeTransfers).freshStarts,
            replaced: request.group.replaced)
    }

    /// The tar archive of one of the outermost volumes; it is empty if the volume did not exist.
    /// A member reads it if this computer's restic is missing or fails.
    package func archive(of volume: VolumeName, in index: BackupIndex) throws -> ByteSource {
        let place = index.data.outermostVolumes.firstIndex(of: volume) ?? -1
        guard index.name.isInRepository else { return parts(of: index, stream: place) }
        guard index.archives.indices.contains(place),
            let password = vault.keys.password(for: index.name)
        else { throw BackupFailure("the backup '\(index.name)' is incomplete") }
        let archive = index.archives[place]
        guard archive.size > 0 else { return { [] } }
        let dump = ResticDump(
            location: vault.location, series: index.name.series + archive.repository,
            password: password,
            snapshot: archive.snapshot, file: archive.file)
        let here = { [session] in try dump.start(on: session.loop) }
        let onMember = { [session] in try session.dumpOnMember(dump.encoded) }
        return ArchiveDownload(size: archive.size, from: [here, onMember]).next
    }

    private func parts(of index: BackupIndex, stream: Int) -> ByteSource {
        var part = -1
        return { [vault] in
            part += 1
            return try vault.read(index, stream: stream, part: part)
        }
    }

    /// Returns how many blobs it has restored, and how many have no backup.
    package func restoreLostImages(_ view: ClusterView) throws -> (restored: Int, missing: Int) {
        try ImageBackups(vault, view, session).restoreLost()
    }
}

extension VolumeGroup {
    /// When another copy last took the place of one of the volumes, in seconds since 1970; 0 if never.
    var replaced: UInt64 { (records.filter { $0.copy != 0 }.map(\.generation).max() ?? 0) / 1_000 }
}

extension LossHistory {
    /// Oldest first.
    var freshStarts: [FreshStart] {
        losses.filter { $0.kind == .beganAgain }.map {
            FreshStart(lastIntact: $0.since, isAccepted: $0.accepted)
        }
    }
}
