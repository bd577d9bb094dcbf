import Base
import Passwords
import Secrets
import Testing

@Suite struct KeyringTests {
    private let keyring = try! SecretsKeyring(key(1)).adding(SecretsKeyring(key(2)))

    @Test func aKeyFileMayBeSavedByAnyEditor() throws {
        let file = keyring.file
        let windows = file.flatMap { byte -> [UInt8] in byte == 0x0A ? [0x20, 0x0D, 0x0A] : [byte] }
        let utf16: [UInt8] = [0xFF, 0xFE] + windows.flatMap { byte -> [UInt8] in [byte, 0] }
        let marked: [UInt8] = [0xEF, 0xBB, 0xBF] + windows
        for bytes in [file, Array(file.dropLast()), marked, utf16] {
            #expect(try SecretsKeyring(file: bytes) == keyring)
        }
    }

    @Test func whatIsNoKeyIsRefused() {
        #expect(throws: SecretsKeyring.Fault.badLine(5)) {
            try SecretsKeyring(file: keyring.file + Array("c2hvcnQ=".utf8))
        }
        #expect(throws: SecretsKeyring.Fault.tooLarge) {
            try SecretsKeyring(file: .init(repeating: 0x0A, count: 1 << 20))
        }
        #expect(throws: SecretsKeyring.Fault.badLength(1)) { try SecretsKeyring(rawKeys: [[1]]) }
    }

    @Test func aMutatedFileIsRefusedOrReadsBackTheSame() throws {
        var generator = SeededGenerator(seed: 1, name: "key file")
        var accepted = 0
        for _ in 0..<2_000 {
            var bytes = keyring.file
            for _ in 0...generator.next() % 3 {
                let place = Int(generator.next() % UInt64(bytes.count))
                let byte = UInt8(truncatingIfNeeded: generator.next())
                bytes.replaceSubrange(place...place, with: byte < 32 ? [byte, byte] : [byte])
            }
            guard let read = try? SecretsKeyring(file: bytes) else { continue }
            accepted += 1
            #expect(try SecretsKeyring(file: read.file) == read)
        }
        #expect((1..<2_000).contains(accepted))
    }
}
