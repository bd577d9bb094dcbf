internal import Base
internal import MVCC

/// Looks up a batch of keys in the leaf pages of an LMDB tree; `BranchPageIndex` finds the leaves.
///
/// Among millions of keys, one lookup takes a dozen dependent cache misses. Here the lookups
/// advance one step at a time in turn, and each prefetches what its next step needs (group
/// prefetching: Chen et al., "Improving Hash Join Performance through Prefetching", 2004). Only
/// hits are trusted: for a key that is not found, for example on a malformed page, the caller falls
/// back to LMDB. See `TreePage` for the layout.
struct BatchLookup: ~Escapable {
    /// One integer per key of the batch.
    typealias Results = KeyBatch.PerKey<Int>

    /// A branch page. Its first node has no key.
    struct Branch: ~Escapable {
        fileprivate let lookup: BatchLookup
        fileprivate let page: Int
        /// The number of nodes; 0 if the page is invalid.
        let count: Int

        @_lifetime(copy scout)
        fileprivate init(_ scout: BatchLookup, page: Int) {
            self.lookup = scout
            self.page = page
            count = scout.nodeCount(of: page)
        }

        @_lifetime(copy self)
        func key(_ index: Int) -> Bytes { lookup.key(index, on: page) }

        /// The child's page number. LMDB has 16 more bits, which are needed only from 16 TiB on.
        func child(_ index: Int) -> UInt32 { lookup.file.little(at: lookup.node(index, on: page)) }
    }

    /// A binary search for the first node of a page whose key is greater than the search key.
    private struct Search {
        /// The page's offset in the file; 0 if the search has failed.
        var page = 0
        var low = 0
        var high = 0

        var middle: Int { (low + high) >> 1 }
    }

    private let file: Bytes
    private let pageBytes: Int
    private let tree: PageTree

    /// The typical size of a leaf's header and node offsets.
    private static let indexBytes = 64

    @_lifetime(copy file)
    init(_ tree: PageTree, in file: Bytes, pageBytes: Int) {
        self.file = file
        self.pageBytes = pageBytes
        self.tree = tree
    }

    var root: UInt32 { UInt32(truncatingIfNeeded: tree.root) }
    var branchLevels: Int { min(max(0, tree.depth - 1), PageWalk.maximumDepth) }
    var pageCount: Int { file.count >> pageBytes.trailingZeroBitCount }

    /// Returns the node offset of each key, and prefetches its record or its whole page. For a key
    /// that does not exist, the offset is another key's or 0.
    ///
    /// - Parameter signposts: an empty index, or the index of this tree.
    func find(
        _ keys: borrowing KeyBatch, pages isWhole: Bool, by branchIndex: inout BranchPageIndex
    ) -> Results {
        let leaves = branchIndex.leaves(of: keys, by: self)
        var searches = KeyBatch.PerKey<Search>(repeating: Search())
        for index in 0..<keys.count {
            searches[index].page = start(of: leaves[index])
            guard index == 0 || leaves[index] != leaves[index - 1] else { continue }
            file.prefetch(
                at: searches[index].page, count: isWhole ? pageBytes : BatchLookup.indexBytes)
        }
        search(&searches, for: keys)
        var nodes = Results(repeating: 0)
        for index in 0..<keys.count where searches[index].page > 0 {
            nodes[index] = node(searches[index].low - 1, on: searches[index].page)
            if !isWhole { prefetchRecord(nodes[index]) }
        }
        return nodes
    }

    /// The node's stored value, if the node has this key and the value is inline.
    @_lifetime(copy self)
    func stored(_ key: Bytes, at node: Int) -> Bytes? {
        guard node > 0 else { return nil }
        let page = node & ~(pageBytes - 1)
        let start = node + 8 + key.count
        let end = start + Int(file.little(UInt32.self, at: node))
        // P_LEAF, and a node without flags whose key has the same length.
        guard end <= page + pageBytes, file.little(UInt16.self, at: page + 10) == 2,
            file.little(UInt32.self, at: node + 4) == key.count << 16,
            file.extracting(node + 8..<start).compared(to: key) == 0
        else { return nil }
        return file.extracting(start..<end)
    }

    @_lifetime(copy self)
    func branch(_ number: Int) -> Branch {
        file.prefetch(at: start(of: number), count: pageBytes)
        return Branch(self, page: start(of: number))
    }

    /// The index of the branch node that leads to this key.
    func nodeIndex(of key: Bytes, on branch: Int) -> Int {
        var search = begin(on: start(of: branch))
        while search.low < search.high { step(&search, key) }
        return max(0, search.low - 1)
    }

    /// Runs all searches to completion, interleaved.
    private func search(_ searches: inout KeyBatch.PerKey<Search>, for keys: borrowing KeyBatch) {
        for index in 0..<keys.count { searches[index] = begin(on: searches[index].page) }
        var isOn = true
        while isOn {
            isOn = false
            for index in 0..<keys.count where searches[index].low < searches[index].high {
                step(&searches[index], keys.key(index))
                isOn = true
            }
        }
    }

    /// Starts at node 1: no key that is routed to this page sorts before node 0.
    private func begin(on page: Int) -> Search {
        let count = nodeCount(of: page)
        guard count > 0 else { return Search() }
        let search = Search(page: page, low: 1, high: count)
        prefetchKey(search)
        return search
    }

    @inline(__always)
    private func step(_ search: inout Search, _ key: Bytes) {
        let middle = search.middle
        let isBehind = self.key(middle, on: search.page).compared(to: key) > 0
        search.high = isBehind ? middle : search.high
        search.low = isBehind ? search.low : middle + 1
        prefetchKey(search)
    }

    /// The key may span two cache lines.
    @inline(__always)
    private func prefetchKey(_ search: Search) {
        file.prefetch(at: node(search.middle, on: search.page), count: 128)
    }

    private func prefetchRecord(_ node: Int) {
        let size =
            Int(file.little(UInt32.self, at: node)) + Int(file.little(UInt16.self, at: node + 6))
        // Longer values are on overflow pages.
        if size < pageBytes / 2 { file.prefetch(at: node, count: size + 64) }
    }

    @inline(__always)
    private func node(_ index: Int, on page: Int) -> Int {
        let start = Int(file.little(UInt16.self, at: page + TreePage.head + 2 * index))
        return page + min(start, pageBytes - 8)
    }

    @inline(__always) @_lifetime(copy self)
    private func key(_ index: Int, on page: Int) -> Bytes {
        let node = node(index, on: page)
        let end = min(node + 8 + Int(file.little(UInt16.self, at: node + 6)), file.count)
        return file.extracting(node + 8..<end)
    }

    private func nodeCount(of page: Int) -> Int {
        guard page > 0 else { return 0 }
        let end = Int(file.little(UInt16.self, at: page + 12))
        return end > TreePage.head && end <= pageBytes - 2 ? (end - TreePage.head) / 2 : 0
    }

    private func start(of page: Int) -> Int { page < pageCount ? page * pageBytes : 0 }
}
