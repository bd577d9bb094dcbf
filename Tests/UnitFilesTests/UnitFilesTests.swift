import Base
import Testing
import UnitFiles

private func unitSpec(
    _ text: String, _ name: String = "web.service"
) throws -> (UnitSpec, [UnitFault]) {
    var faults: [UnitFault] = []
    let unitSpec = UnitSpec(UnitFile(text), of: try UnitName(name), &faults)
    return (unitSpec, faults)
}

@Suite struct NameTests {
    @Test(arguments: [
        ("web", "web.service"), ("web.service", "web.service"), ("a.target", "a.target"),
        ("web@1", "web@1.service"), ("x.conf", "x.conf.service"),
    ])
    func aServiceMayLeaveItsSuffixOut(text: String, name: String) throws {
        #expect(try UnitName(text).description == name)
    }

    @Test(arguments: [
        "", "../../x", "@1.service", "a b.service", "a/b", ".hidden", "ü.service",
        String(repeating: "x", count: Limits.name + 1),
    ])
    func whatCannotBeANameIsRefused(text: String) {
        #expect(throws: UnitFault.self) { try UnitName(text) }
    }

    @Test func templatesAndInstancesAreToldApart() throws {
        let template = try UnitName("web@.service")
        #expect(template.isTemplate && template.template == nil)
        let instance = template.instance(3)
        #expect(instance.description == "web@3.service" && instance.template == template)
        #expect(instance.instance == "3" && instance.prefix == "web" && instance.stem == "web@3")
        #expect(try UnitName("web.service").instance == nil)
    }
}

@Suite struct OwnerTests {
    @Test func aNameBeginsWithWhoseItIs() throws {
        #expect(try UnitName("web", of: "shop").description == "shop:web.service")
        #expect(try UnitName("mail:web", of: "shop").namespace == "mail")
        #expect(try UnitName("web", of: nil).namespace == nil)
        #expect(try UnitName("shop:web@1").template?.description == "shop:web@.service")
    }

    @Test func neighboursAreOfTheSameOwner() throws {
        let text = "[X-Martlet]\nConflicts=web*\nMachineOf=cache mail:imap"
        let own = try unitSpec(text, "shop:web").0
        #expect(own.machineOf.map(\.description) == ["shop:cache.service", "mail:imap.service"])
        let ours = try unitSpec("[X-Martlet]\nConflicts=web*", "web").0
        func isBarred(_ name: String, by unitSpec: UnitSpec) throws -> Bool {
            let name = try UnitName(name)
            return unitSpec.conflicts.contains { $0.matches(name) }
        }
        #expect(try isBarred("shop:web2", by: own) && !isBarred("web2", by: own))
        #expect(try isBarred("web2", by: ours) && !isBarred("shop:web2", by: ours))
        let all = try unitSpec("[X-Martlet]\nConflicts=*", "web").0
        #expect(try isBarred("other", by: all) && !isBarred("shop:web2", by: all))
    }

    @Test func aFileOfAnotherOwnerIsRefused() throws {
        let text = "[X-Martlet]\nNamespace=shop"
        #expect(try unitSpec(text, "shop:web").1.isEmpty)
        #expect(try unitSpec(text, "web").1.first?.message.contains("shop:web.service") == true)
        #expect(
            try unitSpec(text, "mail:web").1.map(\.message) == [
                "Namespace=shop requires the unit name 'shop:web.service'"
            ])
    }
}

@Suite struct FileTests {
    /// systemd ends lines there, too.
    @Test func nothingHidesBehindACarriageReturn() {
        let file = UnitFile("[Service]\r\nA=1\rB=2\n")
        #expect(file.settings.map(\.key) == ["A", "B"])
    }

    @Test func linesGoOnAndCommentsDoNot() {
        let file = UnitFile(
            """
            # a comment
            [Service]
            ExecStart=/bin/a \\
            ; in between
               --flag
            ExecStart = /bin/b
            """)
        #expect(file.faults.isEmpty)
        #expect(file.settings.map(\.value) == ["/bin/a     --flag", "/bin/b"])
        #expect(file.settings.map(\.line) == [3, 6])
        #expect(file.value("Service", "ExecStart") == "/bin/b")
    }

    @Test(arguments: [
        ("", 0), ("Key=value", 1), ("[Service]\nnonsense", 2), ("[Service\nA=b", 1),
        ("[Service]\nA=b \\", 2), ("[Service]\n=b", 2), ("[Service]\nA=\0", 0),
        (String(repeating: "x", count: Limits.file + 1), 0),
    ])
    func mistakesHaveTheirLine(text: String, line: Int) {
        #expect(UnitFile(text).faults.first?.line == line)
    }

    /// Whatever the bytes are, they are read or refused, and all faults lie within them.
    @Test func anythingIsReadOrRefused() throws {
        var generator = SeededGenerator(seed: 5, name: "unit files")
        let pieces = [
            "[X-Fleet]", "[X-Martlet]", "[", "]", "\n", "=", "\\\n", "\"", "Conflicts=", "Count=",
            "MachineMetadata=", "Memory=", "CPU=", "%i", "%", "*", "[a-", "1", ".", "m", "G", "\0",
            "Global=true", "é", " ", "#",
        ]
        for _ in 0..<3_000 {
            var text = ""
            for _ in 0..<generator.below(20) {
                text += pieces[Int(generator.below(UInt64(pieces.count)))]
            }
            let (_, faults) = try unitSpec(text, "a@1.service")
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false).count
            #expect(faults.allSatisfy { (0...lines).contains($0.line) }, "\(text)")
        }
    }
}

@Suite struct SchedulingOptionTests {
    /// Every option in the table has a parser, and is accepted in exactly its documented sections.
    /// The CLI replaces the documented form of `File=`; see `FileMountTests`.
    @Test(arguments: SchedulingOption.all.filter { $0.name != "File" })
    func theParserMatchesTheTable(option: SchedulingOption) throws {
        let (unit, head) = (
            "shop:web@.service", "[Container]\nVolume=web:/a\n[\(option.section)]\n"
        )
        let plain = try unitSpec(head, unit).0
        for name in [option.name, option.legacyName].compactMap({ $0 }) {
            let (parsed, faults) = try unitSpec("\(head)\(name)=\(option.example)", unit)
            #expect(faults.isEmpty && parsed != plain, "\(faults)")
            let inFleet = try unitSpec("[X-Fleet]\n\(name)=\(option.example)", unit)
            #expect(inFleet.1.isEmpty == option.isFromFleet)
        }
    }

    @Test(arguments: [
        "Global", "CPU", "Memory", "Pack", "Priority", "Update", "Retry", "Exclusive", "Sticky",
        "Ephemeral", "Drain", "Job",
    ])
    func documentedDefaultsAreTheDefaults(name: String) throws {
        let option = try #require(SchedulingOption.all.first { $0.name == name })
        let (parsed, faults) = try unitSpec("[X-Martlet]\n\(name)=\(option.defaultValue)")
        #expect(faults.isEmpty && parsed == UnitSpec(), "\(faults)")
    }
}

@Suite struct DemandTests {
    @Test func fleetsOptionsMeanWhatTheyDid() throws {
        let (unitSpec, faults) = try unitSpec(
            """
            [X-Fleet]
            MachineMetadata="region=north" "disk=ssd"
            MachineMetadata=region=south
            Conflicts=web@*.service db.service
            X-Conflicts=old-%p.service
            """, "web@1.service")
        #expect(faults.isEmpty)
        #expect(
            unitSpec.metadata.map(\.description) == ["region=north or region=south", "disk=ssd"])
        #expect(unitSpec.conflicts.count == 3)
        #expect(unitSpec.conflicts[0].matches(try UnitName("web@2")))
        #expect(unitSpec.conflicts[2].matches(try UnitName("old-web")))
    }

    @Test func oursMayBeAskedForToo() throws {
        let (unitSpec, faults) = try unitSpec(
            """
            [X-Martlet]
            CPU=0.25
            Memory=512M
            Ports=80 443
            Count=3
            Spread=zone
            Prefer=disk=ssd
            Avoid=cores<4
            Priority=7
            Update=2
            MachineMetadata=cores>=8 zone!=north
            """, "web@.service")
        #expect(faults.isEmpty)
        #expect(unitSpec.cpu == 250 && unitSpec.memory == 512 << 20 && unitSpec.ports == [80, 443])
        #expect(unitSpec.count == 3 && unitSpec.spread == "zone" && unitSpec.priority == 7)
        #expect(unitSpec.update.parallel == 2)
        #expect(
            unitSpec.metadata[0].isMet(by: ["8"]) && !unitSpec.metadata[0].isMet(by: ["7", "x"]))
        #expect(unitSpec.metadata[1].isMet(by: []) && !unitSpec.metadata[1].isMet(by: ["north"]))
    }

    @Test func policiesAreWordsWithNames() throws {
        let (unitSpec, faults) = try unitSpec(
            """
            [X-Martlet]
            Update=2 surge=1 canary=1 healthy=10s deadline=5m revert=yes
            Retry=attempts=3 pause=500ms
            Health=8080 http:/healthz 200
            Exclusive=yes
            Sticky=10m
            Drain=0
            Secret=password key
            Namespace=shop
            Schedule=*-*-* 03:00:00
            """, "shop:web@.service")
        #expect(faults.isEmpty)
        #expect(
            unitSpec.update.parallel == 2 && unitSpec.update.surge == 1 && unitSpec.update.reverts)
        #expect(
            unitSpec.update.healthy == .seconds(10) && unitSpec.update.deadline == .seconds(300))
        #expect(unitSpec.retry.attempts == 3 && unitSpec.retry.pause == .milliseconds(500))
        #expect(unitSpec.health?.port == 8080 && unitSpec.health?.check == "http:/healthz 200")
        #expect(unitSpec.isExclusive && unitSpec.sticky == .seconds(600) && unitSpec.drain == 0)
        #expect(unitSpec.secrets == ["password", "key"] && unitSpec.namespace == "shop")
        #expect(try unitSpec.isJob && unitSpec.schedule == Calendar("03:00"))
    }

    @Test(arguments: [
        ("[X-Martlet]\nUpdate=2 surge", "invalid parameter 'surge'"),
        ("[X-Martlet]\nUpdate=2 healthy=soon", "invalid duration"),
        ("[X-Martlet]\nRetry=often", "invalid number"),
        ("[X-Martlet]\nHealth=http:/", "needs a port"),
        ("[X-Martlet]\nHealth=80 look", "invalid health check"),
        ("[X-Martlet]\nSecret=a/b", "invalid secret name"),
        ("[X-Martlet]\nExclusive=maybe", "yes or no"),
        ("[X-Martlet]\nSchedule=now and then", "invalid schedule"),
        ("[X-Martlet]\nJob=yes\nGlobal=yes", "cannot be combined with Global="),
        ("[X-Fleet]\nMachineMetdata=a=b", "did you mean 'MachineMetadata'?"),
        ("[X-Fleet]\nCPU=1", "unknown option 'CPU' in [X-Fleet]"),
        ("[X-Martlet]\nCPU=much", "invalid CPU amount"),
        ("[X-Martlet]\nCPU=-99999999999999999", "invalid CPU amount"),
        ("[X-Martlet]\nCPU=1.-5", "invalid CPU amount"),
        ("[X-Martlet]\nMemory=12Q", "invalid memory size"),
        ("[X-Martlet]\nPorts=0", "invalid port"), ("[X-Martlet]\nCount=3", "requires a template"),
        ("[X-Fleet]\nMachineMetadata=region", "expected LABEL=VALUE"),
        ("[X-Fleet]\nMachineMetadata=cores>=many", "expected a number after '>='"),
        ("[X-Fleet]\nMachineID=m1\nGlobal=true", "MachineID= cannot be combined"),
        ("[X-Fleet]\nGlobal=true\nMachineOf=db", "Global= cannot be combined"),
        ("[X-Fleet]\nConflicts=a\nReplaces=b", "Conflicts= cannot be combined"),
        ("[X-Fleet]\nMachineOf=db\nConflicts=d*", "also matches Conflicts="),
        ("[X-Fleet]\nConflicts=[a", "unterminated"),
    ])
    func whatIsWrongIsSaid(text: String, words: String) throws {
        let faults = try unitSpec(text).1
        #expect(faults.contains { "\($0)".contains(words) }, "\(faults)")
    }

    @Test(arguments: [
        ("[Service]\nMinimum=3", 0), ("[X-Service]\nPort=1", 1),
        ("[X-Service]\nMinimum=5\nMinimum=2", 2),
        ("[X-Service]\nMinimum=3\n[X-Service admin]\nMinimum=2", 3),
    ])
    func theLastMinimumOfEachServiceCounts(text: String, minimum: Int) {
        #expect(UnitFile(text).serviceMinimum == minimum)
    }
}
