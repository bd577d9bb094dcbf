package import Base
package import ClusterModel
package import Placement
internal import Readiness
internal import Records
internal import UnitFiles
internal import Wire

/// What the drain of a machine moves, what it refuses, and when there is nothing left to wait for.
package struct Drain {
    package enum Outcome: Equatable {
        case drained
        /// These units may still move. `reason` is why one of them has not.
        case moving([String], reason: String?)
        /// These units never move: all because of `MachineID=`, or else some because of their data.
        case stuck([String], byMachineID: Bool)
        /// The machine is empty, but a unit that had to stop first has not come up elsewhere.
        case starting(String, reason: String?)
    }

    private let machine: String
    /// At a deadline the scheduler stops the units that cannot move, so they are waited for too.
    private let hasDeadline: Bool
    /// Nil if the machine is offline.
    package let moves: [Placement.Move]?
    /// The units that `MachineID=` pins to the machine.
    package let pinned: [String]
    private var immovable: Set<String>
    /// They end where they run.
    private let jobs: Set<String>
    private static let jobReason = "it is a job, and the drain waits for its end"
    private var explained: Set<String> = []
    /// The units that were healthy and stop first, until they have passed on another machine.
    private var successors: [(unit: String, timer: ReadinessTimer)] = []

    /// The units that are down while they move.
    package var outages: [String] { successors.map(\.unit) }

    package init(_ machine: String, _ view: ClusterView, hasDeadline: Bool) throws(PlanRefusal) {
        if let unit = view.toMove(from: machine).first(where: {
            view.wouldLoseData($0, on: machine)
        }) {
            throw .failed(
                "cannot drain '\(machine)': the leading scheduler is of an earlier release, and "
                    + "would move '\(unit)' away from its data. Upgrade the cluster first")
        }
        self.machine = machine
        self.hasDeadline = hasDeadline
        var specs = SpecCache(view)
        let jobs = Set(view.toMove(from: machine).filter { specs[$0]?.spec.isJob == true })
        self.jobs = jobs
        moves = view.machines[machine].map {
            view.placement().rehearse(
                emptying: Machine($0, view.marks[machine], name: machine), at: .zero
            ).map { jobs.contains($0.unit) ? .stays($0.unit, because: Drain.jobReason) : $0 }
        }
        immovable = view.pinnedUnits(on: machine).subtracting(jobs)
        pinned = immovable.sorted()
        for case .staysWithData(let unit, _) in moves ?? [] { immovable.insert(unit) }
        for case .moves(let unit, _) in moves ?? [] {
            guard let stored = specs[unit], !stored.desired.lifecycle(stored.spec).overlaps,
                view.currentLocations(unit).contains(where: { $0.report?.passesChecks == true })
            else { continue }
            successors.append((unit, ReadinessTimer(.drain, at: .zero)))
        }
    }

    /// Judges the units that stop first. The scheduler judges the others before it stops them.
    package mutating func observe(_ view: ClusterView, at now: Instant) {
        for (index, unit) in outages.enumerated() {
            let report = view.currentLocations(unit).first { $0.machine != machine }?.report
            let isOver =
                report?.ended == true || !view.shouldRun(unit)
            successors[index].timer.observe(
                isOver ? .ended : report?.passesChecks == true ? .ready : .starting,
                restarts: UInt64(report?.automaticRestarts ?? 0), at: now)
        }
        successors.removeAll { $0.timer.verdict(at: now) == .passed }
    }

    /// The units that have found no other place so far, or are not healthy there. Each is returned
    /// only once.
    package mutating func newlyBlocked(in view: ClusterView) -> [(unit: String, reason: String)] {
        var blocked: [(unit: String, reason: String)] = []
        for unit in view.toMove(from: machine)
        where !immovable.contains(unit) && !view.isStopping(unit) {
            guard let reason = reason(for: unit, in: view), explained.insert(unit).inserted else {
                continue
            }
            blocked.append((unit, reason))
        }
        return blocked
    }

    private func reason(for unit: String, in view: ClusterView) -> String? {
        guard !jobs.contains(unit) else { return Drain.jobReason }
        let successor = view.currentLocations(unit).first {
            $0.machine != machine
                && ($0.report?.health == .unproven || $0.report?.cause.isEmpty == false)
        }
        let unhealthy = successor.map { place in
            let cause = place.report?.cause ?? ""
            return cause.isEmpty
                ? "it has not passed its checks on '\(place.machine)'"
                : "it fails on '\(place.machine)': \(cause)"
        }
        return view.verdicts[unit]?.reason ?? unhealthy
    }

    package func outcome(in view: ClusterView) -> Outcome {
        let left = view.toMove(from: machine)
        guard !left.isEmpty else {
            return outages.first.map { .starting($0, reason: reason(for: $0, in: view)) }
                ?? .drained
        }
        guard !hasDeadline, left.allSatisfy(immovable.contains) else {
            return .moving(left, reason: left.compactMap { reason(for: $0, in: view) }.first)
        }
        return .stuck(left, byMachineID: view.pinnedUnits(on: machine) == Set(left))
    }
}
