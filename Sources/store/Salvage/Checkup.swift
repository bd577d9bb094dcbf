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
package struct Checkup {
    /// The result of one check.
    package struct Part: Equatable, Sendable {
        package var name: String
        package var isSound: Bool
        /// What the check found.
        package var words: String
    }

    package private(set) var parts: [Part] = []
    package let path: String

    package var isSound: Bool { parts.allSatisfy(\.isSound) }

    /// Runs the checks. Throws only if the directory cannot be opened.
    package init(_ path: String) throws(Salvage.Failure) {
        self.path = path
        guard DataDirectory.occupation(of: path) == .member else {
            throw Salvage.Failure("no member data found in '\(path)'. Check the path")
        }
        let inspection: Inspection
        do throws(DirectoryRefusal) { inspection = try Inspection(path) } catch {
            throw Salvage.Failure(error.description)
        }
        guard let identity = identity(inspection) else { return }
        let slots = slots(inspection, identity)
        let log = log(inspection, identity, slots)
        guard let engine = state(inspection), let tables = records(engine) else { return }
        compare(log, tables, identity)
    }

    private mutating func note(_ name: String, _ isSound: Bool, _ words: String) {
        parts.append(Part(name: name, isSound: isSound, words: words))
    }

    // MARK: Identity, term and vote

    private mutating func identity(_ inspection: Inspection) -> WAL.Identity? {
        do throws(DirectoryRefusal) {
            guard let found = try inspection.identity() else {
                note("identity", false, "the identity file is missing")
                return nil
            }
            note(
                "identity", true,
                "member \(Salvage.hex(found.member)) of cluster \(Salvage.hex(found.cluster))")
            return found
        } catch {
            note("identity", false, error.description)
            return nil
        }
    }

    private mutating func slots(
        _ inspection: Inspection, _ identity: WAL.Identity
    ) -> DualSlots.Content? {
        do throws(DirectoryRefusal) {
            let (content, copies) = try inspection.slots(identity)
            guard let content else {
                note("vote", false, "no copy of the member's term and vote is readable")
                return nil
            }
            // A crash can tear both copies of the slot that was being written.
            note(
                "vote", copies >= 2,
                "term \(content.term), \(copies) of 4 copies readable")
            return content
        } catch {
            note("vote", false, error.description)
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
            note("log", false, error.description)
            return nil
        }
        switch recovery {
        case .ready(let journal, let records, let cut):
            let tail =
                cut == nil ? "" : "; the last write is incomplete, which is normal after a crash"
            note(
                "log", true,
                Salvage.counted(journal.segments.count, "segment")
                    + ", entries \(journal.firstIndex) to \(journal.lastIndex)\(tail)")
            return records
        case .damaged(let damage): note("log", false, damage.description)
        case .foreign(let owner):
            note("log", false, "it belongs to member \(Salvage.hex(owner.member))")
        case .newerFormat(let format):
            note("log", false, "written by a newer version (format \(format)); use that version")
        }
        return nil
    }

    // MARK: Database

    private mutating func state(_ inspection: Inspection) -> Engine? {
        do throws(DiskFailure) {
            let pages = try inspection.checkPages()
            guard pages.faults.isEmpty else {
                note("pages", false, pages.faults.joined(separator: "; "))
                return nil
            }
            note("pages", true, "\(pages.count) database pages are valid")
            return try inspection.state()
        } catch {
            note("pages", false, error.description)
            return nil
        }
    }

    private mutating func records(_ engine: Engine) -> LMDBTables? {
        do throws(DiskFailure) {
            let tables = try engine.tables()
            let scrubbed = try engine.scrub(from: [], limit: .max)
            guard scrubbed.damaged == 0 else {
                note("records", false, "\(scrubbed.words); \(scrubbed.damaged) corrupt in total")
                return nil
            }
            let audit = Audit(of: tables, limit: Salvage.Limits.findings)
            guard audit.faultCount == 0 else {
                let more = audit.faultCount - audit.faults.count
                note(
                    "records", false,
                    audit.faults.joined(separator: "; ")
                        + (more > 0 ? "; and \(more) more" : ""))
                return nil
            }
            note(
                "records", true,
                Salvage.counted(audit.records, "record") + ", " + Salvage.counted(audit.keys, "key")
            )
            return tables
        } catch {
            note("records", false, error.description)
            return nil
        }
    }

    // MARK: Replay

    /// Applies the WAL entries that are newer than the database.
    private mutating func compare(
        _ records: [WAL.Record]?, _ tables: LMDBTables, _ identity: WAL.Identity
    ) {
        guard Replay.isSound(tables) else {
            return note("together", false, "the database has no valid member list")
        }
        var state = Replay(cluster: identity.cluster, tables: tables)
        let mark = state.mark
        guard let records else {
            return note(
                "together", false,
                "the database ends at entry \(mark.index); later entries are only in the WAL")
        }
        guard let rest = Replay.following(mark, in: records) else {
            return note(
                "together", false,
                "entries are missing between the database (entry \(mark.index)) and the WAL")
        }
        for record in rest {
            guard Replay.isSound(record) else {
                return note("together", false, "entry \(record.index) is malformed")
            }
            state.apply(record)
        }
        note(
            "together", true,
            "database at entry \(mark.index), \(rest.count) more in the WAL: revision "
                + "\(state.revision.rawValue), \(Salvage.counted(state.keyCount, "key")), digest "
                + Salvage.hex(state.digest))
    }
}
