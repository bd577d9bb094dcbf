import Foundation
import Join
import Testing

/// `martlet provision` on a directory tree. Tests/Rig/provision.py covers a running machine.
@Suite struct ProvisionTests {
    private let stage = CommandHarness()
    private let root = TemporaryDirectories.make()
    private let files = FileManager.default

    private func run(_ verb: String, _ body: String, _ more: String...) -> Int32 {
        let options = (verb == "validate" ? [] : ["--root", root]) + more
        let text = Array("#cloud-config\n\(body)\n".utf8)
        return stage.run(["provision", verb, "-"] + options, input: text, atHost: false)
    }

    private func text(_ path: String) -> String? {
        try? String(contentsOfFile: path, encoding: .utf8)
    }

    private func attribute(_ key: FileAttributeKey, of path: String) throws -> Int? {
        try files.attributesOfItem(atPath: root + path)[key].flatMap { Int("\($0)") }
    }

    @Test func validateExitsWithFourOnlyForErrors() {
        #expect(run("validate", "packages: []") == 0)
        #expect(stage.out == "line 2: warning: 'packages' is not supported and is ignored\n")
        #expect(run("validate", "hostname: [a]", "--json") == 4)
        #expect(stage.out.hasPrefix(#"{"valid":false,"messages":[{"line":2,"kind":"error","#))
    }

    @Test func validateChecksTheCertificate() {
        let cluster = "role: member, members: [10.0.0.1], token: t, ca-cert: a, ca-key: b"
        #expect(run("validate", "martlet: {cluster: {\(cluster)}}") == 4)
        #expect(stage.out.contains("line 2: error: invalid 'ca-cert'"))
    }

    @Test func validateAgreesWithTheJoinDaemon() {
        let options = StoreOption.keys.map { "\($0): 1" }.joined(separator: ", ")
        let token = "martlet1.\(String(repeating: "0", count: 64)).s"
        let cluster = "role: worker, members: [10.0.0.1], store-options: {\(options)}"
        #expect(run("validate", "martlet: {cluster: {\(cluster), token: \(token)}}") == 0)
        #expect(stage.out.isEmpty)
        #expect(run("validate", "martlet: {cluster: {\(cluster), token: t}}") == 4)
    }

    @Test func aSecondApplyWritesNothing() throws {
        let body = "hostname: birch\nwrite_files: [{path: /opt/a, permissions: 0640, content: x}]"
        let paths = ["/opt/a", "/etc/hostname", "/var/lib/martlet/provision/state.json"]
        #expect(run("apply", body) == 0 && stage.out == "write /opt/a\nwrite /etc/hostname\n")
        #expect(
            try text(root + "/opt/a") == "x" && attribute(.posixPermissions, of: "/opt/a") == 0o640)
        #expect(
            try attribute(.posixPermissions, of: "/var/lib/martlet/provision/applied-config")
                == 0o600)
        let inodes = try paths.map { try attribute(.systemFileNumber, of: $0) }
        #expect(run("apply", body, "--json") == 0)
        #expect(stage.out == #"{"result":"unchanged","changes":[],"messages":[]}"# + "\n")
        #expect(try paths.map { try attribute(.systemFileNumber, of: $0) } == inodes)
        #expect(stage.run(["provision", "status", "--root", root], atHost: false) == 0)
        #expect(stage.out.contains("result:      written\njoin:        not configured\n"))
    }

    @Test(
        arguments: [
            ("{path: b}", 4), ("{path: /folder}", 1),
            ("{path: /loop/b}", 1),
        ] as [(String, Int32)])
    func oneBadFileStopsAllOthers(item: String, code: Int32) throws {
        try files.createDirectory(atPath: root + "/folder", withIntermediateDirectories: false)
        try files.createSymbolicLink(atPath: root + "/loop", withDestinationPath: "loop")
        #expect(run("apply", "write_files: [{path: /a}, \(item)]") == code)
        #expect(stage.err.hasPrefix("line 2: error: "))
        #expect(try files.contentsOfDirectory(atPath: root).sorted() == ["folder", "loop"])
    }

    @Test func linksStayInsideTheRoot() throws {
        let outside = TemporaryDirectories.make()
        try "old".write(toFile: outside + "/c", atomically: false, encoding: .utf8)
        for (name, target) in [
            ("absolute", outside), ("relative", "../../.." + outside), ("c", outside + "/c"),
        ] {
            try files.createSymbolicLink(atPath: "\(root)/\(name)", withDestinationPath: target)
        }
        #expect(
            run("apply", "write_files: [{path: /absolute/a}, {path: /relative/b}, {path: /c}]") == 0
        )
        #expect(
            try files.contentsOfDirectory(atPath: outside) == ["c"] && text(outside + "/c") == "old"
        )
        #expect(try files.contentsOfDirectory(atPath: root + outside).sorted() == ["a", "b"])
    }

    @Test func unitsAreNotEnabledThroughALink() throws {
        let outside = TemporaryDirectories.make()
        try files.createSymbolicLink(atPath: root + "/etc", withDestinationPath: outside)
        #expect(run("apply", "coreos: {units: [{name: a.service, enable: true}]}") == 1)
        #expect(stage.err.contains("is a symbolic link"))
    }
}
