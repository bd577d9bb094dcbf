import Base
import Placement
import Records
import Scheduling
import Simulation
import UnitFiles
import Wire

/// Deliberate bugs, used to test that the checks detect them.
package enum InjectedBug: String, CaseIterable, Sendable {
    /// A unit is assigned to a machine other than the chosen one.
    case wrongMachine
    /// A running unit is removed without a reason.
    case eagerRelease
    /// The reason why a unit is pending is not recorded.
    case silence
    /// An agent forgets which units it has started when it restarts.
    case amnesia
    /// Claims on exclusive units are granted without a lock.
    case noClaims
    /// The leader ignores the machines' reports.
    case deafness
    /// The leader treats every assigned unit as healthy.
    case trust
    /// The leader forgets which jobs have finished.
    case forgetfulness
    /// The leader does not read where the volumes are.
    case lostVolumes
}

extension InjectedBug {
    /// Changes the decisions as a leader with this bug would.
    func corrupt(
        _ decisions: [Controller.Decision], _ generator: inout SeededGenerator
    ) -> [Controller.Decision] {
        decisions.compactMap { decision in
            switch (self, decision) {
            case (.wrongMachine, .assign(let unit, _, let edition, let target))
            where generator.once(in: 8):
                .assign(unit, to: "m1", edition, target)
            case (.eagerRelease, .assign(let unit, let machine, _, _)) where generator.once(in: 4):
                .release(unit, from: machine)
            case (.silence, .explain(_, .some)): nil
            default: decision
            }
        }
    }

    /// Changes what a leader reads, so that it acts as if it had this bug.
    func corrupt(_ update: WatchUpdate, under prefix: [UInt8]) -> [([UInt8], WatchUpdate)] {
        switch (self, prefix) {
        case (.deafness, SystemKeys.reports), (.trust, SystemKeys.reports),
            (.forgetfulness, SystemKeys.jobs), (.lostVolumes, SystemKeys.volumes):
            if case .snapshot = update { [(prefix, .snapshot([]))] } else { [] }
        case (.trust, SystemKeys.assignments):
            [
                (prefix, update),
                (SystemKeys.reports, .changes(update.writes.map(Self.healthyReport))),
            ]
        default: [(prefix, update)]
        }
    }

    private static func healthyReport(for key: [UInt8], _ value: [UInt8]?) -> Event {
        let (machine, unit) = SystemKeys.pair(key)!
        let key = SystemKeys.report(of: unit.description, by: machine)
        guard let assignment: Assignment = LeaderView.read(value), assignment.target == .running
        else { return Event(type: .delete, kv: KeyValue(key: key)) }
        let report = UnitReport(
            active: "active", hash: assignment.edition.hash, restarts: assignment.restarts)
        return Event(type: .put, kv: KeyValue(key: key, value: report.encoded))
    }
}
