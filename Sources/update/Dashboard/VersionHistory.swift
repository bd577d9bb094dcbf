package import Base
internal import ClusterModel

/// The number of machines for each version, whenever it has changed.
package struct VersionHistory: Equatable, Sendable {
    private struct Sample: Equatable {
        /// Seconds since 1970.
        var time: Int64
        var counts: [String: Int]
    }

    private var samples: [Sample] = []
    private static let capacity = 300
    /// Clients choose their version's text, so the rarer ones are counted together.
    private static let versions = 8

    package init() {}

    package init(_ json: JSON) {
        samples = (json.items ?? []).map { item in
            let counts = (item["counts"]?.members ?? []).map {
                ($0.name, Int($0.value.integer ?? 0))
            }
            return Sample(time: item["time"]?.integer ?? 0, counts: Dictionary(counts) { $1 })
        }
    }

    /// Returns whether the counts have changed. When it is full, every other old sample is dropped.
    package mutating func record(_ all: [String: Int], at time: Int64) -> Bool {
        let ranked = all.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        var counts = Dictionary(
            uniqueKeysWithValues: ranked.prefix(VersionHistory.versions).map { ($0, $1) })
        for (_, count) in ranked.dropFirst(VersionHistory.versions) {
            counts["other", default: 0] += count
        }
        guard counts != samples.last?.counts ?? [:] else { return false }
        samples.append(Sample(time: time, counts: counts))
        if samples.count > VersionHistory.capacity {
            samples = samples.indices.filter { $0 % 2 == 0 || $0 > VersionHistory.capacity / 2 }.map
            { samples[$0] }
        }
        return true
    }

    package var json: JSON {
        .array(
            samples.map { sample in
                let counts = sample.counts.sorted { $0.key < $1.key }.map {
                    JSON.Member($0, .count($1))
                }
                return JSON(["time": .integer(sample.time), "counts": .object(counts)])
            })
    }
}
