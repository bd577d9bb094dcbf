/// The limits of an image archive; docs/reference/images.md lists them.
enum Limits {
    static let entries = 100_000
    /// Bytes of a path, and of an extended header.
    static let path = 1_024
    static let extendedHeader: UInt64 = 64 << 10
    /// Links that are followed for one path.
    static let links = 8
    /// Bytes of one manifest or config, and of all that are read.
    static let document: UInt64 = 4 << 20
    static let documents: UInt64 = 64 << 20
    /// Images in an archive, platforms of an image, and layers of a platform.
    static let images = 100
    static let platforms = 16
    static let layers = 256
    /// Bytes that are hashed or decompressed at a time.
    static let block = 256 << 10
    /// A decoder keeps at most 2 to this power bytes of earlier content.
    static let windowLog: Int32 = 23
}
