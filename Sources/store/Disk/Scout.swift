internal import Base
internal import MVCC

/// Searches leaves of a tree for a handful of keys at once; `Signposts` say which.
///
/// Among millions of keys one search waits for the memory a dozen times, one after the other. Here all searches
/// take one step in turns, and each asks for what its next step needs (Chen et al., "Improving Hash Join
/// Performance through Prefetching", 2004: group prefetching). It only ever says where a key is: what it does
/// not find, as on a page that is not what it should be, LMDB is asked for. The layout is that of `TreePage`.
struct Scout: ~Escapable {
    /// A number for each key.
    typealias Handful = KeyHandful.Each<Int>

    /// A page above the leaves. Its first node has no key.
    struct Branch: ~Escapable {
        fileprivate let scout: Scout
        fileprivate let page: Int
        /// Of its nodes; 0 when it is no page.
        let count: Int

        @_lifetime(copy scout)
        fileprivate init(_ scout: Scout, page: Int) {
            self.scout = scout
            self.page = page
            count = scout.nodeCount(of: page)
        }

        @_lifetime(copy self)
        func key(_ index: Int) -> Bytes { scout.key(index, on: page) }

        /// The number of a page. LMDB has 16 bits more for it, which begin to count at 16 TiB.
        func child(_ index: Int) -> UInt32 { scout.file.little(at: scout.node(index, on: page)) }
    }

    /// A search by halves, for the first node of a page that is behind the key.
    private struct Search {
        /// Where it begins in the file; 0 when the search is lost.
        var page = 0
        var low = 0
        var high = 0

        var middle: Int { (low + high) >> 1 }
    }

    private let file: Bytes
    private let pageBytes: Int
    private let tree: PageTree

    /// Of a leaf, its head and where its nodes are, as a rule.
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

    /// Where the nodes of these keys begin, if they are there; else those of others, or 0. Asks the memory for
    /// their records, or for all of their pages.
    ///
    /// - Parameter signposts: new ones, or those of this tree.
    func find(
        _ keys: borrowing KeyHandful, pages isWhole: Bool, by signposts: inout Signposts
    ) -> Handful {
        let leaves = signposts.leaves(of: keys, by: self)
        var searches = KeyHandful.Each<Search>(repeating: Search())
        for index in 0..<keys.count {
            searches[index].page = start(of: leaves[index])
            guard index == 0 || leaves[index] != leaves[index - 1] else { continue }
            file.prefetch(at: searches[index].page, count: isWhole ? pageBytes : Scout.indexBytes)
        }
        search(&searches, for: keys)
        var nodes = Handful(repeating: 0)
        for index in 0..<keys.count where searches[index].page > 0 {
            nodes[index] = node(searches[index].low - 1, on: searches[index].page)
            if !isWhole { prefetchRecord(nodes[index]) }
        }
        return nodes
    }

    /// What a node holds, if it is of this key and that lies on its page.
    @_lifetime(copy self)
    func stored(_ key: Bytes, at node: Int) -> Bytes? {
        guard node > 0 else { return nil }
        let page = node & ~(pageBytes - 1)
        let start = node + 8 + key.count
        let end = start + Int(file.little(UInt32.self, at: node))
        // P_LEAF; a node without flags, and with a key as long.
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

    /// Of the node of a branch that leads to this key.
    func place(of key: Bytes, on branch: Int) -> Int {
        var search = begin(on: start(of: branch))
        while search.low < search.high { step(&search, key) }
        return max(0, search.low - 1)
    }

    /// Each to the end of its page.
    private func search(_ searches: inout KeyHandful.Each<Search>, for keys: borrowing KeyHandful) {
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

    /// The first node is behind no key that comes to its page.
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

    /// It may lie on two lines of the cache.
    @inline(__always)
    private func prefetchKey(_ search: Search) {
        file.prefetch(at: node(search.middle, on: search.page), count: 128)
    }

    private func prefetchRecord(_ node: Int) {
        let size =
            Int(file.little(UInt32.self, at: node)) + Int(file.little(UInt16.self, at: node + 6))
        // A longer one lies elsewhere.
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
