internal import CZstd

/// libzstd, for one segment at a time. A `prefix` is content that both sides already have.
package enum Zstd {
    package static func compress(_ content: [UInt8], level: Int, prefix: [UInt8] = []) -> [UInt8] {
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

    /// Nil unless `stored` decompresses to exactly `size` bytes. `pause` is called after each slice.
    package static func decompress(
        _ stored: [UInt8], size: Int, prefix: [UInt8] = [], pause: () -> Void = {}
    ) -> [UInt8]? {
        let context = unsafe ZSTD_createDCtx()
        defer { unsafe ZSTD_freeDCtx(context) }
        // This is ZSTD_d_stableOutBuffer. Without it, libzstd keeps a second copy of the content.
        unsafe ZSTD_DCtx_setParameter(context, ZSTD_d_experimentalParam2, 1)
        let content = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            var output = unsafe ZSTD_outBuffer(dst: buffer.baseAddress, size: size, pos: 0)
            let isWhole = unsafe prefix.withUnsafeBytes { prefix in
                unsafe ZSTD_DCtx_refPrefix(context, prefix.baseAddress, prefix.count)
                return unsafe stream(stored, through: context, into: &output, pause)
            }
            count = isWhole ? unsafe output.pos : 0
        }
        return content.count == size ? content : nil
    }

    /// Whether `stored` ends with the end of a frame. libzstd fails if it makes no progress.
    private static func stream(
        _ stored: [UInt8], through context: OpaquePointer?, into output: inout ZSTD_outBuffer,
        _ pause: () -> Void
    ) -> Bool {
        unsafe stored.withUnsafeBytes { stored in
            var input = unsafe ZSTD_inBuffer(src: stored.baseAddress, size: 0, pos: 0)
            while true {
                unsafe input.size = min(stored.count, input.pos + BundleLimits.frameSlice)
                let missing = unsafe ZSTD_decompressStream(context, &output, &input)
                guard ZSTD_isError(missing) == 0 else { return false }
                pause()
                if unsafe input.pos == stored.count { return missing == 0 }
            }
        }
    }
}
