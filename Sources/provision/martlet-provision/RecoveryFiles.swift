import Daemon
import Glibc
import Join

/// The files of a member's `RecoveryJob`. A reset of the machine deletes them.
enum RecoveryFiles {
    private static let folder = "/var/lib/martlet/provision/recovery"
    private static let job = folder + "/job.json"
    static let backup = folder + "/backup"
    static let decryptKey = folder + "/backup.key"
    static let secretsKey = folder + "/secrets.key"
    static let savedStoreConfig = folder + "/store.conf"

    static func load() throws(JoinFailure) -> RecoveryJob? {
        guard let text = try MachineFiles.text(job) else { return nil }
        guard let decoded = RecoveryJob(decoding: Array(text.utf8)) else {
            throw .refused("'\(job)' is damaged, or a newer release has written it")
        }
        return decoded
    }

    static func save(_ new: RecoveryJob) throws(JoinFailure) {
        try MachineFiles.write(new.encoded, to: job, mode: 0o600)
    }

    /// Writes a part of the backup. The first part replaces what an earlier upload has left.
    static func append(_ data: [UInt8], at offset: UInt64) throws(JoinFailure) {
        do throws(FileError) {
            try SmallFile.makeFolder(folder)
            let flags = O_WRONLY | O_CREAT | (offset == 0 ? O_TRUNC : 0)
            let file = try FileDescriptor(opening: backup, flags, mode: 0o600)
            guard let position = off_t(exactly: offset), lseek(file.raw, 0, SEEK_END) >= position,
                lseek(file.raw, position, SEEK_SET) == position
            else { throw .system(ESPIPE) }
            try file.writeAll(data)
            try file.sync()
        } catch {
            removeInputs()
            throw .refused("cannot write '\(backup)': \(error)")
        }
    }

    static func removeInputs() {
        for path in [backup, decryptKey, secretsKey, savedStoreConfig] {
            try? SmallFile.remove(path)
        }
    }

    static func remove() throws(JoinFailure) {
        removeInputs()
        try MachineFiles.remove(job)
    }
}
