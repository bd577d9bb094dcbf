import Base
import Testing

struct TextFileTests {
    static let clean = "name = é😀\n\nlast\n"
    static let windows = "name = é😀\r\n\r\nlast\r\n"

    static func utf16(shifts: [UInt16]) -> [UInt8] {
        ("\u{FEFF}" + windows).utf16.flatMap { unit in
            shifts.map { UInt8(truncatingIfNeeded: unit >> $0) }
        }
    }

    static let texts: [String] = [clean, windows, "name = é😀\r\rlast\r", "\u{FEFF}" + windows]
    static let files: [[UInt8]] =
        texts.map { Array($0.utf8) } + [utf16(shifts: [0, 8]), utf16(shifts: [8, 0])]

    @Test(arguments: files)
    func readsLikeACleanFile(bytes: [UInt8]) throws {
        #expect(try TextFile.decode(bytes) == Array(Self.clean.utf8))
    }

    @Test func namesTheCauseAndTheLine() {
        #expect(throws: TextFile.Fault.notUTF8(line: 2, byte: 0xE9)) {
            try TextFile.decode(Array("é\r\ncaf".utf8) + [0xE9, 0x0A])
        }
        #expect(throws: TextFile.Fault.nulByte(line: 1)) { try TextFile.decode([0x61, 0]) }
        #expect(throws: TextFile.Fault.invalidUTF16) { try TextFile.decode([0xFF, 0xFE, 0x61]) }
        #expect(throws: TextFile.Fault.invalidUTF16) { try TextFile.decode([0xFF, 0xFE, 0, 0xD8]) }
        #expect(throws: TextFile.Fault.utf32) { try TextFile.decode([0xFF, 0xFE, 0, 0]) }
    }

    @Test func removingTheMarkKeepsOtherBytes() throws {
        let bytes = try TextFile.removingByteOrderMark([0xEF, 0xBB, 0xBF, 0x0D, 0x0A, 0xE9])
        #expect(bytes == [0x0D, 0x0A, 0xE9])
    }
}
