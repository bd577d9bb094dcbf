internal import Base
internal import CZstd
internal import ReleaseBundle

/// Compresses a blob, part by part.
@safe package final class BlobEncoder {
    private let context: OpaquePointer

    package init() { unsafe context = ZSTD_createCCtx()! }

    deinit { unsafe ZSTD_freeCCtx(context) }

    /// Returns the stream up to the end of `content`.
    package func encode(_ content: [UInt8], isLast: Bool) -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: ZSTD_compressBound(content.count) + 1_024)
        let count = unsafe content.withUnsafeBytes { content in
            unsafe buffer.withUnsafeMutableBytes { buffer in
                var input = unsafe ZSTD_inBuffer(
                    src: content.baseAddress, size: content.count, pos: 0)
                var output = unsafe ZSTD_outBuffer(
                    dst: buffer.baseAddress, size: buffer.count, pos: 0)
                let left = unsafe ZSTD_compressStream2(
                    context, &output, &input, isLast ? ZSTD_e_end : ZSTD_e_flush)
                precondition(left == 0, "compression into the bound fails only without memory")
                return unsafe output.pos
            }
        }
        return Array(buffer[..<count])
    }
}

/// Decompresses a blob's stream, and verifies it.
@safe package final class BlobDecoder {
    private let context: OpaquePointer
    private let sha256: [UInt8]
    private let limit: UInt64
    private let hash = SHA256()
    private var (received, produced) = (UInt64(0), UInt64(0))
    private var isAtFrameEnd = false
    private var buffer = [UInt8](repeating: 0, count: Limits.block)

    /// `limit` is the size that the blob may have at most.
    package init(sha256: [UInt8], limit: UInt64) {
        (self.sha256, self.limit) = (sha256, limit)
        unsafe context = ZSTD_createDCtx()!
        unsafe ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, Limits.windowLog)
    }

    deinit { unsafe ZSTD_freeDCtx(context) }

    /// Passes the content of the next part to `output`. Returns false if the stream is damaged.
    package func decode<Failure>(_ part: [UInt8], output: ([UInt8]) throws(Failure) -> Void)
        throws(Failure) -> Bool
    {
        received += UInt64(part.count)
        var (position, isFull) = (0, false)
        while position < part.count || (isFull && !isAtFrameEnd) {
            guard let content = step(part, &position) else { return false }
            produced += UInt64(content.count)
            guard produced <= limit else { return false }
            hash.update(content)
            try output(content)
            isFull = content.count == buffer.count
        }
        // A stream can be padded without end, so its own size is bounded too.
        return received <= produced + produced / 64 + UInt64(Limits.block)
    }

    private func step(_ part: [UInt8], _ position: inout Int) -> [UInt8]? {
        let (context, start) = unsafe (context, position)
        let (status, read, written) = unsafe part.withUnsafeBytes { part in
            unsafe buffer.withUnsafeMutableBytes { buffer -> (Int, Int, Int) in
                var input = unsafe ZSTD_inBuffer(
                    src: part.baseAddress, size: part.count, pos: start)
                var output = unsafe ZSTD_outBuffer(
                    dst: buffer.baseAddress, size: buffer.count, pos: 0)
                let status = unsafe ZSTD_decompressStream(context, &output, &input)
                return unsafe (status, input.pos, output.pos)
            }
        }
        guard ZSTD_isError(status) == 0 else { return nil }
        (position, isAtFrameEnd) = (read, status == 0)
        return Array(buffer[..<written])
    }

    /// Whether the stream was complete, and its content has the digest. It is called once.
    package func finish() -> Bool { isAtFrameEnd && hash.finish() == Hex.text(sha256) }
}
