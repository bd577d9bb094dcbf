internal import MVCC
internal import Units

/// Goes down a tree for a handful of keys at once.
///
/// Among millions of keys one search waits for the memory a dozen times, one after the other. Here all searches
/// take one step in turns, and each asks for what its next step needs (Chen et al., "Improving Hash Join
/// Performance through Prefetching", 2004: group prefetching). It only ever says where a key is: what it does
/// not find, as on a page that is not what it should be, LMDB is asked for. The layout is that of `TreePage`.
struct Scout: ~Escapable {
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

    /// Of a branch and of a leaf, its head and where its nodes are, as a rule.
    private static let indexBytes = (branch: 256, leaf: 64)

    @_lifetime(copy file)
    init(_ tree: PageTree, in file: Bytes, pageBytes: Int) {
        self.file = file
        self.pageBytes = pageBytes
        self.tree = tree
    }

    /// Where the nodes of these keys begin, if they are there; else those of others, or 0. Asks the memory for
    /// their records, or for all of their pages.
    func find(_ keys: borrowing KeyHandful, pages isWhole: Bool) -> InlineArray<16, Int> {
        let (fork, levels) = fork(of: keys)
        var searches = InlineArray<16, Search>(repeating: Search(page: fork))
        for level in 0..<levels {
            search(&searches, for: keys)
            let bytes = level < levels - 1 ? Scout.indexBytes.branch : Scout.indexBytes.leaf
            for index in 0..<keys.count {
                searches[index] = Search(page: child(searches[index]))
                file.prefetch(at: searches[index].page, count: bytes)
            }
        }
        if isWhole {
            for index in 0..<keys.count
            where index == 0 || searches[index].page != searches[index - 1].page {
                file.prefetch(at: searches[index].page, count: pageBytes)
            }
        }
        search(&searches, for: keys)
        var nodes = InlineArray<16, Int>(repeating: 0)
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

    /// The last page on the way of all keys, and how many levels are below it.
    private func fork(of keys: borrowing KeyHandful) -> (page: Int, levels: Int) {
        guard let (least, greatest) = keys.extremes else { return (0, 0) }
        var (page, levels) = (start(of: tree.root), max(0, tree.depth - 1))
        while levels > 0 {
            let next = child(of: page, for: keys.key(least))
            guard next == child(of: page, for: keys.key(greatest)) else { break }
            (page, levels) = (next, levels - 1)
        }
        return (page, levels)
    }

    private func child(of page: Int, for key: Bytes) -> Int {
        var search = begin(on: page)
        while search.low < search.high { step(&search, key) }
        return child(search)
    }

    /// Each to the end of its page.
    private func search(_ searches: inout InlineArray<16, Search>, for keys: borrowing KeyHandful) {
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
        guard page > 0 else { return Search() }
        let end = Int(file.little(UInt16.self, at: page + 12))
        guard end > TreePage.head, end <= pageBytes - 2 else { return Search() }
        let search = Search(page: page, low: 1, high: (end - TreePage.head) / 2)
        prefetchKey(search)
        return search
    }

    @inline(__always)
    private func step(_ search: inout Search, _ key: Bytes) {
        let middle = search.middle
        let node = node(middle, on: search.page)
        let end = min(node + 8 + Int(file.little(UInt16.self, at: node + 6)), file.count)
        let isBehind = file.extracting(node + 8..<end).compared(to: key) > 0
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

    private func child(_ search: Search) -> Int {
        guard search.page > 0 else { return 0 }
        let head = file.little(UInt64.self, at: node(search.low - 1, on: search.page))
        return start(of: head & 0xFFFF_FFFF_FFFF)
    }

    private func start(of page: UInt64) -> Int {
        page < file.count >> pageBytes.trailingZeroBitCount ? Int(page) * pageBytes : 0
    }
}
