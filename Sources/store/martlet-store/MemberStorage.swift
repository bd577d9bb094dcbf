import Base
import Disk
import MVCC
import MemberConfig
import Raft
import Store
import WAL

/// A member's data directory, database and WAL after recovery.
struct MemberStorage {
    var directory: DataDirectory
    var identity: Identity
    var recovered: Recovered
    var tables: LMDBTables
    var engine: Engine
    var files: WALSegmentFiles
    var slots: DualSlots
    var highWaterMark: HighWaterMarkFile
    /// What the operator should know about the WAL.
    var recoveryWarnings: [String]
    /// Why the database is unusable and must be fetched from another member.
    var corruption: String?
    var runFile: ExitStatusFile
}

/// The reason that a member cannot start.
enum StartupError: Error, CustomStringConvertible {
    case directory(DataDirectoryError)
    case bootstrap(ClusterBootstrap.Fault)
    case damaged(path: String, damage: String)
    /// There is no other voter to recover the missing entries from.
    case damagedAlone(path: String, damage: String)
    /// The database is corrupt and cannot be, or may not be, recovered from another member.
    case damagedState(String, String, Remedy)
    case foreignLog(String)
    case newerLog(String, UInt32)
    case clockBehind(seconds: UInt64)
    case newerData(String, ClusterVersion)
    case otherName(path: String, found: String, given: String)
    /// The cluster rejects this version as too old.
    case tooOld(String)
    case other(String)

    var exitStatus: ExitStatus {
        switch self {
        case .newerLog, .newerData, .tooOld, .directory(.newerFormat), .directory(.lostHardState):
            .permanent
        default: .failed
        }
    }

    /// What the operator can do about a corrupt database.
    enum Remedy: String {
        case restore = """
            There is no other voting member to recover from: restore a backup into an empty \
            directory with 'martlet store restore'.
            """
        case replace = """
            It cannot be repaired from the other members: replace this member with 'martlet \
            store member replace' or, if it is the only member, restore a backup into an empty \
            directory with 'martlet store restore'.
            """
        case repair = "Start with --repair=auto to recover it from the other members."
    }

    var description: String {
        switch self {
        case .directory(let refusal): refusal.description
        case .bootstrap(let fault): fault.description
        case .damaged(let path, let damage):
            "the WAL in '\(path)' is corrupt: \(damage). Nothing was changed. Start with "
                + "--repair=auto to recover the missing entries from the other members."
        case .damagedAlone(let path, let damage):
            "the WAL in '\(path)' is corrupt: \(damage). Nothing was changed. There is no other "
                + "voting member to recover from: restore a backup into an empty directory with "
                + "'martlet store restore'. If this is the only member, you can instead start it "
                + "once with --repair=truncate, and lose the writes in those entries."
        case .damagedState(let path, let words, let remedy):
            "the database in '\(path)' is corrupt: \(words). It was not modified; run 'martlet "
                + "store verify' for details. " + remedy.rawValue
        case .foreignLog(let path):
            "the WAL in '\(path)' belongs to another member; restore the correct directory"
        case .newerLog(let path, let format):
            "the WAL in '\(path)' has format \(format), which this version does not support; run "
                + "the newer version again"
        case .newerData(let path, let version):
            "the data in '\(path)' has cluster version \(version.name), which is newer than this "
                + "version (or --highest-version) supports; run the newer version again"
        case .clockBehind(let seconds):
            "the system clock is \(seconds) s behind this member's last write, so lease expiry "
                + "would be unreliable; correct the clock, or start once with --accept-clock"
        case .otherName(let path, let found, let given):
            "data directory '\(path)' belongs to member '\(found)', not to '\(given)'; correct "
                + "--name or --data"
        case .tooOld(let text), .other(let text): text
        }
    }
}

extension MemberStorage {
    /// How far the wall clock may be behind the last write, in nanoseconds.
    static let clockTolerance: UInt64 = 2_000_000_000

    /// Whether the data directory is uninitialized.
    static func isNew(_ path: String) throws(StartupError) -> Bool {
        let directory = try refusing { () throws(DataDirectoryError) in try DataDirectory(path) }
        return try refusing { () throws(DataDirectoryError) in try directory.identity() } == nil
    }

    /// Opens the data directory, initializing it if it is new.
    ///
    /// - Parameters:
    ///   - founding: the identity and initial members for a new directory.
    ///   - isExplicit: they come from --initial-cluster and must match an existing directory.
    static func open(
        _ path: String, name: String, version: String, supported: ClusterVersion,
        bootstrap founding: ClusterBootstrap, isExplicit: Bool, wallClock: UInt64,
        newBirth drawn: UInt64, acceptClock: Bool,
        repair: RepairPolicy
    ) throws(StartupError) -> MemberStorage {
        let directory = try refusing { () throws(DataDirectoryError) in try DataDirectory(path) }
        let found = try refusing { () throws(DataDirectoryError) in try directory.identity() }
        let own =
            if let found, !isExplicit || directory.foundedAs == founding.cluster { found } else {
                WAL.Identity(cluster: founding.cluster, member: founding.member.rawValue)
            }
        if found == nil { try initialize(directory, with: founding) }
        try refusing { () throws(DataDirectoryError) in try directory.claim(own) }
        let slots = try refusing { () throws(DataDirectoryError) in
            try DualSlots(directory.slotsPath, identity: own)
        }
        try check(slots.content.wallClock, wallClock, acceptClock)
        let life = try disk { () throws(DiskFailure) in try ExitStatusFile(directory) }
        let (engine, doubt) = try openDatabase(of: directory, after: life.previousExit)
        let birth = try refusing { () throws(DataDirectoryError) in
            try directory.birth(orElse: drawn)
        }
        let identity = Identity(
            cluster: own.cluster, member: MemberID(rawValue: own.member), name: name,
            version: version, birth: birth)
        var opened = try recover(directory, slots, engine, identity, repair, life)
        try check(opened, path, supported)
        opened.corruption = doubt
        if let doubt { try prepareRepair(opened, doubt, repair) }
        return opened
    }

    /// Checks the database pages, more thoroughly after an unclean exit, and opens the database.
    /// LMDB trusts what it reads and crashes on corrupt pages. If the database is corrupt, returns
    /// a placeholder and the reason.
    private static func openDatabase(
        of directory: DataDirectory, after ending: PreviousExit
    ) throws(StartupError) -> (Engine, doubt: String?) {
        let reach: StatePages.Scope =
            switch ending {
            case .signal, .watchdog: .all
            case .killed, .unknown: .allIfSmall
            case .clean: .branches
            }
        let doubt = try disk { () throws(DiskFailure) in try directory.doubts(reach) }
        guard let doubt else {
            let engine = try disk { () throws(DiskFailure) in
                try Engine(directory.path, keepsRemains: true)
            }
            return (engine, nil)
        }
        let standIn = try disk { () throws(DiskFailure) in try directory.standIn() }
        guard let standIn else { throw .damagedState(directory.path, doubt, .replace) }
        return (standIn, doubt)
    }

    /// Checks that the database can be recovered: another voter must exist, and the WAL must
    /// continue from the placeholder. If so, marks the database as corrupt for later starts.
    private static func prepareRepair(
        _ opened: MemberStorage, _ doubt: String, _ repair: RepairPolicy
    ) throws(StartupError) {
        let path = opened.directory.path
        let mark = MVCC(tables: opened.tables).mark.index
        guard opened.recovered.hasOtherVoters(than: opened.identity.member) else {
            throw .damagedState(path, doubt, .restore)
        }
        guard (opened.recovered.records.first?.index ?? 0) <= mark + 1 else {
            throw .damagedState(path, doubt, .replace)
        }
        guard repair != .never else { throw .damagedState(path, doubt, .repair) }
        try disk { () throws(DiskFailure) in try opened.directory.note(doubt: doubt) }
    }

    /// Rejects data written by a newer version.
    private static func check(
        _ opened: MemberStorage, _ path: String, _ supported: ClusterVersion
    ) throws(StartupError) {
        let version = Store.clusterVersion(of: MVCC(tables: opened.tables))
        guard version <= supported else { throw .newerData(path, version) }
        guard Store.unknown(among: opened.recovered.records) == nil else {
            throw .newerData(path, ClusterVersion(rawValue: version.rawValue + 1))
        }
    }

    private static func check(
        _ last: UInt64, _ wallClock: UInt64, _ accept: Bool
    ) throws(StartupError) {
        guard !accept, wallClock + clockTolerance < last else { return }
        throw .clockBehind(seconds: (last - wallClock) / 1_000_000_000)
    }

    /// Writes the initial membership before the directory gets its identity. A start that is
    /// interrupted before then bootstraps or joins again; afterwards no other member is needed.
    private static func initialize(
        _ directory: DataDirectory, with founding: ClusterBootstrap
    ) throws(StartupError) {
        let engine = try disk { () throws(DiskFailure) in try Engine(directory.path) }
        var state = MVCC(tables: try disk { () throws(DiskFailure) in try engine.tables() })
        state.membership = encodedMembership(founding.members, cluster: founding.cluster)
        let checkpoint = state.freeze()
        try disk { () throws(DiskFailure) in try engine.commit(checkpoint) }
    }

    private static func recover(
        _ directory: DataDirectory, _ slots: DualSlots, _ engine: Engine, _ identity: Identity,
        _ repair: RepairPolicy, _ life: ExitStatusFile
    ) throws(StartupError) -> MemberStorage {
        let tables = try disk { () throws(DiskFailure) in try engine.tables() }
        var log = try WALStartup(directory, slots, tables, identity, repair)
        let recovered = try log.recover()
        return MemberStorage(
            directory: directory, identity: identity, recovered: recovered, tables: tables,
            engine: engine, files: log.files, slots: slots, highWaterMark: log.highWaterMark,
            recoveryWarnings: log.warnings, runFile: life)
    }
}

extension Store::Settings {
    /// These settings, reduced to what the volume has room for.
    func limited(by budget: SpaceBudget) -> Self {
        var settings = self
        settings.spaceFloor = budget.alarmBytes
        settings.checkpointBytes = min(checkpointBytes, budget.checkpointBytes)
        settings.trailingLogBytes = min(trailingLogBytes, budget.trailingLogBytes)
        settings.catchUpBytes = min(catchUpBytes, budget.catchUpBytes)
        return settings
    }
}

private func refusing<Result: ~Copyable>(
    _ body: () throws(DataDirectoryError) -> Result
) throws(StartupError) -> Result {
    do throws(DataDirectoryError) { return try body() } catch { throw .directory(error) }
}

func disk<Result: ~Copyable>(
    _ body: () throws(DiskFailure) -> Result
) throws(StartupError) -> Result {
    do throws(DiskFailure) { return try body() } catch { throw .other(error.description) }
}
