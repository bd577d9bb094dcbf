package import Base

/// The cloud-configs that a machine has had. Their texts are stored separately.
package struct History: Equatable, Sendable {
    package static let formatVersion: Int64 = 1

    package struct Generation: Equatable, Sendable {
        package var number: Int
        /// RFC 3339.
        package var time: String
        package var source: String
        /// Why the machine went back from it by itself.
        package var revertReason: String?
        /// Its apply failed, and no later one has succeeded.
        package var hasFailed = false
    }

    /// Oldest first.
    package private(set) var generations: [Generation] = []
    /// The generation in force; 0 for none.
    package var current = 0
    /// During a trial: the generation to go back to unless the trial is confirmed.
    package var fallback: Int?
    /// The store options that were in force with each generation, as of when it was left.
    package var storeOptions: [Int: [String]] = [:]
    /// The same for the lines of network.conf, if there were any.
    package var networkSettings: [Int: [String]] = [:]
    /// The generations that led to the current one, oldest first. A rollback walks it backwards.
    private var chain: [Int] = []
    /// During a trial: `chain` as it was before.
    private var fallbackChain: [Int] = []

    package init() {}

    /// The target of a rollback: the last generation that was in force before the current, and worked.
    package var previous: Int? { previousIndex.map { chain[$0] } }

    /// The state before the first cloud-config is a target only by its number, 0.
    private var previousIndex: Int? {
        chain.indices.last { index in
            guard chain[index] != current else { return false }
            guard chain[index] != 0 else { return index > 0 }
            return generations.contains {
                $0.number == chain[index] && $0.revertReason == nil && !$0.hasFailed
            }
        }
    }

    /// Makes a new generation the current one. Returns the numbers of those that are no longer kept:
    /// first those to which no rollback leads, and then the oldest.
    package mutating func add(source: String, time: String) -> [Int] {
        let left = current
        advance(to: (generations.last?.number ?? 0) + 1)
        let kept = [left, fallback, previous]
        let others = generations.map(\.number).filter { !kept.contains($0) }
        generations.append(Generation(number: current, time: time, source: source))
        let dropped = (others.filter { !chain.contains($0) } + others.filter(chain.contains))
            .prefix(max(0, generations.count - Limits.generations))
        generations.removeAll { dropped.contains($0.number) }
        for number in dropped { (storeOptions[number], networkSettings[number]) = (nil, nil) }
        return Array(dropped)
    }

    /// Makes a stored generation the current one. A step back undoes the last change; a jump to any
    /// other generation is a change that the next rollback undoes.
    package mutating func restore(_ number: Int) {
        guard number != current else { return }
        guard let index = chain.last == number ? chain.count - 1 : previousIndex,
            chain[index] == number
        else { return advance(to: number) }
        chain.removeSubrange(index...)
        current = number
    }

    private mutating func advance(to number: Int) {
        chain = (chain + [current]).suffix(Limits.undoSteps)
        current = number
    }

    /// A trial that is under way keeps its fallback.
    package mutating func beginTrial() {
        if fallback == nil { (fallback, fallbackChain) = (current, chain) }
    }

    /// What is in force stays.
    package mutating func endTrial() { (fallback, fallbackChain) = (nil, []) }

    /// Before a revert. A generation that worked before the trial stays a target of rollbacks.
    package mutating func rejectTrial(because reason: String) {
        guard current != fallback, !fallbackChain.contains(current) else { return }
        markReverted(current, because: reason)
    }

    /// After a revert: rollbacks lead where they led before the trial.
    package mutating func undoTrial() {
        guard let fallback else { return }
        (current, chain) = (fallback, fallbackChain)
        endTrial()
    }

    package mutating func markReverted(_ number: Int, because reason: String) {
        guard let index = generations.firstIndex(where: { $0.number == number }) else { return }
        generations[index].revertReason = reason
    }

    /// Records how an apply of the current generation has ended.
    package mutating func markCurrent(hasFailed: Bool) {
        guard let index = generations.firstIndex(where: { $0.number == current }) else { return }
        generations[index].hasFailed = hasFailed
        if !hasFailed { generations[index].revertReason = nil }
    }

    package var json: JSON {
        let rows = generations.map {
            JSON.object([
                .init("generation", .integer(Int64($0.number))), .init("time", .string($0.time)),
                .init("source", .string($0.source)),
                .init("reverted", $0.revertReason.map(JSON.string) ?? .null),
                .init("failed", .bool($0.hasFailed)),
            ])
        }
        let byGeneration = { (lists: [Int: [String]]) in
            JSON.object(
                lists.sorted { $0.key < $1.key }.map {
                    JSON.Member("\($0)", .array($1.map(JSON.string)))
                })
        }
        return .object([
            .init("version", .integer(History.formatVersion)),
            .init("current", .integer(Int64(current))),
            .init("fallback", fallback.map { .integer(Int64($0)) } ?? .null),
            .init("generations", .array(rows)),
            .init("chain", .array(chain.map { .integer(Int64($0)) })),
            .init("fallback_chain", .array(fallbackChain.map { .integer(Int64($0)) })),
            .init("store_options", byGeneration(storeOptions)),
            .init("network_settings", byGeneration(networkSettings)),
        ])
    }

    package init(parsing bytes: [UInt8]) throws(ProvisionState.Failure) {
        let json = try JSON(state: bytes, upTo: History.formatVersion)
        let number = { (json: JSON?) in json?.integer.flatMap(Int32.init(exactly:)).map(Int.init) }
        current = number(json["current"]) ?? 0
        fallback = number(json["fallback"])
        generations = (json["generations"]?.items ?? []).compactMap { row in
            number(row["generation"]).map {
                Generation(
                    number: $0, time: row["time"]?.text ?? "", source: row["source"]?.text ?? "",
                    revertReason: row["reverted"]?.text, hasFailed: row["failed"]?.isTrue == true)
            }
        }
        // A release without chains went back in the order of the numbers.
        let numbers = [0] + generations.map(\.number)
        let readChain = { (name: String, end: Int) in
            json[name]?.items?.compactMap(number) ?? numbers.filter { $0 < end }
        }
        chain = readChain("chain", current)
        fallbackChain = readChain("fallback_chain", fallback ?? 0)
        for (key, lists) in [
            ("store_options", \History.storeOptions), ("network_settings", \.networkSettings),
        ] {
            for member in json[key]?.members ?? [] {
                guard let generation = Int(member.name) else { continue }
                self[keyPath: lists][generation] = member.value.items?.compactMap(\.text)
            }
        }
    }
}
