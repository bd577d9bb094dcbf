/// Container images as archives, and their blobs as the cluster sends and keeps them.
///
/// - `ImageArchive` reads what `docker save`, `podman save` and skopeo write.
/// - `TarIndex` finds the files of a tar archive, and `TarHeader` reads and writes their headers.
/// - `BlobEncoder` and `BlobDecoder` convert between a blob and its zstd stream.
///
/// Invariants:
/// - Nothing is extracted, so a path in an archive never names a file of this machine.
/// - Each blob of an image that is returned has its digest and its size.
/// - No manifest is rewritten and no layer is compressed in another way, so digests survive.
///
/// Imports: `ReleaseBundle` for SHA-256, `CZstd`, `Wire`, `Base`. Never: files, the store.
package struct ImageFormatError: Error, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// Bytes that can be read at any offset.
package struct ByteSource {
    package let size: UInt64
    private let reader: (_ offset: UInt64, _ count: Int) throws(ImageFormatError) -> [UInt8]

    package init(
        size: UInt64,
        read: @escaping (_ offset: UInt64, _ count: Int) throws(ImageFormatError) -> [UInt8]
    ) {
        (self.size, reader) = (size, read)
    }

    package init(_ bytes: [UInt8]) {
        self.init(size: UInt64(bytes.count)) { Array(bytes[Int($0)..<Int($0) + $1]) }
    }

    /// Returns `limit` bytes, or fewer only at the end.
    package func read(at offset: UInt64, limit: Int) throws(ImageFormatError) -> [UInt8] {
        guard offset < size else { return [] }
        let count = Int(min(UInt64(limit), size - offset))
        let bytes = try reader(offset, count)
        guard bytes.count == count else { throw .init("the file shrank while it was read") }
        return bytes
    }

    func part(_ range: Range<UInt64>) -> ByteSource {
        ByteSource(size: range.upperBound - range.lowerBound) {
            (offset, count) throws(ImageFormatError) in
            try read(at: range.lowerBound + offset, limit: count)
        }
    }
}
