internal import Archive
internal import Base
package import Disk
internal import MVCC
internal import Raft
internal import Store

/// A member of a new cluster, made from a full backup and increments that follow one another.
///
/// All members of the new cluster are restored in the same way; they agree, as the new cluster's id
/// follows from the list of its members, the token, and what was restored. Leases get their full
/// time, from when a leader is elected. Sessions of clients are kept: a command that was carried out
/// in the restored state is still not carried out again.
package struct Restoration {
    /// How far the log is carried out.
    package enum Limit: Equatable, Sendable {
        case end
        /// As soon as one more command would lead beyond.
        case revision(Int64)
        /// Before the first entry whose leader's clock showed a later second.
        case time(UInt64)
    }

    package struct Outcome: Equatable, Sendable {
        package var cluster: UInt64
        package var member: UInt64
        package var members: Int
        package var revision: Int64
        package var keys: Int
        package var index: UInt64
        /// Entries of increments that were carried out.
        package var entries: Int
        /// The ID of the key of each encrypted secret.
        package var secretKeyIDs: [UInt64]
        /// The records of the last rollouts.
        package var rollouts: [[UInt8]] = []
    }

    private let backups: [String]
    private let headers: [Archive.Header]
    private let directory: String
    private let limit: Limit
    private let key: BackupKey?

    /// Looks at the headers: whether the backups follow one another and reach as far as is wanted.
    ///
    /// - Parameter key: what all of them are encrypted with; nil when none is.
    package init(
        _ backups: [String], to directory: String, limit: Limit = .end, key: BackupKey? = nil
    ) throws(Salvage.Failure) {
        self.backups = backups
        self.directory = directory
        self.limit = limit
        self.key = key
        var headers: [Archive.Header] = []
        for path in backups { headers.append(try Salvage.opening(path, key).header) }
        self.headers = headers
        try checkOrder()
        try checkReach()
        try checkPlace()
    }

    private func checkOrder() throws(Salvage.Failure) {
        guard let first = headers.first, first.kind == .full else {
            throw Salvage.Failure(
                "the first backup must be a full backup"
                    + (backups.first.map { ", but '\($0)' is incremental" } ?? ""))
        }
        for place in headers.indices.dropFirst() {
            let (header, before) = (headers[place], headers[place - 1])
            guard header.kind != .full else {
                throw Salvage.Failure(
                    "'\(backups[place])' is a full backup, but all after the first must be incremental"
                )
            }
            guard header.cluster == first.cluster else {
                throw Salvage.Failure(
                    "'\(backups[place])' is from cluster \(hex(header.cluster)), the others from "
                        + hex(first.cluster))
            }
            guard header.from.index <= before.mark.index, header.mark.index >= before.mark.index
            else {
                throw Salvage.Failure(
                    "'\(backups[place])' continues from entry \(header.from.index), but "
                        + "'\(backups[place - 1])' ends at \(before.mark.index): an incremental "
                        + "backup is missing between them, or they are in the wrong order")
            }
        }
    }

    private func checkReach() throws(Salvage.Failure) {
        let (first, last) = (headers[0], headers[headers.count - 1])
        switch limit {
        case .end: break
        case .revision(let revision):
            guard revision >= first.revision else {
                throw Salvage.Failure(
                    "'\(backups[0])' is at revision \(first.revision), later than \(revision). Use "
                        + "an earlier full backup")
            }
            guard revision <= last.revision else {
                throw Salvage.Failure(
                    "the backups end at revision \(last.revision), before \(revision)")
            }
        case .time(let seconds):
            guard seconds >= first.wallTime / 1_000_000_000 else {
                throw Salvage.Failure(
                    "'\(backups[0])' was taken after the requested time. Use an earlier "
                        + "full backup")
            }
            guard seconds <= last.wallTime / 1_000_000_000 else {
                throw Salvage.Failure("the backups end before the requested time")
            }
        }
    }

    private func checkPlace() throws(Salvage.Failure) {
        switch DataDirectory.occupation(of: directory) {
        case .none: break
        case .other:
            throw Salvage.Failure(
                "cannot restore into '\(directory)': it is not empty. Specify a new directory")
        case .member:
            do throws(DataDirectoryError) {
                _ = try DataDirectory(directory, reserve: 0)
            } catch {
                throw Salvage.Failure(
                    "cannot restore over a running member: " + error.description
                        + " Then move its directory away, or restore into a new one")
            }
            throw Salvage.Failure(
                "cannot restore into '\(directory)': it contains member data. Move it away, or "
                    + "restore into a new directory")
        }
    }

    /// - Parameters:
    ///   - name: the new member's, which is in `initialCluster`.
    ///   - skipped: revisions to skip, so that watchers of the old cluster see none twice.
    package func run(
        name: String, peerAddress: String, initialCluster: String?, token: String,
        skipping skipped: Int64 = 0, progress: (_ done: Int, _ size: Int) -> Void = { _, _ in }
    ) throws(Salvage.Failure) -> Outcome {
        // A mistake in the list is told before the work is done.
        let plain = try Salvage.founding(name, peerAddress, initialCluster, token: token)
        let builder = try DataDirectoryBuilder(directory, of: headers[0].cluster)
        do throws(Salvage.Failure) {
            let entries = try fill(builder, progress)
            let state = builder.replay
            let founding = try Salvage.founding(
                name, peerAddress, initialCluster,
                token: Salvage.seal(token, "restored", headers[0].cluster, state, skipped))
            try builder.finish(founding, foundedAs: plain.cluster, skipping: skipped)
            return Outcome(
                cluster: founding.cluster, member: founding.member.rawValue,
                members: founding.members.count, revision: state.revision.rawValue + skipped,
                keys: state.keyCount, index: state.mark.index, entries: entries,
                secretKeyIDs: state.secrets.keyIDs, rollouts: state.rollouts)
        } catch {
            builder.abandon()
            throw error
        }
    }

    /// The state, then the log; how many entries of it.
    private func fill(
        _ builder: DataDirectoryBuilder, _ progress: (Int, Int) -> Void
    ) throws(Salvage.Failure) -> Int {
        let readers = try backups.map { (path) throws(Salvage.Failure) in
            try Salvage.opening(path, key)
        }
        let size = readers.reduce(0) { $0 + $1.size }
        let source = "backup '\(backups[0])'"
        while let block = try Salvage.nextBlock(of: readers[0]) {
            try builder.add(block.span, from: source)
            progress(readers[0].offset, size)
        }
        let header = headers[0]
        try builder.begin(
            Mark(index: header.mark.index, term: header.mark.term), digest: header.digest,
            revision: header.revision, from: source)
        var done = readers[0].size
        var entries = 0
        for reader in readers.dropFirst() {
            let before = builder.replay.mark
            let isLog = reader.header.kind == .increment
            let goesOn =
                switch isLog ? .all : try scope(of: reader.header, builder) {
                case .none: false
                case .part(let revision):
                    try rewrite(reader, builder, upTo: revision) { progress(done + $0, size) }
                case .all where isLog:
                    try carryOut(reader, builder) { progress(done + $0, size) }
                case .all: try change(reader, builder) { progress(done + $0, size) }
                }
            entries += isLog ? Int(builder.replay.mark.index - before.index) : 0
            done += reader.size
            if !goesOn { break }
        }
        return entries
    }

    /// All that changed.
    private func change(
        _ reader: ArchiveReader, _ builder: DataDirectoryBuilder, _ progress: (Int) -> Void
    ) throws(Salvage.Failure) -> Bool {
        let source = "backup '\(reader.path)'"
        try builder.beginChanges()
        while let block = try Salvage.nextBlock(of: reader) {
            try builder.change(block.span, from: source)
            progress(reader.offset)
        }
        let header = reader.header
        try builder.endChanges(
            Mark(index: header.mark.index, term: header.mark.term), digest: header.digest,
            revision: header.revision, from: source)
        return true
    }

    /// How much of a changes backup to restore.
    private enum Scope {
        case none, all
        /// Only the keys, up to this revision.
        case part(Int64)
    }

    /// Changes tell of each revision of the keys, but not when it was, and of all else only what became
    /// of it.
    private func scope(
        of header: Archive.Header, _ builder: DataDirectoryBuilder
    ) throws(Salvage.Failure) -> Scope {
        let reached = builder.replay.revision.rawValue
        switch limit {
        case .end: return .all
        case .revision(let revision):
            if revision >= header.revision { return .all }
            return revision > reached ? .part(revision) : .none
        case .time(let seconds):
            if seconds >= header.wallTime / 1_000_000_000 { return .all }
            throw Salvage.Failure(
                "cannot restore to that time: the incremental backup taken at Unix time "
                    + "\(header.wallTime / 1_000_000_000) records what changed since the previous "
                    + "backup, but not when. Specify a time that is not between the two, or use "
                    + "--to-revision \(reached) to \(header.revision)")
        }
    }

    /// Writes the keys again, revision by revision. All else stays as it was before these changes.
    private func rewrite(
        _ reader: ArchiveReader, _ builder: DataDirectoryBuilder, upTo limit: Int64,
        _ progress: (Int) -> Void
    ) throws(Salvage.Failure) -> Bool {
        let source = "backup '\(reader.path)'"
        let leases = try leases(in: reader.path)
        var writes: [Rewrite] = []
        while let block = try Salvage.nextBlock(of: reader) {
            var ignored: [LeaseID: Int64] = [:]
            for write in try Salvage.rewrites(in: block, source, &ignored) {
                if let last = writes.last, last.revision != write.revision {
                    try builder.rewrite(writes, leases: leases, from: source)
                    writes.removeAll(keepingCapacity: true)
                }
                guard write.revision.rawValue <= limit else { break }
                if write.revision > builder.replay.revision { writes.append(write) }
            }
            progress(reader.offset)
        }
        if !writes.isEmpty { try builder.rewrite(writes, leases: leases, from: source) }
        guard builder.replay.revision.rawValue == limit else {
            throw Salvage.Failure("cannot use \(source): it does not reach revision \(limit)")
        }
        builder.endAllSessions()
        return false
    }

    /// For how long the leases were given that there were at the end; they come after the keys.
    private func leases(in path: String) throws(Salvage.Failure) -> [LeaseID: Int64] {
        let reader = try Salvage.opening(path, key)
        var leases: [LeaseID: Int64] = [:]
        while let block = try Salvage.nextBlock(of: reader) {
            _ = try Salvage.rewrites(in: block, "backup '\(path)'", &leases)
        }
        return leases
    }

    /// One increment; false when the limit was reached in it.
    private func carryOut(
        _ reader: ArchiveReader, _ builder: DataDirectoryBuilder, _ progress: (Int) -> Void
    ) throws(Salvage.Failure) -> Bool {
        while let block = try Salvage.nextBlock(of: reader) {
            for record in try Salvage.entries(in: block, reader)
            where record.index > builder.replay.mark.index {
                guard record.index == builder.replay.mark.index + 1, Replay.isSound(record)
                else {
                    throw Salvage.Failure(
                        "cannot use backup '\(reader.path)': entry \(record.index) is malformed")
                }
                guard try apply(record, builder) else { return false }
            }
            progress(reader.offset)
        }
        let (state, header) = (builder.replay, reader.header)
        guard state.mark == Mark(index: header.mark.index, term: header.mark.term),
            state.digest == header.digest
        else {
            throw Salvage.Failure(
                "cannot use backup '\(reader.path)': the restored state does not match its "
                    + "header. Restore with the version that wrote it")
        }
        return true
    }

    private func apply(
        _ record: Archive.LogRecord, _ builder: DataDirectoryBuilder
    ) throws(Salvage.Failure) -> Bool {
        switch limit {
        case .end: return try builder.apply(record, upTo: nil)
        case .revision(let revision):
            return try builder.apply(record, upTo: Revision(rawValue: revision))
        case .time(let seconds):
            guard Replay.wallSeconds(of: record) ?? 0 <= seconds else { return false }
            return try builder.apply(record, upTo: nil)
        }
    }
}

extension Salvage {
    static func rewrites(
        in block: [UInt8], _ source: String, _ leases: inout [LeaseID: Int64]
    ) throws(Failure) -> [Rewrite] {
        do throws(SnapshotCodec.Fault) {
            return try SnapshotCodec.rewrites(in: block.span, leases: &leases)
        } catch {
            throw Failure("cannot use \(source): it contains a malformed record")
        }
    }

    static func founding(
        _ name: String, _ peerAddress: String, _ initialCluster: String?, token: String
    ) throws(Failure) -> ClusterBootstrap {
        do throws(ClusterBootstrap.Fault) {
            return try ClusterBootstrap(
                name: name, peerAddress: peerAddress, clientAddresses: [],
                initialCluster: initialCluster, token: token)
        } catch {
            throw Failure(error.description)
        }
    }

    /// A token that no other cluster has: two that differ in anything of their past never meet.
    static func seal(
        _ token: String, _ deed: String, _ cluster: UInt64, _ state: Replay, _ skipped: Int64
    ) -> String {
        "\(token)\n\(deed) \(hex(cluster)) \(state.mark.index) \(state.mark.term) "
            + "\(state.revision.rawValue) \(hex(state.digest)) \(skipped)"
    }

    static func hex(_ number: UInt64) -> String { Store::hex(MemberID(rawValue: number)) }
}

private func hex(_ number: UInt64) -> String { Salvage.hex(number) }
