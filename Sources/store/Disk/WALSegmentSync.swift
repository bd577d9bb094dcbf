internal import Base
internal import Glibc
package import WAL

/// Writes and fsyncs the WAL's files, all in one directory: `segment-<number>` and a few
/// `spare-<number>`. The system call is `fdatasync`; see `FileCalls`.
///
/// Not thread-safe, except that another thread may use `spares`.
package final class WALSegmentFiles: @unchecked Sendable {
    package let spares: Spares
    private let folder: Folder
    private let calls: FileCalls
    /// The segments that existed when the directory was opened, oldest first.
    package let numbers: [UInt64]
    /// The fatal error after which no write is accepted.
    package private(set) var failure: DiskFailure?
    /// The most recently written file.
    private var current: Open?

    private final class Open {
        let number: UInt64
        var appender: Appender

        init(_ number: UInt64, _ file: consuming Descriptor) {
            self.number = number
            appender = Appender(file)
        }
    }

    package init(
        _ path: String, segmentBytes: Int = WAL.Limits.segmentBytes,
        spareSegments: Int = Disk.Limits.spareSegments, calls: FileCalls = .system
    ) throws(DiskFailure) {
        folder = try Folder(path, calls: calls)
        self.calls = calls
        let names = try folder.names()
        numbers = names.compactMap(WALSegmentFiles.number).sorted()
        spares = try Spares(
            path, names, segmentBytes: segmentBytes, limit: spareSegments, calls: calls)
    }

    /// Maps a segment for `WAL.recover`. The newest one is synced and evicted from the page cache
    /// first, because an earlier failed sync may have left data there that never reached the disk.
    package func load(_ number: UInt64) throws(DiskFailure) -> MappedFile {
        let isNewest = number == numbers.last
        let file = try Descriptor(
            opening: path(of: number), isNewest ? O_RDWR : O_RDONLY, calls: calls)
        if isNewest {
            try file.sync()
            file.dropCache()
        }
        return try MappedFile(file, count: Int(try file.status.st_size))
    }

    /// Performs the WAL's writes and syncs in order. After `noSpace` the same list may be retried
    /// from its start; after any other failure every call fails.
    package func perform(_ writes: [WAL.Write]) throws(DiskFailure) {
        if let failure { throw failure }
        do throws(DiskFailure) {
            for write in writes { try perform(write) }
        } catch {
            if case .noSpace = error { throw error }
            failure = error
            throw error
        }
    }

    private func perform(_ write: WAL.Write) throws(DiskFailure) {
        switch write {
        case .prepare(let segment, let bytes): try prepare(segment, bytes: bytes)
        case .write(let segment, let offset, let bytes):
            try open(segment).appender.write(bytes.span, at: offset)
        case .sync(let segment): try open(segment).appender.file.sync()
        case .drop(let segment): try drop(segment)
        }
    }

    private func prepare(_ number: UInt64, bytes: Int) throws(DiskFailure) {
        precondition(bytes == spares.segmentBytes, "the WAL has another segment size")
        current = nil
        let spare = try spares.take()
        try folder.rename(spare, to: WALSegmentFiles.name(number))
    }

    private func drop(_ number: UInt64) throws(DiskFailure) {
        let name = WALSegmentFiles.name(number)
        guard folder.holds(name) else { return }
        if current?.number == number { current = nil }
        if let spare = spares.place(for: try size(of: name)) {
            try folder.rename(name, to: spare)
            spares.add(spare)
        } else {
            try folder.remove(name)
        }
    }

    private func size(of name: String) throws(DiskFailure) -> Int {
        Int(try Descriptor(opening: folder.path(of: name), O_RDONLY).status.st_size)
    }

    private func open(_ number: UInt64) throws(DiskFailure) -> Open {
        if let current, current.number == number { return current }
        let open = Open(
            number, try Descriptor(opening: path(of: number), O_RDWR, calls: calls))
        current = open
        return open
    }

    private func path(of number: UInt64) -> String { folder.path(of: WALSegmentFiles.name(number)) }

    static func name(_ number: UInt64) -> String { "segment-\(hex(number))" }

    static func number(_ name: String) -> UInt64? {
        let digits = name.dropFirst("segment-".count)
        guard let number = UInt64(digits, radix: 16), self.name(number) == name else { return nil }
        return number
    }
}

extension MappedFile: SegmentContent {}
