internal import Base
package import Prometheus
package import Wire

/// The requests of an ingress machine, for its scheduler's metrics.
package enum TrafficMetrics {
    /// A domain has samples once it has had a request here. The busiest ones are kept.
    package static func collect(_ traffic: MachineTraffic, into page: inout Exposition) {
        let domains = traffic.domains.map { ($0, RequestCounts.sum([$0.total ?? .zero])) }
            .filter { $0.1.requests > 0 }.sorted { $0.1.requests > $1.1.requests }
            .prefix(Limits.metricDomains)
        page.family(
            "martlet_ingress_requests_total", .counter,
            "Requests for each domain, by the class of their status.")
        for (one, counts) in domains {
            for (digit, count) in counts.statuses.enumerated() {
                page.sample(
                    .init(count), ("project", one.namespace), ("domain", one.domain),
                    ("status", digit == 0 ? "none" : "\(digit)xx"))
            }
        }
        page.family(
            "martlet_ingress_response_seconds", .histogram,
            "The time from the start of a request until its response began.")
        let bounds = Limits.latencyBounds.map { Instant.Span.milliseconds(UInt64($0)) }
        for (one, counts) in domains {
            page.samples(
                counts: counts.latencies, upTo: bounds,
                sum: Instant.Span(nanoseconds: counts.latencySumMs &* 1_000_000),
                ("project", one.namespace), ("domain", one.domain))
        }
        page.counter(
            "martlet_ingress_dropped_log_lines_total", .init(traffic.droppedLines),
            "Requests that are missing from the access log.")
    }
}
