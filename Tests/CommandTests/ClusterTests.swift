import ArgumentParser
import EventLoop
import Foundation
import Testing

@testable import CommandBase

/// `martlet cluster init`, and the config file that it writes.
@Suite struct ClusterTests {
    private let stage = CommandHarness()
    private var folder: String { stage.folder + "/cluster" }

    private func initialize(_ more: [String] = [], in name: String = "cluster") -> Int32 {
        stage.run(
            ["cluster", "init", "\(stage.folder)/\(name)", "--member", "m1=10.0.0.1"] + more,
            atHost: false)
    }

    private func text(_ path: String) throws -> String {
        try String(contentsOfFile: path, encoding: .utf8)
    }

    private func write(_ text: String, as name: String) throws -> String {
        try Data(text.utf8).write(to: URL(fileURLWithPath: "\(stage.folder)/\(name)"))
        return "\(stage.folder)/\(name)"
    }

    @Test func secretsArePrivateAndWorkersGetNoCAKey() throws {
        #expect(initialize(["--store-option", "election-ms=2000"]) == 0)
        for name in ["member.yaml", "worker.yaml", "pki/ca.key", "pki/client-root.key"] {
            let attributes = try FileManager.default.attributesOfItem(atPath: "\(folder)/\(name)")
            #expect(attributes[.posixPermissions] as? Int == 0o600, "\(name)")
        }
        let (member, worker) = (
            try text(folder + "/member.yaml"), try text(folder + "/worker.yaml")
        )
        #expect(member.contains("PRIVATE KEY") && member.contains("election-ms: \"2000\""))
        #expect(!worker.contains("PRIVATE KEY") && worker.contains("token: martlet1."))
        #expect(stage.out.contains("martlet status --wait --config \(folder)/config"))
    }

    @Test(arguments: [true, false])
    func theFirewallIsOnUnlessItIsDeclined(isOn: Bool) throws {
        #expect(initialize(isOn ? [] : ["--no-firewall"]) == 0)
        for name in ["member.yaml", "worker.yaml"] {
            let config = try text("\(folder)/\(name)")
            #expect(config.contains("  network: true\n  firewall: \(isOn)\n"))
        }
    }

    @Test func aContextAndAPackedCredentialNameTheirClusters() throws {
        stage.environment["HOME"] = stage.folder
        #expect(
            initialize() == 0
                && initialize(["--context", "test", "--member", "10.0.0.2"], in: "second") == 0)
        let store = { (more: [String]) in
            try ClientConfig.find(GlobalOptions.parse(more), stage.environment)?.store
        }
        #expect(
            try store([]) == "10.0.0.1:2390"
                && store(["--context", "test"]) == "10.0.0.1:2390,10.0.0.2:2390")
        stage.environment["MARTLET_CONTEXT"] = "test"
        #expect(
            try store([]) == "10.0.0.1:2390,10.0.0.2:2390"
                && store(["--context", "default"]) == "10.0.0.1:2390")
        let pki = { (name: String) in Array(try text("\(folder)/pki/\(name)").utf8) }
        let first = try PackedCredential(
            store: "10.0.0.1:2390", ca: pki("ca.crt"), certificate: pki("client-root.crt"),
            key: pki("client-root.key")
        ).text
        stage.environment = ["MARTLET_CREDENTIAL": "\"\(first)\r\n\""]
        #expect(try store([]) == "10.0.0.1:2390")
        stage.environment = [
            "MARTLET_CREDENTIAL": String(first.dropLast(40)), "HOME": stage.folder,
        ]
        #expect(stage.run(["status"], atHost: false) == 2 && stage.err.contains("cut short"))
        #expect(
            stage.run(["status", "--context", "tset"], atHost: false) == 2
                && stage.err.contains("'test'"))
        #expect(
            stage.run(["status", "--context", "../x"], atHost: false) == 2
                && stage.err.contains("invalid context"))
    }

    @Test func nothingIsOverwritten() throws {
        #expect(initialize() == 0)
        let before = try text(folder + "/member.yaml")
        #expect(initialize() == 1 && stage.err.contains("nothing was written"))
        #expect(try text(folder + "/member.yaml") == before)
    }

    @Test func credentialsAreInstalledOnlyWhereThereAreNone() throws {
        stage.environment["HOME"] = stage.folder
        let path = stage.folder + "/.config/martlet/config"
        #expect(initialize(["--no-install"]) == 0 && !FileManager.default.fileExists(atPath: path))
        #expect(initialize(in: "second") == 0 && stage.out.contains("Installed your credentials"))
        let installed = try ClientConfig(path: path)
        #expect(installed.store == "10.0.0.1:2390")
        #expect(try text(#require(installed.ca)) == text(stage.folder + "/second/pki/ca.crt"))
        #expect(initialize(in: "third") == 0 && stage.err.contains("was not changed"))
        #expect(try ClientConfig(path: path) == installed)
    }

    @Test func sshKeysAreReadWithBOMAndCRLFAndPrivateKeysAreRefused() throws {
        let whole =
            "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKeTe2S4yqWPA3IbtrrPXHjLI1/r4OcLG4TNmVQUYaCO"
        let cut = try write(String(whole.dropLast(20)), as: "cut.pub")
        #expect(initialize(["--ssh-key", cut]) == 2 && stage.err.contains("cut off"))
        let key = try write("\u{FEFF}# mine\r\n\(whole) a: \"b\"\r\n", as: "key.pub")
        #expect(initialize(["--ssh-key", key]) == 0)
        #expect(try text(folder + "/worker.yaml").contains(#"  - "\#(whole) a: \"b\"""#))
        let secret = try write("-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n", as: "key")
        #expect(initialize(["--ssh-key", secret], in: "other") == 2)
    }

    @Test func badArgumentsWriteNothing() {
        for more in [
            ["--member", "nowhere"], ["--store-option", "listen=x"],
            ["--store-option", "quota=lots"],
        ] {
            #expect(initialize(more) == 2 && !FileManager.default.fileExists(atPath: folder))
        }
    }

    @Test func aCommaSeparatedMemberListGetsAHint() {
        #expect(initialize(["--member", "10.0.0.2,m3=10.0.0.3"]) == 2)
        #expect(stage.err.contains("--member m1=10.0.0.1 --member 10.0.0.2 --member m3=10.0.0.3"))
    }

    @Test func theConfigNamesTheStoreAndFlagsWin() throws {
        let good = try write("\u{FEFF}store = \(stage.store.address)\r\n", as: "good")
        #expect(stage.run(["store", "put", "a", "b", "--config", good], atHost: false) == 0)
        stage.environment["MARTLET_CONFIG"] = try write("store = unix:/nowhere\n", as: "bad")
        #expect(stage.run(["store", "put", "a", "b"], atHost: false) == 1)
        #expect(stage.err.contains("The addresses are from"))
        #expect(stage.run(["store", "put", "a", "b"]) == 0)
    }

    @Test func aGivenHostIgnoresTheDefaultConfig() throws {
        stage.environment["HOME"] = stage.folder
        #expect(initialize() == 0)
        _ = try write("nonsense\n", as: ".config/martlet/config")
        #expect(stage.run(["store", "put", "a", "b"]) == 0)
        #expect(stage.run(["store", "put", "a", "b"], atHost: false) == 2)
        stage.environment["MARTLET_HOST"] = stage.store.address.description
        #expect(stage.run(["store", "put", "a", "b"], atHost: false) == 0)
    }
}
