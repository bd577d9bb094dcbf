internal import Base
internal import Glibc
internal import Synchronization

/// Files of a segment's size whose blocks are all written, so that syncing a group later moves no
/// metadata (half the time of a growing file).
///
/// May be used from any thread: a helper calls `prefill` and `shed` while another writes the log.
package final class Spares: Sendable {
    package let segmentBytes: Int
    /// The most files that are kept.
    private let limit: Int
    private let folder: Folder
    private let calls: FileCalls
    private let pool: Mutex<Pool>

    private struct Pool {
        var ready: [String] = []
        var made: UInt64 = 0
        var recycles = true

        mutating func name() -> String {
            made += 1
            return "spare-\(hex(made))"
        }
    }

    /// Takes over the spares among `names`; removes those that were never finished or have another
    /// size.
    init(
        _ path: String, _ names: [String], segmentBytes: Int, limit: Int, calls: FileCalls
    ) throws(DiskFailure) {
        folder = try Folder(path, calls: calls)
        self.segmentBytes = segmentBytes
        self.limit = limit
        self.calls = calls
        var shelf = Pool()
        for name in names where name.hasPrefix("spare-") {
            shelf.made = max(shelf.made, UInt64(name.dropFirst(6), radix: 16) ?? 0)
            let size = Int(try Descriptor(opening: folder.path(of: name), O_RDONLY).status.st_size)
            if name.hasSuffix(".new") || size != segmentBytes
                || shelf.ready.count == limit
            {
                try folder.remove(name)
            } else {
                shelf.ready.append(name)
            }
        }
        self.pool = Mutex(shelf)
    }

    /// How many are ready.
    package var count: Int { pool.withLock { $0.ready.count } }

    /// Neither too few nor too many are ready.
    package var isInOrder: Bool {
        (Disk.Limits.readySegments...limit).contains(count)
    }

    /// Makes one more when fewer are ready than there should be; says whether it did. Call it from
    /// a helper thread after start and after each new segment, until it says no.
    @discardableResult
    package func prefill() throws(DiskFailure) -> Bool {
        guard count < Disk.Limits.readySegments else { return false }
        add(try make(inPieces: true))
        return true
    }

    /// Gives one back when more are ready than there should be; says whether it did. That takes long: 40 ms
    /// for each, and a large checkpoint frees a dozen at once.
    @discardableResult
    package func shed() throws(DiskFailure) -> Bool {
        let name = pool.withLock {
            $0.ready.count > limit ? $0.ready.removeFirst() : nil
        }
        if let name { try folder.remove(name) }
        return name != nil
    }

    /// The name of a file that is ready to become a segment.
    func take() throws(DiskFailure) -> String {
        if let name = pool.withLock({ $0.ready.popLast() }) { return name }
        return try make(inPieces: false)
    }

    /// The name under which a file of this size may be kept; nil when it is not wanted.
    func place(for size: Int) -> String? {
        pool.withLock { size == segmentBytes && $0.recycles ? $0.name() : nil }
    }

    /// Removes all spares, which may hold old records. Until `resumeRecycling`, a dropped segment
    /// is removed too. Call it from the thread that writes the log.
    package func stopRecycling() throws(DiskFailure) {
        pool.withLock { $0.recycles = false }
        while let name = pool.withLock({ $0.ready.popLast() }) { try folder.remove(name) }
    }

    package func resumeRecycling() { pool.withLock { $0.recycles = true } }

    func add(_ name: String) {
        pool.withLock { $0.ready.append(name) }
    }

    /// - Parameter inPieces: A sync of the log waits for whatever the disk was given before: never much.
    private func make(inPieces: Bool) throws(DiskFailure) -> String {
        let name = pool.withLock { $0.name() }
        do throws(DiskFailure) {
            try fill(name + ".new", inPieces)
            try folder.rename(name + ".new", to: name)
        } catch {
            if case .noSpace = error { try? folder.remove(name + ".new") }
            throw error
        }
        return name
    }

    private func fill(_ name: String, _ inPieces: Bool) throws(DiskFailure) {
        let file = try Descriptor(
            opening: folder.path(of: name), O_RDWR | O_CREAT | O_TRUNC, calls: calls)
        for offset in stride(from: 0, to: segmentBytes, by: Disk.Limits.fillBytes) {
            let count = min(Disk.Limits.fillBytes, segmentBytes - offset)
            try file.writeZeros(count, at: offset)
            if inPieces || offset + count == segmentBytes { try file.sync() }
        }
    }
}
