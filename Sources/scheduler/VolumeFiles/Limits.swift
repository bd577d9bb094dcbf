internal import Base

/// The limits of copies and archives.
enum Limits {
    /// The hexadecimal digits of the tag of a `FileArchive`.
    static let fingerprintDigits = 24
    /// The files, links and directories of one volume.
    static let files = 5_000_000
    /// The bytes of a frame, which may be the manifest of that many files.
    static let frame = 128 << 20
    /// The bytes of the list of a relative mount's files, which has to fit into a frame.
    static let listing = frame
    static let hashBlock = 64 << 10
    /// The seconds between two looks at the relative mounts that have not been written to.
    static let mountCheck: UInt32 = 1
    /// The frames of an archive that may be unacknowledged.
    static let window = 4
    /// The bytes of a mark in an archive: whole blocks, and more than restic's smallest chunk.
    static let mark = 513 << 10
    /// The size from which a file lies between two marks, and their mean distance among smaller files.
    static let markDistance = 8 << 20
    /// The passes before the units are frozen or stopped. They end early with one that is this quick.
    static let passes = 4
    static let quickPass = Instant.Span.seconds(1)
    /// A file that has changed within these seconds may change again without a new timestamp.
    static let settling = 2
    /// The most files of a volume that an application is thought to replace all at once.
    static let fewFiles = 64
    /// A census looks among this many files for one that was written in place.
    static let witnessSearch = 10_000
    /// How far the timestamps of files may lag behind the clock.
    static let tick = Instant.Span.milliseconds(20)
    /// A copy leaves this much free, or a tenth of a smaller file system.
    static let reserve: UInt64 = 1 << 30
    /// The seconds for which rsync may hear nothing.
    static let silence = 300
    static let progress = Instant.Span.seconds(1)
    /// The bytes that are kept of a program's output.
    static let output = 1 << 20
    /// The seconds for which an unpacked archive waits for its restore.
    static let staged = 86_400
    /// The milliseconds between two looks at frozen units.
    static let freezeCheck: Int32 = 20
}
