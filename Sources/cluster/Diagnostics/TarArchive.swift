internal import ImageFormat

/// A tar file in the pax format of POSIX, whose files only their owner can read.
package struct TarArchive {
    private var bytes: [UInt8] = []
    /// Seconds since 1970.
    private let time: UInt64

    package init(time: UInt64) { self.time = time }

    package mutating func add(_ path: String, _ content: [UInt8]) {
        if path.utf8.count > TarHeader.nameBytes {
            append("path", type: "x", TarArchive.record("path=\(path)"))
        }
        append(path, type: "0", content)
    }

    package var finished: [UInt8] { bytes + repeatElement(0, count: 2 * TarHeader.block) }

    /// A record of an extended header starts with its own length.
    private static func record(_ text: String) -> [UInt8] {
        let rest = text.utf8.count + 2
        let digits = String(rest + String(rest).count).count
        return Array("\(rest + digits) \(text)\n".utf8)
    }

    private mutating func append(_ path: String, type: Unicode.Scalar, _ content: [UInt8]) {
        bytes +=
            TarHeader(path, type: type, size: UInt64(content.count), time: time).bytes + content
        bytes += repeatElement(0, count: -content.count & (TarHeader.block - 1))
    }
}
