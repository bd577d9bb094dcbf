internal import Base
internal import CTLS

/// An Ed25519 public key that releases are signed with.
package struct ReleaseKey: Equatable, Sendable {
    static let size = 32
    static let signatureSize = 64
    /// What precedes the key in its DER form (RFC 8410).
    private static let derPrefix: [UInt8] = [48, 42, 48, 5, 6, 3, 43, 101, 112, 3, 33, 0]

    let raw: [UInt8]

    init(raw: [UInt8]) {
        precondition(raw.count == Self.size, "an Ed25519 key has 32 bytes")
        self.raw = raw
    }

    /// Nil unless `pem` holds an Ed25519 public key.
    package init?(pem: [UInt8]) {
        let parsed = unsafe KeyHandle(pem: pem) { unsafe PEM_read_bio_PUBKEY($0, nil, nil, nil) }
        guard let parsed else { return nil }
        self = parsed.publicKey
    }

    package var pem: [UInt8] {
        let text = Base64.encode(Self.derPrefix + raw)
        return Array("-----BEGIN PUBLIC KEY-----\n\(text)\n-----END PUBLIC KEY-----\n".utf8)
    }

    /// As `openssl pkey -pubin -outform DER | sha256sum` prints it.
    package var digest: String { SHA256.of(Self.derPrefix + raw) }
    package var fingerprint: String { String(digest.prefix(16)) }

    func verifies(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        defer { ERR_clear_error() }
        guard let key = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, raw, raw.count)
        else { return false }
        defer { unsafe EVP_PKEY_free(key) }
        let context = unsafe EVP_MD_CTX_new()
        defer { unsafe EVP_MD_CTX_free(context) }
        return unsafe EVP_DigestVerifyInit(context, nil, nil, nil, key) == 1
            && EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    }
}

/// An Ed25519 private key.
package struct SigningKey {
    private let key: KeyHandle

    /// Nil unless `pem` holds an Ed25519 private key without a password.
    package init?(pem: [UInt8]) {
        let parsed = unsafe KeyHandle(pem: pem) {
            unsafe PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil)
        }
        guard let parsed else { return nil }
        key = parsed
    }

    /// The same secret gives the same key.
    package init(derivedFrom secret: [UInt8]) {
        let digits = Array(SHA256.of(secret).utf8)
        key = KeyHandle(
            seed: stride(from: 0, to: digits.count, by: 2).map {
                Hex.value(digits[$0])! << 4 | Hex.value(digits[$0 + 1])!
            })
    }

    package var publicKey: ReleaseKey { key.publicKey }

    func sign(_ message: [UInt8]) -> [UInt8] {
        let context = unsafe EVP_MD_CTX_new()
        defer { unsafe EVP_MD_CTX_free(context) }
        var signature = [UInt8](repeating: 0, count: ReleaseKey.signatureSize)
        var size = signature.count
        let isSigned =
            unsafe EVP_DigestSignInit(context, nil, nil, nil, key.raw) == 1
            && EVP_DigestSign(context, &signature, &size, message, message.count) == 1
        precondition(isSigned, "a private Ed25519 key signs any message")
        return signature
    }
}

/// Owns an Ed25519 key of OpenSSL.
@safe private final class KeyHandle {
    let raw: OpaquePointer

    init?(pem: [UInt8], parse: (OpaquePointer?) -> OpaquePointer?) {
        let input = unsafe BIO_new(BIO_s_mem())
        defer {
            unsafe BIO_free(input)
            ERR_clear_error()
        }
        unsafe BIO_write(input, pem, Int32(clamping: pem.count))
        guard let key = unsafe parse(input) else { return nil }
        guard unsafe EVP_PKEY_get_id(key) == EVP_PKEY_ED25519 else {
            unsafe EVP_PKEY_free(key)
            return nil
        }
        unsafe raw = key
    }

    init(seed: [UInt8]) {
        unsafe raw = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count)
    }

    deinit { unsafe EVP_PKEY_free(raw) }

    var publicKey: ReleaseKey {
        var bytes = [UInt8](repeating: 0, count: ReleaseKey.size)
        var size = bytes.count
        let status = unsafe EVP_PKEY_get_raw_public_key(raw, &bytes, &size)
        precondition(status == 1, "an Ed25519 key has a public part")
        return ReleaseKey(raw: bytes)
    }
}
