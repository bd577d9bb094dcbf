internal import Base
internal import Glibc
package import WAL

/// A data directory that is looked at and not opened: nothing in it changes. Its member is stopped,
/// and does not start for as long as this value lives.
package final class Inspection {
    package let path: String
    private let folder: Folder
    private let lock: DirectoryLock?

    package init(_ path: String) throws(DataDirectoryError) {
        self.path = path
        do throws(DiskFailure) {
            folder = try Folder(path)
            guard folder.holds("lock") else {
                lock = nil
                return
            }
            lock = DirectoryLock(taking: try Descriptor(opening: "\(path)/lock", O_RDONLY))
        } catch {
            throw .unreachable(path: path, code: error.fault.code)
        }
        guard lock == nil else { return }
        throw .inUse(path: path, process: DirectoryLock.holder("\(path)/lock"))
    }

    /// Whose it is; nil when there is no such file.
    package func identity() throws(DataDirectoryError) -> WAL.Identity? {
        guard folder.holds("identity") else { return nil }
        let name = folder.path(of: "identity")
        let bytes = try reading { () throws(DiskFailure) in
            try Descriptor(opening: name, O_RDONLY).read(limit: Disk.Limits.identityBytes)
        }
        return try IdentityFile.parse(bytes, path: name)
    }

    /// The newest term and vote, if any copy can be read, and how many of the four can.
    package func slots(
        _ identity: WAL.Identity
    ) throws(DataDirectoryError) -> (content: DualSlots.Content?, copies: Int) {
        try DualSlots.inspect(folder.path(of: "hardstate"), identity)
    }

    /// The numbers of the log's segments, oldest first.
    package func segments() throws(DiskFailure) -> [UInt64] {
        try Folder(folder.path(of: "log")).names().compactMap(WALSegmentFiles.number).sorted()
    }

    /// All bytes of a segment.
    package func load(_ segment: UInt64) throws(DiskFailure) -> MappedFile {
        let file = try Descriptor(
            opening: folder.path(of: "log/" + WALSegmentFiles.name(segment)), O_RDONLY)
        return try MappedFile(file, count: Int(try file.status.st_size))
    }

    /// Looks at the structure of the state's file; what it finds wrong, none when it can be read.
    package func checkPages() throws(DiskFailure) -> StatePages {
        try StatePages(folder.path(of: Engine.name))
    }

    /// The state; only after `checkPages` found nothing, as damaged pages stop the program.
    package func state() throws(DiskFailure) -> Engine { try Engine(reading: path) }
}
