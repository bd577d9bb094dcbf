internal import Base

/// Which version of each regular file the source had before a pass.
///
/// rsync skips a file whose size and mtime are unchanged, and a write can leave both so. The receiver
/// keeps the last manifest, and gives each file that may have changed since a wrong mtime.
struct Manifest: Equatable {
    struct File: Equatable {
        var inode: UInt64
        /// A hash of its inode, size and ctime, which no program can set.
        var stamp: UInt64
        /// Whether every write that the pass misses changes the stamp.
        var isSettled: Bool
    }

    /// By a hash of the name.
    var files: [UInt64: File] = [:]
    /// On the source's disk.
    var bytes: UInt64 = 0

    private static let fileBytes = 25

    init() {}

    init?(_ encoded: [UInt8]) {
        guard encoded.count % Manifest.fileBytes == 8 else { return nil }
        let number = { (offset: Int) in encoded.span.little(UInt64.self, at: offset) }
        bytes = number(0)
        for start in stride(from: 8, to: encoded.count, by: Manifest.fileBytes) {
            files[number(start)] = File(
                inode: number(start + 8), stamp: number(start + 16),
                isSettled: encoded[start + 24] == 1)
        }
    }

    var encoded: [UInt8] {
        var encoded: [UInt8] = []
        encoded.append(little: bytes)
        for (name, file) in files {
            for number in [name, file.inode, file.stamp] { encoded.append(little: number) }
            encoded.append(file.isSettled ? 1 : 0)
        }
        return encoded
    }

    /// Whether the receiver, which has `earlier`, can leave the file to rsync's own check.
    func isUnchanged(_ name: UInt64, since earlier: Manifest) -> Bool {
        earlier.files[name].map { $0.isSettled && $0.stamp == files[name]?.stamp } ?? false
    }
}
