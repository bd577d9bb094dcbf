import Base
import EventLoop
import Glibc
import Testing
import Wire

@testable import Command

/// Units and machines, as a fake store has them.
@Suite struct UnitTests {
    private static let web = "[Service]\nExecStart=/bin/true\n"

    private func stage() -> CommandHarness {
        let stage = CommandHarness()
        for (name, id, zone) in [("m1", "1a2b3c4d5e", "north"), ("m2", "1a2b9999", "south")] {
            let record = MachineRecord(
                id: id, address: "10.0.0.1", labels: [MachineLabel(name: "zone", value: zone)],
                cpu: 2_000, memory: 1 << 30)
            stage.put(SystemKeys.machines + Array(name.utf8), record.encoded)
        }
        for (unit, machine, active) in [
            ("web", "m1", "active"), ("api", "m2", "failed"), ("shop:web", "m2", "active"),
        ] {
            let name = unit + ".service"
            stage.put(
                SystemKeys.units + Array(name.utf8),
                DesiredUnitRecord(text: Self.web, target: .launched).encoded)
            stage.put(
                SystemKeys.assignments + Array("\(machine)/\(name)".utf8),
                Assignment(text: Self.web, target: .running).encoded)
            stage.put(
                SystemKeys.report(of: name, by: machine),
                UnitReport(active: active, sub: "x", hash: Hash64.of(Array(Self.web.utf8))).encoded)
        }
        let late = "late.service"
        stage.put(
            SystemKeys.units + Array(late.utf8),
            DesiredUnitRecord(text: Self.web, target: .launched).encoded)
        stage.put(SystemKeys.pendingReasons + Array(late.utf8), Verdict(reason: "no room").encoded)
        return stage
    }

    private func units(_ stage: CommandHarness, _ line: String) -> [String] {
        #expect(stage.run(line + " --json") == 0, "\(stage.err)")
        let list = try? JSON(parsing: Array(stage.out.utf8))
        return (list?.items ?? []).compactMap { $0["unit"]?.text }
    }

    @Test func listsAreFiltered() {
        let stage = stage()
        let all = ["api.service", "late.service", "shop:web.service", "web.service"]
        #expect(units(stage, "unit list") == all)
        #expect(units(stage, "unit list 'web*'") == ["web.service"])
        #expect(units(stage, "unit list --machine m2") == ["api.service", "shop:web.service"])
        #expect(units(stage, "unit list --machine 1a2b3c4d") == ["web.service"])
        #expect(units(stage, "unit list --state failed") == ["api.service"])
        for state in ["pending", "waits"] {
            #expect(units(stage, "unit list --state \(state)") == ["late.service"])
        }
        #expect(units(stage, "unit list --namespace shop") == ["shop:web.service"])
        #expect(units(stage, "unit list web --namespace shop") == ["shop:web.service"])
        stage.environment = ["MARTLET_NAMESPACE": "shop"]
        #expect(units(stage, "unit list-files") == ["shop:web.service"])
    }

    @Test func machinesAreKnownByTheBeginningOfTheirIDs() {
        let stage = stage()
        #expect(stage.run("machine show 1a2b3c") == 0)
        #expect(stage.out.hasPrefix("m1"))
        #expect(stage.run("machine show 1a2b") == 2)
        #expect(stage.err.contains("is ambiguous: it matches m1, m2"))
        #expect(stage.run("machine show 1a2") == 1)
    }

    @Test func whatIsEverywhereIsNotCounted() throws {
        let stage = stage()
        for (name, options) in [("worker@", ""), ("logs@", "[X-Fleet]\nGlobal=true\n")] {
            let desired = DesiredUnitRecord(text: Self.web + options, target: .launched)
            stage.put(SystemKeys.units + Array("\(name).service".utf8), desired.encoded)
        }
        #expect(stage.run("unit scale worker@.service 5") == 0, "\(stage.err)")
        #expect(stage.run("unit scale logs@.service 5") == 1)
        #expect(stage.err.contains("on every machine"))
        #expect(stage.run("unit scale web.service 5") == 2)
    }

    @Test func aFolderBecomesTheCluster() {
        let stage = stage()
        let folder = stage.folder + "/units"
        mkdir(folder, 0o700)
        defer {
            for name in ["web.service", "new.service", "notes"] { unlink("\(folder)/\(name)") }
            rmdir(folder)
        }
        close(stage.file("units/web.service", Array((Self.web + "Restart=always\n").utf8)))
        close(stage.file("units/new.service", Array(Self.web.utf8)))
        close(stage.file("units/notes", []))
        let plan = "add new.service\nchange web.service\n"
        #expect(stage.run(["unit", "apply", "-f", folder, "--dry-run"]) == 0)
        #expect(stage.out == plan && stage.store.transactions.isEmpty)
        #expect(stage.run(["unit", "diff", folder]) == 0)
        #expect(stage.out.contains("+Restart=always"))
        // Of other owners it says nothing.
        #expect(stage.run(["unit", "apply", "-f", folder, "--prune", "--dry-run"]) == 0)
        #expect(stage.out == plan + "destroy api.service\ndestroy late.service\n")
        #expect(stage.run(["unit", "apply", "-f", folder, "--prune", "--no-block"]) == 2)
        #expect(stage.store.transactions.isEmpty)
        #expect(stage.run(["unit", "apply", "-f", folder, "--no-block"]) == 0)
        #expect(stage.run(["unit", "apply", "-f", folder]) == 0)
        #expect(stage.out.contains("nothing to change"))
        #expect(stage.run("unit cat web") == 0 && stage.out.hasSuffix("Restart=always\n"))
    }

    @Test func waitingIsShownOnATerminal() {
        let stage = stage()
        stage.errIsTerminal = true
        #expect(stage.run("unit start late web") == 1)
        #expect(stage.err.contains("'late.service' is pending: no room"))
        #expect(stage.run("unit start web") == 0)
        stage.put(SystemKeys.pendingReasons + Array("late.service".utf8), nil)
        // It comes up when the first of both was counted.
        var isShown = false
        stage.onLine = { line in
            guard !isShown, line.contains("1 of 2 started") else { return }
            isShown = true
            let report = UnitReport(
                active: "active", sub: "running", hash: Hash64.of(Array(Self.web.utf8)))
            stage.loop.nextTurn {
                stage.put(SystemKeys.report(of: "late.service", by: "m1"), report.encoded)
            }
        }
        #expect(stage.run("unit start late web") == 0 && isShown)
    }

    @Test func decisionsAreExplained() {
        let stage = stage()
        let text = Self.web + "[X-Martlet]\nMachineMetadata=zone=east\n"
        stage.put(
            SystemKeys.units + Array("late.service".utf8),
            DesiredUnitRecord(text: text, target: .launched).encoded)
        #expect(stage.run("unit why late") == 0)
        #expect(stage.out.contains("2 machines: 2 not matching MachineMetadata="))
        #expect(stage.run("unit why web") == 0)
        #expect(stage.out.contains("    m1: assigned\n    m2: eligible"))
        #expect(stage.run("machine why m1") == 0)
        #expect(
            stage.out.contains(
                "'late.service' is pending; this machine: not matching MachineMetadata="))
    }

    @Test func instancesOfACountedTemplateGetNoFileOfTheirOwn() {
        let stage = stage()
        let spec = DesiredUnitRecord(text: Self.web + "[X-Martlet]\nCount=2\n", target: .launched)
        stage.put(SystemKeys.units + Array("shop@.service".utf8), spec.encoded)
        stage.put(
            SystemKeys.pendingReasons + Array("shop@1.service".utf8),
            Verdict(reason: "no capacity").encoded)
        #expect(stage.run("unit start shop@2 --no-block") == 0)
        #expect(stage.out == "shop@2.service unchanged\n")
        for line in ["unit start shop@3 --no-block", "unit stop shop@1"] {
            #expect(stage.run(line) == 1)
            #expect(stage.err.contains("'martlet unit scale shop@.service COUNT'"))
        }
        #expect(units(stage, "unit list-files 'shop@*'") == ["shop@.service"])
        #expect(stage.run("unit list-files 'shop@*'") == 0)
        #expect(stage.out.hasSuffix(" 2\n"), "\(stage.out)")
        #expect(stage.run("unit status shop@.service --lines 0") == 0)
        #expect(stage.out.contains("shop@1.service"), "\(stage.out)")
    }

    @Test(.enabled(if: access("/usr/bin/systemd-analyze", X_OK) == 0))
    func verifyReportsWhatSystemdFinds() {
        let stage = stage()
        close(stage.file("good.service", Array(Self.web.utf8)))
        close(stage.file("bad.service", Array((Self.web + "Restrat=always\n").utf8)))
        defer { for name in ["good", "bad"] { unlink("\(stage.folder)/\(name).service") } }
        #expect(stage.run("unit verify \(stage.folder)/good.service") == 0, "\(stage.err)")
        #expect(stage.run("unit verify \(stage.folder)/bad.service") == 1)
        #expect(stage.out.contains("Restrat"), "\(stage.out)")
    }

    @Test func instancesOfACountedTemplateAreExplained() {
        let stage = stage()
        let text = Self.web + "[X-Martlet]\nCount=2\nMachineMetadata=zone=north\n"
        stage.put(
            SystemKeys.units + Array("shop@.service".utf8),
            DesiredUnitRecord(text: text, target: .launched).encoded)
        stage.put(
            SystemKeys.pendingReasons + Array("shop@1.service".utf8),
            Verdict(reason: "no room").encoded)
        #expect(stage.run("unit why shop@1") == 0)
        #expect(stage.out.contains("    m1: eligible\n    m2: not matching"), "\(stage.out)")
        #expect(stage.run("unit why shop@.service") == 0)
        #expect(
            stage.out
                == "'shop@.service' is a template: specify an instance, such as 'shop@1.service'\n")
    }

    @Test func tablesUseStandardTermsAndJSONKeepsItsValues() {
        let stage = stage()
        #expect(stage.run("unit list-files") == 0)
        #expect(stage.out.contains("DESIRED") && stage.out.contains("started"))
        #expect(stage.run("unit list-files --json") == 0)
        #expect(stage.out.contains(#""target":"launched""#))
        #expect(stage.run("machine drain m1 --no-block") == 0)
        #expect(stage.run("machine list") == 0)
        #expect(stage.out.contains("draining") && stage.out.contains("ready"))
    }

    @Test(arguments: ["--resume", "--proceed"])
    func aPausedUpdateResumes(flag: String) {
        let stage = stage()
        #expect(stage.run("unit update web --pause \(flag)") == 2)
        #expect(stage.run("unit update web --pause") == 0)
        #expect(stage.run("unit update web --no-block \(flag)") == 0)
        #expect(stage.store.transactions.count == 2)
    }

    @Test func statusKnowsOfThem() {
        let stage = stage()
        stage.run("status")
        #expect(stage.out.contains("4 unit files, 2 machines; 1 pending"))
    }

    @Test func everyVerbOfFleetHasItsPlace() {
        let words = FleetEquivalents.tools[0].rows.map(\.old)
        #expect(words.count == Set(words).count && words.contains("list-unit-files"))
        for row in FleetEquivalents.tools.flatMap(\.rows) where row.new.hasPrefix("martlet ") {
            let words = row.new.split(separator: ",")[0].split(separator: " ").dropFirst()
            #expect(throws: Never.self, "\(row)") {
                try CommandLookup.check(words.map(String.init) + ["--help"])
            }
        }
    }
}

extension CommandHarness {
    /// What others have written there; nil: it is gone.
    fileprivate func put(_ key: [UInt8], _ value: [UInt8]?) { store.set(key, value) }
}
