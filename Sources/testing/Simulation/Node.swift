import Base
import MVCC
import Raft
import Store
import WAL
import Wire

/// One machine with a member on it: the real `Store`, a simulated log disk, slots and state engine,
/// and the two threads that serve them, one job after the other.
final class Node {
    let index: Int
    private(set) var identity: Identity
    var settings: Store::Settings
    /// What it joined with, for its first start.
    var clock = LocalClock(offset: 0)
    let drifts: Bool
    let segmentBytes: Int
    /// How often it was started; tells what belongs to an earlier life.
    var life: UInt64 = 0
    /// Nil while it is down.
    var store: Store?
    var isUp = false
    /// Removed from the cluster, and never started again.
    var isRetired = false
    /// Its machine is gone, and its disk with it.
    var isLost = false

    var log = LogDisk()
    var highWaterMark = SimulatedHighWaterMark()
    /// When it went down, a write was under way or it had not yet recovered an earlier one.
    private(set) var mayLackTail = false
    var slots = SlotsFile()
    var engine: StateEngine
    private(set) var logJobs: [LogJob] = []
    private(set) var stateJobs: [StateJob] = []
    /// Jobs that found no room.
    var waiting: [LogJob] = []
    /// Numbers what the log thread begins, so that a stall can be cut short.
    var logWork: UInt64 = 0
    /// The part of the disk that is being read again.
    var scrubbing: ScrubJob?
    /// Something on its disk was damaged, and it is not known to be mended.
    var isHurt = false
    /// Where the logs ended when it was last given a state: an alarm about the old one may lie before.
    var horizon = LogIndex.zero

    var turnPlanned = false
    /// Bytes of requests in this turn.
    var heard = 0
    var tick: (at: Moment, number: UInt64) = (.zero, 0)
    /// Ticks since the deadline last moved into the future.
    var idleTicks = 0
    var frozenUntil = Moment.zero
    var isFrozen: Bool { frozenUntil > .zero }
    /// What came while it was frozen, in order.
    var postponed: [SimulationEvent] = []
    /// Sessions that this life serves.
    var sessions: [Int] = []

    init(
        index: Int, identity: Identity, settings: Store::Settings, members: [Member],
        disk: Plan.DiskRates, drifts: Bool = false
    ) {
        self.drifts = drifts
        segmentBytes = disk.segmentBytes
        self.index = index
        self.identity = identity
        self.settings = settings
        engine = StateEngine(
            Node.emptyState(members, cluster: identity.cluster), chunk: disk.snapshotChunk,
            volumeBytes: disk.volumeBytes)
        slots.save(Slots(hardState: HardState(term: .zero, vote: nil), durableGroup: 0))
    }

    /// Another machine under its name: nothing is left of what it had.
    func forgetAll(_ members: [Member], disk: Plan.DiskRates) {
        identity.birth += 1
        log = LogDisk()
        highWaterMark = SimulatedHighWaterMark()
        slots = SlotsFile()
        slots.save(Slots(hardState: HardState(term: .zero, vote: nil), durableGroup: 0))
        engine = StateEngine(
            Node.emptyState(members, cluster: identity.cluster), chunk: disk.snapshotChunk,
            volumeBytes: disk.volumeBytes)
    }

    private static func emptyState(_ members: [Member], cluster: UInt64) -> MemoryTables {
        let tables = MemoryTables()
        var state = MVCC(tables: tables)
        state.membership = encodedMembership(members, cluster: cluster)
        state.freeze().write(into: tables)
        return tables
    }

    /// Power goes: what was under way is half done, what waited is forgotten.
    ///
    /// - Parameter forgets: a disk that lied about its syncs may lose what it said was durable.
    func crash(forgets: Bool = false, _ generator: inout SeededGenerator) {
        let writes: [WAL.Write] =
            switch logJobs.first {
            case .write(let writes)?, .tidy(let writes)?: writes
            case .save?, nil: []
            }
        crashSlots(&generator)
        highWaterMark.crash(isKept: life.isMultiple(of: 2))
        let known = forgets ? slots.value?.durableGroup ?? 0 : 0
        log.crash(during: writes, forgets: known, &generator)
        end(&generator)
    }

    /// The program stops, since a sync failed; the machine goes on.
    func stop(broken segment: UInt64?, _ generator: inout SeededGenerator) {
        if segment == nil { crashSlots(&generator) }
        log.flush(except: segment, &generator)
        end(&generator)
    }

    private func crashSlots(_ generator: inout SeededGenerator) {
        if case .save(let value)? = logJobs.first { slots.crash(during: value, &generator) }
    }

    private func end(_ generator: inout SeededGenerator) {
        mayLackTail = !logJobs.isEmpty || store?.health != .sound
        engine.crash(during: stateJobs.first, &generator)
        logJobs.removeAll()
        stateJobs.removeAll()
        waiting.removeAll()
        scrubbing = nil
        store = nil
        isUp = false
        turnPlanned = false
        tick.at = .zero
        idleTicks = 0
        frozenUntil = .zero
        postponed.removeAll()
        sessions.removeAll()
    }

    // MARK: Threads

    /// True when the thread was idle and begins with this job now.
    func queue(_ job: LogJob) -> Bool {
        logJobs.append(job)
        return logJobs.count == 1
    }

    func queue(_ job: StateJob) -> Bool {
        stateJobs.append(job)
        return stateJobs.count == 1
    }

    /// What came of a job.
    enum Outcome {
        /// What to tell the store.
        case done([Store::Event])
        /// There was no room: it is to be done again, later.
        case noSpace(LogJob)
        /// The member must stop. Nil: the slots' sync failed.
        case broken(segment: UInt64?)
    }

    /// The log thread is done with its job. A broken one stays: `stop` sees what is left of it.
    func finishLogJob(fails: Bool = false) -> Outcome {
        let job = logJobs[0]
        let outcome = perform(job, fails: fails)
        if case .broken = outcome { return outcome }
        logJobs.removeFirst()
        return outcome
    }

    private func perform(_ job: LogJob, fails: Bool) -> Outcome {
        switch job {
        case .write(let writes), .tidy(let writes):
            switch log.perform(writes, fails: fails) {
            case .noSpace?: return .noSpace(job)
            case .broken(let segment)?: return .broken(segment: segment)
            case nil: break
            }
            guard case .write = job else { return .done([]) }
            highWaterMark.raise(after: writes)
            return .done([.logWritten])
        case .save(let value):
            if fails { return .broken(segment: nil) }
            slots.save(value)
            return .done([.slotsSaved])
        }
    }

    /// The log thread begins or drops a file, or saves a term or vote: a bad moment for a power cut.
    var isLogDelicate: Bool {
        switch logJobs.first {
        case .save?: true
        case .write(let writes)?, .tidy(let writes)?:
            writes.contains { write in
                switch write {
                case .prepare, .drop: true
                case .write, .sync: false
                }
            }
        case nil: false
        }
    }

    /// The state's thread puts another state in place.
    var isStateDelicate: Bool {
        switch stateJobs.first {
        case .checkpoint?, .endRestore?: true
        default: false
        }
    }

    func finishStateJob() -> Outcome {
        .done(engine.perform(stateJobs.removeFirst()))
    }

    /// Tells the store how much space there is, as its shell does.
    func measureSpace() {
        let used = Int64(engine.volume?.databaseBytes ?? 0)
        store!.process.stateBytes = used
        store!.process.fileBytes = used
        store!.process.freeBytes = log.isFull ? 0 : Int64(engine.volume?.freeBytes ?? 1 << 40)
    }
}
