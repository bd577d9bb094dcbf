/// A set of machines, one bit for each place in the list of hosts.
struct HostSet: Equatable, Sendable {
    private var words: [UInt64] = []

    func contains(_ host: Int) -> Bool {
        host >> 6 < words.count && words[host >> 6] >> UInt64(host & 63) & 1 == 1
    }

    mutating func set(_ host: Int, _ isIn: Bool) {
        while words.count <= host >> 6 { words.append(0) }
        let bit: UInt64 = 1 << UInt64(host & 63)
        if isIn { words[host >> 6] |= bit } else { words[host >> 6] &= ~bit }
    }

    var members: [Int32] { members(alsoIn: []) }
    var isEmpty: Bool { words.allSatisfy { $0 == 0 } }

    /// Those that are in all of `others`, too.
    func members(alsoIn others: [HostSet]) -> [Int32] {
        var members: [Int32] = []
        for place in words.indices {
            var word = words[place]
            for other in others { word &= place < other.words.count ? other.words[place] : 0 }
            while word != 0 {
                members.append(Int32(place << 6 + word.trailingZeroBitCount))
                word &= word - 1
            }
        }
        return members
    }
}

/// A count for each machine, optimized for items that occur once on a few machines.
struct HostCounts: Equatable, Sendable {
    /// While the total is small: each machine, repeated by its count, and a bit filter that rules
    /// out most other machines without a search.
    private var few: [Int32] = []
    private var filter = SIMD4<UInt64>()
    private var many = HostSet()
    private var isMany = false
    /// The counts above one, for machines in `many`.
    private var repeated: [Int32: Int32] = [:]

    func contains(_ host: Int) -> Bool {
        self[host] > 0
    }

    subscript(host: Int) -> Int {
        guard isMany else {
            guard filter[host >> 6 & 3] >> UInt64(host & 63) & 1 == 1 else { return 0 }
            return few.count { $0 == Int32(host) }
        }
        return many.contains(host) ? Int(repeated[Int32(host)] ?? 1) : 0
    }

    mutating func count(_ host: Int, _ sign: Int) { sign > 0 ? add(host) : remove(host) }

    private mutating func add(_ host: Int) {
        guard isMany else {
            few.append(Int32(host))
            filter[host >> 6 & 3] |= 1 << UInt64(host & 63)
            if few.count > Limits.few { spread() }
            return
        }
        if many.contains(host) {
            repeated[Int32(host), default: 1] += 1
        } else {
            many.set(host, true)
        }
    }

    private mutating func remove(_ host: Int) {
        guard isMany else {
            few.swapAt(few.firstIndex(of: Int32(host))!, few.count - 1)
            few.removeLast()
            if few.isEmpty { filter = SIMD4() }
            return
        }
        let count = repeated[Int32(host)] ?? 1
        repeated[Int32(host)] = count > 2 ? count - 1 : nil
        if count == 1 { many.set(host, false) }
    }

    private mutating func spread() {
        let hosts = few
        few = []
        isMany = true
        for host in hosts { add(Int(host)) }
    }
}
