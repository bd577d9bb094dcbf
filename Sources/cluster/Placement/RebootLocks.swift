package import Base

/// Grants reboot locks: one machine at a time in each zone, or in the whole cluster if it asks for that.
/// The machines of one wave of a rollout share the lock, and exclude all others.
///
/// A machine requests the lock, is drained once it holds it, and may reboot when it is empty.
/// Deleting the request releases the lock.
package struct RebootLocks: Equatable, Sendable {
    package struct Request: Equatable, Sendable {
        /// Both in nanoseconds since 1970; 0: not yet.
        package var asked: UInt64
        package var granted: UInt64
        package var reason: String
        package var isExclusive: Bool
        /// After draining for this long the lock is granted although units remain; 0: never.
        package var drainSeconds: UInt32
        /// 0 outside a rollout.
        package var wave: UInt64
        /// The machine is not drained.
        package var keepsUnits: Bool
        /// There is no other machine, so only its jobs are waited for.
        package var isAlone = false
        /// Why it will never be granted; empty if it may be.
        package var calledOff: String

        package init(
            asked: UInt64, granted: UInt64 = 0, reason: String = "", isExclusive: Bool = false,
            drainSeconds: UInt32 = 0, wave: UInt64 = 0, keepsUnits: Bool = false,
            isAlone: Bool = false,
            calledOff: String = ""
        ) {
            self.asked = asked
            self.granted = granted
            self.reason = reason
            self.isExclusive = isExclusive
            self.drainSeconds = drainSeconds
            self.wave = wave
            self.keepsUnits = keepsUnits
            self.isAlone = isAlone
            self.calledOff = calledOff
        }

        fileprivate func excludes(_ other: Request, inSameZone: Bool) -> Bool {
            guard wave == 0, other.wave == 0 else { return wave != other.wave }
            return isExclusive || other.isExclusive || inSameZone
        }
    }

    /// Work on a volume that a machine's reboot waits for.
    package struct VolumeWait: Equatable, Sendable {
        let machine: String
        let reason: String
        /// `asked` of the request for which the work has been tried.
        let tried: UInt64?
        /// The drain timeout does not end this wait.
        let outlastsDeadline: Bool

        package init(
            on machine: String, _ reason: String, tried: UInt64? = nil,
            outlastsDeadline: Bool = false
        ) {
            (self.machine, self.reason, self.tried) = (machine, reason, tried)
            self.outlastsDeadline = outlastsDeadline
        }
    }

    /// Calls off one request of a machine.
    package struct Cancellation: Equatable, Sendable {
        let machine: String
        let asked: UInt64
        let reason: String

        package init(on machine: String, asked: UInt64, _ reason: String) {
            (self.machine, self.asked, self.reason) = (machine, asked, reason)
        }
    }

    package var volumeWaits: [VolumeWait] = []
    package var cancellations: [Cancellation] = []

    private struct Waiter: Equatable {
        var machine: String
        var note: Request
        /// When it got the lock from this leader.
        var since: Instant?

        var holdsLock: Bool { since != nil }

        /// Machines that are already allowed to reboot come first, then the oldest request.
        var rank: (Int, UInt64, String) { (note.granted == 0 ? 1 : 0, note.asked, machine) }
    }

    private var queue: [Waiter] = []
    /// The zone of every machine seen so far; "" for a machine without a zone label.
    private var zones: [String: String] = [:]

    package init() {}

    /// Records the zone of a present machine. A lost machine keeps its last zone.
    package mutating func set(_ machine: String, zone: String?) { zones[machine] = zone ?? "" }

    /// Whether the machine holds the lock, and its units must leave for that.
    package func drains(_ machine: String) -> Bool {
        queue.contains { $0.machine == machine && $0.holdsLock && !$0.note.keepsUnits }
    }

    /// Applies a machine's request from the store. Returns true if this releases its lock.
    package mutating func set(_ note: Request?, of machine: String) -> Bool {
        let place = queue.firstIndex { $0.machine == machine }
        let old = place.map { queue.remove(at: $0) }
        guard let note, note.calledOff.isEmpty else { return old?.holdsLock == true }
        // A request that has replaced another one does not inherit its lock.
        let isSame = old?.note.wave == note.wave && old?.note.keepsUnits == note.keepsUnits
        let waiter = Waiter(machine: machine, note: note, since: isSame ? old?.since : nil)
        queue.insert(waiter, at: queue.firstIndex { $0.rank > waiter.rank } ?? queue.count)
        return !isSame && old?.holdsLock == true
    }

    /// The requests that are to be called off, as they are to be stored.
    var calledOff: [(machine: String, note: Request)] {
        cancellations.compactMap { cancellation in
            guard var note = queue.first(where: { $0.machine == cancellation.machine })?.note,
                note.asked == cancellation.asked, note.granted == 0
            else { return nil }
            (note.reason, note.calledOff) = ("", cancellation.reason)
            return (cancellation.machine, note)
        }
    }

    /// Hands out locks and returns the new holders. A machine that is already allowed to reboot
    /// always gets one.
    package mutating func grantLocks(at now: Instant) -> [String] {
        var begun: [String] = []
        for place in queue.indices where !queue[place].holdsLock {
            guard queue[place].note.granted != 0 || isFree(for: queue[place]) else {
                continue
            }
            queue[place].since = now
            begun.append(queue[place].machine)
        }
        return begun
    }

    /// A machine that has not been seen yet waits. A holder that has been down since before this
    /// leader started may be in any zone.
    private func isFree(for waiter: Waiter) -> Bool {
        guard let zone = zones[waiter.machine] else { return false }
        return !queue.contains { other in
            other.holdsLock
                && waiter.note.excludes(
                    other.note, inSameZone: (zones[other.machine] ?? zone) == zone)
        }
    }

    func isAlone(_ machine: String) -> Bool {
        queue.contains { $0.machine == machine && $0.note.isAlone }
    }

    /// The `reason` of a request begins with this while it waits for a job.
    package static let jobReason = "waiting for the end of the job"

    /// Returns nil if the request says so already.
    mutating func wait(forJob job: String, on machine: String) -> Request? {
        let reason = "\(RebootLocks.jobReason) '\(job)'"
        guard let place = queue.firstIndex(where: { $0.machine == machine }),
            queue[place].note.reason != reason
        else { return nil }
        queue[place].note.reason = reason
        return queue[place].note
    }

    /// When a draining machine may reboot although units remain.
    package func drainDeadline(of machine: String) -> Instant {
        guard let waiter = queue.first(where: { $0.machine == machine }), let since = waiter.since,
            waiter.note.drainSeconds > 0
        else { return .never }
        return since + .seconds(UInt64(waiter.note.drainSeconds))
    }

    /// The machines that hold the lock but are not drained yet.
    package var draining: [String] {
        queue.filter { $0.holdsLock && $0.note.granted == 0 }.map(\.machine)
    }

    /// Updates the request of a draining machine, which still runs `count` units including `left`.
    /// `successor` is the machine on which that one is starting, and `pending` why there is none.
    /// `absence` is why a unit with data must keep running.
    /// Returns nil if nothing changed.
    package mutating func updateDrain(
        _ machine: String, left: String?, successor: String?, pending: String? = nil, count: Int,
        waitsForVolumes: Bool = false, absence: String? = nil, clock: UInt64
    ) -> Request? {
        guard let place = queue.firstIndex(where: { $0.machine == machine }) else { return nil }
        var note = queue[place].note
        if let left {
            note.reason =
                "still running '\(left)'"
                + (successor.map { " until it is healthy on '\($0)'" } ?? pending.map { " (\($0))" }
                    ?? "")
                + (count > 1 ? ", and \(count - 1) more" : "")
        } else if !note.keepsUnits,
            let wait = volumeWaits.first(where: {
                $0.machine == machine && $0.tried != note.asked
                    && (waitsForVolumes || $0.outlastsDeadline)
            })
        {
            note.reason = wait.reason
        } else if let absence {
            note.reason = absence
        } else {
            note.reason = ""
            note.granted = clock * 1_000_000_000
        }
        guard note != queue[place].note else { return nil }
        queue[place].note = note
        return note
    }
}
