import Base
import ClusterModel
import Glibc
import Testing
import Wire

@testable import CommandBase

/// What a user of Docker types.
@Suite struct DockerHabitTests {
    private let stage = CommandHarness()
    private static let service = "[Service]\nExecStart=/bin/true\n"

    private func store(_ name: String, _ text: String) {
        stage.store.set(
            SystemKeys.units + Array(name.utf8),
            DesiredUnitRecord(text: text, target: .launched).encoded)
    }

    /// Runs a command with the path of a temporary file in place of "FILE".
    private func run(_ line: String, _ name: String, _ text: String) -> Int32 {
        close(stage.file(name, Array(text.utf8)))
        defer { unlink("\(stage.folder)/\(name)") }
        return stage.run(line.replacing("FILE", with: "\(stage.folder)/\(name)"))
    }

    @Test(arguments: [
        ("-p 80", ["PublishPort=80:80", "Port=80"]),
        ("-p 8080:80", ["PublishPort=8080:80", "Port=80"]),
        ("-p0.0.0.0:8080:80/tcp", ["PublishPort=8080:80", "Port=80", "Public=8080/tcp"]),
        ("-p 54:53/udp", ["PublishPort=54:53/udp", "Port=53", "Protocol=udp"]),
        ("-p 90-91:80-81", ["PublishPort=90-91:80-81"]),
        ("-p 127.0.0.1:8080:80", ["PublishPort=127.0.0.1:8080:80"]),
        ("--port 8080:80", ["PublishPort=8080:80", "Port=80"]),
        (
            "-d -e A=b -e HERE -v d:/data",
            ["Environment=A=b", "Environment=HERE=c", "Volume=d:/data"]
        ),
        ("-m 512m", ["MemoryMax=512M", "Memory=512m"]),
        ("--memory 1GiB", ["MemoryMax=1G", "Memory=1GiB"]),
    ])
    func runTakesDockersFlags(flags: String, settings: [String]) {
        stage.environment["HERE"] = "c"
        #expect(stage.run("run \(flags) nginx --dry-run") == 0, "\(stage.err)")
        let common = ["Image=nginx", "Name=nginx", "Count=1"]
        let found = stage.out.replacing("\"", with: "").split(separator: "\n").map(String.init)
            .filter { $0.contains("=") && !common.contains($0) }
        #expect(found == settings)
    }

    @Test(arguments: [
        ("-p 0", "invalid --publish"), ("-p 80:80-81", "invalid --publish"),
        ("-p 80/sctp", "invalid --publish"), ("-p 10.0.0.1:80:80", "any machine"),
        ("-e UNSET", "set in this shell"), ("--restart always", "always restarted"),
        ("-it", "martlet unit exec"),
    ])
    func runExplainsWhatItRefuses(flags: String, message: String) {
        #expect(stage.run("run nginx --dry-run \(flags)") == 2)
        #expect(stage.err.contains(message), "\(stage.err)")
    }

    @Test(arguments: [
        "scale web 4", "status web -n 0", "stop web --no-block", "start web --no-block",
        "restart web --no-block", "update web --pause", "cat web --json", "why web --json",
        "destroy web --yes --no-block",
    ])
    func aNameMeansItsTemplateIfNothingElseMatches(command: String) {
        store("web@.service", Self.service + "[X-Martlet]\nCount=2\n")
        #expect(stage.run("unit " + command.replacing("web", with: "web.service")) != 0)
        #expect(stage.run("unit " + command) == 0, "\(stage.err)")
        #expect(stage.out.contains("web@.service"), "\(stage.out)")
    }

    @Test func aPlainUnitComesBeforeTheTemplate() {
        store("web@.service", Self.service + "[X-Martlet]\nCount=2\n")
        store("web.service", Self.service)
        #expect(stage.run("unit cat web") == 0 && stage.out == Self.service)
        #expect(stage.run("unit destroy web --yes --no-block") == 0)
        #expect(stage.run("unit list-files") == 0 && stage.out.contains("web@.service"))
        #expect(!stage.out.contains("web.service"))
    }

    @Test(arguments: ["import -f", "apply -f", "start", "submit", "verify", "diff"])
    func aComposeFileIsSentToItsCommand(verb: String) {
        let text = "\u{FEFF}services:\r\n  web:\r\n    image: nginx\r\n"
        for name in ["compose.yaml", "web.service"] {
            #expect(run("unit \(verb) FILE", name, text) == 1)
            #expect(stage.err.split(separator: "\n").count == 1, "\(stage.err)")
            #expect(stage.err.contains("'martlet compose up -f \(stage.folder)/\(name)'"))
        }
    }

    @Test func aDirectoryOfYAMLFilesIsSentToItsCommand() {
        let command = "unit apply -f \(stage.folder)"
        #expect(run(command, "compose.yml", "services: {}\n") == 1)
        #expect(stage.err.contains("martlet compose up"), "\(stage.err)")
        #expect(run(command, "pod.yaml", "apiVersion: v1\nkind: Pod\n") == 1)
        #expect(stage.err.contains("martlet unit import"), "\(stage.err)")
    }

    @Test(
        .enabled(if: access("/usr/bin/systemd-analyze", X_OK) == 0),
        arguments: ["KillMode=none", "MemoryLimit=1G", "StandardOutput=syslog", "User=nobody"])
    func aDeprecatedSettingIsAWarning(setting: String) {
        let text = Self.service + setting + "\n"
        #expect(run("unit verify FILE", "old.service", text) == 0, "\(stage.out)")
        #expect(stage.err.contains("warning: ") && stage.err.contains("line 3: "), "\(stage.err)")
        #expect(run("unit verify FILE", "old.service", text + "Restart=often\n") == 1)
    }
}
