/// A tar file in the pax format of POSIX, whose files only their owner can read.
package struct TarArchive {
    private var bytes: [UInt8] = []
    /// Seconds since 1970.
    private let time: UInt64

    private static let block = 512
    private static let nameBytes = 100

    package init(time: UInt64) { self.time = time }

    package mutating func add(_ path: String, _ content: [UInt8]) {
        if path.utf8.count > TarArchive.nameBytes {
            append("path", type: "x", TarArchive.record("path=\(path)"))
        }
        append(path, type: "0", content)
    }

    package var finished: [UInt8] { bytes + repeatElement(0, count: 2 * TarArchive.block) }

    /// A record of an extended header starts with its own length.
    private static func record(_ text: String) -> [UInt8] {
        let rest = text.utf8.count + 2
        let digits = String(rest + String(rest).count).count
        return Array("\(rest + digits) \(text)\n".utf8)
    }

    private mutating func append(_ path: String, type: String, _ content: [UInt8]) {
        var header = [UInt8](repeating: 0, count: TarArchive.block)
        func set(_ offset: Int, _ text: some Collection<UInt8>) {
            header.replaceSubrange(offset..<(offset + text.count), with: text)
        }
        func set(_ offset: Int, octal number: UInt64, digits: Int) {
            let text = String(number, radix: 8)
            set(offset, (String(repeating: "0", count: digits - text.count) + text + "\0").utf8)
        }
        set(0, path.utf8.prefix(TarArchive.nameBytes))
        set(100, octal: 0o600, digits: 7)
        set(108, octal: 0, digits: 7)
        set(116, octal: 0, digits: 7)
        set(124, octal: UInt64(content.count), digits: 11)
        set(136, octal: time, digits: 11)
        // The checksum counts its own field as spaces.
        set(148, "        \(type)".utf8)
        set(257, "ustar\000".utf8)
        set(148, octal: header.reduce(0) { $0 + UInt64($1) }, digits: 6)
        bytes += header + content
        bytes += repeatElement(0, count: -content.count & (TarArchive.block - 1))
    }
}
