import Base
import Placement
import Simulation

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
}
