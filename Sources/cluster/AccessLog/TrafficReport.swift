package import Base
internal import ClusterModel
package import Wire

/// The recent requests for a project's domains, on all ingress machines together.
package enum TrafficReport {
    /// One machine's part. `prefix` is a namespace with its colon, and `now` counts from 1970.
    package static func recent(_ traffic: MachineTraffic, under prefix: String, at now: Instant)
        -> [DomainTraffic]
    {
        // A daemon that has stopped leaves its last counts behind.
        let written = Instant(nanoseconds: traffic.timeUs &* 1_000)
        let isStale = now.since(written) >= Limits.window
        return traffic.domains.filter { !$0.domain.isEmpty && $0.namespace + ":" == prefix }.map {
            DomainTraffic(
                domain: $0.domain, namespace: $0.namespace, recent: isStale ? nil : $0.recent)
        }
    }

    /// A row for each domain. `p95_ms` is the bound that 95% of the responses have kept; it is null if
    /// there were none, or if they took longer than the last bound.
    package static func json(_ parts: [DomainTraffic]) -> JSON {
        let rows = Dictionary(grouping: parts, by: \.domain).sorted { $0.key < $1.key }
        return .array(rows.map { row($0, RequestCounts.sum($1.compactMap(\.recent))) })
    }

    private static func row(_ domain: String, _ counts: RequestCounts) -> JSON {
        let within = { (bucket: Int) -> Int64 in counts.latencies[...bucket].reduce(0, +) }
        let timed = within(Limits.latencyBounds.count)
        let bucket = Limits.latencyBounds.indices.first { within($0) * 100 >= timed * 95 }
        var (mean, bound) = (JSON.null, JSON.null)
        if timed > 0 { mean = .count(counts.latencySumMs / UInt64(timed)) }
        if timed > 0, let bucket { bound = .count(Limits.latencyBounds[bucket]) }
        return JSON([
            "domain": .string(domain), "requests": .integer(counts.requests),
            "client_errors": .integer(counts.statuses[4]),
            "server_errors": .integer(counts.statuses[5]), "mean_ms": mean, "p95_ms": bound,
        ])
    }
}
