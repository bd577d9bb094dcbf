internal import Base
internal import MVCC

/// An in-memory index of the branch pages of one committed tree, built as lookups reach them.
///
/// On an LMDB page the keys are unordered and reached through offsets, and the pages are scattered
/// over the map. This index stores the common prefix of a page's keys once, and the next eight
/// bytes of each key contiguously (poor man's normalized keys: Graefe, "Modern B-Tree Techniques",
/// 3.5). It takes 16 bytes per leaf.
struct Signposts {
    private struct Arm {
        var head: UInt64 = 0
        /// The child's page number, and its position in `posts` (0 until it is indexed).
        var page: UInt32
        var post: UInt32 = 0
    }

    private struct Post {
        /// One entry per node. The first entry's `head` is unused.
        var arms = 0..<0
        /// The keys' common prefix, as a range of `stems`.
        var stem = 0..<0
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

    private var arms: [Arm] = []
    private var posts: [Post] = []
    private var stems: [UInt8] = []

    /// The leaf page that holds, or would hold, each key. Arbitrary numbers if a branch is corrupt.
    mutating func leaves(of keys: borrowing KeyHandful, by scout: borrowing Scout) -> Scout.Handful
    {
        // A valid tree has no more entries than pages, but a corrupt one with a cycle would add
        // them forever.
        if arms.isEmpty || arms.count > scout.pageCount {
            (arms, posts, stems) = ([Arm(page: scout.root)], [Post()], [])
        }
        var taken = Scout.Handful(repeating: 0)
        for _ in 0..<scout.branchLevels { descend(&taken, for: keys, by: scout) }
        for index in 0..<keys.count { taken[index] = Int(arms[taken[index]].page) }
        return taken
    }

    /// Descends one level for all keys, interleaved, prefetching for each next step.
    private mutating func descend(
        _ taken: inout Scout.Handful, for keys: borrowing KeyHandful, by scout: borrowing Scout
    ) {
        for index in 0..<keys.count {
            if arms[taken[index]].post == 0 { erect(behind: taken[index], by: scout) }
            posts.prefetch(Int(arms[taken[index]].post))
        }
        for index in 0..<keys.count {
            let post = post(behind: taken[index])
            stems.span.prefetch(at: post.stem.lowerBound, count: post.stem.count)
            arms.prefetch(post.arms.lowerBound + post.arms.count / 2)
        }
        var searches = KeyHandful.Each<Search>(repeating: Search())
        for index in 0..<keys.count {
            searches[index] = begin(at: post(behind: taken[index]), keys.key(index))
        }
        finish(&searches, count: keys.count)
        for index in 0..<keys.count {
            let (search, post) = (searches[index], post(behind: taken[index]))
            let isLevel = search.low < post.arms.upperBound && arms[search.low].head == search.head
            taken[index] =
                if isLevel, !post.isExact || search.head == 0 {
                    post.arms.lowerBound
                        + scout.place(of: keys.key(index), on: Int(arms[taken[index]].page))
                } else {
                    isLevel ? search.low : search.low - 1
                }
        }
    }

    private func finish(_ searches: inout KeyHandful.Each<Search>, count: Int) {
        var longest = 0
        for index in 0..<count { longest = max(longest, searches[index].rest) }
        while longest > 0 {
            for index in 0..<count {
                var search = searches[index]
                search.low += search.half & arms[search.middle].head.mask(ifBelow: search.head)
                search.rest >>= 1
                arms.prefetch(search.middle)
                searches[index] = search
            }
            longest >>= 1
        }
    }

    private func post(behind arm: Int) -> Post { posts[Int(arms[arm].post)] }

    /// A key without the common prefix sorts before or after all entries and needs no `head`.
    private func begin(at post: Post, _ key: Bytes) -> Search {
        let start = key.extracting(first: post.stem.count)
        let order = start.compared(to: stems.span.extracting(post.stem))
        return Search(
            head: order == 0 ? key.head(at: post.stem.count) : 0,
            low: order > 0 ? post.arms.upperBound : post.arms.lowerBound + 1,
            rest: order == 0 ? post.arms.count - 1 : 0)
    }

    private mutating func erect(behind arm: Int, by scout: borrowing Scout) {
        let branch = scout.branch(Int(arms[arm].page))
        var post = Post(arms: arms.count..<arms.count + max(1, branch.count))
        if branch.count > 1 {
            let first = branch.key(1)
            let stem = first.extracting(
                first: first.sharedPrefix(with: branch.key(branch.count - 1)))
            post.stem = stems.count..<stems.count + stem.count
            stems.append(stem)
        }
        arms.append(Arm(page: branch.count > 0 ? branch.child(0) : 0))
        for index in 1..<post.arms.count {
            let key = branch.key(index)
            let rest = key.extracting(min(post.stem.count, key.count)...)
            arms.append(Arm(head: rest.head(at: 0), page: branch.child(index)))
            if rest.count > MemoryLayout<UInt64>.size { post.isExact = false }
        }
        arms[arm].post = UInt32(posts.count)
        posts.append(post)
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
