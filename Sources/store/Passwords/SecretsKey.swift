package import Base
internal import CTLS

/// A key for AES-256-SIV (RFC 5297), with which members encrypt secrets.
///
/// SIV needs no nonce: equal inputs give equal ciphertexts, and reveal nothing else. Members can
/// therefore encrypt their copies of old revisions independently and still agree.
package struct SecretsKey: Equatable, Sendable {
    package static let byteCount = 64

    package let bytes: [UInt8]
    /// The first 8 bytes of the key's SHA-256, little endian.
    package let id: UInt64

    /// Nil if the length is wrong.
    package init?(bytes: [UInt8]) {
        guard bytes.count == SecretsKey.byteCount else { return nil }
        var digest = [UInt8](repeating: 0, count: Limits.hash)
        let status = unsafe EVP_Digest(bytes, bytes.count, &digest, nil, EVP_sha256(), nil)
        precondition(status == 1, "libcrypto has SHA-256")
        self.bytes = bytes
        id = digest.span.little(at: 0)
    }

    /// Nil if the system has no random numbers.
    package static func random() -> SecretsKey? {
        Crypto.random(byteCount).flatMap { SecretsKey(bytes: $0) }
    }

    /// The 16-byte SIV, followed by the ciphertext. `plain` must not be empty.
    package func encrypt(_ plain: [UInt8], associated: [[UInt8]]) -> [UInt8] {
        precondition(!plain.isEmpty, "libcrypto's SIV needs a plain text")
        var siv = [UInt8](repeating: 0, count: Limits.tag)
        guard let ciphertext = run(plain, associated, siv: &siv, encrypts: true) else {
            preconditionFailure("libcrypto has AES-256-SIV, and memory for it")
        }
        return siv + ciphertext
    }

    /// Nil if the key, the associated data or any byte differs from those of `encrypt`.
    package func decrypt(_ encrypted: Bytes, associated: [[UInt8]]) -> [UInt8]? {
        guard encrypted.count > Limits.tag else { return nil }
        var siv = encrypted.extracting(first: Limits.tag).array
        let ciphertext = encrypted.extracting(Limits.tag...).array
        return run(ciphertext, associated, siv: &siv, encrypts: false)
    }

    private func run(
        _ input: [UInt8], _ associated: [[UInt8]], siv: inout [UInt8], encrypts: Bool
    ) -> [UInt8]? {
        let cipher = unsafe EVP_CIPHER_fetch(nil, "AES-256-SIV", nil)
        let context = unsafe EVP_CIPHER_CTX_new()
        defer {
            unsafe EVP_CIPHER_CTX_free(context)
            unsafe EVP_CIPHER_free(cipher)
            // A stale error would be taken for one of the thread's next TLS call.
            ERR_clear_error()
        }
        var output = [UInt8](repeating: 0, count: input.count)
        var length: Int32 = 0
        func exchangeSIV(_ control: Int32) -> Bool {
            unsafe EVP_CIPHER_CTX_ctrl(context, control, Int32(Limits.tag), &siv) == 1
        }
        guard unsafe EVP_CipherInit_ex(context, cipher, nil, bytes, nil, encrypts ? 1 : 0) == 1,
            encrypts || exchangeSIV(EVP_CTRL_AEAD_SET_TAG),
            associated.allSatisfy({
                unsafe EVP_CipherUpdate(context, nil, &length, $0, Int32($0.count)) == 1
            }),
            unsafe EVP_CipherUpdate(context, &output, &length, input, Int32(input.count)) == 1,
            unsafe EVP_CipherFinal_ex(context, &output, &length) == 1,
            !encrypts || exchangeSIV(EVP_CTRL_AEAD_GET_TAG)
        else { return nil }
        return output
    }
}
