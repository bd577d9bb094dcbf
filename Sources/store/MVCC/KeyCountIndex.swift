internal import Base

/// Key counts by bucket, so that counting a range need not scan it.
///
/// The key space is divided into contiguous buckets of a few hundred keys. Counting a range sums
/// the buckets inside it and scans only the two at its ends. A bucket that grows too large is
/// split; one that becomes too small is merged into its predecessor.
///
/// A bucket's `fence` is its inclusive lower bound. Like all replicated state, the fences depend
/// only on the log.
struct KeyCountIndex: Sendable {
    /// A bucket with more keys than this is split.
    static let largest = 512
    /// A bucket with fewer keys than this is merged into its predecessor, if the result is small
    /// enough.
    static let smallest = 64

    /// A change that a checkpoint writes to the table.
    struct Change: Sendable {
        var fence: [UInt8]
        /// Nil if the bucket was removed.
        var count: Int?
    }

    /// The lower bounds of the buckets. The first is empty, which sorts before every key.
    private var fences: [[UInt8]] = [[]]
    private var counts: [Int] = [0]
    /// Eight bytes of each fence, after the `skip` bytes that all fences but the first share.
    private var heads: [UInt64] = [0]
    private var skip = 0
    private var changed: [Bool] = [true]
    private var removed: [[UInt8]] = []

    init() {}

    /// Loads the counts. They may be too low if an older release wrote the state.
    init(tables: any Tables) {
        var keyCounts = KeyCountIndex()
        keyCounts.changed[0] = false
        tables.scan(.census, from: Bytes(), to: nil, descending: false) { key, count in
            let fence = key.extracting(1...)
            if fence.isEmpty {
                keyCounts.counts[0] = Int(count.little(Int64.self, at: 0))
            } else {
                keyCounts.fences.append(fence.array)
                keyCounts.counts.append(Int(count.little(Int64.self, at: 0)))
                keyCounts.heads.append(0)
                keyCounts.changed.append(false)
            }
            return true
        }
        keyCounts.readHeads()
        self = keyCounts
    }

    var total: Int { counts.reduce(0, +) }
    var bucketCount: Int { fences.count }

    /// The bucket that holds a key.
    func bucket(of key: Bytes) -> Int {
        guard fences.count > 1 else { return 0 }
        let first = fences[1]
        let order = first.span.extracting(first: skip).compared(to: key.extracting(first: skip))
        if order > 0 { return 0 }
        if order < 0 { return fences.count - 1 }
        let head = key.head(at: skip)
        var low = partition(from: 1) { heads[$0] >= head }
        var high = partition(from: low) { heads[$0] > head }
        while low < high {
            let middle = (low + high) / 2
            let fence = fences[middle]
            let isAfter = fence.span.compared(to: key) > 0
            if isAfter { high = middle } else { low = middle + 1 }
        }
        return low - 1
    }

    /// Binary search for the first index from `start` on that satisfies `isThere`.
    private func partition(from start: Int, _ isThere: (Int) -> Bool) -> Int {
        var low = start
        var high = fences.count
        while low < high {
            let middle = (low + high) / 2
            if isThere(middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }

    /// Records that a key was created or deleted. Returns true if its bucket should be split.
    mutating func record(_ key: Bytes, _ difference: Int) -> Bool {
        let bucket = bucket(of: key)
        counts[bucket] += difference
        changed[bucket] = true
        precondition(counts[bucket] >= 0, "more keys ceased than there were")
        guard difference < 0 else { return counts[bucket] > Self.largest }
        mergeIfSmall(bucket)
        return false
    }

    private mutating func mergeIfSmall(_ bucket: Int) {
        guard bucket > 0, counts[bucket] < Self.smallest,
            counts[bucket - 1] + counts[bucket] <= Self.largest / 2
        else { return }
        counts[bucket - 1] += counts[bucket]
        changed[bucket - 1] = true
        removed.append(fences[bucket])
        counts.remove(at: bucket)
        heads.remove(at: bucket)
        changed.remove(at: bucket)
        fences.remove(at: bucket)
    }

    func count(_ bucket: Int) -> Int { counts[bucket] }

    /// The key range of a bucket.
    func range(_ bucket: Int) -> KeyRange {
        let next = bucket + 1
        return KeyRange(
            lower: fences[bucket],
            extent: next < fences.count ? .below(fences[next]) : .toEnd)
    }

    /// Splits a bucket; `left` of its keys are below `fence`.
    mutating func split(_ bucket: Int, at fence: [UInt8], left: Int) {
        let right = counts[bucket] - left
        precondition(left >= 0 && right >= 0, "a district is cut inside")
        counts[bucket] = left
        changed[bucket] = true
        let place = bucket + 1
        fences.insert(fence, at: place)
        counts.insert(right, at: place)
        changed.insert(true, at: place)
        heads.insert(0, at: place)
        let other = place == 1 ? 2 : 1
        guard other < fences.count, shared(fence, fences[other]) >= skip else {
            return readHeads()
        }
        heads[place] = fence.span.head(at: skip)
    }

    private mutating func readHeads() {
        skip = 0
        guard fences.count > 1 else { return }
        skip = shared(fences[1], fences[fences.count - 1])
        for place in 1..<fences.count {
            let fence = fences[place]
            heads[place] = fence.span.head(at: skip)
        }
    }

    private func shared(_ left: [UInt8], _ right: [UInt8]) -> Int {
        left.span.sharedPrefix(with: right.span)
    }

    /// The buckets that lie entirely within a range, their key count, and the remainders at both
    /// ends.
    func cover(_ range: KeyRange) -> (count: Int, districts: Range<Int>, ends: [KeyRange]) {
        let lower = range.lower
        var ends: [KeyRange] = []
        var first = bucket(of: lower.span)
        if fences[first] != lower {
            first += 1
            guard let fence = first < fences.count ? fences[first] : nil,
                range.upper.map({ fence.span.compared(to: $0.span) < 0 }) ?? true
            else { return (0, 0..<0, [range]) }
            ends.append(KeyRange(lower: lower, extent: .below(fence)))
        }
        var end = fences.count
        if let upper = range.upper {
            end = bucket(of: upper.span)
            if fences[end] != upper {
                ends.append(KeyRange(lower: fences[end], extent: .below(upper)))
            }
        }
        return (counts[first..<end].reduce(0, +), first..<end, ends)
    }

    /// The changes since the previous call.
    mutating func takeChanges() -> [Change] {
        var changes = removed.map { Change(fence: $0, count: nil) }
        removed.removeAll()
        for place in fences.indices where changed[place] {
            changes.append(Change(fence: fences[place], count: counts[place]))
            changed[place] = false
        }
        return changes
    }
}

extension KeyCountIndex.Change {
    func write(into tables: some WritableTables) {
        let key = [1] + fence
        guard let count else { return tables.delete(.census, key.span) }
        var value: [UInt8] = []
        value.append(little: Int64(count))
        tables.put(.census, key.span, value.span)
    }
}

// Counting.
extension MVCC {
    /// The current number of keys in a range.
    func count(_ range: KeyRange) -> Int {
        guard !range.isSingle else {
            return layers.visit(range.lower.span, at: .newest) { _, _ in 1 } ?? 0
        }
        let cover = keyCounts.cover(range)
        var count = cover.count
        for end in cover.ends {
            layers.walk(end, at: .newest) { _, _, _ in
                count += 1
                return true
            }
        }
        guard !cover.districts.isEmpty, !layers.pending.isEmpty else { return count }
        let whole = KeyRange(
            lower: keyCounts.range(cover.districts.lowerBound).lower,
            extent: keyCounts.range(cover.districts.upperBound - 1).extent)
        return count + layers.pending.growth(in: whole)
    }

    /// Splits the bucket of a key if it is too large. No writes may be pending.
    mutating func splitBucket(of key: Bytes) { split(keyCounts.bucket(of: key)) }

    private mutating func split(_ bucket: Int) {
        let count = keyCounts.count(bucket)
        guard count > KeyCountIndex.largest else { return }
        let half = count / 2
        CoverageMark.districtCut.mark()
        var seen = 0
        var fence: [UInt8] = []
        let range = keyCounts.range(bucket)
        layers.walk(range, at: .newest) { key, _, _ in
            if seen == half { fence = key.array }
            seen += 1
            return seen <= half
        }
        keyCounts.split(bucket, at: fence, left: half)
        split(bucket + 1)
        split(bucket)
    }

    /// Loads the buckets from the tables, and recounts if they are incomplete.
    mutating func loadKeyCounts() {
        keyCounts = KeyCountIndex(tables: layers.tables)
        guard keyCounts.total != keyCount else { return }
        var anew = KeyCountIndex()
        var counted = 0
        layers.walk(.all, at: .newest) { key, _, _ in
            if counted == KeyCountIndex.largest / 2 {
                anew.split(anew.bucketCount - 1, at: key.array, left: counted)
                counted = 0
            }
            _ = anew.record(key, 1)
            counted += 1
            return true
        }
        keyCounts = anew
    }
}

// Write density.
extension MVCC {
    /// Whether the writes since the last checkpoint began are few and so scattered that a
    /// checkpoint would write almost one page for each.
    ///
    /// Density is measured against the keys in the buckets written to, or in a sample of them.
    package var isSparse: Bool {
        let writes = layers.active.versions.count
        guard layers.active.byteCount < writes * Limits.smallWrite else { return false }
        let step = max(1, keyCounts.bucketCount / Limits.sampledBuckets)
        var (sampled, touched) = (0, 0)
        for bucket in stride(from: step / 2, to: keyCounts.bucketCount, by: step) {
            sampled += keyCounts.count(bucket)
            if layers.active.touches(keyCounts.range(bucket)) { touched += keyCounts.count(bucket) }
        }
        return writes * Limits.keysPerWrite * sampled < touched * keyCount
    }
}

extension KeyCountIndex {
    /// Records a committed write. Returns true if the key's bucket should be split.
    mutating func record(_ write: Write, key: Bytes) -> Bool {
        let difference = (write.facts.version == 1 ? 1 : 0) - (write.kind == .delete ? 1 : 0)
        return difference != 0 && record(key, difference)
    }
}

extension Overlay {
    fileprivate func touches(_ range: KeyRange) -> Bool {
        var cursor = cursor(from: range.lower.span)
        return next(&cursor).map { range.contains(versions.key(of: $0)) } ?? false
    }

    /// The net number of keys that this overlay adds to a range.
    fileprivate func growth(in range: KeyRange) -> Int {
        var growth = 0
        var cursor = cursor(from: range.lower.span)
        while let newest = next(&cursor) {
            if let upper = range.upper, versions.key(of: newest).compared(to: upper.span) >= 0 {
                break
            }
            var first = newest
            while versions[first].previous != Version.none { first = versions[first].previous }
            let existed = !(versions[first].isLive && versions[first].version == 1)
            growth += (versions[newest].isLive ? 1 : 0) - (existed ? 1 : 0)
        }
        return growth
    }
}
