package import Base
package import Wire

/// Sums one machine's requests for each domain, and knows the domains that fail there.
package struct TrafficMeter: Sendable {
    private struct Domain {
        let namespace: String
        var total = RequestCounts.zero
        /// The oldest comes first.
        var steps: [(start: Instant, counts: RequestCounts)] = []
        var watch = FailureWatch()

        mutating func add(_ counts: RequestCounts, at now: Instant) {
            total = .sum([total, counts])
            guard let last = steps.last, now.since(last.start) < Limits.step else {
                return steps.append((now, counts))
            }
            steps[steps.count - 1].counts = .sum([last.counts, counts])
        }
    }

    /// For `IngressStatus.failing`. It changes rarely, because each change is a write to the store.
    package private(set) var failing: [String] = []
    private var nextChange = Instant.zero
    /// The requests without a domain are under "".
    private var domains: [String: Domain] = [:]
    private var droppedLines: UInt64
    private var hasChanged = true

    /// The totals go on from those of the last process.
    package init(after saved: MachineTraffic?) {
        droppedLines = saved?.droppedLines ?? 0
        for one in saved?.domains ?? [] {
            domains[one.domain] = Domain(
                namespace: one.namespace, total: .sum([one.total ?? .zero]))
        }
    }

    /// Forgets the domains that have gone or have another owner, and the errors of those without an
    /// instance, so that a service that starts again is not judged by them.
    package mutating func follow(_ directory: RequestDirectory) {
        var next = ["": domains[""] ?? Domain(namespace: "")]
        for host in directory.hosts.values {
            for domain in host.domains {
                let known = domains[domain.name].flatMap {
                    $0.namespace == host.namespace ? $0 : nil
                }
                hasChanged = hasChanged || known == nil
                next[domain.name] = known ?? Domain(namespace: host.namespace)
                if !domain.hasInstances { next[domain.name]?.watch = FailureWatch() }
            }
        }
        hasChanged = hasChanged || next.count != domains.count
        domains = next
    }

    /// It is called about once a second, also without requests.
    package mutating func add(_ tallies: [String: RequestTally], dropped: Int, at now: Instant) {
        droppedLines &+= UInt64(dropped)
        hasChanged = hasChanged || dropped > 0 || !tallies.isEmpty
        let active = domains.filter { !$0.value.steps.isEmpty || tallies[$0.key] != nil }.map(\.key)
        for name in active {
            guard var domain = domains.removeValue(forKey: name) else { continue }
            let tally = tallies[name]
            if let tally { domain.add(tally.counts, at: now) }
            domain.watch.add(judged: tally?.judged ?? 0, failed: tally?.failed ?? 0, at: now)
            let expired = domain.steps.prefix { now.since($0.start) >= Limits.window }.count
            domain.steps.removeFirst(expired)
            hasChanged = hasChanged || expired > 0
            domains[name] = domain
        }
        guard now >= nextChange else { return }
        let names = domains.filter(\.value.watch.isFailing).keys.sorted()
        let next = Array(names.prefix(Limits.failingDomains))
        if next != failing { (failing, nextChange) = (next, now + Limits.step) }
    }

    /// Whether `traffic` has changed since the last call.
    package mutating func takeChange() -> Bool { exchange(&hasChanged, with: false) }

    /// `time` counts from 1970.
    package func traffic(at time: Instant) -> MachineTraffic {
        let all = domains.sorted { $0.key < $1.key }.map { name, domain in
            DomainTraffic(
                domain: name, namespace: domain.namespace, total: domain.total,
                recent: domain.steps.isEmpty ? nil : .sum(domain.steps.map(\.counts)))
        }
        return MachineTraffic(
            domains: all, droppedLines: droppedLines, timeUs: time.nanoseconds / 1_000)
    }
}
