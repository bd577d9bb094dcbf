import TLS
import Testing
import Wire

@testable import Join

/// Tokens over time, replaced members, and clusters from etcd's settings.
@Suite struct MembershipTests {
    private let own = JoinToken(sampleToken)!
    private let key = PrivateKey.make().publicKey.pem
    private let cluster = Admission.Cluster(names: [], memberAddresses: [], otherAddresses: [])

    private func worker(
        _ token: JoinToken, _ record: TokenRecord?, now: Int64 = 0, at address: String = "10.0.0.9",
        existing: Identity? = nil
    )
        throws(JoinFailure) -> Identity
    {
        let request = JoinRequest(
            token: token.text, machine: "w1", addresses: [address], publicKey: key)
        return try Admission(
            request, from: .init(address: address), token: own, record: record, now: now
        )
        .decide(existing: existing?.encoded, in: cluster)
    }

    @Test func aTokenAdmitsUntilItExpiresOrIsRevoked() throws {
        let token = JoinToken(caHash: own.caHash)
        var record = TokenRecord(token, note: "", created: 0, expires: 100)
        #expect(TokenRecord(decoding: record.encoded) == record)
        let joined = try worker(token, record, now: 99)
        #expect(throws: JoinFailure.self) { try worker(token, nil) }
        #expect(throws: JoinFailure.self) { try worker(token, record, now: 100) }
        record.isRevoked = true
        #expect(throws: JoinFailure.self) { try worker(token, record) }
        // The holder of a lapsed token cannot move a known machine's certificate to its own address.
        #expect(try worker(token, record, at: "10.0.0.66", existing: joined) == joined)
    }

    @Test func aTokenThatWasReplacedInTheCloudConfigIsWrong() {
        let old = JoinToken(caHash: own.caHash)
        var record = TokenRecord(old, note: "", created: 0)
        record.isFromConfig = true
        #expect(throws: JoinFailure.self) { try worker(old, record) }
    }

    @Test func aBlankMemberReplacesOnlyOneThatIsGone() throws {
        let old = MemberInfo(id: 7, name: "m1", peerAddress: "10.0.0.1:2380")
        func replaced(at address: String, isOnline: Bool, hasSameKey: Bool = false) throws
            -> MemberInfo?
        {
            let request = JoinRequest(
                token: sampleToken, machine: "m1", role: .roleMember, publicKey: key)
            let admission = try Admission(
                request, from: .init(address: address, commonName: "member:m1", publicKey: key),
                token: own)
            let known = try admission.decide(existing: nil, in: cluster)
            return try admission.replaced(
                among: [old], existing: hasSameKey ? known.encoded : nil, isOnline: isOnline)
        }
        #expect(try replaced(at: "10.0.0.1", isOnline: true) == old)
        #expect(try replaced(at: "10.0.0.5", isOnline: false) == old)
        #expect(throws: JoinFailure.self) { try replaced(at: "10.0.0.5", isOnline: true) }
        #expect(try replaced(at: "10.0.0.1", isOnline: false, hasSameKey: true) == nil)
    }

    @Test func onlyTheFirstMemberFoundsAndOnlyWithAMajority() {
        let first = EtcdBootstrap(members: ["a", "b", "c"], address: "a", isProxy: false)
        let second = EtcdBootstrap(members: ["a", "b", "c"], address: "b", isProxy: false)
        #expect(first.decide(["b": .refused, "c": .silent]) == .found)
        #expect(first.decide(["b": .silent, "c": .silent]) != .found)
        #expect(first.decide(["b": .refused, "c": .answered]) == .join("c"))
        #expect(second.decide(["a": .refused, "c": .refused]) != .found)
    }

    @Test func machinesBeyondATokensSizeAreWorkers() throws {
        let listing = """
            {"node": {"nodes": [{"key": "/t/y", "value": "y=http://10.0.0.2:2380", "createdIndex": 9},
            {"key": "/t/x", "value": "x=http://10.0.0.1:2380", "createdIndex": 5}]}}
            """
        let late = try #require(
            EtcdBootstrap(
                listing: Array(listing.utf8), size: 1, id: "y", address: "10.0.0.2", isProxy: false)
        )
        #expect(late.decide(["10.0.0.1": .answered]) == .work)
    }
}
