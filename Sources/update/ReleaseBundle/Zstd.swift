internal import CZstd

/// libzstd, for one segment at a time.
enum Zstd {
    static func compress(_ content: [UInt8], level: Int) -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: ZSTD_compressBound(content.count))
        let size = unsafe ZSTD_compress(&buffer, buffer.count, content, content.count, Int32(level))
        precondition(
            ZSTD_isError(size) == 0, "compression into the bound fails only without memory")
        return Array(buffer[..<size])
    }

    /// Nil unless `stored` decompresses to exactly `size` bytes.
    static func decompress(_ stored: [UInt8], size: Int) -> [UInt8]? {
        let content = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            let result = unsafe ZSTD_decompress(buffer.baseAddress, size, stored, stored.count)
            count = ZSTD_isError(result) == 0 ? result : 0
        }
        return content.count == size ? content : nil
    }
}
