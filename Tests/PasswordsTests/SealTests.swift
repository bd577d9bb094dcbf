import Base
import Testing

@testable import Passwords

@Suite struct SealTests {
    private static let secret = Array("correct horse".utf8)
    private static let cheap: UInt8 = 4

    private func seal() throws -> Seal {
        try #require(Seal(secret: Self.secret, cost: Self.cheap))
    }

    private func bytes(_ digits: String) -> [UInt8] {
        stride(from: 0, to: digits.count, by: 2).map { place in
            let start = digits.index(digits.startIndex, offsetBy: place)
            return UInt8(digits[start..<digits.index(start, offsetBy: 2)], radix: 16)!
        }
    }

    /// Made by other programs (Python's hashlib and cryptography) from the layout as it is described.
    @Test func isTheFormatThatIsDescribed() throws {
        let head = bytes(
            "4d52544c5345414c0100000004000000000102030405060708090a0b0c0d0e0f"
                + "101112131415161718191a1b1c1d1e1f6cf0c5cfc0e9e52d4f28033311d9ca23")
        let seal = try Seal(head: head.span, secret: Self.secret)
        let content = Array("martlet".utf8)
        for (number, piece) in [
            (0, "09c7248bb1946c3683eef2aa79cfa3ea475b6dcc4545a2"),
            (0x0102_0304_0506_0708, "2d61853989e5f3e72879d2cca9cbabca8254e55fac49de"),
        ] as [(UInt64, String)] {
            #expect(seal.close(content.span, number: number, isLast: true) == bytes(piece))
            let opened = seal.open(bytes(piece).span, number: number, isLast: true)
            #expect(opened == content)
        }
    }

    @Test func onlyTheSamePieceInItsPlaceOpens() throws {
        let seal = try seal()
        let content = [UInt8](repeating: 7, count: Seal.contentBytes)
        let piece = seal.close(content.span, number: 3, isLast: false)
        let again = try Seal(head: seal.head.span, secret: Self.secret)
        #expect(again.open(piece.span, number: 3, isLast: false) == content)
        #expect(again.open(piece.span, number: 4, isLast: false) == nil)
        #expect(again.open(piece.span, number: 3, isLast: true) == nil)
        for place in [0, 40_000, piece.count - 1] {
            var altered = piece
            altered[place] ^= 1
            #expect(again.open(altered.span, number: 3, isLast: false) == nil)
        }
        #expect(again.open(piece.span.extracting(0..<100), number: 3, isLast: false) == nil)
        #expect(again.open([UInt8]().span, number: 3, isLast: false) == nil)
    }

    @Test func noTwoSealsAreAlike() throws {
        let (one, other) = (try seal(), try seal())
        #expect(one.head != other.head)
        let content: [UInt8] = [1, 2, 3]
        #expect(
            one.close(content.span, number: 0, isLast: true)
                != other.close(content.span, number: 0, isLast: true))
    }

    @Test func aWrongSecretIsToldFromDamage() throws {
        let head = try seal().head
        #expect(throws: Seal.Fault.otherSecret) {
            try Seal(head: head.span, secret: Array("correct horse ".utf8))
        }
        for place in head.indices {
            var damaged = head
            damaged[place] ^= 0x10
            #expect(throws: Seal.Fault.badHead) {
                try Seal(head: damaged.span, secret: Self.secret)
            }
        }
        #expect(throws: Seal.Fault.badHead) {
            try Seal(head: head.span.extracting(0..<63), secret: Self.secret)
        }
        #expect(throws: Seal.Fault.newerFormat(2)) {
            try Seal(head: forged(head) { $0[8] = 2 }.span, secret: Self.secret)
        }
        // A cost that would take more memory than there may be.
        #expect(throws: Seal.Fault.badHead) {
            try Seal(head: forged(head) { $0[12] = 21 }.span, secret: Self.secret)
        }
    }

    private func forged(_ head: [UInt8], _ change: (inout [UInt8]) -> Void) -> [UInt8] {
        var head = head
        change(&head)
        head.removeLast(4)
        head.append(little: CRC32C.of(head))
        return head
    }
}
