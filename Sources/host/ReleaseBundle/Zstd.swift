internal import CZstd

/// libzstd, for one segment at a time. A `prefix` is content that both sides already have.
enum Zstd {
    static func compress(_ content: [UInt8], level: Int, prefix: [UInt8] = []) -> [UInt8] {
        let context = unsafe ZSTD_createCCtx()
        defer { unsafe ZSTD_freeCCtx(context) }
        unsafe ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, Int32(level))
        if !prefix.isEmpty {
            // The window must reach the start of the prefix, whatever the level.
            let windowLog = Int.bitWidth - (prefix.count + content.count).leadingZeroBitCount
            unsafe ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, Int32(max(10, windowLog)))
            unsafe ZSTD_CCtx_setParameter(context, ZSTD_c_enableLongDistanceMatching, 1)
        }
        var buffer = [UInt8](repeating: 0, count: ZSTD_compressBound(content.count))
        let size = unsafe prefix.withUnsafeBytes { prefix in
            unsafe ZSTD_CCtx_refPrefix(context, prefix.baseAddress, prefix.count)
            return unsafe ZSTD_compress2(context, &buffer, buffer.count, content, content.count)
        }
        precondition(
            ZSTD_isError(size) == 0, "compression into the bound fails only without memory")
        return Array(buffer[..<size])
    }

    /// Nil unless `stored` decompresses to exactly `size` bytes.
    static func decompress(_ stored: [UInt8], size: Int, prefix: [UInt8] = []) -> [UInt8]? {
        let context = unsafe ZSTD_createDCtx()
        defer { unsafe ZSTD_freeDCtx(context) }
        let content = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            let result = unsafe prefix.withUnsafeBytes { prefix in
                unsafe ZSTD_DCtx_refPrefix(context, prefix.baseAddress, prefix.count)
                return unsafe ZSTD_decompressDCtx(
                    context, buffer.baseAddress, size, stored, stored.count)
            }
            count = ZSTD_isError(result) == 0 ? result : 0
        }
        return content.count == size ? content : nil
    }
}
