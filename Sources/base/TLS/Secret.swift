internal import Base
internal import CTLS

/// Shared secrets, such as join tokens.
package enum Secret {
    /// `count` bytes from OpenSSL's generator for private values.
    package static func random(count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let status = unsafe RAND_priv_bytes(&bytes, Int32(count))
        precondition(status == 1, "OpenSSL has no random bytes")
        return bytes
    }

    /// The SHA-256 of a random secret, in hexadecimal, which can be stored in its place.
    package static func digest(_ secret: [UInt8]) -> String {
        var digest = [UInt8](repeating: 0, count: 32)
        unsafe EVP_Digest(secret, secret.count, &digest, nil, EVP_sha256(), nil)
        return Hex.text(digest)
    }

    /// Takes the same time wherever the first difference is.
    package static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        guard left.count == right.count else { return false }
        return unsafe CRYPTO_memcmp(left, right, left.count) == 0
    }
}
