/// Which machines may go down to be started anew: in each zone one at a time, when it is empty.
///
/// Picture the one key to a workshop's back door. Who wants to go out asks for it, clears the bench first,
/// and the next gets it when the key hangs on its hook again.
package struct Reboots: Equatable, Sendable {
    package struct Note: Equatable, Sendable {
        /// Both in nanoseconds since 1970; 0: not yet.
        package var asked: UInt64
        package var granted: UInt64
        package var reason: String

        package init(asked: UInt64, granted: UInt64 = 0, reason: String = "") {
            self.asked = asked
            self.granted = granted
            self.reason = reason
        }
    }

    private struct Asker: Equatable {
        var machine: String
        var note: Note
        var hasTurn = false

        /// Who is down already comes first, then who asked first.
        var rank: (Int, UInt64, String) { (note.granted == 0 ? 1 : 0, note.asked, machine) }
    }

    private var line: [Asker] = []
    /// Of all machines that were ever heard of; "" where they say nothing of it.
    private var zones: [String: String] = [:]

    package init() {}

    /// A machine is there, and in this zone, or in none. While it is away it is in the one that it was in.
    package mutating func set(_ machine: String, zone: String?) { zones[machine] = zone ?? "" }

    package func hasTurn(_ machine: String) -> Bool {
        line.contains { $0.machine == machine && $0.hasTurn }
    }

    /// What the store has of its wish; whether its turn is over by this.
    package mutating func set(_ note: Note?, of machine: String) -> Bool {
        let place = line.firstIndex { $0.machine == machine }
        let old = place.map { line.remove(at: $0) }
        guard let note else { return old?.hasTurn == true }
        let asker = Asker(machine: machine, note: note, hasTurn: old?.hasTurn == true)
        line.insert(asker, at: line.firstIndex { $0.rank > asker.rank } ?? line.count)
        return false
    }

    /// Whose turn begins. Who may go down already has it, whoever else does.
    package mutating func next() -> [String] {
        var begun: [String] = []
        for place in line.indices where !line[place].hasTurn {
            guard line[place].note.granted != 0 || isFree(zones[line[place].machine]) else {
                continue
            }
            line[place].hasTurn = true
            begun.append(line[place].machine)
        }
        return begun
    }

    /// Nil: nobody has heard of the machine yet. One that is down since before this scheduler began may be in
    /// any zone.
    private func isFree(_ zone: String?) -> Bool {
        guard let zone else { return false }
        return !line.contains { $0.hasTurn && (zones[$0.machine] ?? zone) == zone }
    }

    /// Those who have their turn, and may not go down yet.
    package var emptying: [String] {
        line.filter { $0.hasTurn && $0.note.granted == 0 }.map(\.machine)
    }

    /// What is new for a machine that is being emptied, `left` being a unit that it still runs.
    package mutating func look(
        _ machine: String, left: String?, count: Int, clock: UInt64
    ) -> Note? {
        guard let place = line.firstIndex(where: { $0.machine == machine }) else { return nil }
        var note = line[place].note
        if let left {
            note.reason = "it still runs '\(left)'" + (count > 1 ? " and \(count - 1) more" : "")
        } else {
            note.reason = ""
            note.granted = clock * 1_000_000_000
        }
        guard note != line[place].note else { return nil }
        line[place].note = note
        return note
    }
}
