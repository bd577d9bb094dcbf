import Base
import ClusterModel
import EventLoop
import Glibc
import Testing
import UnitFiles
import Wire

@testable import CommandBase
@testable import UnitCommands

private let service = "[Service]\nExecStart=/bin/true\n"
private let counted = service + "[X-Martlet]\nCount=2\n"

private func key(_ prefix: [UInt8], _ name: String) -> [UInt8] { prefix + Array(name.utf8) }

/// Commands that change units and machines, against a fake store.
@Suite struct UnitChangeTests {
    private let stage = CommandHarness()

    private func store(_ name: String, _ text: String) {
        stage.store.set(
            key(SystemKeys.units, name), DesiredUnitRecord(text: text, target: .launched).encoded)
    }

    private func place(_ unit: String, on machine: String, _ report: UnitReport) {
        let record = MachineRecord(id: machine, cpu: 2_000, memory: 1 << 30)
        stage.store.set(key(SystemKeys.machines, machine), record.encoded)
        stage.store.set(
            key(SystemKeys.assignments, "\(machine)/\(unit)"), Assignment(target: .running).encoded)
        stage.store.set(SystemKeys.report(of: unit, by: machine), report.encoded)
    }

    /// Runs a command with the path of a temporary file in place of "FILE".
    private func run(_ line: String, _ name: String, _ bytes: some Sequence<UInt8>) -> Int32 {
        close(stage.file(name, Array(bytes)))
        defer { unlink("\(stage.folder)/\(name)") }
        return stage.run(line.replacing("FILE", with: "\(stage.folder)/\(name)"))
    }

    private static func sample(_ name: String) -> String {
        "/" + #filePath.split(separator: "/").dropLast(2).joined(separator: "/") + "/Cases/input/"
            + name
    }

    @Test(arguments: [
        ("shelf@.service", 0, ""), ("marked.service", 0, ""), ("backslash.service", 0, ""),
        ("small-f.service", 0, "did you mean [X-Fleet]?"),
        ("everywhere.service", 0, "neither yes nor no"),
        ("colour.service", 1, #"Near\x1b[31m"#),
    ])
    func sampleFilesAreSubmitted(name: String, status: Int32, message: String) {
        #expect(stage.run(["unit", "submit", Self.sample(name)]) == status)
        #expect(message.isEmpty ? stage.err.isEmpty : stage.err.contains(message), "\(stage.err)")
    }

    @Test func encodingsOfOneFileAreTheSameFile() throws {
        let manifest = try TextFile.string(try Descriptor.readAll(path: Self.sample("marked.yaml")))
        store("web.service", service)
        let encodings: [(String) -> [UInt8]] = [
            { Array(("\u{FEFF}" + $0.replacing("\n", with: "\r\n")).utf8) },
            { [0xFF, 0xFE] + $0.utf8.flatMap { byte -> [UInt8] in [byte, 0] } },
        ]
        for encode in encodings {
            #expect(run("unit apply -f FILE", "web.service", encode(service)) == 0)
            #expect(stage.out.contains("nothing to change"))
            #expect(
                run("unit import --dry-run -f FILE", "pod.yaml", encode(manifest)) == 0,
                "\(stage.err)")
            #expect(stage.out.hasPrefix("# till.service"))
        }
    }

    @Test func controlCharactersAreEscaped() {
        store("web.service", service)
        place("web.service", on: "m1", UnitReport(active: "failed", trouble: "\u{1B}[2J"))
        #expect(run("unit diff FILE", "web.service", (service + "# \u{1B}[2J\n").utf8) == 0)
        #expect(stage.out.contains(#"+# \x1b[2J"#))
        #expect(
            run(
                "unit import --dry-run -f FILE", "pod.yaml",
                #"{apiVersion: v1, kind: "\e[2J"}"#.utf8) == 1)
        #expect(stage.err.contains(#"\x1b[2J"#), "\(stage.err)")
        #expect(stage.run(["machine", "label", "m1", "rack=\u{1B}[2J"]) == 0)
        for line in ["machine list", "unit why web", "unit status web --lines 0"] {
            #expect(stage.run(line) == 0 && stage.out.contains(#"\x1b[2J"#), "\(line)")
        }
    }

    @Test(arguments: ["stop", "restart", "unload", "load", "destroy --yes", "update", "revert"])
    func aCountedInstanceNamesItsTemplate(verb: String) {
        store("w@.service", counted)
        #expect(stage.run("unit \(verb) w@1") == 1)
        #expect(stage.err.contains("managed by its template"), "\(stage.err)")
        #expect(stage.run("unit list-files --json") == 0 && stage.out.contains(#""count":2"#))
    }

    @Test(arguments: ["load", "stop", "restart", "unload", "destroy --yes"])
    func severalUnitsChangeInOneGuardedTransaction(verb: String) {
        for name in ["a.service", "b.service"] { store(name, service) }
        #expect(
            stage.run("unit \(verb) a b missing --no-block") == 1
                && stage.store.transactions.isEmpty)
        #expect(stage.run("unit \(verb) a b a --no-block") == 0, "\(stage.err)")
        #expect(stage.store.transactions.map { [$0.compare.count, $0.success.count] } == [[2, 2]])
        let request = String(decoding: stage.store.puts.flatMap(\.value), as: UTF8.self)
        #expect(stage.store.puts.count == 1 && request.contains("asked to \(verb.prefix(4))"))
    }

    @Test func aConcurrentChangeIsNotOverwritten() {
        store("a.service", service)
        stage.store.refusal = { [unowned stage] method, _ in
            if method == .txn, stage.store.transactions.isEmpty {
                stage.store.set(
                    key(SystemKeys.units, "a.service"),
                    DesiredUnitRecord(text: service + "Nice=1\n").encoded
                )
            }
            return nil
        }
        #expect(stage.run("unit load a --no-block") == 0 && stage.store.transactions.count == 2)
        #expect(stage.run("unit cat a") == 0 && stage.out == service + "Nice=1\n")
    }

    @Test(arguments: ["start", "restart", "update"])
    func aPullIsNamedOnceAndWhenTheWaitEnds(verb: String) {
        store("a.service", service)
        place(
            "a.service", on: "m1",
            UnitReport(active: "activating", sub: "pulling", pulling: "web:1"))
        #expect(stage.run("unit \(verb) a --timeout 1s") == 1)
        let lines = stage.err.split(separator: "\n")
        #expect(lines.count == 2 && lines.first == "martlet: pulling web:1", "\(stage.err)")
        #expect(lines.last?.contains("is pulling web:1") == true)
    }

    @Test func anExitedUnitIsStartedAgain() throws {
        store("a.service", service)
        place("a.service", on: "m1", UnitReport(active: "inactive", ended: true))
        #expect(
            stage.run("unit start a --no-block") == 0 && stage.out == "a.service will be started\n")
    }

    @Test(arguments: [([Int64](), 0, "succeeded"), ([1], 1, "failed")])
    func aFinishedJobIsReported(failed: [Int64], status: Int32, word: String) {
        let text = service + "[X-Martlet]\nJob=yes\n"
        store("job.service", text)
        let version = Hash64.of(Array("\(Hash64.of(Array(text.utf8))) 0".utf8))
        let record = JobRecord(version: version, through: 1, failed: failed, ended: 1)
        stage.store.set(SystemKeys.key("jobs/job.service"), record.encoded)
        #expect(stage.run("unit start job") == status && (stage.out + stage.err).contains(word))
        #expect(stage.run("unit list") == 0 && stage.out.contains(" \(word) "))
    }

    @Test func aFailedInstanceOfAJobIsExplained() {
        let text = counted + "Job=yes\n"
        store("job@.service", text)
        let record = JobRecord(
            version: Hash64.of(Array("\(Hash64.of(Array(text.utf8))) 0".utf8)), through: 2,
            failed: [2], ended: 1,
            attempts: [
                JobAttempt(instance: 1, machine: "m1"),
                JobAttempt(instance: 2, machine: "m2", reason: "no disk"),
            ])
        stage.store.set(SystemKeys.key("jobs/job@.service"), record.encoded)
        for command in ["start job@", "why job@", "why job@2", "status job@ -n 0"] {
            #expect(stage.run("unit \(command)") == (command == "start job@" ? 1 : 0))
            #expect((stage.out + stage.err).contains("failed on 'm2': no disk"), "\(command)")
        }
        #expect(stage.out.contains("'martlet unit restart job@.service'"))
        #expect(stage.run("unit why job@1") == 0 && stage.out.contains("succeeded on 'm1'"))
        #expect(stage.run("unit list") == 0 && stage.out.contains("no disk"))
    }

    @Test func whyNamesTheInstanceThatHoldsAnUpdate() {
        let hash = Hash64.of(Array(counted.utf8))
        store("w@.service", counted)
        place("w@1.service", on: "m1", UnitReport(active: "active"))
        place("w@2.service", on: "m1", UnitReport(active: "active", hash: hash, health: .unproven))
        stage.store.set(SystemKeys.key("rollouts/w@.service"), RolloutRecord(hash: hash).encoded)
        #expect(stage.run("unit why w@1") == 0)
        #expect(stage.out.contains("waiting for 'w@2.service' to pass its health check"))
    }

    @Test(arguments: [true, false]) func anUnchangedFileNamesItsUnfinishedUpdate(isDone: Bool) {
        store("w@.service", counted)
        var record = RolloutRecord(hash: Hash64.of(Array(counted.utf8)))
        if isDone { record.phase = .done }
        stage.store.set(SystemKeys.key("rollouts/w@.service"), record.encoded)
        let code = run("unit apply -f FILE --timeout 1s", "w@.service", counted.utf8)
        #expect(code == (isDone ? 0 : 1))
        #expect(stage.out.contains("nothing to change"))
        #expect(stage.err.contains("'martlet unit update w@.service'") != isDone, "\(stage.err)")
    }

    @Test func anUnchangedFileFailsIfItsUpdateHasStopped() {
        store("w@.service", counted)
        var record = RolloutRecord(hash: Hash64.of(Array(counted.utf8)))
        record.phase = .stopped
        stage.store.set(SystemKeys.key("rollouts/w@.service"), record.encoded)
        #expect(run("unit apply -f FILE --no-block", "w@.service", counted.utf8) == 0)
        #expect(run("unit apply -f FILE", "w@.service", counted.utf8) == 1)
        #expect(stage.err.contains("the update of 'w@.service' has stopped"), "\(stage.err)")
    }

    @Test(arguments: [("80", true), ("auto:80", false)])
    func runSaysWhoReachesItsPort(port: String, isPublished: Bool) {
        place("other.service", on: "m1", UnitReport(active: "active"))
        stage.store.set(
            key(SystemKeys.networkStatuses, "m1"), NetworkStatus(hasFirewall: true).encoded)
        #expect(stage.run("run nginx --port \(port) --no-block") == 0, "\(stage.err)")
        #expect(
            stage.err.contains("port 80/tcp is reachable from private addresses") == isPublished)
    }

    @Test func aUnitWithoutAFileIsListedAndDestroyed() {
        stage.store.set(
            SystemKeys.report(of: "old@1.service", by: "m1"), UnitReport(active: "active").encoded)
        #expect(stage.run("unit list") == 0 && stage.out.contains("no unit file in the cluster"))
        #expect(stage.run("unit stop old@1") == 1 && stage.err.contains("runs on 'm1'"))
        #expect(stage.run("unit destroy old@ --yes --no-block") == 0, "\(stage.err)")
        #expect(stage.store.contents.contains { $0.contains("work/m1/old@1.service") })
    }

    @Test(arguments: ["stop shop:a", "unload shop:a", "destroy shop:a --yes"])
    func aRoleOfOneNamespaceNeedsNoDefaultNamespace(command: String) {
        store("shop:a.service", service)
        stage.store.refusal = { method, body in
            let key = method == .range ? (try? RangeRequest(decoding: body.span))?.key : nil
            return key == SystemKeys.assignments ? WireError(code: .notPermitted) : nil
        }
        #expect(stage.run("unit \(command)") == 0, "\(stage.err)")
    }

    @Test func aDrainNamesAPinnedUnitAtOnce() {
        store("pinned.service", service + "[X-Fleet]\nMachineID=m1\n")
        place("pinned.service", on: "m1", UnitReport(active: "active"))
        #expect(stage.run("machine drain m1") == 1)
        #expect(stage.err.contains("'pinned.service' cannot move: MachineID= pins it to 'm1'"))
    }

    @Test func aMachineIsNotDrainedWhileAUnitStops() {
        store("a.service", service)
        place("a.service", on: "m1", UnitReport(active: "deactivating"))
        stage.store.set(
            key(SystemKeys.assignments, "m1/a.service"), Assignment(target: .gone).encoded)
        #expect(stage.run("machine drain m1 --no-block") == 0)
        #expect(stage.run("machine list") == 0 && stage.out.contains("draining"))
        stage.store.set(
            SystemKeys.report(of: "a.service", by: "m1"), UnitReport(active: "inactive").encoded)
        #expect(stage.run("machine list") == 0 && stage.out.contains("drained"))
    }

    @Test func penaltiesAreExplained() {
        for name in ["a.service", "b.service"] {
            store(name, service)
            place(name, on: "m1", UnitReport(active: "failed", hopeless: true))
        }
        for line in ["machine why m1", "unit why a"] {
            #expect(
                stage.run(line) == 0
                    && stage.out.contains("penalty of 10% load for 2 failing units"))
        }
    }

    @Test(arguments: [
        ("/var", true), ("/var/lib/containers", true), ("/var/li", false), ("/boot", false),
    ])
    func onlyAFullDiskThatUnitsNeedIsAPenalty(path: String, isPenalty: Bool) {
        var record = MachineRecord(id: "m1", cpu: 2_000, memory: 1 << 30)
        record.health = MachineHealth(disks: [DiskUsage(path: path, usedPercent: 100, freeBytes: 0)]
        )
        stage.store.set(key(SystemKeys.machines, "m1"), record.encoded)
        #expect(stage.run("machine why m1") == 0)
        #expect(stage.out.contains("its disk is full") == isPenalty)
    }

    @Test func onlyAnOfflineMachineIsRemoved() {
        place("a.service", on: "m1", UnitReport(active: "active"))
        #expect(stage.run("machine label m1 disk=ssd") == 0)
        #expect(stage.run("machine remove m1 --yes") == 1 && stage.err.contains("it is online"))
        stage.store.set(key(SystemKeys.machines, "m1"), nil)
        stage.store.set(SystemKeys.report(of: "a.service", by: "m1"), nil)
        #expect(
            stage.run("machine remove m1 --yes") == 0
                && stage.store.contents.allSatisfy { $0.contains("events/") })
    }
}
