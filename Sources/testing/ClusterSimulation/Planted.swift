import Base
import Placement
import Simulation

/// Mistakes that are made on purpose, to see that somebody notices.
package enum Planted: String, CaseIterable, Sendable {
    /// A unit is put on another machine than was found for it.
    case wrongMachine
    /// Something that runs is taken away for no reason.
    case eagerRelease
    /// Nobody hears why a unit waits.
    case silence
    /// A machine forgets what it has started when its daemon begins anew.
    case amnesia
    /// Claims on exclusive units are given to whoever asks.
    case noClaims
    /// What a machine says of its units does not reach the leader.
    case deafness
    /// A leader takes whoever was told to run for one who does so well.
    case trust
    /// A leader forgets which jobs have ended.
    case forgetfulness
}

extension Planted {
    /// What a leader with this mistake would have decided.
    func spoil(
        _ decisions: [Controller.Decision], _ chance: inout Chance
    ) -> [Controller.Decision] {
        decisions.compactMap { decision in
            switch (self, decision) {
            case (.wrongMachine, .assign(let unit, _, let edition, let target))
            where chance.once(in: 8):
                .assign(unit, to: "m1", edition, target)
            case (.eagerRelease, .assign(let unit, let machine, _, _)) where chance.once(in: 4):
                .release(unit, from: machine)
            case (.silence, .explain(_, .some)): nil
            default: decision
            }
        }
    }
}
