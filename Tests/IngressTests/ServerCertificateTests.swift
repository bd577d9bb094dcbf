import Base
import IngressKeys
import TLS
import Testing
import Wire

struct ServerCertificateTests {
    private static let validity = Issuer.Validity(from: 1_000, to: 2_000)
    private let ca = Issuer.makeCA(named: "Test CA", validity)

    private func issue(_ names: [String]) -> CertifiedKey {
        ca.issue(.server("site", addresses: names), ServerCertificateTests.validity)
    }

    @Test func theChainIsPutInOrderAndFilesFromWindowsReadAlike() throws {
        let made = issue(["A.test", "*.a.test", "10.0.0.1"])
        let clean = try ServerCertificate(
            chain: made.certificate.pem + ca.certificate.pem, key: made.key.pem)
        #expect(clean.record.names == ["a.test", "*.a.test"] && clean.record.issuer == "Test CA")
        #expect(clean.record.notAfter == 2_000_000_000_000 && !clean.lacksIssuer)
        let text = (ca.certificate.pem + made.key.pem + made.certificate.pem).flatMap {
            $0 == 10 ? [13, 10] : [$0]
        }
        let (marked, wide): ([UInt8], [UInt8]) = (
            [0xEF, 0xBB, 0xBF] + text, [0xFF, 0xFE] + text.flatMap { [$0, 0] }
        )
        for file in [marked, wide, clean.pem] {
            #expect(try ServerCertificate(chain: file, key: file) == clean)
        }
    }

    @Test func anOperatorsFilesMayBeSwappedJoinedOrWithoutPEMsLines() throws {
        let made = issue(["a.test"])
        let (leaf, issuer, key) = (made.certificate.pem, ca.certificate.pem, made.key.pem)
        let base64 = { (pem: [UInt8]) in
            Array(pem.split(separator: 10).dropFirst().dropLast().joined(separator: [13, 10]))
        }
        let der = { (pem: [UInt8]) in
            Base64.decode(String(decoding: base64(pem).filter { $0 > 13 }, as: UTF8.self)) ?? []
        }
        let joined = Array([leaf, issuer, key].map { $0.dropLast() }.joined())
        let forms: [[[UInt8]]] = [
            [key, leaf + issuer], [joined], [der(leaf) + der(issuer), der(key)],
            [base64(leaf), issuer + key], [issue(["b.test"]).key.pem + leaf, key + issuer],
            [leaf + issuer, key + issue(["b.test"]).certificate.pem],
        ]
        let clean = try ServerCertificate(chain: leaf + issuer, key: key)
        for files in forms {
            #expect(try ServerCertificate(files: try files.map(CertificateFile.init)) == clean)
        }
        for bytes in [[], Array(der(leaf).dropLast()), der(leaf) + [0x30], Array(key.dropLast(40))]
        {
            #expect(throws: CertificateError.self) { try CertificateFile(bytes) }
        }
    }

    @Test func whatNoClientWouldAcceptIsRefused() throws {
        let (made, other, unnamed) = (issue(["a.test"]), issue(["b.test"]), issue(["10.0.0.1"]))
        let client = ca.issue(.member("m1", addresses: []), ServerCertificateTests.validity)
        let stranger = Issuer.makeCA(named: "Other", ServerCertificateTests.validity).certificate
        #expect(throws: CertificateError.keyMismatch) {
            try ServerCertificate(chain: made.certificate.pem, key: other.key.pem)
        }
        let cases = [
            (made.certificate.pem + stranger.pem, made.key.pem),
            (unnamed.certificate.pem, unnamed.key.pem),
            (client.certificate.pem, client.key.pem), (made.certificate.pem, made.certificate.pem),
        ]
        for (chain, key) in cases {
            #expect(throws: CertificateError.self) { try ServerCertificate(chain: chain, key: key) }
        }
        #expect(try ServerCertificate(chain: made.certificate.pem, key: made.key.pem).lacksIssuer)
    }
}
