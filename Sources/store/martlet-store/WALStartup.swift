import Base
import Disk
import MVCC
import MemberConfig
import Raft
import Store
import WAL

/// Reads a member's WAL at startup, and repairs it as far as the policy allows.
struct WALStartup {
    let files: WALSegmentFiles
    let highWaterMark: HighWaterMarkFile
    /// What was found, for the log.
    private(set) var warnings: [String] = []
    private let directory: DataDirectory
    private let slots: DualSlots
    private let tables: LMDBTables
    private let identity: WAL.Identity
    private let repair: RepairPolicy

    private var member: MemberID { MemberID(rawValue: identity.member) }

    init(
        _ directory: DataDirectory, _ slots: DualSlots, _ tables: LMDBTables, _ identity: Identity,
        _ repair: RepairPolicy
    ) throws(StartupError) {
        let own = WAL.Identity(cluster: identity.cluster, member: identity.member.rawValue)
        self.directory = directory
        self.slots = slots
        self.tables = tables
        self.identity = own
        self.repair = repair
        files = try disk { () throws(DiskFailure) in
            try WALSegmentFiles(
                directory.logPath, segmentBytes: directory.budget.segmentBytes,
                spareSegments: directory.budget.spareSegments)
        }
        highWaterMark = try disk { () throws(DiskFailure) in
            try HighWaterMarkFile(directory.path, identity: own)
        }
    }

    mutating func recover() throws(StartupError) -> Recovered {
        let recovery = try disk { () throws(DiskFailure) in
            try WAL.recover(
                identity: identity, segmentBytes: directory.budget.segmentBytes,
                segments: files.numbers, knownDurable: slots.content.knownDurable,
                covered: MVCC(tables: tables).mark.index
            ) { (number) throws(DiskFailure) in try files.load(number) }
        }
        switch recovery {
        case .ready(let wal, let records, let cut): return try checkTail(wal, records, cut)
        case .damaged(let damage):
            guard repair != .never else {
                throw .damaged(path: directory.logPath, damage: damage.description)
            }
            return try salvage(damage)
        case .foreign: throw .foreignLog(directory.logPath)
        case .newerFormat(let format): throw .newerLog(directory.logPath, format)
        }
    }

    // MARK: The last write

    /// Records durably how far the log may have reached, and then erases a torn write.
    private mutating func checkTail(
        _ wal: WAL, _ records: [WAL.Record], _ cut: WAL.TornTail?
    ) throws(StartupError) -> Recovered {
        var recovered = recovered(wal, records)
        recovered.findLostTail(cut: cut, mark: highWaterMark.mark)
        if let tail = recovered.lostTail {
            warnings.append(try accept(tail, of: recovered))
            try disk { () throws(DiskFailure) in try highWaterMark.save(tail.mark) }
        }
        try perform(cut?.erasure ?? [])
        return recovered
    }

    /// Returns the warning with which the member starts, or throws if it must not.
    private func accept(_ tail: LostTail, of recovered: Recovered) throws(StartupError) -> String {
        let cause =
            tail.isCorruption
            ? "the last write to the WAL (\(tail.entries)) was synced to disk, but is unreadable"
            : "the last write to the WAL (\(tail.entries)) is incomplete or damaged"
        if tail.isCorruption, repair == .never {
            throw .damaged(path: directory.logPath, damage: cause)
        }
        if recovered.hasOtherVoters(than: member) {
            return
                "\(cause). It may have been acknowledged, so this member helps to elect a leader "
                + "without it only if the other members rule that out. If no leader is elected, "
                + "start all members"
        }
        if tail.isCorruption { return try truncation(of: recovered, after: cause) }
        return "\(cause), and was discarded. This is normal after a power cut or a crash during a "
            + "write, which was then never acknowledged. Otherwise the disk has damaged it, and "
            + "there is no other member to recover it from: check the disk, and repeat the last "
            + "writes"
    }

    // MARK: Corruption

    /// Lost entries are fetched from peers later, and the corrupt segments are kept until then.
    private mutating func salvage(_ damage: WAL.Damage) throws(StartupError) -> Recovered {
        let salvage = try disk { () throws(DiskFailure) in
            try WAL.salvage(
                identity: identity, segmentBytes: directory.budget.segmentBytes,
                segments: files.numbers, knownDurable: slots.content.knownDurable,
                covered: MVCC(tables: tables).mark.index
            ) { (number) throws(DiskFailure) in try files.load(number) }
        }
        switch salvage {
        case .whole(let wal, let records, let drops, let cut):
            let recovered = try checkTail(wal, records, cut)
            try perform(drops)
            warnings.append(
                "\(damage); discarded the corrupt entries, which a checkpoint already covers")
            return recovered
        case .part(let wal, let records, let writes):
            return try replaceLog(with: recovered(wal, records), by: writes, after: damage)
        }
    }

    private mutating func replaceLog(
        with salvaged: Recovered, by writes: [WAL.Write], after damage: WAL.Damage
    ) throws(StartupError) -> Recovered {
        var salvaged = salvaged
        var drops: [WAL.Write] = []
        if salvaged.hasOtherVoters(than: member) {
            warnings.append(
                "\(damage); this member cannot become leader until it has recovered the entries "
                    + "from its peers")
        } else {
            warnings.append(try truncation(of: salvaged, after: damage.description))
            salvaged.wal.abandon(into: &drops)
        }
        try perform(writes)
        var content = slots.content
        content.knownDurable = salvaged.wal.lastGroup
        try disk { () throws(DiskFailure) in try slots.save(content) }
        try perform(drops)
        return salvaged
    }

    /// Returns the warning for a sole voter that may drop acknowledged entries, or throws if it may
    /// not. A learner could have applied them, and would then diverge.
    private func truncation(
        of recovered: Recovered, after damage: String
    ) throws(StartupError) -> String {
        guard repair == .truncate, recovered.isOnlyMember(member) else {
            throw .damagedAlone(path: directory.logPath, damage: damage)
        }
        return "\(damage); truncated the WAL because of --repair=truncate. The writes in those "
            + "entries are lost"
    }

    private func perform(_ writes: [WAL.Write]) throws(StartupError) {
        try disk { () throws(DiskFailure) in try files.perform(writes) }
    }

    private func recovered(_ wal: WAL, _ records: [WAL.Record]) -> Recovered {
        let vote = slots.content.vote
        let hardState = HardState(
            term: Term(rawValue: slots.content.term),
            vote: vote == 0 ? nil : MemberID(rawValue: vote))
        return Recovered(wal: wal, records: records, hardState: hardState, tables: tables)
    }
}
