internal import BackupOperations
internal import CommandBase
internal import Disk
internal import Salvage
internal import Secrets

/// What opens one backup file, and the secrets keys in it.
struct BackupAccess {
    /// Nil if the file is not encrypted.
    private(set) var key: BackupKey?
    /// The CA key that `key` follows from.
    private(set) var caKey: CAKey?
    /// Whether the file carries secrets keys, opened or not.
    private(set) var carriesKeys = false
    /// Empty unless a CA key has opened them.
    private(set) var secretsKeys = SecretsKeyring()

    /// For `store verify` and `store restore`: the key in `keyFile`, or else a CA key at hand.
    init(_ path: String, decrypt keyFile: String?, _ session: CommandContext) throws(CommandError) {
        let given = try KeyFile.read(keyFile)
        guard let access = try BackupAccess(path, given, CAKey.atHand(session)) else {
            throw .failed(
                "cannot use backup '\(path)': \(SealFault.needsKey). For a scheduled backup, pass "
                    + "--config DIR/config with the directory of this cluster's 'martlet cluster init'"
            )
        }
        self = access
    }

    /// Nil if the file is encrypted, no key is given, and none of `caKeys` opens it.
    init?(_ path: String, _ given: BackupKey?, _ caKeys: [CAKey]) throws(CommandError) {
        key = given
        if given == nil, BackupAccess.fault(opening: path, with: nil) == .needsKey {
            guard
                let (caKey, key) = caKeys.lazy.map({ ($0, $0.backupKey) })
                    .first(where: { BackupAccess.fault(opening: path, with: $1) != .otherKey })
            else { return nil }
            (self.caKey, self.key) = (caKey, key)
        }
        let key = key
        let preamble = try attempt { () throws(Salvage.Failure) in
            try BackupContents.preamble(of: path, key: key)
        }
        guard let sealed = preamble.flatMap(SealedKeyring.init(decoding:)) else { return }
        carriesKeys = true
        secretsKeys = sealed.open(with: caKeys) ?? SecretsKeyring()
    }

    private static func fault(opening path: String, with key: BackupKey?) -> SealFault? {
        do throws(ArchiveReader.Failure) { _ = try ArchiveReader(path, key: key) } catch {
            if case .sealed(_, let fault) = error { return fault }
        }
        return nil
    }

    /// Reads the whole file.
    func verify(_ path: String) throws(CommandError) -> BackupCheck {
        try attempt { () throws(Salvage.Failure) in try BackupCheck(path, key: key) }
    }

    /// The keys that a restore installs: those in the file and `others`.
    func secretsKeys(adding others: SecretsKeyring) throws(CommandError) -> SecretsKeyring {
        do throws(SecretsKeyring.Fault) { return try secretsKeys.adding(others) } catch {
            throw .failed("cannot add the secrets key: \(error)")
        }
    }
}
