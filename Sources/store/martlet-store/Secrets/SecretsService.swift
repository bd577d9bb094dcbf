import Base
import EventLoop
import Passwords
import Raft
import Secrets
import Store

/// The member's part in the encryption of secrets; see the library `Secrets`.
///
/// Its timer runs only while something is unfinished: after a start, a change of the cluster, a
/// migration or a rotation.
final class SecretsService {
    let keys: SecretsKeySharing
    let calls: SecretCalls
    let purge: PlainSecretsPurge
    let rotation: SecretsKeyRotation
    private unowned let shell: Shell
    private var timer: Timer?

    private static let retryInterval = Instant.Span.milliseconds(200)

    init(_ shell: Shell, file: SecretsKeyFile) {
        self.shell = shell
        keys = SecretsKeySharing(shell, file: file)
        calls = SecretCalls(shell, keys: keys)
        purge = PlainSecretsPurge(shell)
        rotation = SecretsKeyRotation(shell, keys: keys)
        timer = Timer(on: shell.loop) { [weak self] _ in self?.advance() }
        wake()
    }

    /// Looks for work in the next turn.
    func wake() { timer?.start(at: shell.loop.now) }

    private func advance() {
        let waits = [
            keys.advance(), rotation.advance(), calls.advance(), migrate(),
            purge.advance(keys.activeKey),
        ]
        if waits.contains(true) { timer?.start(after: SecretsService.retryInterval) }
    }

    /// Returns whether there is more to do.
    private func migrate() -> Bool {
        guard shell.store.role == .leader, shell.store.secretsMigration.isPending else {
            return false
        }
        if let key = keys.activeKey {
            shell.store.migrateSecrets(at: shell.loop.now) { key.encrypt($0, of: $1) }
        }
        return true
    }
}
