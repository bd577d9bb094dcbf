import Base
import TLS
import Testing

struct DenyListTests {
    let ca = TestCA()

    private func context(_ own: CertifiedKey?, _ denied: DenyList) throws -> TLSContext {
        try TLSContext(certifiedKey: own, authorities: [ca.issuer.certificate], denied: denied)
    }

    @Test func eachKindOfEntryRefusesAHandshake() throws {
        let alice = ca.certifiedKey(.client("alice b"))
        let later = ca.certifiedKey(
            .client("alice b"), .init(from: TestCA.valid.from + 1, to: TestCA.valid.to))
        let server = ca.certifiedKey(.server("s", addresses: ["127.0.0.1"]))
        for entry in [
            DenyList.Entry.serial(alice.certificate.serial),
            .holder(try #require(alice.certificate.holderID)),
            .user("alice b", notBefore: TestCA.valid.from),
        ] {
            let listener = try context(
                server, DenyList(text: "unknown line\n" + DenyList(entries: [entry]).text))
            let (refused, welcome) = (
                SessionPair(try ca.context(alice), listener),
                SessionPair(try ca.context(later), listener)
            )
            refused.transfer()
            welcome.transfer()
            #expect(refused.callee.state == .failed(.refused(.revoked)))
            #expect(refused.caller.state == .failed(.refusedByThem(.certificateRevoked)))
            #expect(welcome.isOpen)
        }
    }

    @Test func aClientRefusesADeniedServer() throws {
        let server = ca.certifiedKey(.server("s", addresses: ["127.0.0.1"]))
        let client = try context(nil, DenyList(entries: [.serial(server.certificate.serial)]))
        let talk = SessionPair(client, try ca.context(server))
        talk.transfer()
        #expect(talk.caller.state == .failed(.refused(.revoked)))
    }

    @Test func aConnectionOutlastsItsCAOnlyIfItsHolderWasReissued() throws {
        let old = TestCA()
        let (kept, other) = (
            old.certifiedKey(.client("worker:w1")), old.certifiedKey(.client("worker:w1"))
        )
        let renamed = old.issuer.issue(.client("root"), for: kept.key.publicKey, TestCA.valid)
        let list = DenyList(reissued: [try #require(kept.certificate.holderID)])
        let after = try context(nil, DenyList(text: list.text))
        #expect(after.objection(toConnected: kept.certificate) == nil)
        #expect(after.objection(toConnected: other.certificate) == .unknownAuthority)
        #expect(after.objection(toConnected: renamed) == .unknownAuthority)
        #expect(after.objection(toConnected: ca.certifiedKey(.client("alice")).certificate) == nil)
        #expect(DenyList(text: DenyList(reissued: []).text).reissued == [])
    }

    @Test func aKeyFileMayHoldTwoKeys() throws {
        let (one, other) = (ca.certifiedKey(.client("root")), ca.certifiedKey(.client("root")))
        let (both, wrong) = (one.key.pem + other.key.pem, other.key.pem)
        for own in [one, other] {
            #expect(try CertifiedKey(chain: own.chain, keys: both.span).key.pem == own.key.pem)
        }
        #expect(throws: CertificateError.keyMismatch) {
            try CertifiedKey(chain: one.chain, keys: wrong.span)
        }
    }
}
