/// Encryption of secrets at the edge of a store member, and the keys for it.
///
/// The member that receives a request encrypts the secrets in it before `Store` sees them
/// (`SecretRequests`), and decrypts those in `Store`'s responses (`SecretResponses`). The log, the
/// state, snapshots, backups and flight recordings therefore hold only ciphertext, and `Store`
/// needs no key. Each member keeps its `SecretsKeyring` in a `SecretsKeyFile`, and `KeyExchange`
/// decides what members tell each other about keys. proto/raft.proto has the formats.
///
/// Invariants:
/// - All members converge on the union of their keyrings. A key that two leaders generate at once,
///   or one that an operator adds later, is never lost.
/// - A key leaves a keyring only when a `KeyRotation` has replaced it and no secret uses it.
/// - A member takes keys only from a peer that knows of all its members, so a member that has
///   missed a removal cannot pass a later key to the removed one.
/// - A key is used to encrypt only when it is durable on a majority of the voters.
/// - A value that cannot be decrypted fails the call. It is never returned.
///
/// Imports: `Passwords`, `Disk`, `Wire`, `Base`. Never: sockets, clocks, `Store`.
internal import Base
internal import Glibc

enum Limits {
    /// The keys in one keyring; more are refused.
    static let keys = 256
    /// The size of a key file; a larger one is refused.
    static let fileBytes = 64 << 10
}

extension Span<UInt8> {
    /// Whether `needle`, of at least two bytes, occurs in these bytes.
    ///
    /// It searches for the second byte, because the first of a system key is zero and so is common.
    func includes(_ needle: [UInt8]) -> Bool {
        guard count >= needle.count else { return false }
        return unsafe withUnsafeBytes { bytes in
            var next = unsafe bytes.baseAddress! + 1
            let end = unsafe next + (bytes.count - needle.count + 1)
            while let found = unsafe memchr(next, Int32(needle[1]), end - next) {
                let start = unsafe UnsafeRawPointer(found) - 1
                if unsafe start.load(as: UInt8.self) == needle[0],
                    unsafe memcmp(start, needle, needle.count) == 0
                {
                    return true
                }
                unsafe next = start + 2
            }
            return false
        }
    }
}
