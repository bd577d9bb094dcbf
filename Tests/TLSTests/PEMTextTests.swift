import Base
import Testing

@testable import TLS

struct PEMTextTests {
    @Test func joinedIndentedAndReencodedFilesHaveAllTheirCertificates() throws {
        let certificates = [TestCA(), TestCA()].map(\.issuer.certificate)
        let texts = certificates.map { String(decoding: $0.pem, as: UTF8.self) }
        let marked = texts.map { "\u{FEFF}" + $0.replacing("\n", with: "\r\n") }.joined()
        let files = [
            Array(marked.utf8), marked.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] },
            Array(texts.joined().replacing("\n", with: "\r").utf8),
            Array(texts.joined().replacing("\n", with: " \n    ").utf8),
        ]
        for file in files {
            let found = try Certificate.all(pem: file.span)
            #expect(found.map(\.fingerprint) == certificates.map(\.fingerprint))
        }
    }
}
