package import Base
internal import CTLS

/// The public half of a key pair.
@safe package final class PublicKey {
    let raw: OpaquePointer

    fileprivate init(sharing raw: OpaquePointer) {
        unsafe EVP_PKEY_up_ref(raw)
        unsafe self.raw = raw
    }

    /// Nil unless the text has an elliptic-curve key with at least 128 bits of security.
    package convenience init?(pem: Bytes) {
        let memory = MemoryBIO(reading: pem)
        defer { ERR_clear_error() }
        guard let found = unsafe PEM_read_bio_PUBKEY(memory.raw, nil, { _, _, _, _ in -1 }, nil)
        else { return nil }
        defer { unsafe EVP_PKEY_free(found) }
        guard unsafe EVP_PKEY_is_a(found, "EC") == 1,
            unsafe EVP_PKEY_get_security_bits(found) >= 128
        else { return nil }
        unsafe self.init(sharing: found)
    }

    deinit { unsafe EVP_PKEY_free(raw) }

    /// The same bytes for the same key.
    package var pem: [UInt8] {
        let memory = MemoryBIO()
        unsafe PEM_write_bio_PUBKEY(memory.raw, raw)
        return memory.content
    }
}

extension PrivateKey {
    package var publicKey: PublicKey { unsafe PublicKey(sharing: raw) }
}

extension Certificate {
    package var publicKey: PublicKey? {
        guard let key = unsafe X509_get0_pubkey(raw) else { return nil }
        return unsafe PublicKey(sharing: key)
    }
}
