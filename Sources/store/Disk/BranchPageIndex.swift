internal import Base
internal import MVCC

/// An in-memory index of the branch pages of one committed tree, built as lookups reach them.
///
/// On an LMDB page the keys are unordered and reached through offsets, and the pages are scattered
/// over the map. This index stores the common prefix of a page's keys once, and the next eight
/// bytes of each key contiguously (poor man's normalized keys: Graefe, "Modern B-Tree Techniques",
/// 3.5). It takes 16 bytes per leaf.
struct BranchPageIndex {
    private struct Entry {
        var head: UInt64 = 0
        /// The child's page number, and its position in `pages` (0 until it is indexed).
        var page: UInt32
        var indexedPage: UInt32 = 0
    }

    private struct IndexedPage {
        /// One entry per node. The first entry's `head` is unused.
        var entries = 0..<0
        /// The keys' common prefix, as a range of `prefixes`.
        var prefix = 0..<0
        /// Whether every key ends within its eight-byte `head`.
        var isExact = true
    }

    /// A binary search for the first entry of a page whose `head` is not less than the key's.
    private struct Search {
        var head: UInt64 = 0
        var low = 1
        var rest = 0

        var half: Int { (rest + 1) >> 1 }
        var middle: Int { low + half - 1 }
    }

    private var entries: [Entry] = []
    private var pages: [IndexedPage] = []
    private var prefixes: [UInt8] = []

    /// The leaf page that holds, or would hold, each key. Arbitrary numbers if a branch is corrupt.
    mutating func leaves(of keys: borrowing KeyBatch, by lookup: borrowing BatchLookup)
        -> BatchLookup.Results
    {
        // A valid tree has no more entries than pages, but a corrupt one with a cycle would add
        // them forever.
        if entries.isEmpty || entries.count > lookup.pageCount {
            (entries, pages, prefixes) = ([Entry(page: lookup.root)], [IndexedPage()], [])
        }
        var taken = BatchLookup.Results(repeating: 0)
        for _ in 0..<lookup.branchLevels { descend(&taken, for: keys, by: lookup) }
        for index in 0..<keys.count { taken[index] = Int(entries[taken[index]].page) }
        return taken
    }

    /// Descends one level for all keys, interleaved, prefetching for each next step.
    private mutating func descend(
        _ taken: inout BatchLookup.Results, for keys: borrowing KeyBatch,
        by lookup: borrowing BatchLookup
    ) {
        for index in 0..<keys.count {
            if entries[taken[index]].indexedPage == 0 { indexPage(below: taken[index], by: lookup) }
            pages.prefetch(Int(entries[taken[index]].indexedPage))
        }
        for index in 0..<keys.count {
            let post = page(below: taken[index])
            prefixes.span.prefetch(at: post.prefix.lowerBound, count: post.prefix.count)
            entries.prefetch(post.entries.lowerBound + post.entries.count / 2)
        }
        var searches = KeyBatch.PerKey<Search>(repeating: Search())
        for index in 0..<keys.count {
            searches[index] = begin(at: page(below: taken[index]), keys.key(index))
        }
        finish(&searches, count: keys.count)
        for index in 0..<keys.count {
            let (search, post) = (searches[index], page(below: taken[index]))
            let isLevel =
                search.low < post.entries.upperBound && entries[search.low].head == search.head
            taken[index] =
                if isLevel, !post.isExact || search.head == 0 {
                    post.entries.lowerBound
                        + lookup.nodeIndex(of: keys.key(index), on: Int(entries[taken[index]].page))
                } else {
                    isLevel ? search.low : search.low - 1
                }
        }
    }

    private func finish(_ searches: inout KeyBatch.PerKey<Search>, count: Int) {
        var longest = 0
        for index in 0..<count { longest = max(longest, searches[index].rest) }
        while longest > 0 {
            for index in 0..<count {
                var search = searches[index]
                search.low += search.half & entries[search.middle].head.mask(ifBelow: search.head)
                search.rest >>= 1
                entries.prefetch(search.middle)
                searches[index] = search
            }
            longest >>= 1
        }
    }

    private func page(below arm: Int) -> IndexedPage { pages[Int(entries[arm].indexedPage)] }

    /// A key without the common prefix sorts before or after all entries and needs no `head`.
    private func begin(at post: IndexedPage, _ key: Bytes) -> Search {
        let start = key.extracting(first: post.prefix.count)
        let order = start.compared(to: prefixes.span.extracting(post.prefix))
        return Search(
            head: order == 0 ? key.head(at: post.prefix.count) : 0,
            low: order > 0 ? post.entries.upperBound : post.entries.lowerBound + 1,
            rest: order == 0 ? post.entries.count - 1 : 0)
    }

    private mutating func indexPage(below arm: Int, by lookup: borrowing BatchLookup) {
        let branch = lookup.branch(Int(entries[arm].page))
        var post = IndexedPage(entries: entries.count..<entries.count + max(1, branch.count))
        if branch.count > 1 {
            let first = branch.key(1)
            let stem = first.extracting(
                first: first.sharedPrefix(with: branch.key(branch.count - 1)))
            post.prefix = prefixes.count..<prefixes.count + stem.count
            prefixes.append(stem)
        }
        entries.append(Entry(page: branch.count > 0 ? branch.child(0) : 0))
        for index in 1..<post.entries.count {
            let key = branch.key(index)
            let rest = key.extracting(min(post.prefix.count, key.count)...)
            entries.append(Entry(head: rest.head(at: 0), page: branch.child(index)))
            if rest.count > MemoryLayout<UInt64>.size { post.isExact = false }
        }
        entries[arm].indexedPage = UInt32(pages.count)
        pages.append(post)
    }
}

extension UInt64 {
    /// All ones if less than `other`, else zero (Warren, "Hacker's Delight", 2-12). A comparison
    /// would compile to an unpredictable branch.
    fileprivate func mask(ifBelow other: UInt64) -> Int {
        let borrow = ~self & other | (~self | other) & (self &- other)
        return Int(Int64(bitPattern: borrow) >> 63)
    }
}
