import Base
import EventLoop
import MVCC
import Passwords
import Raft
import Secrets
import Store
import Wire

/// This member's part in a rotation of the secrets key: as the leader it encrypts the secrets again,
/// and in any role it drops the keys that `KeyRetirement` releases.
final class SecretsKeyRotation {
    private unowned let shell: Shell
    private let keys: SecretsKeySharing
    private var retirement = KeyRetirement()

    /// The secrets that a status names.
    private static let namedSecrets = 3

    init(_ shell: Shell, keys: SecretsKeySharing) {
        self.shell = shell
        self.keys = keys
    }

    /// Returns whether there is more to do.
    func advance() -> Bool {
        let summary = shell.store.secretsSummary
        keys.rotation = KeyRotation(decoding: summary.rotation)
        guard let rotation = keys.rotation, keys.keyring[rotation.active] != nil else {
            return false
        }
        let active = keys.durableKey(rotation.active)
        let isPending = !pending(in: summary).isEmpty
        if isPending, let active { encryptAgain(with: active) }
        let obsolete = rotation.obsolete(inUse: summary.keyIDs).filter { keys.keyring[$0] != nil }
        keys.drop(
            retirement.observe(
                obsolete: obsolete, isCurrent: active != nil && shell.store.leader != nil,
                at: shell.loop.now))
        return isPending || !obsolete.isEmpty
    }

    var status: SecretsKeysStatusResponse {
        let summary = shell.store.secretsSummary
        let pending = pending(in: summary)
        var status = SecretsKeysStatusResponse(
            members: keys.holdings, rotation: summary.rotation,
            rotationRevision: summary.rotationRevision.rawValue)
        status.secrets = UInt32(clamping: summary.keyIDs.count)
        status.pending = UInt32(clamping: pending.count)
        status.pendingNames = pending.prefix(SecretsKeyRotation.namedSecrets).map {
            Array($0.dropFirst(SystemKeys.secrets.count))
        }
        status.unreadable = UInt32(clamping: summary.keyIDs.count { keys.keyring[$0] == nil })
        status.revision = shell.store.revision.rawValue
        return status
    }

    /// The secrets that this member can decrypt, but not with the active key.
    private func pending(in summary: SecretsSummary) -> [[UInt8]] {
        guard let active = KeyRotation(decoding: summary.rotation)?.active else { return [] }
        return zip(summary.names, summary.keyIDs)
            .filter { $1 != active && keys.keyring[$1] != nil }.map(\.0)
    }

    private func encryptAgain(with active: SecretsKey) {
        let keyring = keys.keyring
        shell.store.migrateSecrets(
            at: shell.loop.now, { active.encrypt($0, of: $1) },
            reencrypting: { keyring.reencrypt($0, of: $1, with: active) })
    }
}
