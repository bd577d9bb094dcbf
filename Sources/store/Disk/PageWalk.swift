internal import Base

/// Reads so many bytes of the file, from a page on; fewer where it ends.
typealias PageReading = (_ page: UInt64, _ bytes: Int) throws(DiskFailure) -> [UInt8]

/// A walk over the pages of one snapshot, which believes nothing that it reads: LMDB believes all of
/// it, and stops the program, or worse, where a page is not what it should be.
///
/// LMDB keeps no checksums, so this finds pages that are missing, swapped, torn or overwritten, not
/// single bytes inside a value: those have the records' checksums. Pages of a snapshot are not written
/// to for as long as a transaction reads it, so a walk inside one sees them as they are.
struct PageWalk {
    /// What is wrong, with the page; the first few.
    private(set) var faults: [String] = []
    /// Pages that were met, and are in use.
    private(set) var count = 0
    /// The trees that the main one names.
    private(set) var tables: [NamedTree] = []

    struct NamedTree {
        var name: [UInt8]
        var tree: PageTree
    }

    /// Which pages are checked.
    enum Scope: Equatable {
        case all
        /// Only the tables' branch pages, up to this many.
        case branches(limit: Int)
    }

    let meta: PageMeta
    private let read: PageReading
    private var seen: [UInt64]
    private var isFull: Bool { faults.count >= PageWalk.maximumFaults }

    private static let misplaced = "referenced twice or out of range"
    private static let maximumFaults = 20
    /// LMDB makes no deeper tree.
    static let maximumDepth = 32

    /// Of the file, whatever a page says.
    private let pages: UInt64

    init(_ meta: PageMeta, in file: PageFile) {
        self.meta = meta
        read = file.read
        pages = file.pages(meta.pageBytes)
        seen = [UInt64](repeating: 0, count: Int(pages / 64) + 1)
        mark(0)
        mark(1)
    }

    mutating func report(_ page: UInt64, _ what: String) {
        if !isFull { faults.append("page \(page): \(what)") }
    }

    /// Everything that the snapshot is made of.
    mutating func walk(_ scope: Scope) throws(DiskFailure) {
        try walkMain()
        for table in tables {
            if case .branches(let limit) = scope {
                guard table.tree.depth > 1, table.tree.branches <= limit - count else { continue }
            }
            try walk(table.tree, scope)
        }
        try walkFree()
    }

    /// The tree that names the tables.
    mutating func walkMain() throws(DiskFailure) {
        guard meta.main.flags == 0 else {
            return report(meta.main.root, "the main tree has unexpected flags")
        }
        try walk(meta.main, .all)
        // LMDB would make a table anew, and empty, whose name is damaged.
        for table in tables where !Databases.isKnown(table.name) {
            report(meta.main.root, "unknown table name")
        }
    }

    /// The list of free pages; none of them may be in use.
    mutating func walkFree() throws(DiskFailure) {
        guard meta.free.hasNumbers else {
            return report(meta.free.root, "the free list has unexpected flags")
        }
        try walk(meta.free, .all)
    }

    // MARK: Trees

    private mutating func walk(_ tree: PageTree, _ scope: Scope) throws(DiskFailure) {
        guard !tree.isEmpty else {
            if tree.entries != 0 { report(0, "a non-empty tree has no pages") }
            return
        }
        guard (1...PageWalk.maximumDepth).contains(tree.depth) else {
            return report(tree.root, "invalid tree depth \(tree.depth)")
        }
        var visit = Visit(tree: tree, scope: scope)
        try walk(tree.root, depth: 1, Bounds(), &visit)
        guard faults.isEmpty, scope == .all else { return }
        if visit.entries != tree.entries {
            report(
                tree.root, "record count is \(visit.entries), expected \(tree.entries)")
        }
        if [visit.branches, visit.leaves, visit.overflows]
            != [tree.branches, tree.leaves, tree.overflows]
        {
            report(tree.root, "wrong page count for the tree")
        }
    }

    private struct Visit {
        let tree: PageTree
        let scope: Scope
        var entries: UInt64 = 0
        var branches: UInt64 = 0
        var leaves: UInt64 = 0
        var overflows: UInt64 = 0
        /// Where the leaves begin that are wanted, and how many bytes of them.
        var from: [UInt8] = []
        var limit = Int.max
        var bytes = 0
        var isOver = false
        /// Records are given to this.
        var take: ((_ key: Bytes, _ value: Bytes) -> Void)?
    }

    /// Between what keys a page's keys must lie; nil: no matter.
    private struct Bounds {
        var low: [UInt8]?
        var high: [UInt8]?
    }

    private mutating func walk(
        _ number: UInt64, depth: Int, _ bounds: Bounds, _ visit: inout Visit
    ) throws(DiskFailure) {
        guard take(number) else {
            return report(number, PageWalk.misplaced)
        }
        let isLeaf = depth == visit.tree.depth
        guard let page = TreePage(try read(number, meta.pageBytes), number), page.isLeaf == isLeaf
        else { return report(number, "unexpected page header") }
        guard let nodes = page.nodes() else {
            return report(number, "records exceed the page bounds")
        }
        guard isOrdered(nodes, in: page, bounds, visit.tree) else {
            return report(number, "keys are out of order")
        }
        if isLeaf {
            visit.leaves += 1
            return try look(at: nodes, in: page, number, &visit)
        }
        visit.branches += 1
        try descend(nodes, in: page, depth, bounds, &visit)
    }

    private mutating func descend(
        _ nodes: [TreePage.Node], in page: TreePage, _ depth: Int, _ bounds: Bounds,
        _ visit: inout Visit
    ) throws(DiskFailure) {
        for index in 0..<nodes.count where !isFull {
            guard case .child(let child) = nodes[index].content else { continue }
            if visit.scope != .all, depth + 1 == visit.tree.depth {
                if !take(child) { report(child, PageWalk.misplaced) }
                continue
            }
            var within = bounds
            if index > 0 { within.low = Array(page.bytes[nodes[index].key]) }
            if index + 1 < nodes.count { within.high = Array(page.bytes[nodes[index + 1].key]) }
            if let high = within.high, high.span.compared(to: visit.from.span) <= 0 { continue }
            guard !visit.isOver else { return }
            // The leaf after the last one is read, too, before its reader knows that it is the last.
            if depth + 1 == visit.tree.depth, visit.bytes >= visit.limit { visit.isOver = true }
            try walk(child, depth: depth + 1, within, &visit)
        }
    }

    /// Each key is above the one before, and all are where the pages above say; the first of a branch
    /// counts for nothing.
    private func isOrdered(
        _ nodes: [TreePage.Node], in page: TreePage, _ bounds: Bounds, _ tree: PageTree
    ) -> Bool {
        let bytes = page.bytes.span
        let first = page.isLeaf ? 0 : 1
        guard nodes.count > first else { return true }
        for index in first..<nodes.count {
            let key = bytes.extracting(nodes[index].key)
            guard !key.isEmpty, !tree.hasNumbers || key.count == 8 else { return false }
            guard index > first else { continue }
            let last = bytes.extracting(nodes[index - 1].key)
            guard PageWalk.compare(last, key, tree) < 0 else { return false }
        }
        if let low = bounds.low {
            let lowest = bytes.extracting(nodes[first].key)
            guard PageWalk.compare(low.span, lowest, tree) <= 0 else { return false }
        }
        guard let high = bounds.high else { return true }
        let highest = bytes.extracting(nodes[nodes.count - 1].key)
        return PageWalk.compare(highest, high.span, tree) < 0
    }

    private static func compare(_ left: Bytes, _ right: Bytes, _ tree: PageTree) -> Int {
        guard tree.hasNumbers else { return left.compared(to: right) }
        guard left.count == 8, right.count == 8 else { return 1 }
        let (one, other): (UInt64, UInt64) = (left.little(at: 0), right.little(at: 0))
        return one < other ? -1 : one == other ? 0 : 1
    }

    // MARK: Leaves

    private mutating func look(
        at nodes: [TreePage.Node], in page: TreePage, _ number: UInt64, _ visit: inout Visit
    ) throws(DiskFailure) {
        visit.entries += UInt64(nodes.count)
        for node in nodes where !isFull {
            let key = page.bytes.span.extracting(node.key)
            let isWanted = key.compared(to: visit.from.span) >= 0
            if isWanted { visit.bytes = visit.bytes.addingClamped(node.key.count) }
            switch node.content {
            case .child: break
            case .tree(let tree):
                guard visit.tree == meta.main, tree.flags == 0 else {
                    return report(number, "unexpected subtree")
                }
                tables.append(NamedTree(name: Array(page.bytes[node.key]), tree: tree))
            case .value(let place):
                if isWanted { visit.bytes = visit.bytes.addingClamped(place.count) }
                let value = page.bytes.span.extracting(place)
                visit.take?(key, value)
                if visit.tree == meta.free { look(atFree: value, number) }
            case .long(let first, let size):
                if isWanted { visit.bytes = visit.bytes.addingClamped(size) }
                let value = try long(first, size, of: number, &visit)
                if visit.tree == meta.free, let value { look(atFree: value.span, number) }
            }
        }
    }

    /// Looks at a long value's pages; hands it out if it is a record of free pages.
    private mutating func long(
        _ first: UInt64, _ size: Int, of page: UInt64, _ visit: inout Visit
    ) throws(DiskFailure) -> [UInt8]? {
        let isWanted = visit.tree == meta.free
        let length = isWanted ? TreePage.head + size : TreePage.head
        let needed = LongValue.pages(size, of: meta.pageBytes)
        guard first <= meta.lastPage, UInt64(needed) <= meta.lastPage - first + 1 else {
            report(page, "overflow page out of range")
            return nil
        }
        let bytes = try read(first, length)
        let head = LongValue.pages(at: bytes.span, first)
        guard bytes.count == length, let pages = head, pages >= needed else {
            report(first, "unexpected overflow page header")
            return nil
        }
        guard UInt64(pages) <= meta.lastPage - first + 1,
            (first..<first + UInt64(pages)).allSatisfy({ take($0) })
        else {
            report(page, "overflow pages overlap other pages")
            return nil
        }
        visit.overflows += UInt64(pages)
        // All of it must be in the file, too.
        guard try !read(first + UInt64(needed - 1), 1).isEmpty else {
            report(first, "the file ends inside an overflow value")
            return nil
        }
        return isWanted ? Array(bytes.dropFirst(TreePage.head)) : nil
    }

    /// A record of free pages: how many, and their numbers from the highest down.
    private mutating func look(atFree value: Bytes, _ page: UInt64) {
        let room = value.count / 8 - 1
        guard value.count % 8 == 0, room >= 0, value.little(at: 0) <= UInt64(room) else {
            return report(page, "malformed free list record")
        }
        var last = UInt64.max
        for index in 0..<Int(value.little(UInt64.self, at: 0)) {
            let number: UInt64 = value.little(at: 8 + 8 * index)
            guard number < last, take(number, inUse: false) else {
                return report(page, "page \(number) is wrongly listed as free")
            }
            last = number
        }
    }

    // MARK: Pages

    /// Whether the page is one of this state and was not met before. The file may end before the last
    /// pages if they are free.
    private mutating func take(_ page: UInt64, inUse: Bool = true) -> Bool {
        guard page <= meta.lastPage else { return false }
        guard page < pages else { return !inUse }
        guard seen[Int(page / 64)] & 1 << (page % 64) == 0 else { return false }
        mark(page, inUse: inUse)
        return true
    }

    /// False when none of these was met, nor one of the 63 beside them. Of those behind the file it is not known.
    func mayHaveMet(_ pages: ClosedRange<Int>) -> Bool {
        pages.upperBound >= self.pages
            || seen[pages.lowerBound / 64...pages.upperBound / 64].contains { $0 != 0 }
    }

    private mutating func mark(_ page: UInt64, inUse: Bool = true) {
        guard page < pages else { return }
        seen[Int(page / 64)] |= 1 << (page % 64)
        if inUse { count += 1 }
    }
}

// MARK: - Parts

extension PageWalk {
    /// The pages that a reader comes to who reads about `limit` bytes of records from a key on, and
    /// the one after. How many bytes they hold.
    mutating func walk(
        _ tree: PageTree, from key: [UInt8], limit: Int
    ) throws(DiskFailure) -> Int {
        guard !tree.isEmpty, (1...PageWalk.maximumDepth).contains(tree.depth) else {
            if !tree.isEmpty { report(tree.root, "invalid tree depth \(tree.depth)") }
            return 0
        }
        var visit = Visit(tree: tree, scope: .all, from: key, limit: limit)
        try walk(tree.root, depth: 1, Bounds(), &visit)
        return visit.bytes
    }

    /// The short records of a table, as they lie there.
    mutating func records(
        of tree: PageTree, _ take: @escaping (_ key: Bytes, _ value: Bytes) -> Void
    ) throws(DiskFailure) {
        guard !tree.isEmpty, (1...PageWalk.maximumDepth).contains(tree.depth) else { return }
        var visit = Visit(tree: tree, scope: .all)
        visit.take = take
        try walk(tree.root, depth: 1, Bounds(), &visit)
    }

    subscript(name: String) -> PageTree? {
        let wanted = Array(name.utf8)
        return tables.first { $0.name == wanted }?.tree
    }
}

extension Int {
    fileprivate func addingClamped(_ other: Int) -> Int {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? .max : sum
    }
}
