internal import Backups
internal import UnitFiles
internal import Volumes
internal import Wire

extension VolumeName {
    var backupLabel: String {
        String(name.prefix(60).map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
    }
}

extension VolumeSet {
    /// The subject of its backups, without the prefix of their format.
    var backupLabel: String { "\(volumes.first?.backupLabel ?? "").\(id)" }

    /// The file in the snapshot of each outermost volume.
    var archiveNames: [String] {
        outermostVolumes.map {
            String($0.volume.fullName(in: namespace).map { $0 == "/" ? "_" : $0 }) + ".tar"
        }
    }
}

extension DataVault {
    /// Those of both formats, in no order.
    func backups(of data: VolumeSet) throws -> [BackupName] {
        try BackupName.volumePrefixes.flatMap { try list("\($0)\(data.backupLabel)-") }
    }
}
