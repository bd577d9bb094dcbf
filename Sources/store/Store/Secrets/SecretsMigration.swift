package import Base
package import MVCC
internal import Raft
internal import Wire

/// How far the encryption of secrets that were written in plain text has come. It is part of the
/// replicated state from cluster version 3.
///
/// The leader writes each plain secret again, encrypted. When none is left, the log says so. Each
/// member then removes the plain text from its own disk: from its WAL (`LogPurge`), and by
/// encrypting the old revisions in a copy of its database. Members do that at different times, so
/// no command may read the old revisions of secrets any more.
package struct SecretsMigration: Equatable, Sendable {
    /// Secrets may be in plain text at the newest revision.
    package var isPending = false
    /// The log entry that last found none in plain text; 0 if no migration has finished.
    package var index: UInt64 = 0
    /// The revision at that entry.
    package var revision = Revision.zero

    private static let key = Array("secrets".utf8)
    private static let recordBytes = 17

    init(_ state: MVCC) {
        let key = SecretsMigration.key
        guard let record = state.record(.facts, key.span),
            record.count == SecretsMigration.recordBytes
        else { return }
        isPending = record[0] != 0
        index = record.span.little(at: 1)
        revision = Revision(rawValue: record.span.little(at: 9))
    }

    fileprivate func write(to state: inout MVCC) {
        var record: [UInt8] = [isPending ? 1 : 0]
        record.append(little: index)
        record.append(little: revision.rawValue)
        precondition(record.count == SecretsMigration.recordBytes, "the record has a fixed size")
        let key = SecretsMigration.key
        state.setRecord(.facts, key.span, record)
        precondition(SecretsMigration(state) == self, "the record holds all fields")
    }

    /// Whether a secret is in plain text, and small enough to be stored encrypted.
    package static func needsEncryption(key: Bytes, value: Bytes) -> Bool {
        EncryptedSecret.isPlain(key: key, value: value)
            && value.count <= MVCC::Limits.value - EncryptedSecret.overhead
    }
}

/// What the secrets at the newest revision are encrypted with.
package struct SecretsSummary: Equatable, Sendable {
    package var plain = 0
    /// The key of each encrypted secret.
    package var keyIDs: [UInt64] = []
    /// Their store keys, in the same order.
    package var names: [[UInt8]] = []
    /// The value of `SystemKeys.keyRotation`, and its revision.
    package var rotation: [UInt8] = []
    package var rotationRevision = Revision.zero

    package init(_ state: MVCC) {
        let rotationKey = SystemKeys.keyRotation
        if let record = state.get(rotationKey.span) {
            (rotation, rotationRevision) = (record.value, record.facts.mod)
        }
        state.visitSecrets { key, value, _ in
            if let id = EncryptedSecret.keyID(of: value) {
                keyIDs.append(id)
                names.append(key.array)
            }
            if EncryptedSecret.isPlain(key: key, value: value) { plain += 1 }
            return true
        }
    }
}

extension MVCC {
    fileprivate static var secrets: KeyRange { .prefix(SystemKeys.secrets) }

    fileprivate func visitSecrets(_ visit: (_ key: Bytes, _ value: Bytes, Facts) -> Bool) {
        let summary = try? range(RangeQuery(MVCC.secrets, counted: false), visit)
        precondition(summary != nil, "the newest revision can always be read")
    }
}

/// Proposing.
extension Store {
    package var secretsMigration: SecretsMigration { SecretsMigration(mvcc) }
    package var secretsSummary: SecretsSummary { SecretsSummary(mvcc) }

    /// The ID of the key that a secret's newest value is encrypted with.
    package func keyID(ofSecret name: [UInt8]) -> UInt64? {
        mvcc.get(name.span).flatMap { EncryptedSecret.keyID(of: $0.value.span) }
    }

    /// On the leader, proposes the next step of a pending migration, unless one is in flight.
    /// Without a migration, it writes the secrets for which `reencrypting` returns a new value.
    package mutating func migrateSecrets(
        at now: Instant, _ encrypt: (_ value: [UInt8], _ name: [UInt8]) -> [UInt8],
        reencrypting: (_ value: Bytes, _ name: Bytes) -> [UInt8]? = { _, _ in nil }
    ) {
        guard raft.role == .leader, !isSecretsCommandInFlight else { return }
        let isMigrating = secretsMigration.isPending
        let secrets = nextSecrets { value, name in
            guard isMigrating else { return reencrypting(value, name) }
            guard SecretsMigration.needsEncryption(key: name, value: value) else { return nil }
            return encrypt(value.array, name.array)
        }
        guard isMigrating || !secrets.isEmpty else { return }
        precondition(versions.cluster >= .third, "only version 3 has migrations")
        takeUnrecordedInput(at: now)
        for secret in secrets { proposeSecretsCommand(secret.encoded) }
        if isMigrating, secrets.count < Limits.migratedSecrets { proposeSecretsCommand([]) }
        checkInvariants()
    }

    /// The first secrets for which `rewrite` returns a new value, with that value.
    private func nextSecrets(_ rewrite: (_ value: Bytes, _ name: Bytes) -> [UInt8]?) -> [KeyValue] {
        var (secrets, bytes) = ([KeyValue](), 0)
        mvcc.visitSecrets { key, value, facts in
            guard let new = rewrite(value, key) else { return true }
            secrets.append(KeyValue(key: key.array, modRevision: facts.mod.rawValue, value: new))
            bytes += key.count + value.count
            return secrets.count < Limits.migratedSecrets && bytes < Limits.migratedBytes
        }
        precondition(secrets.count <= Limits.migratedSecrets, "a step is bounded")
        precondition(secrets.isEmpty == (bytes == 0), "a secret has a name")
        return secrets
    }

    var isSecretsCommandInFlight: Bool { proposals.waiter(lastSecretsCommand) != nil }

    mutating func proposeSecretsCommand(_ body: [UInt8]) {
        precondition(versions.cluster >= .third, "all members know the command")
        lastSecretsCommand = proposals.next
        proposeInternally(InternalMethod.encryptSecret, body)
        precondition(isSecretsCommandInFlight, "the command waits for the log")
        if proposals.open.bytes.count >= Limits.batch { submitBatch() }
    }

    /// Empties the flight recorder: it may hold plain secrets, and could not replay what follows.
    package mutating func takeUnrecordedInput(at now: Instant) {
        precondition(!performing, "input comes between steps")
        takeNews(at: now)
        recorder.discard()
        precondition(!recorder.isWhole, "the recording has lost its beginning")
    }
}

/// Applying.
extension Store {
    /// The cluster reaches version 3. A migration starts unless the whole history shows that no
    /// secret was ever written.
    mutating func beginEncryptingSecrets() {
        precondition(versions.cluster >= .third, "the version was raised")
        checkApplyingInvariants()
        var mayHaveSecrets =
            mvcc.compacted > .zero || mvcc.revision.rawValue > Limits.revisionsSearchedForSecrets
        if !mayHaveSecrets {
            try? mvcc.events(from: .first, through: mvcc.revision, of: MVCC.secrets) { event in
                mayHaveSecrets = EncryptedSecret.isSecret(key: event.key)
                return !mayHaveSecrets
            }
        }
        if mayHaveSecrets { markMigrationPending() }
    }

    /// A member that had not yet applied the upgrade may have proposed a secret in plain text.
    /// The shell also looks at the secrets again when a rotation of their key begins.
    @inline(__always)
    mutating func notePut(key: Bytes, value: Bytes) {
        guard !key.isEmpty, key[0] == SystemKeys.first, versions.cluster >= .third else { return }
        if EncryptedSecret.isPlain(key: key, value: value) { markMigrationPending() }
        let rotationKey = SystemKeys.keyRotation
        if key.compared(to: rotationKey.span) == 0 { effects.secretsMigrationChanged = true }
    }

    /// Does `notePut` for both branches, and refuses reads of old revisions that members rewrite.
    mutating func checkSecrets(in transaction: Transaction) throws(RequestError) {
        for operation in transaction.success { try checkSecrets(in: operation) }
        for operation in transaction.failure { try checkSecrets(in: operation) }
    }

    private mutating func checkSecrets(in operation: Transaction.Operation) throws(RequestError) {
        switch operation {
        case .put(let put): notePut(key: put.key.span, value: put.value.span)
        case .range(let query): try checkHistoryOfSecrets(query)
        case .transaction(let nested): try checkSecrets(in: nested)
        case .delete: break
        }
    }

    private func checkHistoryOfSecrets(_ query: RangeQuery) throws(RequestError) {
        guard query.revision > .zero, query.range.intersection(MVCC.secrets) != nil,
            query.revision < secretsMigration.revision
        else { return }
        precondition(versions.cluster >= .third, "only version 3 has migrations")
        throw .invalid(
            "a transaction that writes cannot read secrets from before revision "
                + "\(secretsMigration.revision.rawValue), when they were encrypted; read them in a "
                + "separate request")
    }

    private mutating func markMigrationPending() {
        precondition(versions.cluster >= .third, "only version 3 has migrations")
        var migration = secretsMigration
        guard !migration.isPending else { return }
        migration.isPending = true
        migration.write(to: &mvcc)
        effects.secretsMigrationChanged = true
        precondition(secretsMigration.isPending, "the state knows of the plain text")
    }

    /// Applies `InternalMethod.encryptSecret`. A secret that was written meanwhile stays as it is.
    mutating func encryptSecret(_ body: Bytes) throws(RequestError) {
        precondition(versions.cluster >= .third, "the log holds only what all members know")
        checkApplyingInvariants()
        guard !body.isEmpty else { return finishMigration() }
        let secret = try KeyValue(request: body)
        guard mvcc.get(secret.key.span)?.facts.mod.rawValue == secret.modRevision else { return }
        do throws(MVCC::Failure) {
            try mvcc.put(key: secret.key.span, value: secret.value.span, options: .ignoreLease)
        } catch {
            throw RequestError(error)
        }
        precondition(mvcc.revision.rawValue > secret.modRevision, "a put creates a revision")
    }

    private mutating func finishMigration() {
        var migration = secretsMigration
        guard migration.isPending,
            nextSecrets({ SecretsMigration.needsEncryption(key: $1, value: $0) ? [] : nil }).isEmpty
        else { return }
        precondition(migration.index <= mvcc.mark.index + 1, "migrations finish in log order")
        precondition(migration.revision <= mvcc.revision, "revisions never fall")
        migration.isPending = false
        migration.index = mvcc.mark.index + 1
        migration.revision = mvcc.revision
        migration.write(to: &mvcc)
        effects.secretsMigrationChanged = true
    }
}

/// The calls for the keys. The store authorizes and audits them; the shell, which has the keys,
/// takes them out of the request and puts them into the response. They are linearizable reads,
/// because a member that is replaying its log may not know yet that authentication is enabled.
extension Store {
    mutating func authorizeSecretsKeys(_ call: Call) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        precondition(call.method < InternalMethod.first, "the call is a client's")
        if call.method != Method.secretsKeysAdd.number {
            try require(.third, for: "encryption of secrets")
        }
        answer(call, SecretsKeysResponse())
    }
}
