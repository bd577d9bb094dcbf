package import Base

/// Decides which services this machine cannot reach, from the counters of its routes.
package struct RouteFailures: Equatable, Sendable {
    /// The counts of one route since it was opened.
    package struct Sample: Equatable, Sendable {
        let service: String
        let connections: Int
        let failures: Int

        package init(service: String, connections: Int, failures: Int) {
            (self.service, self.connections, self.failures) = (service, connections, failures)
        }
    }

    /// The time between two calls of `observe`.
    package static let interval = Instant.Span.seconds(3)
    /// A service is unreachable while two of this many intervals were bad.
    private static let window = 3
    private static let mostServices = 100

    private var previous: [String: Sample] = [:]
    /// The services that had a bad interval, with the latest interval first.
    private var history: [Set<String>] = []
    private var unresolved: Set<String> = []

    package init() {}

    /// A client could not resolve the service's name, which makes the current interval bad.
    package mutating func countFailedLookup(of service: String) { unresolved.insert(service) }

    package var hasBadInterval: Bool { history.contains { !$0.isEmpty } }

    /// Takes the routes that have instances, by any key that is unique, and returns the unreachable
    /// services in order. An interval is bad if at least half of its connections failed.
    package mutating func observe(_ samples: [String: Sample]) -> [String] {
        let bad = samples.filter { key, sample in
            guard let old = previous[key], sample.failures > old.failures else { return false }
            return 2 * (sample.failures - old.failures) >= sample.connections - old.connections
        }
        previous = samples
        let latest = exchange(&unresolved, with: []).union(bad.values.map(\.service))
        history = [latest] + history.prefix(RouteFailures.window - 1)
        let failing = Set(history.joined()).filter { name in
            history.count { $0.contains(name) } >= 2
        }
        return Array(failing.sorted().prefix(RouteFailures.mostServices))
    }
}
