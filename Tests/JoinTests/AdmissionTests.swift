import TLS
import Testing
import Wire

@testable import Join

@Suite struct AdmissionTests {
    private let key = PrivateKey.make().publicKey.pem
    private let cluster = Admission.Cluster(
        names: ["m1", "w2"], memberAddresses: ["10.0.0.1"], otherAddresses: ["10.0.0.8"])

    private func admit(
        _ name: String = "w1", token: String = sampleToken, role: JoinRole = .roleWorker,
        addresses: [String] = ["10.0.0.9"], key other: [UInt8]? = nil, source: String = "10.0.0.9",
        showing commonName: String? = nil, existing: [UInt8]? = nil
    ) throws(JoinFailure) -> Identity {
        let request = JoinRequest(
            token: token, machine: name, role: role, addresses: addresses, publicKey: other ?? key)
        let caller = Admission.Caller(
            address: source, commonName: commonName, publicKey: commonName.map { _ in key })
        return try Admission(request, from: caller, token: JoinToken(sampleToken)!)
            .decide(existing: existing, in: cluster)
    }

    private func expectRefusal(
        _ words: String, sourceLocation: SourceLocation = #_sourceLocation,
        _ body: () throws -> Identity
    ) {
        let failure = #expect(throws: JoinFailure.self, sourceLocation: sourceLocation) {
            try body()
        }
        #expect(failure?.description.contains(words) == true, sourceLocation: sourceLocation)
    }

    @Test func theTokenMustMatch() throws {
        #expect(try admit().role == .worker)
        expectRefusal("secret is wrong") { try admit(token: sampleToken + "x") }
        expectRefusal("secret is wrong") { try admit(token: JoinToken(sampleToken)!.withoutSecret) }
        expectRefusal("another cluster") {
            try admit(token: sampleToken.replacing("aa", with: "bb"))
        }
        expectRefusal("needs the token") { try admit(token: "") }
    }

    @Test func onlyTheSameMachineGoesFromWorkerToMember() throws {
        let worker = try admit().encoded
        let member = try admit(role: .roleMember, showing: "member:w1", existing: worker)
        #expect(member.role == .member)
        expectRefusal("another machine") { try admit(existing: member.encoded) }
        let other = try admit(key: PrivateKey.make().publicKey.pem).encoded
        expectRefusal("another machine") {
            try admit(role: .roleMember, showing: "member:w1", existing: other)
        }
    }

    @Test func theTokenAloneMakesNoMember() throws {
        expectRefusal("CA's key") { try admit("m2", role: .roleMember) }
        expectRefusal("CA's key") { try admit("m2", role: .roleMember, showing: "worker:m2") }
        #expect(try admit("m2", role: .roleMember, showing: "member:m2").role == .member)
    }

    @Test(arguments: ["", "a/b", "member:m1", "a b", "-a", String(repeating: "a", count: 58)])
    func badNamesAreRefused(_ name: String) {
        expectRefusal("a machine's name") { try admit(name) }
    }

    @Test func aNameStaysWithItsKey() throws {
        let record = try admit().encoded
        #expect(try admit(existing: record).encoded == record)
        let other = PrivateKey.make().publicKey.pem
        expectRefusal("another machine") { try admit(key: other, existing: record) }
        expectRefusal("another machine") { try admit(existing: Array("{\"version\":2}".utf8)) }
        let foreign = try admit(key: other).encoded
        expectRefusal("another machine") {
            try admit(role: .roleMember, showing: "member:w1", existing: foreign)
        }
        for name in ["m1", "M1", "W2"] { expectRefusal("another machine") { try admit(name) } }
        expectRefusal("public key") { try admit(key: [1, 2, 3]) }
    }

    @Test func onlyATakenNameIsPublishedAsAConflict() throws {
        let request = JoinRequest(
            token: sampleToken, machine: "w2", role: .roleWorker, addresses: ["10.0.0.9"],
            publicKey: key)
        let caller = Admission.Caller(address: "10.0.0.9", commonName: nil, publicKey: nil)
        let admission = try Admission(request, from: caller, token: JoinToken(sampleToken)!)
        let failure = try #require(throws: JoinFailure.self) {
            try admission.decide(existing: nil, in: cluster)
        }
        #expect(admission.conflict(failure, among: [])?.address == "10.0.0.9")
        #expect(admission.conflict(.refused("the secret is wrong"), among: []) == nil)
    }

    @Test func aRenewalNeedsTheMachinesOwnCertificateAndRecord() throws {
        let record = try admit().encoded
        #expect(try admit(token: "", showing: "worker:w1", existing: record).encoded == record)
        expectRefusal("needs the token") {
            try admit(token: "", showing: "worker:w3", existing: record)
        }
        expectRefusal("was removed") { try admit(token: "", showing: "worker:w1") }
    }

    @Test func aWorkerGetsNoAddressOfAnotherMachine() throws {
        let asked = ["10.0.0.1", "::ffff:10.0.0.1", "10.0.0.8", "127.0.0.1", "m1", "10.1.0.9"]
        #expect(try admit(addresses: asked).addresses == ["10.1.0.9", "10.0.0.9"])
        #expect(try admit(addresses: [], source: "10.0.0.8").addresses == ["10.0.0.8"])
        expectRefusal("not a member's") { try admit(addresses: [], source: "10.0.0.1") }
    }
}
