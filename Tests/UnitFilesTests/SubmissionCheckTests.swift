import Base
import Testing
import UnitFiles

private func parse(_ text: String, as name: String = "web") throws -> (UnitSpec, [UnitFault]) {
    var faults: [UnitFault] = []
    let spec = UnitSpec(UnitFile(text), of: try UnitName(name), &faults)
    return (spec, faults)
}

private func warnings(_ text: String) throws -> [String] {
    let (spec, faults) = try parse(text)
    try #require(faults.isEmpty, "\(faults)")
    return UnitWarnings.all(in: UnitFile(text), spec, of: try UnitName("web")).map(\.message)
}

@Suite struct UnitWarningTests {
    @Test(arguments: [
        ("X-fleet", "X-Fleet"), ("x-fleet", "X-Fleet"), ("Fleet", "X-Fleet"), ("XFleet", "X-Fleet"),
        ("X_Fleet", "X-Fleet"), (" X-Fleet ", "X-Fleet"), ("X-Feet", "X-Fleet"),
        ("X-MARTLET", "X-Martlet"), ("X-Marlet", "X-Martlet"), ("Martlet", "X-Martlet"),
        ("X-service", "X-Service"), ("X-Services", "X-Service"), ("x-service admin", "X-Service"),
        ("service", "Service"), ("Servce", "Service"), ("Instal", "Install"),
    ])
    func misspelledSectionsAreNamed(written: String, meant: String) throws {
        let found = try warnings("[\(written)]\nA=1\nB=2")
        #expect(found.count == 1 && found[0].hasSuffix("did you mean [\(meant)]?"), "\(found)")
    }

    @Test(arguments: [
        ("[X-Fleet]\nGlobal=true # everywhere", "neither yes nor no"),
        ("[X-Fleet]\nGlobal=y", "neither yes nor no"),
        ("[X-Fleet]\nMachineID=m1 # the big one", "a line of its own"),
        ("[X-Fleet]\nConflicts=db", "matches no unit"),
        ("[X-Fleet]\nConflicts=a.service,b*", "matches no unit"),
        ("[X-Fleet]\nMachineMetadata=disk=ssd,nvme", "comma"),
        ("[Service]\nMachineOf=db.service", "move it to [X-Martlet]"),
        ("[X-Martlet]\nUpdate=healthy=10m", "every update will fail"),
        ("[X-Martlet]\nSchedule=*-02-30", "never run"),
        ("[Container]\nImage=a\nPublishPorts=81", "did you mean 'PublishPort'?"),
        ("[Container]\nImage=a\nPublishPort=80;80", "not of the form"),
        ("[Container]\nImage=a\nSecret=pw", "move it to [X-Martlet]"),
    ])
    func ineffectiveOptionsAreNamed(text: String, expected: String) throws {
        let found = try warnings(text)
        #expect(found.count == 1 && found[0].contains(expected), "\(found)")
    }

    @Test func correctFilesHaveNoWarnings() throws {
        let text = """
            [Unit]
            Conflicts=shutdown.target
            [Container]
            Image=a
            PublishPort=[::1]:80-81:80-81/udp
            PublishPort=80%i
            [X-Other]
            Count=3
            [X-Service admin]
            Priority=1
            [X-Fleet]
            Global=False
            Conflicts=web@*.service db.service %p-old.service
            [X-Martlet]
            Health=exec:/bin/check #1
            """
        #expect(try warnings(text) == [])
    }

    @Test(arguments: [
        ("[X-Fleet]\nmachineid=m1", "did you mean 'MachineID'?"),
        ("[X-Fleet]\nReplicas=3", "is Count= in [X-Martlet]"),
        ("[X-Martlet]\ncpu=1", "did you mean 'CPU'?"),
        ("[X-Fleet]\nMemory=1G", "it belongs in [X-Martlet]"),
        ("[X-Fleet]\nNear\u{1B}[31m=yes", #"'Near\x1b[31m'"#),
    ])
    func unknownOptionsAreExplained(text: String, expected: String) throws {
        #expect(try parse(text).1.first?.message.contains(expected) == true)
    }
}

@Suite struct InstanceOptionTests {
    @Test func instanceSpecifiersAreJudgedForEachInstance() throws {
        let text = "[X-Martlet]\nMachineMetadata=rack=%i\nPorts=%i"
        let (template, faults) = try parse(text, as: "shelf@")
        #expect(faults.isEmpty)
        let third = template.resolved(for: try UnitName("shelf@3"))
        #expect(third.metadata.map(\.description) == ["rack=3"] && third.ports == [3])
        #expect(try parse(text, as: "shelf@a").1.map(\.line) == [3])
    }

    @Test func otherErrorsOfATemplateRemain() throws {
        let text = "[X-Martlet]\nPorts=%%i\nRack=%i\nCPU=%p"
        #expect(try parse(text, as: "shelf@").1.map(\.line) == [2, 3, 4])
    }
}

/// Each input fills the largest file, so a parser that is quadratic would take minutes.
@Suite struct LargeUnitTests {
    private static func filled(_ start: String, _ part: (Int) -> String) -> String {
        var (text, number) = (start, 0)
        while text.utf8.count < Limits.file - 100 {
            text += part(number)
            number += 1
        }
        return text
    }

    @Test func continuationLinesAreJoined() {
        let file = UnitFile(
            Self.filled("[Service]\nExecStart=/bin/echo \\\n") { _ in "a\\\n" } + "z")
        #expect(file.faults.isEmpty && file.settings.count == 1)
    }

    @Test(arguments: ["MachineMetadata", "MachineOf", "Conflicts", "Prefer", "Ports", "Secret"])
    func overlongListsAreRefused(option: String) throws {
        let suffix = ["MachineMetadata", "Prefer"].contains(option) ? "=1" : ""
        let text = Self.filled("[X-Martlet]\n\(option)=") { "\($0 % 60_000 + 1)\(suffix) " }
        #expect(try parse(text).1.first?.message.hasPrefix("too many values") == true)
    }

    @Test func errorsAreFewAndShort() throws {
        #expect(
            try parse(Self.filled("[X-Martlet]\n") { "Option\($0)=\n" }).1.count == Limits.faults)
        let faults = try parse(Self.filled("[X-Martlet]\nCPU=") { _ in "%n" }).1
        #expect(faults.count == 1 && faults[0].message.utf8.count < 1_000)
    }

    @Test(arguments: [
        ("# " + String(repeating: "x", count: 200_000), 200, "run at most 167"),
        ("Ports=" + (1...11).map(String.init).joined(separator: " "), 10_000, "placement options"),
        (
            "Conflicts=" + String(repeating: String(repeating: "*a", count: 400) + " ", count: 3),
            1, "wildcards"
        ),
        ("Conflicts=*%i*", 1_000, "over all instances"),
        (
            "[Install]\nWantedBy=" + (0...256).map { "t\($0).target" }.joined(separator: " "), 1,
            "257 links"
        ),
    ])
    func costlyTemplatesAreRefused(options: String, instances: Int, expected: String) throws {
        let (text, name) = ("[X-Martlet]\nCPU=1\n\(options)\n", try UnitName("web@"))
        let fault = #expect(throws: UnitFault.self) {
            try UnitCost.check(text, UnitSpec(text, of: name), of: name, instances: instances)
        }
        #expect(fault?.message.contains(expected) == true, "\(String(describing: fault))")
    }
}
