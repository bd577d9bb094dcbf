package import Daemon
internal import Glibc

/// The regular files of a directory, which several machines may share.
///
/// It never creates the directory: one that is missing may be on a file system that is not mounted.
package struct DirectoryStore: ObjectStore {
    package let path: String

    package init(_ path: String) { self.path = path }

    private func open() throws(FileError) -> FileDescriptor {
        try FileDescriptor(opening: path, O_RDONLY | O_DIRECTORY)
    }

    package func list(prefix: String) throws(StorageFailure) -> [StoredObject] {
        try withFiles { () throws(FileError) in
            let directory = try open()
            var objects: [StoredObject] = []
            for name in try directory.names() where name.hasPrefix(prefix) {
                guard let info = try directory.info(name), info.st_mode & S_IFMT == S_IFREG
                else { continue }
                objects.append(StoredObject(name: name, size: Int(info.st_size)))
            }
            return objects
        }
    }

    package func get(_ name: String, receive: ([UInt8]) -> Bool) throws(StorageFailure) {
        let isWhole = try withFiles { () throws(FileError) in
            try open().file(name, O_RDONLY).readBlocks { receive($0) }
        }
        guard isWhole else { throw StorageFailure("the transfer was stopped") }
    }

    /// Each machine has one temporary name, so what a crash leaves is replaced by the next call.
    package func put(_ name: String, _ file: FileDescriptor) throws(StorageFailure) {
        try withFiles { () throws(FileError) in
            let (directory, temporary) = (try open(), ".partial-\(ThisMachine.name)")
            let destination = AtomicFile(name, in: directory, temporary: temporary)
            defer { destination.discard() }
            try copy(file, to: try destination.stage([], .masked(0o600)))
            guard try FileDigest(try directory.file(temporary, O_RDONLY)) == FileDigest(file) else {
                throw .other("the copy differs from the original")
            }
            try destination.commit()
        }
    }

    private func copy(_ file: FileDescriptor, to copy: FileDescriptor) throws(FileError) {
        _ = try file.readBlocks { (block) throws(FileError) in
            try copy.writeAll(block)
            return true
        }
        // Other users of a shared directory read it. Some network file systems have no modes.
        try? copy.set(mode: 0o644)
        try copy.sync()
        // The comparison is to read the disk.
        _ = posix_fadvise(copy.raw, 0, 0, POSIX_FADV_DONTNEED)
    }

    package func delete(_ name: String) throws(StorageFailure) {
        try withFiles { () throws(FileError) in try SmallFile.remove("\(path)/\(name)") }
    }
}
