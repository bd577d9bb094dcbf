internal import Archive
internal import BackupOperations
internal import Backups
internal import Client
internal import CommandBase
internal import Daemon
internal import Glibc
internal import ObjectStorage
internal import Salvage
internal import Secrets
internal import TLS
internal import Wire

/// The directory in which a member keeps its backups. It is locked for as long as this exists.
final class LocalBackups: MemberBackups {
    static let defaultPath = "/var/lib/martlet/backups"

    let path: String
    /// Newest first, of all series.
    private(set) var entries: [BackupPlace.Entry] = []
    private let directory: FileDescriptor
    private let session: CommandContext
    let caKey: CAKey?

    /// Waits for another run to end.
    init(_ path: String, _ caKey: CAKey?, _ session: CommandContext) throws(CommandError) {
        (self.path, self.caKey, self.session) = (path, caKey, session)
        do throws(FileError) {
            try SmallFile.makeFolder(path, mode: 0o700)
            directory = try FileDescriptor(opening: path, O_RDONLY | O_DIRECTORY)
            try FileError.check(flock(directory.raw, LOCK_EX))
        } catch {
            throw .failed("cannot use the directory '\(path)': \(error)")
        }
        for leftover in [incoming, incoming + ".partial"] { Descriptor.remove(leftover) }
        entries = try BackupPlace(.directory(path)).list().sorted { $0.name > $1.name }
    }

    var names: [BackupName] { entries.map(\.name) }

    func size(of name: BackupName) -> Int { entries.first { $0.name == name }?.size ?? 0 }

    func path(of name: BackupName) -> String { "\(path)/\(name)" }

    func open(_ name: BackupName) throws(CommandError) -> FileDescriptor {
        FileDescriptor(owning: try Descriptor.openToRead(path(of: name)))
    }

    /// A new backup has this name until it is verified.
    private var incoming: String { "\(path)/incoming" }

    // MARK: Space

    func space() throws(CommandError) -> BackupSpace {
        var status = statvfs()
        guard unsafe fstatvfs(directory.raw, &status) == 0 else {
            throw .failed("cannot measure the free space in '\(path)': \(FileError.system(errno))")
        }
        let bytes = { (blocks: UInt) in Int(clamping: blocks * status.f_frsize) }
        return BackupSpace(total: bytes(status.f_blocks), free: bytes(status.f_bavail))
    }

    func sharesVolume(with other: String) -> Bool {
        var (own, theirs) = (stat(), stat())
        return unsafe fstat(directory.raw, &own) == 0 && stat(other, &theirs) == 0
            && own.st_dev == theirs.st_dev
    }

    func remove(_ name: BackupName) throws(CommandError) {
        try storage("delete '\(path(of: name))'") { () throws(StorageFailure) in
            try DirectoryStore(path).delete(name.description)
        }
        entries.removeAll { $0.name == name }
    }

    /// Deletes what retention or the lack of space asks for.
    func prune(_ schedule: BackupSchedule) throws(CommandError) {
        for name in schedule.expiredOfStore(names, .member) { try remove(name) }
        let own = schedule.own(names)
        for name in own.dropFirst(try space().keeping(own.map(size))) { try remove(name) }
    }

    /// Makes room for the next part of a backup, at the cost of older ones but not of the newest.
    private func makeRoom(for more: Int, after written: Int, _ schedule: BackupSchedule)
        throws(CommandError)
    {
        while try space().shortfall(writing: more, ofBackup: written + more) > 0 {
            guard let oldest = schedule.own(names).dropFirst().last else {
                throw .failed("'\(path)' has too little free space beside what the store needs")
            }
            try remove(oldest)
        }
    }

    // MARK: Taking and verifying

    /// A backup gets its name only when it has been read back.
    func take(_ schedule: BackupSchedule) throws(CommandError)
        -> BackupName
    {
        defer { Descriptor.remove(incoming) }
        try write(schedule)
        let (revision, size) = try verify(incoming)
        let name = BackupName(schedule, revision: revision)
        do throws(FileError) {
            try AtomicFile(path: path(of: name), temporary: incoming).commit()
        } catch {
            throw .failed("cannot create '\(path(of: name))': \(error)")
        }
        entries = (entries.filter { $0.name != name } + [.init(name: name, size: size)])
            .sorted { $0.name > $1.name }
        return name
    }

    private func write(_ schedule: BackupSchedule) throws(CommandError) {
        let sink = try BackupSink(incoming, overwrites: true, since: nil, caKey?.backupKey)
        defer { sink.discard() }
        sink.admit = { [self] (more, written) throws(CommandError) in
            try makeRoom(for: more, after: written, schedule)
        }
        let transfer = BackupTransfer(
            request: BackupRequest(), policy: CallPolicy(timeout: Limits.backupIdleTimeout),
            authorities: caKey.map { [$0.key.publicKey] } ?? [], session: session)
        let carriesKeys = try transfer.run(into: sink, as: path)
        guard carriesKeys || caKey == nil || !sink.hasEncryptedSecrets else {
            throw .failed("the store did not give its secrets key, or the CA key is not on P-256")
        }
    }

    private func verify(_ file: String) throws(CommandError) -> (revision: Int64, size: Int) {
        guard let access = try BackupAccess(file, caKey?.backupKey, caKey.map { [$0] } ?? []),
            !access.carriesKeys || !access.secretsKeys.isEmpty
        else { throw .failed("cannot use backup '\(file)': this member's CA key does not open it") }
        let check = try access.verify(file)
        return (check.header.revision, check.size)
    }

    /// Reads the newest backups again, as many as fit in `bytes` but at least one, and returns those
    /// that fail. Those from before a rotation of the CA cannot be read here.
    func damaged(_ schedule: BackupSchedule, within bytes: Int) -> [(BackupName, reason: String)] {
        var (left, found) = (bytes, [(BackupName, reason: String)]())
        for name in schedule.own(names) where name.keyID == schedule.keyID {
            do throws(CommandError) { _ = try verify(path(of: name)) } catch {
                found.append((name, error.message))
            }
            left -= size(of: name)
            if left <= 0 { break }
        }
        return found
    }
}
