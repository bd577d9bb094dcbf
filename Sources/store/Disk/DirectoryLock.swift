internal import Glibc

/// What keeps every other process out of a data directory for as long as it lives.
struct DirectoryLock: ~Copyable, Sendable {
    private let file: Descriptor

    /// nil when another holds it.
    init?(taking file: consuming Descriptor) {
        guard flock(file.number, LOCK_EX | LOCK_NB) == 0 else { return nil }
        self.file = file
    }

    /// Closing is not enough: a child that was forked and has not begun its own program yet holds the
    /// file open, too.
    deinit { _ = flock(file.number, LOCK_UN) }

    /// Notes who holds it. That is only for people; on a full disk the lock holds without it.
    borrowing func sign() throws(DiskFailure) {
        do throws(DiskFailure) {
            try file.write(Array("\(getpid())\n".utf8).span, at: 0)
        } catch .noSpace {}
    }

    /// The process that signed last; 0 when none did.
    static func holder(_ path: String) -> Int32 {
        guard let file = try? Descriptor(opening: path, O_RDONLY),
            let bytes = try? file.read(limit: 16)
        else { return 0 }
        return Int32(String(decoding: bytes, as: UTF8.self).prefix { $0.isNumber }) ?? 0
    }
}
