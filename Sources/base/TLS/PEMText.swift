internal import Base

/// Prepares a PEM file for OpenSSL, which skips a block whose first line it does not recognise.
enum PEMText {
    /// The text with LF line ends, and without indentation or byte order marks. A file that was
    /// joined from several can have a mark at the start of any line, or lack the line end between two.
    static func normalize(_ bytes: [UInt8]) -> [UInt8] {
        let text = TextFile.normalizingLineEnds(unmarked(bytes))
            .replacing(Array("----------BEGIN ".utf8), with: Array("-----\n-----BEGIN ".utf8))
            .replacing(Array("-----\u{FEFF}-----".utf8), with: Array("-----\n-----".utf8))
        var normal: [UInt8] = []
        for line in text.split(separator: 0x0A, omittingEmptySubsequences: false) {
            normal += unmarked(Array(line)).drop { $0 == 0x20 || $0 == 0x09 }
            normal.append(0x0A)
        }
        return normal
    }

    private static func unmarked(_ bytes: [UInt8]) -> [UInt8] {
        (try? TextFile.removingByteOrderMark(bytes)) ?? bytes
    }
}
