internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// Holds back new assignments after a restore, if their units must not run twice.
///
/// The backup may assign a unit to a machine that it has left since. The leader corrects that as soon
/// as the other machine has reported its copy.
struct RestoreDelay {
    private(set) var end = Instant.never
    private var held: [String: Assignment] = [:]

    mutating func begin(at now: Instant) { (end, held) = (now + Limits.restoreDelay, [:]) }

    /// Whether the assignment, of a unit that this machine does not have, must wait for `finish`.
    mutating func holds(_ assignment: Assignment, of unit: String) -> Bool {
        guard end != .never, let name = UnitName(exactly: unit) else { return false }
        var spec = UnitSpec(assignment.text, of: name)
        // An assignment does not say to how many instances its template has been scaled.
        spec.count = 1
        // `Fence` delays an exclusive unit.
        let isExempt = spec.isGlobal || spec.isExclusive || spec.lifecycle.overlaps
        let waits = assignment.target == .running && !isExempt
        held[unit] = waits ? assignment : nil
        return waits
    }

    mutating func drop(_ unit: String) { held[unit] = nil }
    mutating func dropAll() { held = [:] }

    mutating func finish() -> [(key: String, value: Assignment)] {
        end = .never
        return exchange(&held, with: [:]).sorted { $0.key < $1.key }
    }
}
