import Base
import MVCC
import Raft
import Store
import WAL

// How a member begins, from what its disk holds: as `MemberStorage` and `WALStartup` of
// martlet-store do it.
extension Node {
    /// Why a member fails to start.
    enum Refusal: Error {
        /// What it lacks cannot be had from others, or they cannot be asked.
        case damaged(String)
        /// The disk does not give what is there, or has no room; another time it may.
        case unreadable
        /// Power failed while it mended its log.
        case powerCut
        /// It takes its log for damaged, which power cuts alone have touched.
        case mistaken(String)
    }

    /// Faults injected while a member starts.
    struct StartupFaults {
        /// Reading this segment returns these bytes.
        var misread: (segment: UInt64, bytes: [UInt8])?
        /// Power fails after a damaged WAL has been scanned.
        var isCutShort = false
        /// Database corruption is detected at startup.
        var findsRot = false
    }

    var walIdentity: WAL.Identity {
        WAL.Identity(cluster: identity.cluster, member: identity.member.rawValue)
    }

    func start(
        at now: Moment, _ startupFaults: StartupFaults, _ generator: inout SeededGenerator
    ) throws(Refusal) {
        life += 1
        let drift = generator.draw(-LocalClock.largestDrift...LocalClock.largestDrift)
        clock = LocalClock(
            offset: generator.draw(1_000_000_000...9_000_000_000_000), drift: drifts ? drift : 0,
            at: now)
        if engine.isRotten, startupFaults.findsRot { engine.isDoubted = true }
        let recovered = try recover(startupFaults, &generator)
        store = Store(
            identity: identity, settings: settings, recovered: recovered,
            incarnation: generator.next() | 1, seed: generator.next(), now: clock.instant(at: now))
        store!.reportsAppliedEntries = true
        isUp = true
        guard engine.isDoubted else { return }
        store!.step(.stateDamaged("its pages are damaged"), at: clock.instant(at: now))
    }

    private func recover(
        _ startupFaults: StartupFaults, _ generator: inout SeededGenerator
    ) throws(Refusal) -> Recovered {
        guard let slots = slots.value else {
            throw .damaged("the member's term and vote are unreadable")
        }
        let tables = engine.isDoubted ? engine.standIn : engine.durable
        let recovery = WAL.recover(
            identity: walIdentity, segmentBytes: segmentBytes, segments: log.segments,
            knownDurable: slots.durableGroup, covered: MVCC(tables: tables).mark.index
        ) { segment in
            if let misread = startupFaults.misread, misread.segment == segment {
                return misread.bytes
            }
            return log.contents(of: segment)
        }
        let recovered: Recovered
        switch recovery {
        case .ready(let wal, let records, let cut):
            recovered = try checkTail(of: Recovered(wal, records, slots, tables), cut)
        case .damaged(let damage):
            guard isHurt else { throw .mistaken("\(damage)") }
            recovered = try mend(damage, slots, tables, startupFaults, &generator)
        case .foreign, .newerFormat: throw .damaged("its WAL is reported as foreign: \(recovery)")
        }
        guard engine.isDoubted else { return recovered }
        guard recovered.hasOtherVoters(than: identity.member),
            recovered.records.first?.index ?? 0 <= MVCC(tables: tables).mark.index + 1
        else { throw .damaged("no peer can replace its database") }
        return recovered
    }

    /// Records how far the log may have reached, and then erases a torn write.
    private func checkTail(of recovered: Recovered, _ cut: WAL.TornTail?) throws(Refusal)
        -> Recovered
    {
        var recovered = recovered
        recovered.findLostTail(cut: cut, mark: highWaterMark.mark)
        if let tail = recovered.lostTail {
            guard !tail.isCorruption || recovered.hasOtherVoters(than: identity.member) else {
                throw .damaged("it has lost \(tail.entries), and there is no peer to repair from")
            }
            highWaterMark.save(tail.mark)
        }
        log.perform(cut?.erasure ?? [])
        return recovered
    }

    /// Makes the best of a damaged log. The damaged files stay until the others gave what is missing.
    private func mend(
        _ damage: WAL.Damage, _ slots: Slots, _ tables: MemoryTables,
        _ startupFaults: StartupFaults,
        _ generator: inout SeededGenerator
    ) throws(Refusal) -> Recovered {
        let salvage = WAL.salvage(
            identity: walIdentity, segmentBytes: segmentBytes, segments: log.segments,
            knownDurable: slots.durableGroup, covered: MVCC(tables: tables).mark.index
        ) { log.contents(of: $0) }
        let (recovered, writes, isWhole): (Recovered, [WAL.Write], Bool) =
            switch salvage {
            case .whole(let wal, let records, let drops, let cut):
                (try checkTail(of: Recovered(wal, records, slots, tables), cut), drops, true)
            case .part(let wal, let records, let writes):
                (Recovered(wal, records, slots, tables), writes, false)
            }
        guard isWhole || recovered.hasOtherVoters(than: identity.member) else {
            throw .damaged("\(damage), and there is no peer to repair from")
        }
        if startupFaults.isCutShort {
            log.crash(during: writes, &generator)
            throw .powerCut
        }
        guard log.perform(writes) == nil else { throw .unreadable }
        guard !isWhole else { return recovered }
        self.slots.save(
            Slots(hardState: slots.hardState, durableGroup: recovered.wal.lastGroup))
        return recovered
    }
}

extension Recovered {
    fileprivate init(
        _ wal: WAL, _ records: [WAL.Record], _ slots: Slots, _ tables: MemoryTables
    ) {
        self.init(
            wal: wal, records: records, hardState: slots.hardState, tables: tables)
    }
}
