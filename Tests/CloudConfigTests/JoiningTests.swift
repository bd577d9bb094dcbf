import CloudConfig
import Testing

/// What `martlet cluster create` and `martlet machine add` rely on.
@Suite struct JoiningTests {
    private let worker = "martlet:\n  cluster: {role: worker, members: [10.0.0.1], token: old}"
    private let key = "MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE="

    @Test func aMachineKeepsItsOwnSettingsAndGetsAnotherCluster() throws {
        var text = Array(
            "\u{FEFF}# mine\n#cloud-config\nssh_authorized_keys: [\(sampleKey)]\n\(worker)".utf8)
        for name in ["a", "b"] {
            let added = [
                "#cloud-config\n" + worker.replacing("old", with: name),
                "#cloud-config\nhostname: \(name)",
            ]
            text = try CombinedUserData.message(of: [text] + added.map { Array($0.utf8) })
        }
        let config = try #require(Reading(text, variables: addresses).config)
        #expect(config.sshKeys?.count == 1 && config.hostName == "b")
        #expect(config.cluster?.token == "b" && config.cluster?.members.count == 1)
    }

    @Test func aPromotedWorkerStaysAMemberWithItsFirstCloudConfig() throws {
        let facts = machine {
            ($0.clusterRole, $0.wasPromoted, $0.hasJoined) = (.member, true, true)
        }
        let plan = try plan(read(worker), for: facts)
        #expect(plan.diagnostics == [] && plan[Paths.joinSettings] == nil)
    }

    @Test(arguments: [
        "|\n    -----BEGIN PUBLIC KEY-----\n    KEY\n    -----END PUBLIC KEY-----", "[KEY]",
    ])
    func theOwnersReleaseKeyIsTrusted(value: String) throws {
        let plan = try plan(
            read("martlet:\n  release-keys: " + value.replacing(/KEY(?!-)/, with: key)))
        let file = "644 0:0 -----BEGIN PUBLIC KEY-----\n\(key)\n-----END PUBLIC KEY-----\n"
        #expect(plan["/etc/martlet/release-keys/cloud-config-1.pub"] == file)
    }

    @Test(arguments: [
        ("'-----BEGIN PRIVATE KEY-----'", "a private key"),
        ("MCowBQYDK2VwAyEAGb9E", "Ed25519 public keys"),
    ])
    func otherTextIsNoReleaseKey(value: String, words: String) {
        let reading = read("martlet: {release-keys: \(value)}")
        #expect(reading.config == nil && reading.diagnostics.first?.message.contains(words) == true)
    }
}
