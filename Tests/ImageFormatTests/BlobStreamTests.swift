import Base
import ImageFormat
import ReleaseBundle
import Testing

@Suite struct BlobStreamTests {
    private let content = Array(String(repeating: "a line of a layer\n", count: 100_000).utf8)

    private var stream: [UInt8] {
        let encoder = BlobEncoder()
        return encoder.encode(Array(content[..<700_000]), isLast: false)
            + encoder.encode(Array(content[700_000...]), isLast: true)
    }

    /// Nil unless the stream is accepted.
    private func decode(_ stream: [UInt8], limit: Int? = nil, part: Int = 1 << 20) -> [UInt8]? {
        let digits = SHA256.of(content).utf8.compactMap(Hex.value)
        let sha256 = (0..<32).map { digits[2 * $0] << 4 | digits[2 * $0 + 1] }
        let decoder = BlobDecoder(sha256: sha256, limit: UInt64(limit ?? content.count))
        var output: [UInt8] = []
        for start in stride(from: 0, to: stream.count, by: part) {
            guard decoder.decode(Array(stream[start...].prefix(part)), output: { output += $0 })
            else { return nil }
        }
        return decoder.finish() ? output : nil
    }

    @Test(arguments: [1, 7, 1 << 20]) func aBlobSurvivesAnyDivisionIntoParts(part: Int) {
        #expect(stream.count < content.count / 100)
        #expect(decode(stream, part: part) == content)
    }

    @Test func damageIsFound() {
        var flipped = stream
        flipped[20] ^= 1
        #expect(decode(flipped) == nil)
        #expect(decode(stream.dropLast()) == nil)
        #expect(decode(stream + [0]) == nil)
        #expect(decode([]) == nil)
        #expect(decode(BlobEncoder().encode([1], isLast: true)) == nil)
    }

    @Test func neitherTheContentNorThePaddingCanGrowWithoutEnd() {
        #expect(decode(stream, limit: content.count - 1) == nil)
        let skippable: [UInt8] = [0x50, 0x2A, 0x4D, 0x18, 0, 0, 0x40, 0]
        #expect(decode(stream + skippable + repeatElement(0, count: 4 << 20)) == nil)
    }
}
