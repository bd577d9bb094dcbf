internal import Base

/// Reads the text files that users write; see `TextFile`.
extension Descriptor {
    /// The file as UTF-8, without a byte order mark and with LF line ends.
    package static func readText(path: String) throws(CommandError) -> [UInt8] {
        let bytes = try readAll(path: path)
        do {
            return try TextFile.decode(bytes)
        } catch {
            throw .failed("cannot read '\(path)': \(error)")
        }
    }

    /// The first line of a file, which need not be valid UTF-8.
    package static func readFirstLine(path: String) throws(CommandError) -> [UInt8] {
        let bytes =
            path == "-" ? try readAll(from: 0, name: "standard input") : try readAll(path: path)
        do {
            let text = TextFile.normalizingLineEnds(try TextFile.removingByteOrderMark(bytes))
            return Array(text.prefix { $0 != 0x0A })
        } catch {
            throw .failed("cannot read '\(path)': \(error)")
        }
    }
}
