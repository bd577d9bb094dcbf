internal import Base
internal import MVCC
internal import Wire

/// Pairs as answers have them, of those parts of the key space that are read again and again.
///
/// Picture a clerk who is asked for the same lists all day. Once he has copied out a page as often as a copy is
/// worth, he keeps one, and hands that out for as long as nothing on it changes.
///
/// The pages are the buckets in which keys are counted. Nobody is told of writes: who reads looks whether there
/// was one on the page since it was last known to be right.
struct RangeCache {
    struct Page {
        let range: KeyRange
        /// When the pairs were read, and when they were last known to be right.
        var since = Revision.zero
        var until = Revision.zero
        /// Nil while they are not worth it.
        var pairs: Pairs?
        /// Pairs that were handed out since the page was begun or changed.
        var read = 0
        /// By how much more must be read before pairs are kept: grows when they changed too soon.
        var reluctance = 1
        /// Larger than that of pages that were not used for longer.
        var used: UInt64 = 0

        static let greatestReluctance = 64
    }

    /// Pairs in order of their keys.
    struct Pairs {
        private var bytes: [UInt8] = []
        private var keys: [UInt8] = []
        /// Where the parts of each pair end.
        private var ends: [(bytes: UInt32, key: UInt32)] = []

        var count: Int { ends.count }
        var size: Int { bytes.count + keys.count + 8 * ends.count }

        mutating func append(_ key: Bytes, _ value: Bytes, _ facts: Facts) {
            let isFirst = count == 0
            precondition(isFirst || self.key(count - 1).compared(to: key) < 0, "keys rise")
            precondition(facts.version > 0, "only pairs that are there are handed out")
            FastPath.append(key, value, facts, to: &bytes)
            keys.append(key)
            ends.append((UInt32(bytes.count), UInt32(keys.count)))
        }

        /// The first pair whose key is not below this one; `count` when there is none.
        func index(of key: Bytes) -> Int {
            var low = 0
            var high = count
            while low < high {
                let middle = (low + high) / 2
                let isBelow = self.key(middle).compared(to: key) < 0
                if isBelow { low = middle + 1 } else { high = middle }
            }
            precondition(low == high && low <= count, "a search ends within the list")
            return low
        }

        @_lifetime(borrow self)
        func key(_ index: Int) -> Bytes {
            let start = index > 0 ? Int(ends[index - 1].key) : 0
            return keys.span.extracting(start..<Int(ends[index].key))
        }

        /// Those of `part` as fields of an answer.
        @_lifetime(borrow self)
        func fields(_ part: Range<Int>) -> Bytes {
            precondition(part.upperBound <= count, "these pairs are there")
            return bytes.span.extracting(start(of: part.lowerBound)..<start(of: part.upperBound))
        }

        private func start(of index: Int) -> Int { index > 0 ? Int(ends[index - 1].bytes) : 0 }

        /// Gives back the memory that it did not need.
        mutating func trim() {
            bytes = bytes.span.array
            keys = keys.span.array
            precondition(keys.count <= bytes.count, "a pair has its key in it")
        }

        /// How many from `first` on take no more than so many bytes.
        func fitting(_ limit: Int, from first: Int) -> Int {
            precondition(limit >= 0 && first <= count, "room is never less than none")
            let start = start(of: first)
            return ends.partition { Int($0.bytes) - start > limit } - first
        }
    }

    /// In order.
    private(set) var pages: [Page] = []
    private(set) var byteCount = 0
    private var clock: UInt64 = 0

    /// The place of a bucket's page, which is begun when there is none. Pairs that changed are gone from it.
    mutating func place(of bucket: KeyRange, _ state: MVCC) -> Int {
        var place = pages.partition { $0.range.lower.span.compared(to: bucket.lower.span) >= 0 }
        if place < pages.count, pages[place].range == bucket {
            review(place, state)
        } else {
            if place < pages.count, pages[place].range.lower == bucket.lower { remove(place) }
            if pages.count == Limits.cachedPages {
                let oldest = oldest { _ in true }
                remove(oldest)
                if oldest < place { place -= 1 }
            }
            pages.insert(Page(range: bucket), at: place)
        }
        precondition(clock < .max, "uses can be counted")
        clock += 1
        pages[place].used = clock
        precondition(pages.count <= Limits.cachedPages, "pages have their bound")
        precondition(pages[place].range == bucket, "a page is where its district begins")
        return place
    }

    private mutating func review(_ place: Int, _ state: MVCC) {
        guard let pairs = pages[place].pairs else { return }
        precondition(pages[place].since <= pages[place].until, "what is right was read")
        precondition(pages[place].until <= state.revision, "nobody knows what is to come")
        if state.isUnchanged(pages[place].range, since: pages[place].until) {
            pages[place].until = state.revision
            return
        }
        CoverageMark.cachedRangeChanged.mark()
        let isWorthIt = pages[place].read >= pairs.count
        pages[place].reluctance =
            isWorthIt ? 1 : min(2 * pages[place].reluctance, Page.greatestReluctance)
        drop(place)
    }

    /// So many pairs of the page were handed out: of an earlier revision, maybe more than it has now.
    mutating func note(_ place: Int, read count: Int) {
        precondition(count >= 0, "pairs are handed out, not taken back")
        precondition(pages.indices.contains(place), "a page that is read is known")
        pages[place].read += count
    }

    /// Keeps what was read of a page at this revision, if it is not too much.
    mutating func keep(_ pairs: Pairs, at place: Int, _ revision: Revision) {
        precondition(pages[place].pairs == nil, "a page is copied out once")
        precondition(revision >= pages[place].until, "later pairs follow earlier ones")
        pages[place].read = 0
        guard pairs.size <= Limits.cachedPageBytes else {
            pages[place].reluctance = Page.greatestReluctance
            return
        }
        pages[place].pairs = pairs
        pages[place].since = revision
        pages[place].until = revision
        byteCount += pairs.size
        while byteCount > Limits.cachedBytes {
            drop(oldest { $0.pairs != nil })
        }
        precondition(byteCount <= Limits.cachedBytes, "what is kept has its bound")
    }

    private mutating func drop(_ place: Int) {
        byteCount -= pages[place].pairs?.size ?? 0
        pages[place].pairs = nil
        pages[place].read = 0
        precondition(byteCount >= 0, "bytes are counted both ways")
    }

    private mutating func remove(_ place: Int) {
        drop(place)
        precondition(pages[place].pairs == nil, "a page that goes holds nothing")
        pages.remove(at: place)
    }

    /// Of such pages the one that was not used for longest.
    private func oldest(_ isMeant: (Page) -> Bool) -> Int {
        var oldest: Int?
        for place in pages.indices where isMeant(pages[place]) {
            if pages[place].used < oldest.map({ pages[$0].used }) ?? .max { oldest = place }
        }
        guard let oldest else { preconditionFailure("there is such a page") }
        return oldest
    }
}

extension Store {
    /// How far a range was handed out.
    struct Listing {
        /// The first key that was not taken; nil when all were.
        var next: [UInt8]?
        /// Pairs from there on that are known, and where more may be.
        var left = 0
        var unknown: KeyRange?
    }

    /// Whether `list` may answer it.
    func isListing(_ query: RangeQuery) -> Bool {
        query.isPlain && !query.descending && !query.keysOnly && !query.countOnly
            && query.limitBytes == 0 && !query.range.isSingle
    }

    /// Hands out pairs in order of key, whatever limit the query has: `copy` is given those that are kept and
    /// says how many it took from the first on, `visit` is given the others one by one.
    mutating func list(
        _ query: RangeQuery, copy: (RangeCache.Pairs, Range<Int>) -> Int,
        visit: (Bytes, Bytes, Facts) -> Bool
    ) throws(MVCC::Failure) -> Listing {
        precondition(isListing(query), "only plain ranges are kept")
        let revision = try mvcc.readable(query.revision)
        precondition(revision <= mvcc.revision, "what is read has happened")
        var rest: KeyRange? = query.range
        while let range = rest {
            let (bucket, count) = mvcc.bucket(of: range.lower.span)
            let beyond = bucket.upper.map { KeyRange(lower: $0, extent: .toEnd) }
            rest = beyond.flatMap { range.intersection($0) }
            let place = rangeCache.place(of: bucket, mvcc)
            if let pairs = try pairs(at: place, count: count, revision) {
                let first = pairs.index(of: range.lower.span)
                let end = rest == nil ? range.upper.map { pairs.index(of: $0.span) } : nil
                let part = first..<(end ?? pairs.count)
                precondition(part.upperBound <= pairs.count, "a part is of its page")
                let taken = copy(pairs, part)
                precondition(0...part.count ~= taken, "nobody takes what is not there")
                rangeCache.note(place, read: taken)
                guard taken == part.count else {
                    let next = pairs.key(first + taken).array
                    return Listing(next: next, left: part.count - taken, unknown: rest)
                }
                continue
            }
            var next: [UInt8]?
            var taken = 0
            var query = query
            guard let part = range.intersection(bucket) else {
                preconditionFailure("a key lies in its district")
            }
            precondition(part.lower == range.lower, "what is before a key was handed out")
            query.range = part
            query.limit = 0
            query.counted = false
            _ = try mvcc.range(query) { key, value, facts in
                guard visit(key, value, facts) else {
                    next = key.array
                    return false
                }
                taken += 1
                return true
            }
            rangeCache.note(place, read: taken)
            if let next { return Listing(next: next, unknown: range.from(next)) }
        }
        return Listing()
    }

    /// What is kept of a page, if it was so at this revision; copies it out when that is worth it.
    private mutating func pairs(
        at place: Int, count: Int, _ revision: Revision
    ) throws(MVCC::Failure) -> RangeCache.Pairs? {
        let page = rangeCache.pages[place]
        if let pairs = page.pairs { return page.since <= revision ? pairs : nil }
        guard page.read >= page.reluctance * max(count, 1), revision == mvcc.revision else {
            return nil
        }
        var pairs = RangeCache.Pairs()
        _ = try mvcc.range(RangeQuery(page.range, counted: false)) { key, value, facts in
            pairs.append(key, value, facts)
            return pairs.size <= Limits.cachedPageBytes
        }
        let isCutOff = pairs.size > Limits.cachedPageBytes
        precondition(isCutOff || pairs.count == count, "a district has what was counted")
        pairs.trim()
        rangeCache.keep(pairs, at: place, revision)
        return rangeCache.pages[place].pairs
    }
}
