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
    }

    /// Oldest first.
    package private(set) var generations: [Generation] = []
    /// The generation in force; 0 for none.
    package var current = 0
    /// During a trial: the generation to go back to unless the trial is confirmed.
    package var fallback: Int?

    package init() {}

    /// The target of a rollback: the newest earlier generation that was not reverted.
    package var previous: Int? {
        generations.last { $0.number < current && $0.revertReason == nil }?.number
    }

    /// Makes a new generation the current one. Returns the numbers of those that are no longer kept.
    package mutating func add(source: String, time: String) -> [Int] {
        let kept = [current, fallback]
        current = (generations.last?.number ?? 0) + 1
        generations.append(Generation(number: current, time: time, source: source))
        let dropped = generations.map(\.number).filter { !kept.contains($0) }
            .prefix(max(0, generations.count - Limits.generations))
        generations.removeAll { dropped.contains($0.number) }
        return Array(dropped)
    }

    package mutating func markReverted(_ number: Int, because reason: String) {
        guard let index = generations.firstIndex(where: { $0.number == number }) else { return }
        generations[index].revertReason = reason
    }

    package var json: JSON {
        let rows = generations.map {
            JSON.object([
                .init("generation", .integer(Int64($0.number))), .init("time", .string($0.time)),
                .init("source", .string($0.source)),
                .init("reverted", $0.revertReason.map(JSON.string) ?? .null),
            ])
        }
        return .object([
            .init("version", .integer(History.formatVersion)),
            .init("current", .integer(Int64(current))),
            .init("fallback", fallback.map { .integer(Int64($0)) } ?? .null),
            .init("generations", .array(rows)),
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
                    revertReason: row["reverted"]?.text)
            }
        }
    }
}
