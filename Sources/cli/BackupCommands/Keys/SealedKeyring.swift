internal import BackupOperations
internal import Base
internal import ClusterModel
internal import Passwords
internal import Secrets
internal import TLS

/// The secrets keys as a backup carries them: only the private key of a CA opens them.
///
/// Sealing needs only the CA's certificate, which every client has. For each CA, a new key pair
/// agrees on a secret with the CA's public key (ECDH), and its hash is the key for AES-256-SIV. It
/// is stored as JSON: `version`, and `recipients` with a `public_key` and the sealed `keys`.
struct SealedKeyring {
    private let recipients: [JSON]

    private static let label = Array("Martlet secrets keys 1\n".utf8)

    /// Nil if there is no key to seal, or no CA has a P-256 key.
    init?(_ keyring: SecretsKeyring, for authorities: [PublicKey]) {
        guard !keyring.isEmpty else { return nil }
        recipients = authorities.prefix(Limits.recipients).compactMap { authority in
            let own = PrivateKey.make()
            return Self.cipher(own.sharedSecret(with: authority), own.publicKey).map { cipher in
                let sealed = cipher.encrypt(keyring.file, associated: [Self.label])
                return JSON([
                    "public_key": .string(String(decoding: own.publicKey.pem, as: UTF8.self)),
                    "keys": .string(Base64.encode(sealed)),
                ])
            }
        }
        guard !recipients.isEmpty else { return nil }
    }

    init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == 1,
            let recipients = json["recipients"]?.items, recipients.count <= Limits.recipients
        else { return nil }
        self.recipients = recipients
    }

    var encoded: [UInt8] {
        Array(JSON(["version": .integer(1), "recipients": .array(recipients)]).line.utf8)
    }

    /// Nil if it was sealed for none of these.
    func open(with keys: [CAKey]) -> SecretsKeyring? {
        for recipient in recipients {
            for key in keys {
                if let keyring = Self.open(recipient, key.key) { return keyring }
            }
        }
        return nil
    }

    private static func open(_ recipient: JSON, _ key: PrivateKey) -> SecretsKeyring? {
        let pem = Array((recipient["public_key"]?.text ?? "").utf8)
        guard let sender = PublicKey(pem: pem.span),
            let sealed = recipient["keys"]?.text.flatMap(Base64.decode),
            let cipher = cipher(key.sharedSecret(with: sender), sender),
            let file = cipher.decrypt(sealed.span, associated: [label])
        else { return nil }
        return try? SecretsKeyring(file: file)
    }

    /// The 64 digits of the hash are the 64 bytes of the key.
    private static func cipher(_ shared: [UInt8]?, _ sender: PublicKey) -> SecretsKey? {
        shared.flatMap { SecretsKey(bytes: Array(Secret.digest(label + $0 + sender.pem).utf8)) }
    }
}
