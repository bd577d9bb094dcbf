internal import Base
internal import CTLS

/// OpenSSL's SHA-256. Digests are 64 lower-case hexadecimal digits.
@safe package final class SHA256 {
    private let context: OpaquePointer

    package init() {
        unsafe context = EVP_MD_CTX_new()!
        let status = unsafe EVP_DigestInit_ex(context, EVP_sha256(), nil)
        precondition(status == 1, "OpenSSL has SHA-256")
    }

    deinit { unsafe EVP_MD_CTX_free(context) }

    package func update(_ bytes: [UInt8]) { unsafe bytes.withUnsafeBytes { unsafe update($0) } }

    package func update(_ bytes: UnsafeRawBufferPointer) {
        let status = unsafe EVP_DigestUpdate(context, bytes.baseAddress, bytes.count)
        precondition(status == 1, "a digest is not updated after it is finished")
    }

    package func finish() -> String {
        var digest = [UInt8](repeating: 0, count: 32)
        let status = unsafe EVP_DigestFinal_ex(context, &digest, nil)
        precondition(status == 1, "a digest is finished once")
        return Hex.text(digest)
    }

    /// `pause` is called after each slice.
    static func of(_ bytes: [UInt8], pause: () -> Void) -> String {
        let hash = SHA256()
        for start in stride(from: 0, to: bytes.count, by: BundleLimits.hashSlice) {
            unsafe bytes[start...].prefix(BundleLimits.hashSlice).withUnsafeBytes {
                unsafe hash.update($0)
            }
            pause()
        }
        return hash.finish()
    }

    package static func of(_ bytes: [UInt8]) -> String {
        let hash = SHA256()
        hash.update(bytes)
        return hash.finish()
    }
}
