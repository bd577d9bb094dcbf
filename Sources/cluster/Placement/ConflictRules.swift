internal import Base
internal import UnitFiles

/// A pattern that some units have for others, with where both are.
struct Rule: Equatable, Sendable {
    let pattern: Glob
    /// Units with such a name.
    var named = HostCounts()
    /// Those who do not want to be beside them, and those who want them gone.
    var minded = HostCounts()
    var chased = HostCounts()
}

/// All patterns that units have for each other. They are found by how they begin, so that a name is
/// compared with few of them.
struct Rules: Equatable, Sendable {
    private(set) var list: [Rule] = []
    private var numbers: [Glob: Int32] = [:]
    /// By a digest of the bytes that they begin with, and how many those can be, in order.
    private var beginnings: [UInt64: [Int32]] = [:]
    private var lengths: [Int] = []
    /// There is one that may match any unit, and those that were there before were not compared with it.
    var isWider = false

    subscript(number: Int32) -> Rule {
        _read { yield list[Int(number)] }
        _modify { yield &list[Int(number)] }
    }

    mutating func number(of pattern: Glob) -> Int32 {
        if let known = numbers[pattern] { return known }
        let number = Int32(list.count)
        list.append(Rule(pattern: pattern))
        numbers[pattern] = number
        let beginning = pattern.beginning
        let digest = beginning.reduce(Rules.basis, Rules.digest)
        beginnings[digest, default: []].append(number)
        if !lengths.contains(beginning.count) {
            lengths.append(beginning.count)
            lengths.sort()
        }
        return number
    }

    func has(_ pattern: Glob) -> Bool { numbers[pattern] != nil }

    /// FNV-1a, which can be had for each beginning of a name on the way.
    private static let basis: UInt64 = 0xCBF2_9CE4_8422_2325
    private static func digest(_ digest: UInt64, _ byte: UInt8) -> UInt64 {
        (digest ^ UInt64(byte)) &* 0x100_0000_01B3
    }

    /// In the order in which they were first heard of.
    func matching(_ name: UnitName) -> [Int32] {
        guard !lengths.isEmpty else { return [] }
        var found: [Int32] = []
        var digest = Rules.basis
        var next = 0
        var length = 0
        for byte in name.description.utf8 {
            if lengths[next] == length {
                add(digest, name, &found)
                next += 1
                guard next < lengths.count else { break }
            }
            digest = Rules.digest(digest, byte)
            length += 1
        }
        if next < lengths.count, lengths[next] == length { add(digest, name, &found) }
        return found.count > 1 ? found.sorted() : found
    }

    private func add(_ digest: UInt64, _ name: UnitName, _ found: inout [Int32]) {
        guard let rules = beginnings[digest] else { return }
        for rule in rules where self[rule].pattern.matches(name) { found.append(rule) }
    }
}
