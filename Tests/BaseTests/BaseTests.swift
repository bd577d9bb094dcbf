import Base
import Testing

@Suite struct ChecksumTests {
    @Test(
        arguments: [("", 0), ("123456789", 0xE306_9283), ("a", 0xC1D0_4330)] as [(String, UInt32)])
    func knownValues(text: String, expected: UInt32) {
        #expect(CRC32C.of(Array(text.utf8)) == expected)
    }

    @Test func goesOnFromASeed() {
        let whole = Array("left and right".utf8)
        let left = CRC32C.of(Array(whole[..<5]))
        #expect(CRC32C.of(Array(whole[5...]), seed: left) == CRC32C.of(whole))
        #expect(
            CRC32C.of(whole.span.extracting(..<5), whole.span.extracting(5...)) == CRC32C.of(whole))
    }

    /// However long a piece is, and wherever it begins.
    @Test func sumsOfAllLengths() {
        var generator = SeededGenerator(seed: 3, name: "CRC32C")
        let bytes = (0..<8_000).map { _ in UInt8(generator.below(256)) }
        for length in Array(0..<450) + [3_071, 3_072, 3_263, 3_264, 6_150, 7_990] {
            let start = Int(generator.below(9))
            let piece = Array(bytes[start..<(start + length)])
            var sum = UInt32.max
            for byte in piece {
                sum ^= UInt32(byte)
                for _ in 0..<8 { sum = sum >> 1 ^ (sum & 1 == 1 ? 0x82F6_3B78 : 0) }
            }
            #expect(CRC32C.of(piece) == ~sum, "\(length)")
        }
    }

    /// Hashes stand on disks, and members compare theirs.
    @Test func hashesOfEveryLengthStayWhatTheyAre() {
        let bytes = [UInt8](200..<250)
        let hash = bytes.indices.reduce(0) { Hash64.of(Array(bytes[..<$1]), seed: $0) }
        #expect(hash == 6_347_988_006_914_691_124)
    }

    @Test func hashTellsLengthsApart() {
        #expect(Hash64.of([0]) != Hash64.of([0, 0]))
        #expect(Hash64.of([]) != Hash64.of([0]))
    }
}

@Suite struct ChanceTests {
    @Test func sameSeedAndNameRepeat() {
        var first = SeededGenerator(seed: 7, name: "network")
        var second = SeededGenerator(seed: 7, name: "network")
        #expect((0..<100).map { _ in first.next() } == (0..<100).map { _ in second.next() })
    }

    @Test func namesAreApart() {
        var first = SeededGenerator(seed: 7, name: "network")
        var second = SeededGenerator(seed: 7, name: "disk")
        #expect(first.next() != second.next())
    }

    @Test func belowStaysBelow() {
        var generator = SeededGenerator(seed: 1, name: "below")
        #expect((0..<1000).allSatisfy { _ in generator.below(3) < 3 })
    }
}

@Suite struct InstantTests {
    @Test func neverIsTheEnd() {
        #expect(Instant.never + .seconds(1) == .never)
        #expect(Instant.zero.since(.never) == .milliseconds(0))
    }
}

@Suite struct BytesTests {
    @Test func littleEndian() {
        var bytes: [UInt8] = [9]
        bytes.append(little: UInt32(0x0403_0201))
        #expect(bytes == [9, 1, 2, 3, 4])
        #expect(bytes.span.little(UInt32.self, at: 1) == 0x0403_0201)
    }

    @Test(
        arguments: [([], [], 0), ([1], [], 1), ([1, 2], [1, 3], -1), ([255], [1, 2], 1)]
            as [([UInt8], [UInt8], Int)])
    func order(left: [UInt8], right: [UInt8], expected: Int) {
        #expect(left.span.compared(to: right.span).signum() == expected)
    }
}
