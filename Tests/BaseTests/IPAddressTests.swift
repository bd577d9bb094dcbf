import Base
import Glibc
import Testing

/// The C library is the judge.
@Suite struct IPAddressTests {
    private static let pieces = [
        "0", "0:", "0:0:", "1:", "ffff:", "FD00", "00001", "01", "256", "1.2.3.4", "1.2.3", ".",
        ":",
        "::", "::", "1:2:3:", "+1", "g", "%", " ", "１", "\u{301}",
    ]

    private func parsedByLibc(_ text: String) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: 16)
        if inet_pton(AF_INET, text, &bytes) == 1 { return Array(bytes[..<4]) }
        return inet_pton(AF_INET6, text, &bytes) == 1 ? bytes : nil
    }

    @Test func itParsesWhatLibcParses() {
        var (random, accepted) = (SeededGenerator(seed: 1, name: "addresses"), 0)
        for _ in 0..<20_000 {
            let text = (0...random.below(7)).map { _ in Self.pieces.randomElement(using: &random)! }
                .joined()
            let expected = parsedByLibc(text)
            #expect(IPAddress(text)?.bytes == expected, "\(text)")
            if expected != nil { accepted += 1 }
        }
        #expect(accepted > 300)
    }

    /// Each pattern of zero groups is tried.
    @Test(arguments: [[0, 1], [0xFF, 0xFF], [0x0A, 0xB0]] as [[UInt8]])
    func itPrintsWhatLibcPrints(_ group: [UInt8]) throws {
        for pattern in 0..<256 {
            let bytes: [UInt8] = (0..<8).flatMap { pattern >> $0 & 1 == 0 ? [0, 0] : group }
            var buffer = [CChar](repeating: 0, count: 46)
            inet_ntop(AF_INET6, bytes, &buffer, 46)
            let text = String(decoding: buffer.prefix { $0 != 0 }.map { UInt8($0) }, as: UTF8.self)
            let address = try #require(IPAddress(bytes: bytes))
            #expect(address.description == text && IPAddress(text) == address)
        }
    }
}
