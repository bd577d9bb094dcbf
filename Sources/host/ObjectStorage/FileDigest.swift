internal import Base
internal import CTLS
internal import Daemon

/// The size and the SHA-256 of a file.
struct FileDigest: Equatable {
    let size: Int
    /// In hexadecimal.
    let sha256: String

    /// Leaves the file at its start.
    init(_ file: FileDescriptor) throws(FileError) {
        let context = unsafe EVP_MD_CTX_new()
        defer { unsafe EVP_MD_CTX_free(context) }
        let status = unsafe EVP_DigestInit_ex(context, EVP_sha256(), nil)
        precondition(status == 1, "libcrypto has SHA-256")
        var size = 0
        let isHashed = try file.readBlocks { block in
            size += block.count
            return unsafe EVP_DigestUpdate(context, block, block.count) == 1
        }
        var digest = [UInt8](repeating: 0, count: 32)
        guard isHashed, unsafe EVP_DigestFinal_ex(context, &digest, nil) == 1 else {
            throw .other("cannot compute the SHA-256")
        }
        try file.rewind()
        (self.size, sha256) = (size, Hex.text(digest))
    }
}
