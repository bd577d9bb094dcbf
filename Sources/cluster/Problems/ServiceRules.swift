internal import Base
internal import ClusterModel
internal import NetworkModel
internal import ServiceRegistration
internal import Wire

/// Compares each service's healthy instances with those that it needs.
struct ServiceRules {
    fileprivate struct Tally {
        var healthy = 0
        /// Instances that are draining, and units whose start or move is not overdue.
        var expected = 0
        var minimum = 1
        /// Whether a started unit declares it, or an instance has passed or failed its checks.
        var isWanted = false
        /// A failing instance that is not of a scheduled unit, and so has no problem of its own.
        var failing: Instance?
        /// When it last lost an instance, as far as the records say.
        var since = Instant.zero
    }

    private let view: ClusterView
    private var tallies: [String: Tally] = [:]
    /// The units that have a healthy instance, unless they are on several machines.
    private var serving: Set<String> = []
    /// The names of the services of each stored unit file, if they are the same for all instances.
    private var declared: [String: [String]] = [:]

    init(_ view: ClusterView) {
        self.view = view
        for (id, instance) in view.instances {
            if instance.condition == .healthy { serving.insert(id.unit) }
            let isScheduled = instance.condition == .healthy || view.locations[id.unit] != nil
            tallies[id.serviceID.description, default: Tally()].add(
                instance, isScheduled: isScheduled)
        }
    }

    /// Adds a unit that should run.
    mutating func add(
        _ unit: String, _ desired: DesiredUnitRecord, isOnItsWay: Bool, since: Instant?
    ) {
        guard isOnItsWay || !serving.contains(unit) else { return }
        for name in services(of: unit, desired) {
            var tally = tallies[name] ?? Tally()
            tally.isWanted = true
            tally.expected += isOnItsWay ? 1 : 0
            tally.since = max(tally.since, since ?? .never)
            tallies[name] = tally
        }
    }

    private mutating func services(of unit: String, _ desired: DesiredUnitRecord) -> [String] {
        let owner = view.owner(of: unit)
        if let names = declared[owner] { return names }
        let text = Array(desired.text.utf8)
        let isDeclaring = ServiceSections.mayDeclare(text)
        let services = isDeclaring ? ServiceSections([(unit, text)], unit: unit).declared : []
        let names = services.map { ServiceID($0.name, of: unit).description }
        if owner != unit, !isDeclaring || !text.contains(UInt8(ascii: "%")) {
            declared[owner] = names
        }
        return names
    }

    /// A service without a healthy instance has a finding already.
    func unreachable(_ reboots: PlannedReboots) -> [Finding] {
        var callers: [String: [String]] = [:]
        for (machine, node) in view.nodes {
            for name in node.unreachable where tallies[name]?.healthy ?? 0 > 0 {
                callers[name, default: []].append(machine)
            }
        }
        return callers.map { name, machines in
            let first = machines.min() ?? ""
            let others =
                machines.count > 1 ? " and \(counted(machines.count - 1, "other machine"))" : ""
            let problem = Problem(
                "route/\(name)", .serviceUnreachable, .error, .init(.service, name),
                "passes its checks, but most connections to it fail on '\(first)'\(others)",
                run: "martlet machine shell \(first.shellWord) -- martlet trace \(name.shellWord)")
            return Finding(problem, after: Limits.unitDown).excused(if: reboots.isAnyUnderWay)
        }
    }

    func findings() -> [Finding] {
        tallies.compactMap { name, tally in
            guard tally.isWanted, let (kind, severity, cause) = tally.shortfall else { return nil }
            let id = "service/\(name)"
            let isPlanned = severity == .error && tally.healthy + tally.expected >= tally.minimum
            // Even planned work does not hide a long outage.
            let isAwaited =
                isPlanned && tally.healthy == 0 && view.problemRecords[id]?.isError != true
            let problem = Problem(
                id, kind, isAwaited ? .warning : severity, .init(.service, name), cause,
                run: "martlet service show \(name.shellWord)")
            guard !isAwaited else { return Finding(problem, after: Limits.plannedOutage) }
            let since = tally.since == .never ? 0 : tally.since.nanoseconds
            return Finding(problem, since: since, after: Limits.serviceDown).excused(if: isPlanned)
        }
    }
}

extension ServiceRules.Tally {
    fileprivate mutating func add(_ instance: Instance, isScheduled: Bool) {
        minimum = max(minimum, Int(instance.minimum))
        switch instance.condition {
        case .healthy: (healthy, isWanted) = (healthy + 1, true)
        case .draining: expected += 1
        case .failing where !isScheduled:
            isWanted = true
            since = max(since, Instant(nanoseconds: instance.since))
            if failing.map({ ($0.machine, $0.unit) > (instance.machine, instance.unit) }) ?? true {
                failing = instance
            }
        case .failing, .starting, .unrecognized: break
        }
    }

    fileprivate var shortfall: (Problem.Kind, Problem.Severity, String)? {
        let example = failing.map { "'\($0.unit)' on '\($0.machine)' is failing: \($0.reason)" }
        let suffix = example.map { "; \($0)" } ?? ""
        if healthy == 0 { return (.serviceUnavailable, .error, "has no healthy instance" + suffix) }
        let count = "has \(counted(healthy, "healthy instance"))"
        if healthy < minimum {
            return (.serviceBelowMinimum, .error, "\(count), and needs \(minimum)" + suffix)
        }
        return example.map { (.serviceDegraded, .warning, "\(count), but \($0)") }
    }
}
