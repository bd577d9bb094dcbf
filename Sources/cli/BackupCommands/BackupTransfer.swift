internal import Client
internal import CommandBase
internal import Salvage
internal import Secrets
internal import TLS
internal import Wire

/// Streams a backup from the store into a `BackupSink`, with the secrets keys sealed before it.
struct BackupTransfer {
    let request: BackupRequest
    let policy: CallPolicy
    /// The CAs to seal the secrets keys for.
    let authorities: [PublicKey]
    let session: CommandContext

    /// Completes the file, and returns whether it carries the secrets keys.
    func run(into sink: BackupSink, as file: String) throws(CommandError) -> Bool {
        var keys = secretsKeys()
        for _ in 0..<Limits.backupAttempts {
            let sealed = SealedKeyring(keys, for: authorities)
            sink.preamble = sealed.map { BackupContents.block(ofPreamble: $0.encoded) } ?? []
            try receive(into: sink, as: file)
            // A rotation may have encrypted secrets with a key that is newer than the preamble.
            let later = sealed == nil ? keys : secretsKeys()
            if later.ids.allSatisfy(keys.ids.contains) {
                try sink.finish()
                return sealed != nil
            }
            keys = later
        }
        throw .failed("cannot back up to '\(file)': the secrets key keeps changing. Try again")
    }

    /// None without the role 'root' or a quorum, or before cluster version 0.3.
    private func secretsKeys() -> SecretsKeyring {
        guard !authorities.isEmpty else { return SecretsKeyring() }
        let policy =
            request.serializable ? CallPolicy(timeout: Limits.keysTimeout) : session.retryPolicy
        let answer: SecretsKeysResponse? = try? session.call("get the secrets key") {
            $0.secretsKeys(policy, then: $1)
        }
        return (try? SecretsKeyring(rawKeys: answer?.keys ?? [])) ?? SecretsKeyring()
    }

    private func receive(into sink: BackupSink, as file: String) throws(CommandError) {
        if let words = sink.broken { throw .failed(words) }
        do throws(CommandError) {
            let _: BackupResponse = try session.call("back up to '\(file)'") { client, then in
                sink.then = then
                sink.backup = client.backup(request, policy, onPart: sink.add, then: then)
            }
        } catch {
            throw sink.broken.map { .failed($0) } ?? error
        }
        if let words = sink.broken { throw .failed(words) }
    }
}
