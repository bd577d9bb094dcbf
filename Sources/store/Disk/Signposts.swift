internal import Base
internal import MVCC

/// The branches of one tree as it was committed, as far as searches came by them: an index in memory.
///
/// On a page the keys lie in any order, each behind its own pointer, and pages lie all over the map. A post
/// says once what all keys of its page begin with, and has an arm for each with the next eight bytes, side
/// by side (Graefe, "Modern B-Tree Techniques", 3.5: poor man's normalized keys). That is 16 bytes for a leaf.
struct Signposts {
    private struct Arm {
        var head: UInt64 = 0
        /// The number of the page that it points to, and of the post there; 0 while there is none.
        var page: UInt32
        var post: UInt32 = 0
    }

    private struct Post {
        /// One for each node. The head of the first means nothing.
        var arms = 0..<0
        /// What all keys begin with, in `stems`.
        var stem = 0..<0
        /// No key goes on behind its head.
        var isExact = true
    }

    /// A search by halves, for the first arm of a post whose head is not below the key's.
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

    /// The numbers of the leaves on which these keys are, or would be; any numbers if a branch is damaged.
    mutating func leaves(of keys: borrowing KeyHandful, by scout: borrowing Scout) -> Scout.Handful
    {
        // No sound tree has more, but one that goes in circles would have no end of them.
        if arms.isEmpty || arms.count > scout.pageCount {
            (arms, posts, stems) = ([Arm(page: scout.root)], [Post()], [])
        }
        var taken = Scout.Handful(repeating: 0)
        for _ in 0..<scout.branchLevels { descend(&taken, for: keys, by: scout) }
        for index in 0..<keys.count { taken[index] = Int(arms[taken[index]].page) }
        return taken
    }

    /// From one arm to the next, all in turns: each asks for what its next step needs.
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

    /// A key that begins otherwise is before all or behind all, and has no head.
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
    /// All ones if it is below `other`, else zero (Warren, "Hacker's Delight", 2-12). Of a comparison the compiler
    /// makes a branch, and which way a search goes cannot be predicted.
    fileprivate func mask(ifBelow other: UInt64) -> Int {
        let borrow = ~self & other | (~self | other) & (self &- other)
        return Int(Int64(bitPattern: borrow) >> 63)
    }
}
