internal import CTLS
internal import Daemon

/// The size and a digest of a file.
struct FileDigest: Equatable {
    enum Algorithm { case sha256, md5 }

    let size: Int
    let bytes: [UInt8]

    init(_ file: FileDescriptor, _ algorithm: Algorithm = .sha256) throws(FileError) {
        let context = unsafe EVP_MD_CTX_new()
        defer { unsafe EVP_MD_CTX_free(context) }
        let failure = FileError.other("cannot compute the \(algorithm) digest")
        guard
            unsafe EVP_DigestInit_ex(context, algorithm == .md5 ? EVP_md5() : EVP_sha256(), nil)
                == 1
        else { throw failure }
        var size = 0
        let isHashed = try file.readBlocks { block in
            size += block.count
            return unsafe EVP_DigestUpdate(context, block, block.count) == 1
        }
        var (digest, count) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), UInt32(0))
        guard isHashed, unsafe EVP_DigestFinal_ex(context, &digest, &count) == 1 else {
            throw failure
        }
        (self.size, bytes) = (size, Array(digest.prefix(Int(count))))
    }
}
