internal import Base
internal import UnitFiles

/// A unit on one machine: its assignment in the store, and the state that the machine reports.
struct HostAssignment: Equatable, Sendable {
    var host: Int32
    /// The `Kind` whose capacity it uses there. That follows the unit file on that machine, which
    /// may be older than the desired one. Nil: it uses no capacity.
    var kind: Int32?
    /// The condition that the machine reports.
    var reported: Placement.Condition?
    /// The condition for placement: a unit that only fails its service checks counts as up, so that
    /// it blocks no drain unless it replaces a healthy one. `Placement.put` derives it.
    var condition: Placement.Condition?
    /// The version that runs there; see `DesiredState`.
    var version: UInt64 = 0
    var assigned: Placement.Assigned?

    init(host: Int) { self.host = Int32(host) }

    /// It is assigned there, or it runs there without any assignment.
    var isAssigned: Bool { assigned.map { $0.target != nil } ?? isRunning }
    var isRunning: Bool { condition == .up || condition == .unwell }
    /// It uses capacity. A unit that is being removed does so until the machine confirms the
    /// removal.
    var usesCapacity: Bool { assigned != nil || isRunning }
}

/// One unit's assignments, sorted by host. Most units have one, which is stored inline.
struct HostAssignments: Equatable, Sendable, RandomAccessCollection {
    private var first = HostAssignment(host: -1)
    private var others: [HostAssignment] = []

    var startIndex: Int { 0 }
    var endIndex: Int { first.host < 0 ? 0 : others.count + 1 }

    subscript(place: Int) -> HostAssignment { place == 0 ? first : others[place - 1] }

    subscript(on host: Int) -> HostAssignment? {
        if first.host == host { return first }
        guard !others.isEmpty else { return nil }
        let place = place(of: host)
        return place < others.count && others[place].host == host ? others[place] : nil
    }

    private func place(of host: Int) -> Int {
        var range = 0..<others.count
        while !range.isEmpty {
            let middle = (range.lowerBound + range.upperBound) / 2
            range =
                others[middle].host < host
                ? (middle + 1)..<range.upperBound : range.lowerBound..<middle
        }
        return range.lowerBound
    }

    mutating func put(_ assignment: HostAssignment) {
        if first.host < 0 || first.host == assignment.host {
            first = assignment
        } else if assignment.host < first.host {
            others.insert(first, at: 0)
            first = assignment
        } else {
            let place = place(of: Int(assignment.host))
            if place < others.count, others[place].host == assignment.host {
                others[place] = assignment
            } else {
                others.insert(assignment, at: place)
            }
        }
    }

    mutating func remove(_ host: Int) {
        if first.host != host {
            others.removeAll { $0.host == host }
        } else if others.isEmpty {
            first = HostAssignment(host: -1)
        } else {
            first = others.removeFirst()
        }
    }
}

/// A unit that `Placement` tracks, with its desired state and its assignments.
struct Job: Equatable, Sendable {
    let name: UnitName
    /// Why it waits, as people were told.
    var verdict: String?
    var revision: UInt64 = 0
    var version: UInt64 = 0
    var assignments = HostAssignments()
    /// Nil: nobody has ever said what it needs.
    var kind: Int32?
    var family: Int32?
    /// Where it was before.
    var last: Int32?
    var target: Placement.Target?
    /// Somebody wants it, by its own name or by its template's.
    var isWanted = false
    var isOwn = false
    /// See `UnitSpec.usesServiceChecks`.
    var usesServiceChecks = false
    var isDirty = false
    var isWaiting = false
    /// There is a `UnitExtras` about it.
    var hasExtras = false
    /// Its place is free.
    var isForgotten = false
}

/// State that few units have, kept outside `Job` to save memory.
struct UnitExtras: Equatable, Sendable {
    struct Failure: Equatable, Sendable {
        var host: Int
        var revision: UInt64
        /// The unit runs there, and that does not count as its recovery.
        var isRunning: Bool
        /// Nil: not timestamped yet; the next plan does that.
        var since: Instant?
    }

    /// Capacity that is reserved for this unit while others are preempted.
    struct Claim: Equatable, Sendable {
        var host: Int
        var kind: Int32
        var weight: Weight
        var end: Instant
    }

    /// The machines on which it failed repeatedly.
    var failures: [Failure] = []
    var claim: Claim?
    /// The machine that it must leave, for preemption or for rebalancing.
    var mustLeave: Int?
    var isMovedForBalance = false
    var successor: Successor?
    /// The units that name it in `MachineOf=`.
    var followers: [Int] = []
    /// See `UnitSpec.keepsData`.
    var keepsData = false

    var isEmpty: Bool { self == UnitExtras() }
}

/// An instance that is down by a decision of the scheduler.
struct Disruption: Equatable, Sendable {
    var job: Int32
    var since: Instant
}

/// Instances of one template.
struct Family: Equatable, Sendable {
    let template: UnitName
    /// What is wanted of the template.
    var desired: Placement.DesiredState?
    var members: [Int32] = []
    /// Where they are, by machine and by the value of the label that they spread over.
    var hosts = HostCounts()
    var zoning: Int?
    var zones: [Int32] = []
    /// The instances that are down by a decision of the scheduler; see `Disruption`.
    var disruptions: [Disruption] = []
    /// The options of the instances may not be expanded one by one; see `UnitCost`.
    var isTooCostly = false

    var count: Int { desired?.unitSpec.count ?? 0 }

    init(template: UnitName) { self.template = template }
}

/// The machines by the value of one label.
struct Zoning: Equatable, Sendable {
    let label: String
    private var numbers: [[String]: Int32] = [:]
    private var zones: [Int32] = []

    init(label: String) { self.label = label }

    var count: Int { numbers.count }

    func zone(of host: Int) -> Int { Int(zones[host]) }

    mutating func set(_ host: Int, _ values: [String]) {
        while zones.count <= host { zones.append(number([])) }
        zones[host] = number(values)
    }

    private mutating func number(_ values: [String]) -> Int32 {
        if let known = numbers[values] { return known }
        numbers[values] = Int32(numbers.count)
        return Int32(numbers.count - 1)
    }
}
