internal import Archive
internal import Base
internal import Disk
internal import MVCC
internal import Raft
internal import Store
internal import WAL

/// One member that survived its cluster, as the first of a new one.
///
/// Everything that it has is kept: the state, and every entry of its log, also those of which it
/// never learnt that they were committed, for each of them may have been acknowledged. What it never
/// received is lost. The directory that was there is moved aside, untouched but for its lock.
package struct ForcedCluster {
    package let path: String
    package let name: String
    package let peerAddress: String
    package let revision: Int64
    /// The last entry of its log.
    package let lastIndex: UInt64
    /// Members of the old cluster, this one among them.
    package let oldMembers: Int

    private let directory: DataDirectory
    private let identity: WAL.Identity
    private let engine: Engine
    private let log: [Archive.LogRecord]

    package struct Outcome: Equatable, Sendable {
        package var cluster: UInt64
        package var member: UInt64
        package var revision: Int64
        package var keys: Int
        /// Entries that the state did not hold yet.
        package var entries: Int
        /// Where the directory as it was is kept.
        package var kept: String
        /// The ID of the key of each encrypted secret.
        package var secretKeyIDs: [UInt64]
        /// The records of the last rollouts.
        package var rollouts: [[UInt8]] = []
    }

    /// Opens the directory of a stopped member.
    package init(_ path: String) throws(Salvage.Failure) {
        self.path = path
        guard DataDirectory.occupation(of: path) == .member else {
            throw Salvage.Failure("no member data found in '\(path)'. Check the path")
        }
        let directoryCheck = try DataDirectoryCheck(path)
        guard directoryCheck.isIntact else {
            let parts = directoryCheck.findings.filter { !$0.isIntact }.map(\.name).joined(
                separator: ", ")
            throw Salvage.Failure(
                "the data in '\(path)' is corrupt (\(parts)). Run 'martlet store verify' for "
                    + "details. Use another member, or restore a backup")
        }
        let slots: DualSlots
        do throws(DataDirectoryError) {
            directory = try DataDirectory(path, reserve: 0)
            guard let found = try directory.identity() else {
                throw .damaged(path: path, what: "the identity file is missing")
            }
            identity = found
            slots = try DualSlots(directory.slotsPath, identity: found)
        } catch {
            throw Salvage.Failure(error.description)
        }
        engine = try Salvage.disk { () throws(DiskFailure) in try Engine(path) }
        let opened = engine
        let tables = try Salvage.disk { () throws(DiskFailure) in try opened.tables() }
        let state = Replay(cluster: identity.cluster, tables: tables)
        log = try ForcedCluster.log(directory, identity, slots, above: state.mark)
        let id = identity.member
        let members = state.members(after: log)
        guard let own = (members + state.members).first(where: { $0.id.rawValue == id }) else {
            throw Salvage.Failure(
                "cannot use '\(path)': the member never joined its cluster, or was removed")
        }
        name = own.name
        peerAddress = own.peerAddress
        oldMembers = members.count
        revision = state.revision.rawValue
        lastIndex = log.last?.index ?? state.mark.index
    }

    private static func log(
        _ directory: DataDirectory, _ identity: WAL.Identity, _ slots: DualSlots,
        above mark: Mark
    ) throws(Salvage.Failure) -> [Archive.LogRecord] {
        let recovery = try Salvage.disk { () throws(DiskFailure) in
            let files = try WALSegmentFiles(directory.logPath)
            return try WAL.recover(
                identity: identity, segments: files.numbers,
                knownDurable: slots.content.knownDurable
            ) { (number) throws(DiskFailure) in try files.load(number) }
        }
        guard case .ready(_, let records, _) = recovery,
            let log = Replay.following(mark, in: records)
        else {
            throw Salvage.Failure("the WAL in '\(directory.logPath)' is corrupt")
        }
        return log
    }

    /// Makes the new directory at `output` or, without one, in the place of the old one.
    ///
    /// - Parameter skipped: revisions to skip, so that watchers of the old cluster see none twice.
    package func run(into output: String? = nil, skipping skipped: Int64 = 0) throws(Salvage
        .Failure) -> Outcome
    {
        if let output, DataDirectory.occupation(of: output) != .none {
            throw Salvage.Failure(
                "cannot create '\(output)': it is not empty. Specify a new directory")
        }
        let kept = output == nil ? try freePath() : path
        let builder = try DataDirectoryBuilder(output ?? path, of: identity.cluster)
        do throws(Salvage.Failure) {
            try copyState(to: builder)
            for record in log { _ = try builder.apply(record, upTo: nil) }
            let state = builder.replay
            let token = Salvage.seal("", "forced", identity.cluster, state, skipped)
            var founding = try Salvage.founding(name, peerAddress, nil, token: token)
            founding.members[0].clientAddresses =
                state.members.first { $0.id.rawValue == identity.member }?.clientAddresses ?? []
            let foundedAs = directory.foundedAs ?? identity.cluster
            try builder.finish(founding, foundedAs: foundedAs, skipping: skipped) {
                () throws(DiskFailure) in if output == nil { try directory.move(to: kept) }
            }
            return Outcome(
                cluster: founding.cluster, member: founding.member.rawValue,
                revision: state.revision.rawValue + skipped, keys: state.keyCount,
                entries: log.count,
                kept: kept, secretKeyIDs: state.secrets.keyIDs, rollouts: state.rollouts)
        } catch {
            builder.abandon()
            throw error
        }
    }

    private func copyState(to builder: DataDirectoryBuilder) throws(Salvage.Failure) {
        let snapshot = try Salvage.disk { () throws(DiskFailure) in try engine.snapshot() }
        let state = Replay(cluster: identity.cluster, tables: snapshot.tables)
        while let records = snapshot.next(limit: MVCC::Limits.snapshotChunk) {
            try builder.add(records.span, from: "the database in '\(path)'")
        }
        guard !snapshot.isDamaged else {
            throw Salvage.Failure("the database in '\(path)' is corrupt")
        }
        try builder.begin(
            state.mark, digest: state.digest, revision: state.revision.rawValue,
            from: "the database in '\(path)'")
    }

    private func freePath() throws(Salvage.Failure) -> String {
        for number in 1...99 {
            let candidate = "\(path).before-force" + (number == 1 ? "" : "-\(number)")
            if DataDirectory.occupation(of: candidate) == .none { return candidate }
        }
        throw Salvage.Failure("too many '\(path).before-force' directories. Remove some")
    }
}
