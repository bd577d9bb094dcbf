import TLS
import Testing
import Wire

@testable import Join

/// The tokens of `cluster create`, `machine add` and `cluster init`.
@Suite struct SignedTokenTests {
    private static let made: Int64 = 1_800_000_000
    private let issuer = Issuer.makeCA(
        named: "a", .init(from: made - Join.clockSkew, to: made + 86_400_000))
    private let key = PrivateKey.make().publicKey.pem

    /// Why it is refused.
    private func refusal(
        _ token: String, as name: String = "w1", after seconds: Int64 = 0,
        isCertified: Bool = false,
        record: TokenRecord? = nil
    ) -> String? {
        let request = JoinRequest(
            token: token, machine: name, role: .roleWorker, addresses: ["10.0.0.9"], publicKey: key)
        let caller = Admission.Caller(
            address: "10.0.0.9", commonName: isCertified ? "worker:\(name)" : nil,
            publicKey: isCertified ? key : nil)
        do {
            _ = try Admission(
                request, from: caller, token: JoinToken(for: "m1", signedBy: issuer, at: Self.made),
                record: record,
                issuer: issuer, now: Self.made + seconds
            ).decide(existing: nil, in: .init(names: [], memberAddresses: [], otherAddresses: []))
            return nil
        } catch {
            return error.description
        }
    }

    @Test func oneAdmitsOneMachineForAnHour() {
        let token = JoinToken(for: "w1", signedBy: issuer, at: Self.made).text
        #expect(refusal(token, after: 3_599) == nil)
        #expect(refusal(token, after: 3_600)?.contains("expired") == true)
        #expect(refusal(token, as: "w2")?.contains("another machine") == true)
    }

    @Test func thatOfAFolderAdmitsAnyForADay() {
        let token = JoinToken(of: issuer).text
        #expect(refusal(token, as: "w2", after: 86_399) == nil)
        #expect(refusal(token, after: 86_400)?.contains("expired") == true)
    }

    @Test func neitherItsEndNorItsScopeCanBeChanged() {
        let token = JoinToken(for: "w1", signedBy: issuer, at: Self.made).text
        for forged in [
            token.replacing("-one-", with: "-any-"), token.replacing(".1800003", with: ".1900003"),
        ] {
            #expect(forged != token && refusal(forged) != nil)
        }
        #expect(refusal(JoinToken(for: "m1", signedBy: issuer, at: Self.made).text) != nil)
    }

    @Test func aWorkerThatARecoveryHasForgottenReturnsUnlessItsTokenIsRevoked() {
        let token = JoinToken(for: "w1", signedBy: issuer, at: Self.made)
        #expect(refusal(token.text, after: 86_400, isCertified: true) == nil)
        var record = TokenRecord(token, note: "", created: Self.made)
        record.isRevoked = true
        #expect(refusal(token.text, isCertified: true, record: record)?.contains("revoked") == true)
    }
}
