/// Grants reboot locks: one machine at a time in each zone.
///
/// A machine requests the lock, is drained once it holds it, and may reboot when it is empty.
/// Deleting the request releases the lock.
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

        /// Machines that are already allowed to reboot come first, then the oldest request.
        var rank: (Int, UInt64, String) { (note.granted == 0 ? 1 : 0, note.asked, machine) }
    }

    private var line: [Asker] = []
    /// The zone of every machine seen so far; "" for a machine without a zone label.
    private var zones: [String: String] = [:]

    package init() {}

    /// Records the zone of a present machine. A lost machine keeps its last zone.
    package mutating func set(_ machine: String, zone: String?) { zones[machine] = zone ?? "" }

    package func hasTurn(_ machine: String) -> Bool {
        line.contains { $0.machine == machine && $0.hasTurn }
    }

    /// Applies a machine's request from the store. Returns true if this releases its lock.
    package mutating func set(_ note: Note?, of machine: String) -> Bool {
        let place = line.firstIndex { $0.machine == machine }
        let old = place.map { line.remove(at: $0) }
        guard let note else { return old?.hasTurn == true }
        let asker = Asker(machine: machine, note: note, hasTurn: old?.hasTurn == true)
        line.insert(asker, at: line.firstIndex { $0.rank > asker.rank } ?? line.count)
        return false
    }

    /// Hands out locks and returns the new holders. A machine that is already allowed to reboot
    /// always gets one.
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

    /// Nil means that the machine has not been seen yet. A holder that has been down since before
    /// this leader started may be in any zone.
    private func isFree(_ zone: String?) -> Bool {
        guard let zone else { return false }
        return !line.contains { $0.hasTurn && (zones[$0.machine] ?? zone) == zone }
    }

    /// The machines that hold the lock but are not drained yet.
    package var emptying: [String] {
        line.filter { $0.hasTurn && $0.note.granted == 0 }.map(\.machine)
    }

    /// Updates the request of a draining machine, which still runs `count` units including `left`.
    /// Returns nil if nothing changed.
    package mutating func look(
        _ machine: String, left: String?, count: Int, clock: UInt64
    ) -> Note? {
        guard let place = line.firstIndex(where: { $0.machine == machine }) else { return nil }
        var note = line[place].note
        if let left {
            note.reason =
                "still running '\(left)'" + (count > 1 ? " and \(count - 1) more" : "")
        } else {
            note.reason = ""
            note.granted = clock * 1_000_000_000
        }
        guard note != line[place].note else { return nil }
        line[place].note = note
        return note
    }
}
