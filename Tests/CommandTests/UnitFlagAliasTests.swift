import ArgumentParser
import Base
import Glibc
import Testing

@testable import ServiceCommands
@testable import UnitCommands

/// Renamed flags of `unit`, `machine`, `token` and `top` keep their old names as hidden aliases.
@Suite struct UnitFlagAliasTests {
    private let stage = CommandHarness()

    @Test(arguments: [
        ("unit update", "--resume", "--proceed"), ("unit import", "--output-dir", "--into"),
        ("unit export kubernetes", "--host-systemd", "--on-hosts"),
        ("unit exec", "--no-tty", "--no-terminal"), ("machine shell", "--no-tty", "--no-terminal"),
        ("token new", "--endpoint", "--at "), ("top", "--interval", "--every"),
    ])
    func helpShowsOnlyTheNewName(command: String, new: String, old: String) {
        #expect(stage.run(Shell.words(command) + ["--help"], atHost: false) == 0)
        #expect(stage.out.contains(new) && !stage.out.contains(old))
    }

    @Test(arguments: ["--no-tty", "--no-terminal"])
    func theTTYCanBeDisabled(flag: String) throws {
        #expect(try UnitExecVerb.parse(["web"]).tty.isAllowed)
        #expect(try !UnitExecVerb.parse(["web", flag]).tty.isAllowed)
        #expect(try !MachineShellVerb.parse(["m1", flag]).tty.isAllowed)
    }

    @Test(arguments: ["--interval", "--every"])
    func topTakesAnInterval(flag: String) {
        #expect(stage.run("top --once \(flag) 1ms") == 0, "\(stage.err)")
        #expect(stage.run("top --once \(flag) soon") == 2)
    }

    @Test(arguments: ["--endpoint", "--at"])
    func aTokenTakesAnEndpoint(flag: String) throws {
        #expect(try TokenNewVerb.parse([flag, "a:1"]).url(of: "t") == "http://a:1/t")
        #expect(try TokenNewVerb.parse([]).url(of: "t") == "http://127.0.0.1:4001/t")
    }

    @Test(arguments: ["--host-systemd", "--on-hosts"])
    func plainUnitsAreExportedOnlyOnRequest(flag: String) {
        let path = stage.folder + "/web.service"
        close(stage.file("web.service", Array("[Service]\nExecStart=/bin/true\n".utf8)))
        defer { unlink(path) }
        #expect(stage.run("unit export kubernetes -f \(path)") == 1)
        #expect(stage.run("unit export kubernetes -f \(path) \(flag)") == 0, "\(stage.err)")
    }

    @Test(arguments: ["--output-dir", "--into"])
    func importWritesUnitFiles(flag: String) {
        let pod = """
            apiVersion: v1
            kind: Pod
            metadata:
              name: web
            spec:
              containers:
                - name: web
                  image: nginx

            """
        close(stage.file("out", Array(pod.utf8)))
        let line = "unit import -f \(stage.folder)/out \(flag) \(stage.folder)"
        #expect(stage.run(line) == 0, "\(stage.err)")
        #expect(stage.out.hasPrefix("wrote \(stage.folder)/") && stage.store.transactions.isEmpty)
        for line in stage.out.split(separator: "\n") {
            unlink(String(line.dropFirst("wrote ".count)))
        }
    }
}
