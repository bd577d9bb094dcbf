import Base
import Testing

@testable import TLS

struct CertificateFileTests {
    let town = TestCA()

    @Test func whatIsWrittenIsReadAgain() throws {
        let papers = town.certifiedKey(.member("m1", addresses: ["10.0.0.1", "m1.example", "::1"]))
        let chain = try Certificate.all(pem: papers.certificate.pem.span)
        let key = try PrivateKey(pem: papers.key.pem.span)
        let read = try CertifiedKey(chain: chain, key: key).certificate
        #expect(read.memberName == "m1" && read.commonName == "member:m1")
        #expect(read.issuerName == "town")
        #expect(
            read.otherNames == [
                .ip("10.0.0.1"), .dns("m1.example"), .ip("::1"), .uri("urn:martlet:member:m1"),
            ])
        #expect(read.notBefore == TestCA.valid.from && read.notAfter == TestCA.valid.to)
        #expect(read.servesClients && read.callsServers && !read.isAuthority)
        #expect(read.fingerprint == papers.certificate.fingerprint)
        #expect(read.serial == papers.certificate.serial && !read.serial.isEmpty)
        #expect(read.isFor(host: "10.0.0.1") && read.isFor(host: "M1.example"))
        #expect(!read.isFor(host: "10.0.0.2") && !read.isFor(host: "example"))
        let authority = town.issuer.certificate
        #expect(authority.isAuthority && authority.memberName == nil)
        #expect(!authority.servesClients && !authority.callsServers)
        #expect(read.rejection(trusting: [authority]) == nil)
        #expect(read.rejection(trusting: [TestCA().issuer.certificate]) == .unknownAuthority)
    }

    @Test func serialsAndKeysAreNeverTheSame() {
        let all = (0..<20).map { _ in town.certifiedKey(.client("a")) }
        #expect(Set(all.map(\.certificate.serial)).count == 20)
        #expect(Set(all.map { String(decoding: $0.key.pem, as: UTF8.self) }).count == 20)
    }

    @Test func aKeyThatDoesNotBelongIsNamed() {
        let one = town.certifiedKey(.client("a"))
        let other = town.certifiedKey(.client("b"))
        #expect(throws: CertificateError.keyMismatch) {
            try CertifiedKey(chain: one.chain, key: other.key)
        }
        #expect(throws: CertificateError.noCertificate) {
            try CertifiedKey(chain: [], key: one.key)
        }
    }

    @Test func aLeafIsNoAuthority() {
        let leaf = town.certifiedKey(.server("s", addresses: ["s"]))
        #expect(throws: CertificateError.rejected("not a CA certificate")) {
            try Issuer(certificate: leaf.certificate, key: leaf.key)
        }
    }

    static let lockedKey = """
        -----BEGIN ENCRYPTED PRIVATE KEY-----
        MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAgAAAAAAAAAAAICCAAw
        DAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEAAAAAAAAAAAAAAAAAAAAAAEgZA=
        -----END ENCRYPTED PRIVATE KEY-----
        """

    @Test func badFilesAreNamed() {
        func certificates(_ text: String) -> CertificateError? {
            do throws(CertificateError) {
                _ = try Certificate.all(pem: Array(text.utf8).span)
                return nil
            } catch { return error }
        }
        let good = String(decoding: town.issuer.certificate.pem, as: UTF8.self)
        #expect(certificates("") == .noCertificate)
        #expect(certificates("words") == .noCertificate)
        #expect(certificates(good + "comment\n" + good) == nil)
        #expect(certificates(String(good.prefix(200))) == .badCertificate(number: 1))
        let broken = good.replacing("MII", with: "MIJ", maxReplacements: 1)
        #expect(certificates(good + broken) == .badCertificate(number: 2))
        let many = String(repeating: good, count: Limits.certificates + 1)
        #expect(certificates(many) == .tooManyCertificates)
        #expect(throws: CertificateError.noKey) { try PrivateKey(pem: Array(good.utf8).span) }
        #expect(throws: CertificateError.noCertificate) {
            try TLSContext(certifiedKey: nil, authorities: [])
        }
    }

    /// Nobody can be asked for a password: it must not try to.
    @Test func aLockedKeyIsNamed() {
        let fault = #expect(throws: CertificateError.self) {
            try PrivateKey(pem: Array(Self.lockedKey.utf8).span)
        }
        #expect(fault == .encryptedKey || fault == .noKey)
    }

    @Test(arguments: [
        ("m1", "m1"), ("a b", "a%20b"), ("ø", "%C3%B8"), ("a,URI:x", "a%2CURI%3Ax"),
    ]) func namesOfMembersAreSafeInURIs(name: String, uri: String) {
        #expect(MemberURI.encode(name) == uri)
        #expect(MemberURI.decode(uri[...]) == name)
    }

    @Test(arguments: ["", "%", "%4", "%zz", "%00", "%0A", "%FF", "%C3"])
    func badURIsNameNobody(uri: String) {
        #expect(MemberURI.decode(uri[...]) == nil)
    }

    @Test func subjectsAreChecked() {
        #expect(Issuer.Subject.client("alice").fault == nil)
        #expect(Issuer.Subject.client("").fault != nil)
        #expect(Issuer.Subject.client("a\nb").fault != nil)
        #expect(Issuer.Subject.client(String(repeating: "a", count: 65)).fault != nil)
        #expect(Issuer.Subject.server("s", addresses: []).fault == "a server needs an address")
        for good in ["a", "a.b", "*.b", "10.0.0.1", "::1", "a_b", "A-b"] {
            #expect(Issuer.Subject.server("s", addresses: [good]).fault == nil)
        }
        for bad in ["", "a,DNS:b", "a b", "-a", "a-", "a..b", "*", "*.*.b", "10.0.0.1:80"] {
            #expect(Issuer.Subject.server("s", addresses: [bad]).fault != nil)
        }
        let many = [String](repeating: "a", count: Limits.addresses + 1)
        #expect(Issuer.Subject.server("s", addresses: many).fault != nil)
        #expect(Issuer.Subject.member("a b", addresses: ["a"]).fault != nil)
        #expect(
            Issuer.Subject.member(String(repeating: "a", count: 58), addresses: ["a"]).fault != nil)
    }

    /// PEM of chance around real PEM: named faults, no crash.
    @Test func garbageInFiles() {
        var generator = SeededGenerator(seed: 3, name: "pem")
        let good = town.certifiedKey(.client("a"))
        let pem = good.certificate.pem + good.key.pem
        for _ in 0..<300 {
            var bytes = pem
            for _ in 0...generator.below(4) {
                bytes[Int(generator.below(UInt64(bytes.count)))] = UInt8(
                    truncatingIfNeeded: generator.next())
            }
            if let found = try? Certificate.all(pem: bytes.span) {
                _ = found[0].holder + found[0].serial + found[0].fingerprint
                _ = found[0].notAfter
            }
            _ = try? PrivateKey(pem: bytes.span)
        }
    }
}
