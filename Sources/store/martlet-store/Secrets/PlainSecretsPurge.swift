import Base
import Disk
import EventLoop
import MVCC
import Passwords
import Secrets
import Store
import Wire

/// Removes the plain text of migrated secrets from this member's files; see `SecretsMigration`.
///
/// A file in the data directory names the migration that was purged last. It is written at the
/// end, so an interrupted purge starts again.
final class PlainSecretsPurge {
    private enum Phase {
        /// → `log` when a migration has finished and the spare segments are removed.
        case idle
        /// → `database` when the old segments are gone.
        case log(SecretsMigration)
        /// → `switching` when a copy with encrypted history has replaced the database.
        case database(SecretsMigration)
        /// → `idle` when the store reads the copy and the marker is written.
        case switching(SecretsMigration)
    }

    private unowned let shell: Shell
    private let marker: PrivateFile
    /// `SecretsMigration.index` in the marker.
    private var purged: UInt64?
    private var phase = Phase.idle
    /// A worker thread is performing a step.
    private var isBusy = false
    /// A snapshot has brought plain text since the last purge began.
    private var mustRepeat = false
    private var retryAt = Instant.zero

    private static let retryDelay = Instant.Span.seconds(60)

    init(_ shell: Shell) {
        self.shell = shell
        marker = PrivateFile(directory: shell.directory.path, name: "secrets-purged")
        let text = (try? marker.read(limit: 32)).map { String(decoding: $0, as: UTF8.self) }
        purged = text.flatMap { UInt64($0.dropLast()) }
    }

    /// Returns whether there is more to do.
    func advance(_ key: SecretsKey?) -> Bool {
        let migration = shell.store.secretsMigration
        if case .idle = phase, migration.index == 0 || migration.index == purged { return false }
        guard !isBusy, shell.loop.now >= retryAt, shell.store.health == .sound, let key else {
            return true
        }
        switch phase {
        case .idle: if !migration.isPending { removeSpares(migration) }
        case .log(let migration):
            if shell.store.continueLogPurge(at: shell.loop.now) { phase = .database(migration) }
        case .database(let migration): rewriteDatabase(migration, key)
        case .switching(let migration): if shell.rewrittenEngine == nil { finish(migration) }
        }
        return true
    }

    /// A peer that has not finished its own purge sends plain text in its snapshots.
    func inspect(snapshotChunk chunk: [UInt8]) {
        guard !mustRepeat, shell.store.secretsMigration.index > 0 else { return }
        try? SnapshotCodec.visitVersions(in: chunk.span) { key, value in
            if SecretsMigration.needsEncryption(key: key, value: value) { mustRepeat = true }
        }
        guard mustRepeat else { return }
        purged = nil
        shell.state.perform({ [marker] _ in try? marker.remove() }, then: { _ in })
        shell.secrets.wake()
    }

    private func removeSpares(_ migration: SecretsMigration) {
        mustRepeat = false
        perform(on: shell.log) { [spares = shell.spare] _ throws(DiskFailure) in
            try spares.stopRecycling()
        } then: { [self] in
            shell.store.beginLogPurge(at: shell.loop.now)
            phase = .log(migration)
        }
    }

    private func rewriteDatabase(_ migration: SecretsMigration, _ key: SecretsKey) {
        let facts = shell.store.process
        let needed = shell.directory.budget.bytesToCopy(database: facts.stateBytes)
        guard facts.freeBytes < 0 || facts.freeBytes >= needed else {
            return postpone("a copy of the database needs \(needed >> 20) MiB of free disk space")
        }
        isBusy = true
        shell.state.perform { thread in
            Result { () throws(Engine.RewriteFailure) in
                try thread.rewrite { PlainSecretsPurge.encrypting($0, migration.revision, key) }
            }
        } then: { [self] (result: Result<Engine?, Engine.RewriteFailure>) in
            isBusy = false
            rewritten(result, migration)
        }
    }

    private static func encrypting(
        _ chunk: Bytes, _ revision: Revision, _ key: SecretsKey
    ) -> [UInt8]? {
        try? SnapshotCodec.replacingHistory(in: chunk, through: revision) { name, value in
            guard SecretsMigration.needsEncryption(key: name, value: value) else { return nil }
            return key.encrypt(value.array, of: name.array)
        }
    }

    private func rewritten(
        _ result: Result<Engine?, Engine.RewriteFailure>, _ migration: SecretsMigration
    ) {
        switch result {
        case .success(nil): break
        case .success(let engine?):
            shell.rewrittenEngine = engine
            shell.store.requestCheckpoint(at: shell.loop.now)
            phase = .switching(migration)
        case .failure(.unchanged(let failure)): postpone(failure.description)
        case .failure(.uncertain(let failure)): shell.report(.fatal(failure.description))
        }
    }

    private func finish(_ migration: SecretsMigration) {
        shell.spare.resumeRecycling()
        phase = .idle
        guard !mustRepeat else { return }
        let recording = PrivateFile(directory: marker.directory, name: DataDirectory.lastRecording)
        // The state's thread, so that a later removal of the marker comes after this.
        perform(on: shell.state) { [marker] _ throws(DiskFailure) in
            try recording.remove()
            try marker.replace(with: Array("\(migration.index)\n".utf8))
        } then: { [self] in
            guard !mustRepeat else { return }
            purged = migration.index
            shell.store.takeUnrecordedInput(at: shell.loop.now)
            reportResult()
        }
    }

    private func reportResult() {
        let plain = shell.store.secretsSummary.plain
        guard plain == 0 || shell.store.secretsMigration.isPending else {
            return shell.report(
                .warning(
                    "secrets that are too large to encrypt, and stay in plain text: \(plain). "
                        + "Remove them with 'martlet secret remove'"))
        }
        shell.report(
            .notice(
                "secrets are encrypted, and their plain text was removed from this member's "
                    + "files. Earlier backups still contain it"))
    }

    private func perform<State>(
        on worker: Worker<State>,
        _ job: @escaping @Sendable (State) throws(DiskFailure) -> Void, then: @escaping () -> Void
    ) {
        isBusy = true
        worker.perform { state -> DiskFailure? in
            do throws(DiskFailure) { try job(state) } catch { return error }
            return nil
        } then: { [self] failure in
            isBusy = false
            if let failure { postpone(failure.description) } else { then() }
        }
    }

    private func postpone(_ reason: String) {
        retryAt = shell.loop.now + PlainSecretsPurge.retryDelay
        shell.report(
            .warning(
                "cannot remove the plain text of secrets from this member's files: \(reason); "
                    + "retrying in a minute"))
    }
}
