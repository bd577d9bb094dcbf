internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// The time by which leases live: it runs on the leader's clock, is stamped into every batch, and goes
/// on from where it stood when another leader takes over. While nobody leads it stands still.
struct ClusterClock: Equatable {
    /// Set while this member leads: cluster time `base` was at local time `since`.
    private var running: (base: Instant, since: Instant)?
    private var newest = Instant.zero
    /// By this member's clock, when that was seen.
    private var seen = Instant.zero
    /// Commands that end leases on their way, and how many leases they name.
    var expiryCommands = 0
    var ending = 0
    /// A command that ends leases was applied, so that there is room for another.
    var hasRoom = false
    /// A command that ends sessions is on its way.
    var isEndingSessions = false

    static func == (left: Self, right: Self) -> Bool {
        left.running?.base == right.running?.base && left.running?.since == right.running?.since
            && left.newest == right.newest && left.ending == right.ending
    }

    /// A batch with this stamp was seen in the log. A leader may find in it that more time has passed
    /// than it knew when it took over, above all when it has just started and replays a long log.
    mutating func observe(_ time: Instant, at now: Instant) {
        if time >= newest { (newest, seen) = (time, now) }
        guard let running, running.base + now.since(running.since) < time else { return }
        CoverageMark.clockBehind.mark()
        self.running = (time, now)
    }

    mutating func lead(_ leads: Bool, at now: Instant, newest applied: Instant) {
        checkInvariants()
        observe(applied, at: now)
        (expiryCommands, ending, hasRoom, isEndingSessions) = (0, 0, false, false)
        if !leads {
            running = nil
        } else if running == nil {
            running = (newest, now)
        }
        precondition(leads == (running != nil), "cluster time runs on the leader's clock")
        precondition(running.map { $0.since <= now } ?? true, "a reign has begun")
        checkInvariants()
    }

    /// A command with so many leases was applied. One of an earlier reign may come late.
    mutating func ended(_ count: Int) {
        checkInvariants()
        precondition(count >= 0, "commands name leases")
        ending = max(0, ending - count)
        expiryCommands = max(0, expiryCommands - 1)
        if expiryCommands == 0 { ending = 0 }
        hasRoom = true
        checkInvariants()
    }

    func time(at now: Instant, applied: Instant) -> Instant {
        guard let running else { return max(newest, applied) }
        precondition(running.since <= now, "time never goes back")
        return max(running.base + now.since(running.since), applied)
    }

    /// What it should be on a member that does not lead and has had no news for a while: to show how old
    /// something is, not to decide by.
    func estimate(at now: Instant, applied: Instant) -> Instant {
        guard running == nil else { return time(at: now, applied: applied) }
        precondition(seen <= now, "time never goes back")
        return max(newest + now.since(seen), applied)
    }

    /// When, by this member's clock, cluster time will be `time`.
    func local(for time: Instant, at now: Instant) -> Instant {
        precondition(running.map { $0.since <= now } ?? true, "time never goes back")
        guard let running else { return .never }
        return running.since + time.since(running.base)
    }

    /// What holds between any two changes.
    func checkInvariants() {
        precondition(
            expiryCommands >= 0 && expiryCommands <= Limits.expiryCommands,
            "few commands that end leases are under way")
        precondition(ending >= 0, "no command ends fewer leases than none")
        precondition(expiryCommands > 0 || ending == 0, "leases end by commands")
    }
}
