internal import Archive
internal import Base
internal import Disk
internal import MVCC
internal import Raft
internal import Store
internal import WAL

/// A read-only verification of a stopped member's data directory.
///
/// It checks the identity, the term and vote, the WAL's whole checksum chain, and every page and
/// record of the database. It then replays the remaining WAL entries in memory, as the member will
/// at startup.
package struct DataDirectoryCheck {
    /// The result of one check.
    package struct Finding: Equatable, Sendable {
        package var name: String
        package var isIntact: Bool
        /// What the check found.
        package var message: String
    }

    package private(set) var findings: [Finding] = []
    package let path: String

    package var isIntact: Bool { findings.allSatisfy(\.isIntact) }

    /// Runs the checks. Throws only if the directory cannot be opened.
    package init(_ path: String) throws(Salvage.Failure) {
        self.path = path
        guard DataDirectory.occupation(of: path) == .member else {
            throw Salvage.Failure("no member data found in '\(path)'. Check the path")
        }
        let inspection: Inspection
        do throws(DataDirectoryError) { inspection = try Inspection(path) } catch {
            throw Salvage.Failure(error.description)
        }
        guard let identity = identity(inspection) else { return }
        let slots = slots(inspection, identity)
        let log = log(inspection, identity, slots)
        guard let engine = state(inspection), let tables = records(engine) else { return }
        replay(log, tables, identity)
    }

    private mutating func addFinding(_ name: String, _ isSound: Bool, _ words: String) {
        findings.append(Finding(name: name, isIntact: isSound, message: words))
    }

    // MARK: Identity, term and vote

    private mutating func identity(_ inspection: Inspection) -> WAL.Identity? {
        do throws(DataDirectoryError) {
            guard let found = try inspection.identity() else {
                addFinding("identity", false, "the identity file is missing")
                return nil
            }
            addFinding(
                "identity", true,
                "member \(Salvage.hex(found.member)) of cluster \(Salvage.hex(found.cluster))")
            return found
        } catch {
            addFinding("identity", false, error.description)
            return nil
        }
    }

    private mutating func slots(
        _ inspection: Inspection, _ identity: WAL.Identity
    ) -> DualSlots.Content? {
        do throws(DataDirectoryError) {
            let (content, copies) = try inspection.slots(identity)
            guard let content else {
                addFinding("vote", false, "no copy of the member's term and vote is readable")
                return nil
            }
            // A crash can tear both copies of the slot that was being written.
            addFinding(
                "vote", copies >= 2,
                "term \(content.term), \(copies) of 4 copies readable")
            return content
        } catch {
            addFinding("vote", false, error.description)
            return nil
        }
    }

    // MARK: WAL

    private mutating func log(
        _ inspection: Inspection, _ identity: WAL.Identity, _ slots: DualSlots.Content?
    ) -> [WAL.Record]? {
        let recovery: WAL.Recovery
        do throws(DiskFailure) {
            recovery = try WAL.recover(
                identity: identity, segments: try inspection.segments(),
                knownDurable: slots?.knownDurable ?? 0
            ) { (number) throws(DiskFailure) in try inspection.load(number) }
        } catch {
            addFinding("log", false, error.description)
            return nil
        }
        switch recovery {
        case .ready(let wal, let records, let cut):
            let tail =
                cut == nil
                ? "" : "; the last write is incomplete or damaged, which a power cut can cause"
            addFinding(
                "log", true,
                counted(wal.segments.count, "segment")
                    + ", entries \(wal.firstIndex) to \(wal.lastIndex)\(tail)")
            return records
        case .damaged(let damage): addFinding("log", false, damage.description)
        case .foreign(let owner):
            addFinding("log", false, "it belongs to member \(Salvage.hex(owner.member))")
        case .newerFormat(let format):
            addFinding(
                "log", false, "written by a newer version (format \(format)); use that version")
        }
        return nil
    }

    // MARK: Database

    private mutating func state(_ inspection: Inspection) -> Engine? {
        do throws(DiskFailure) {
            let pages = try inspection.checkPages()
            guard pages.faults.isEmpty else {
                addFinding("pages", false, pages.faults.joined(separator: "; "))
                return nil
            }
            addFinding("pages", true, "\(pages.count) database pages are valid")
            return try inspection.state()
        } catch {
            addFinding("pages", false, error.description)
            return nil
        }
    }

    private mutating func records(_ engine: Engine) -> LMDBTables? {
        do throws(DiskFailure) {
            let tables = try engine.tables()
            let scrubbed = try engine.scrub(from: [], limit: .max)
            guard scrubbed.damaged == 0 else {
                addFinding(
                    "records", false, "\(scrubbed.words); \(scrubbed.damaged) corrupt in total")
                return nil
            }
            let audit = Audit(of: tables, limit: Salvage.Limits.findings)
            guard audit.faultCount == 0 else {
                let more = audit.faultCount - audit.faults.count
                addFinding(
                    "records", false,
                    audit.faults.joined(separator: "; ")
                        + (more > 0 ? "; and \(more) more" : ""))
                return nil
            }
            addFinding(
                "records", true,
                counted(audit.records, "record") + ", " + counted(audit.keys, "key")
            )
            return tables
        } catch {
            addFinding("records", false, error.description)
            return nil
        }
    }

    // MARK: Replay

    /// Applies the WAL entries that are newer than the database.
    private mutating func replay(
        _ records: [WAL.Record]?, _ tables: LMDBTables, _ identity: WAL.Identity
    ) {
        guard Replay.isSound(tables) else {
            return addFinding("together", false, "the database has no valid member list")
        }
        var state = Replay(cluster: identity.cluster, tables: tables)
        let mark = state.mark
        guard let records else {
            return addFinding(
                "together", false,
                "the database ends at entry \(mark.index); later entries are only in the WAL")
        }
        guard let rest = Replay.following(mark, in: records) else {
            return addFinding(
                "together", false,
                "entries are missing between the database (entry \(mark.index)) and the WAL")
        }
        for record in rest {
            guard Replay.isSound(record) else {
                return addFinding("together", false, "entry \(record.index) is malformed")
            }
            state.apply(record)
        }
        addFinding(
            "together", true,
            "database at entry \(mark.index), \(rest.count) more in the WAL: revision "
                + "\(state.revision.rawValue), \(counted(state.keyCount, "key")), digest "
                + Salvage.hex(state.digest))
    }
}
