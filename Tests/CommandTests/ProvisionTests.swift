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

    @Test func validateNamesTheLineOfAWindowThatYAMLHasSplit() {
        let body = "martlet:\n  update:\n    source: /var/releases/martlet.update\n    window: "
        #expect(run("validate", body + "[Sat,Sun 02:00 3h]") == 4)
        #expect(
            stage.out.hasPrefix("line 5: error: martlet-update would not start: --window 'Sat'"))
        #expect(stage.out.hasSuffix("quote a value that has a comma\n"))
        #expect(run("validate", body + "['Sat,Sun 02:00 3h']") == 0)
    }

    @Test func validateReportsEveryValueThatADaemonRefuses() {
        let body = """
            martlet:
              update: {time-zone: Europe/Berln, window: Sat 02:00 3h}
              scheduler:
                cpu: 0.5
                memory: 0.5
                log-level: loud
              discovery: {anonymous: readwrite}
            """
        #expect(run("validate", body) == 4)
        let expected = [(3, "'Europe/Berln'"), (6, "--memory"), (7, "'loud'"), (8, "'readwrite'")]
        let lines = stage.out.split(separator: "\n")
        #expect(lines.count == expected.count, "\(lines)")
        for (line, (number, word)) in zip(lines, expected) {
            #expect(line.hasPrefix("line \(number): error: ") && line.contains(word))
        }
    }

    @Test(arguments: [
        ("martlet: {update: {strategy: never}}", 2, "--strategy 'never'"),
        ("martlet: {update: {server: 'ftp://me:s3cret@a'}}", 2, "--server"),
        ("martlet: {update: {server: 'http://a', source: /b}}", 2, "cannot both be set"),
        ("martlet: {update: {health-check: web}}", 2, "--health-check"),
        ("martlet:\n update:\n  window:\n  - Mon-Fri 23:00 1h30m\n  - Sat", 6, "'Sat'"),
        ("martlet: {scheduler: {label: ssd}}", 2, "LABEL=VALUE"),
        ("martlet: {scheduler: {cpu: [1, 2]}}", 2, "'cpu' takes one value"),
        ("martlet: {discovery: {route: web}}", 2, "--route 'web'"),
        (
            "write_files: [{path: /etc/martlet/update.conf, content: a = b}]", 2,
            ".conf:1: unknown key"
        ),
    ])
    func whatADaemonRefusesIsNotApplied(body: String, line: Int, words: String) {
        #expect(run("validate", body) == 4)
        let message = stage.out
        #expect(message.hasPrefix("line \(line): error: ") && message.contains(words), "\(message)")
        #expect(message.count { $0 == "\n" } == 1 && !message.contains("s3cret"))
        for verb in ["plan", "apply"] {
            #expect(run(verb, body) == 4 && stage.err.contains(message))
        }
        #expect(!files.fileExists(atPath: root + "/etc/martlet"))
    }

    @Test func validateDoesNotDependOnThisMachine() {
        let body = """
            martlet:
              scheduler: {listen: "192.0.2.1:1", fleet-group: absent, memory: 9T, rebalance: true}
              discovery: {address: 192.0.2.1, no-label-routes: true, dns-upstream: $private_ipv4}
              update: {source: /absent, source-ca-file: /absent, time-zone: Europe/Berlin}
            """
        #expect(run("validate", body) == 0 && stage.out.isEmpty, "\(stage.out)")
    }

    @Test(arguments: ["quota: lots", "election-ms: soon", "heartbeat-ms: 200", "audit: some"])
    func validateRunsTheParserOfTheStore(option: String) {
        let body = """
            martlet:
              cluster:
                role: member
                members: [10.0.0.1]
                token: t
                store-options:
                  crl-file: /absent
                  \(option)
            """
        #expect(run("validate", body) == 4)
        let found = stage.out.split(separator: "\n").filter { $0.contains("martlet-store") }
        #expect(found.map { $0.prefix(14) } == ["line 9: error:"], "\(stage.out)")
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
