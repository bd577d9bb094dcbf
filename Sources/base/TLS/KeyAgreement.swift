internal import CTLS

extension PrivateKey {
    /// The ECDH secret that this key shares with the owner of `peer`; nil unless both are on one
    /// curve. It is not uniform, so hash it before it is used as a key.
    package func sharedSecret(with peer: PublicKey) -> [UInt8]? {
        let context = unsafe EVP_PKEY_CTX_new(raw, nil)
        defer {
            unsafe EVP_PKEY_CTX_free(context)
            ERR_clear_error()
        }
        var count = 0
        guard unsafe EVP_PKEY_derive_init(context) == 1,
            unsafe EVP_PKEY_derive_set_peer(context, peer.raw) == 1,
            unsafe EVP_PKEY_derive(context, nil, &count) == 1
        else { return nil }
        var secret = [UInt8](repeating: 0, count: count)
        guard unsafe EVP_PKEY_derive(context, &secret, &count) == 1 else { return nil }
        return Array(secret.prefix(count))
    }
}
