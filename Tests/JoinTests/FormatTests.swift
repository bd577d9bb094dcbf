import Base
import Daemon
import Testing

@testable import Join

/// The texts in this file are fixtures: later versions must keep reading them.
@Suite struct FormatTests {
    @Test func identityOfVersion1() {
        let text =
            #"{"version":1,"role":"worker","machine_id":"ab","public_key":"K\n","addresses":["10.0.0.9"]}"#
        let identity = Identity(
            role: .worker, machineID: "ab", publicKey: "K\n", addresses: ["10.0.0.9"])
        #expect(Identity(decoding: Array(text.utf8)) == identity)
        #expect(Identity(decoding: identity.encoded) == identity)
    }

    @Test func storeConfigOfFormat1() {
        let text = """
            # Written by martlet-provision, format 1.
            advertise = 10.0.0.2:2390
            listen = 0.0.0.0:2390
            join = 10.0.0.1:2390
            """
        #expect(StoreConfig(file: text) == StoreConfig(.joiner("10.0.0.1"), address: "10.0.0.2"))
        #expect(StoreConfig(file: "advertise = 10.0.0.2:2390\n") == nil)
    }

    @Test(arguments: [StoreConfig.Stage.bootstrap, .founder, .joiner("fd00::1")])
    func aStoreConfigIsReadBack(_ stage: StoreConfig.Stage) {
        let config = StoreConfig(stage, address: "fd00::2")
        let text = config.file(pki: "/pki", seed: "s", options: [])
        #expect(StoreConfig(file: text) == config)
        #expect(text.contains("\nlisten = [::]:2390\n") == (stage != .bootstrap))
    }

    @Test(arguments: ["plain", "a # b", "\"quoted\" \\", "two\nstate = joined"])
    func aStatusMessageStaysOneValue(_ message: String) throws {
        let bytes = Array(JoinStatus(.refused, message).file.utf8)
        let file = try ConfigFile(
            bytes.span, file: "join", keys: ["state", "message", "version"].map { .init($0) })
        #expect(file["message"]?.value == message.replacing("\n", with: " "))
    }

    @Test func statusOfVersion1() {
        let text = "state = joined\nmessage = m\nversion = 1\n"
        #expect(JoinStatus(.joined, "m").file == text && JoinStatus.isJoined(file: text))
    }

    @Test func tokens() {
        let hash = String(repeating: "0f", count: 32)
        let token = JoinToken(caHash: hash)
        #expect(JoinToken(token.text) == token && token != JoinToken(caHash: hash))
        for text in ["", "secret", "martlet1.\(hash).", "martlet2.\(hash).s", "martlet1.0f.s"] {
            #expect(JoinToken(text) == nil)
        }
    }

    @Test func members() throws {
        let members = try ClusterMember.list(["m1=10.0.0.1", "FD00:0::2"])
        #expect(members.map(\.description) == ["m1=10.0.0.1", "fd00::2"])
    }

    @Test(arguments: [
        [], [""], ["m1="], ["=10.0.0.1"], ["10.0.0.1:2390"], ["host"], ["127.0.0.1"], ["0.0.0.0"],
        ["a b=10.0.0.1"], ["10.0.0.1", "a=10.0.0.1"], ["a=10.0.0.1", "a=10.0.0.2"],
        (1...10).map { "10.0.0.\($0)" },
    ])
    func badMembers(_ entries: [String]) {
        #expect(throws: JoinFailure.self) { try ClusterMember.list(entries) }
    }

    @Test(arguments: [["listen=x"], ["quota"], ["quota=1\nlisten=x"], ["quota=1", "quota=2"]])
    func badStoreOptions(_ entries: [String]) {
        #expect(throws: JoinFailure.self) { try StoreOption.list(entries) }
    }
}
