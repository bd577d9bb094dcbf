/// The block before each entry of a tar archive, in the formats of POSIX and GNU.
package struct TarHeader {
    /// What extended headers say about the next entry.
    package struct Overrides {
        var path: String?
        var target: String?
        package var size: UInt64?

        package init() {}

        /// A record is "LENGTH KEY=VALUE\n", and the length counts all of it.
        package mutating func read(_ records: [UInt8]) throws(ImageFormatError) {
            var rest = records[...]
            while !rest.isEmpty {
                let digits = rest.prefix { $0 != UInt8(ascii: " ") }
                guard let length = Int(text(digits)), length > digits.count + 1,
                    length <= rest.count
                else { throw ImageFormatError("an extended header in it is damaged") }
                let record = rest.prefix(length - 1).dropFirst(digits.count + 1)
                let key = record.prefix { $0 != UInt8(ascii: "=") }
                let value = text(record.dropFirst(key.count + 1))
                switch text(key) {
                case "path": path = value
                case "linkpath": target = value
                case "size": size = UInt64(value)
                default: break
                }
                rest = rest.dropFirst(length)
            }
        }
    }

    package let bytes: [UInt8]
    package let size: UInt64

    package static let block = 512
    package static let nameBytes = 100

    /// Nil unless the block has the right checksum.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count == TarHeader.block,
            TarHeader.number(bytes[148..<156]) == TarHeader.checksum(of: bytes),
            let size = TarHeader.number(bytes[124..<136])
        else { return nil }
        (self.bytes, self.size) = (bytes, size)
    }

    /// For an entry that only root can read. The time is in seconds since 1970.
    package init(_ path: String, type: Unicode.Scalar, size: UInt64, time: UInt64) {
        var header = [UInt8](repeating: 0, count: TarHeader.block)
        func set(_ offset: Int, _ text: some Collection<UInt8>) {
            header.replaceSubrange(offset..<(offset + text.count), with: text)
        }
        func set(_ offset: Int, octal number: UInt64, digits: Int) {
            let text = String(number, radix: 8)
            set(offset, (String(repeating: "0", count: digits - text.count) + text + "\0").utf8)
        }
        set(0, path.utf8.prefix(TarHeader.nameBytes))
        set(100, octal: 0o600, digits: 7)
        set(108, octal: 0, digits: 7)
        set(116, octal: 0, digits: 7)
        set(124, octal: size, digits: 11)
        set(136, octal: time, digits: 11)
        set(155, " \(type)".utf8)
        set(257, "ustar\000".utf8)
        set(148, octal: TarHeader.checksum(of: header), digits: 6)
        (bytes, self.size) = (header, size)
    }

    package var type: Unicode.Scalar { Unicode.Scalar(bytes[156]) }
    var target: String { TarHeader.text(bytes[157..<257]) }

    package var path: String {
        let hasPrefix = bytes[257..<263].elementsEqual("ustar\0".utf8)
        return (hasPrefix ? TarHeader.text(bytes[345..<500]) + "/" : "")
            + TarHeader.text(bytes[..<TarHeader.nameBytes])
    }

    /// The bytes that content of this size takes in an archive.
    package static func padded(_ size: UInt64) -> UInt64 {
        (size + UInt64(block) - 1) / UInt64(block) * UInt64(block)
    }

    /// The checksum counts its own field as spaces.
    private static func checksum(of bytes: [UInt8]) -> UInt64 {
        (bytes[..<148] + bytes[156...]).reduce(8 * 0x20) { $0 + UInt64($1) }
    }

    /// It is octal, or big-endian binary after a first byte of 0x80.
    private static func number(_ field: ArraySlice<UInt8>) -> UInt64? {
        guard field.first == 0x80 else {
            let digits = text(field).filter { $0 != " " }
            return digits.isEmpty ? 0 : UInt64(digits, radix: 8)
        }
        let significant = field.dropFirst().drop { $0 == 0 }
        return significant.count < 8 ? significant.reduce(0) { $0 << 8 | UInt64($1) } : nil
    }

    static func text(_ field: some Collection<UInt8>) -> String {
        String(decoding: field.prefix { $0 != 0 }, as: UTF8.self)
    }
}
