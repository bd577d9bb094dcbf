internal import Base
internal import Glibc

/// What a walk over the pages of the state's file came to; see `PageWalk`.
package struct StatePages {
    /// What is wrong, with the page; the first few.
    package private(set) var faults: [String] = []
    /// Pages that were met, and are in use.
    package private(set) var count = 0

    /// Which pages are checked.
    package enum Scope: Sendable {
        case all
        /// Only the branch pages, up to a limit.
        case branches
        /// All pages if the file is small, otherwise as for `branches`.
        case allIfSmall
    }

    /// Nobody may write to the file meanwhile.
    init(_ path: String, _ scope: Scope = .all) throws(DiskFailure) {
        let file = try PageFile(path)
        guard let newest = file.newest else {
            faults = file.faults
            return
        }
        var walk = PageWalk(newest, in: file)
        try walk.walk(StatePages.scope(scope, newest))
        faults = file.faults + walk.faults
        count = walk.count
    }

    private static func scope(_ scope: Scope, _ meta: PageMeta) -> PageWalk.Scope {
        switch scope {
        case .all: .all
        case .allIfSmall where meta.lastPage < Disk.Limits.smallState: .all
        case .branches, .allIfSmall: .branches(limit: Disk.Limits.branchesAtStart)
        }
    }
}

/// The state's file as pages, and the two that say where everything begins.
struct PageFile {
    private(set) var faults: [String] = []
    /// The last checkpoint that is whole; nil when there is nothing.
    let newest: PageMeta?
    /// What stands for `newest` where a transaction was cut short, so that LMDB, too, goes on from it.
    let earlier: PageMeta.Page?
    private let metas: [PageMeta?]
    let read: PageReading
    private let size: Int

    init(_ path: String) throws(DiskFailure) {
        try self.init(SharedFile(try Descriptor(opening: path, O_RDONLY)))
    }

    init(_ file: SharedFile) throws(DiskFailure) {
        let size = try file.size()
        try self.init(size) { (offset: Int, count: Int) throws(DiskFailure) -> [UInt8] in
            try file.read(offset, count)
        }
    }

    /// - Parameter bytes: so many bytes of the file from an offset on, fewer at its end.
    init(
        _ size: Int, _ bytes: @escaping (_ offset: Int, _ count: Int) throws(DiskFailure) -> [UInt8]
    ) throws(DiskFailure) {
        self.size = size
        let low = try bytes(0, PageMeta.bytes)
        let first = PageMeta(low.span)
        let pageBytes = first?.pageBytes ?? PageFile.usualPage
        let high = try bytes(pageBytes, PageMeta.bytes)
        let second = PageMeta(high.span)
        let known = [first, second].compactMap { $0 }.sorted { $0.transaction < $1.transaction }
        let note = try bytes(WriteIntent.offset, WriteIntent.size)
        var earlier = WriteIntent.decode(note.span)
        if known.count == 2, known[1].transaction == WriteIntent.decodeNumber(note.span) {
            earlier = PageMeta.Page(second == known[1] ? low : high)
        }
        // Nothing was written after it.
        if earlier?.meta == known.last { earlier = nil }
        self.earlier = earlier
        newest = earlier?.meta ?? known.last
        metas = earlier == nil ? [first, second] : [newest]
        read = { (page: UInt64, count: Int) throws(DiskFailure) -> [UInt8] in
            guard page <= UInt64(Int.max / pageBytes) else { return [] }
            return try bytes(Int(page) * pageBytes, count)
        }
        complain()
    }

    /// On machines whose pages have 4 KiB; only to find the second page where the first is bad.
    private static let usualPage = 4096

    private mutating func complain() {
        guard newest != nil else {
            faults = ["both meta pages are invalid"]
            return
        }
        // What is there in part may be on either.
        guard earlier == nil else { return }
        guard let first = metas[0], let second = metas[1] else {
            faults = ["page \(metas[0] == nil ? 0 : 1): invalid meta page"]
            return
        }
        // Transactions use the two in turn.
        let (one, other) = (first.transaction, second.transaction)
        let isNew = one == 0 && other == 0
        let isInTurn = one % 2 == 0 && other % 2 == 1 && max(one, other) - min(one, other) == 1
        guard isNew || isInTurn, first.pageBytes == second.pageBytes else {
            faults = ["pages 0 and 1: the meta pages are inconsistent"]
            return
        }
    }

    /// How many begin in the file.
    func pages(_ pageBytes: Int) -> UInt64 { UInt64((size + pageBytes - 1) / pageBytes) }

    /// What transaction `number` sees; nil when that is gone.
    func meta(of number: UInt64) -> PageMeta? {
        metas.compactMap { $0 }.first { $0.transaction == number }
    }
}

/// A file that is open for as long as somebody reads it.
final class SharedFile {
    private let descriptor: Descriptor

    init(_ descriptor: consuming Descriptor) { self.descriptor = descriptor }

    func size() throws(DiskFailure) -> Int { Int(try descriptor.status.st_size) }

    func read(_ offset: Int, _ count: Int) throws(DiskFailure) -> [UInt8] {
        try descriptor.read(offset..<offset + count)
    }
}
