import Base
import ClusterModel
import Problems
import Prometheus
import Testing
import Wire

struct Case: CustomTestStringConvertible, Sendable {
    let testDescription: String
    let expected: [String]
    let change: @Sendable (inout SampleCluster) -> Void

    init(
        _ name: String, _ expected: String...,
        change: @escaping @Sendable (inout SampleCluster) -> Void
    ) {
        (testDescription, self.expected, self.change) = (name, expected, change)
    }
}

private let web = "web@1.service"

private let unitCases = [
    Case("a crash loop, also while the process runs", "error crash-loop unit/web@1.service") {
        $0.run(web, on: "m1") { $0.crashLoopSince = 1 }
    },
    Case("a refused unit is not also pending", "warning unit-refused confinement/blog") {
        for name in $0.view.machines.keys { $0.view.machines[name]?.confinesUnits = true }
        $0.view.confinements["blog"] = Confinement()
        $0.submit("blog:a.service", "[Service]\nExecStart=/bin/true\n[X-Service]\nPort=80\n")
    },
    Case(
        "an earlier release ignores confinements", "warning confinement-ignored unconfined/blog"
    ) { $0.view.confinements["blog"] = Confinement() },
    Case("two projects with one public port", "warning port-shared port/shop/blog") {
        for (unit, machine) in [("blog:mq.service", "m1"), ("shop:mq.service", "m2")] {
            $0.submit(unit, "[Service]\nExecStart=/bin/mq\n[X-Martlet]\nPublic=1883\n")
            $0.run(unit, on: machine)
        }
    },
    Case("a failed unit", "error unit-failed unit/web@1.service") {
        $0.run(web, on: "m1") { $0.active = "failed" }
    },
    Case("one exit is no problem") { [now = SampleCluster().ago(1)] in
        $0.run(web, on: "m1") {
            ($0.active, $0.sub, $0.since) = ("activating", "auto-restart", now)
        }
    },
    Case(
        "a global unit has a problem for each machine", "error unit-failed unit/logs.service/m1",
        "error unit-failed unit/logs.service/m2"
    ) {
        $0.submit("logs.service", "[X-Martlet]\nGlobal=yes\n")
        for machine in ["m1", "m2"] { $0.run("logs.service", on: machine) { $0.hopeless = true } }
    },
    Case("a pending unit", "error unit-pending unit/big.service") {
        $0.submit("big.service")
        $0.view.apply(.verdict(of: "big.service", Verdict(reason: "no memory", since: $0.ago(5))))
    },
    Case("a unit that no scheduler can place", "error unit-pending unit/a.service") {
        $0.view = ClusterView()
        $0.submit("a.service")
    },
    Case("a check that has never passed", "warning unit-never-healthy unit/web@1.service") {
        $0.register(web, on: "m1", .starting)
    },
    Case("a check that fails", "error unit-unhealthy unit/web@1.service") {
        $0.register(web, on: "m1", .failing)
    },
    Case("a unit that has exited", "warning unit-exited unit/a.service") {
        $0.submit("a.service")
        $0.run("a.service", on: "m1") { ($0.active, $0.ended) = ("inactive", true) }
    },
    Case("a oneshot unit may exit") {
        $0.submit("a.service", "[Service]\nType=oneshot\n")
        $0.run("a.service", on: "m1") { ($0.active, $0.ended) = ("inactive", true) }
    },
    Case("a pull is no problem") {
        $0.run(web, on: "m1") { ($0.active, $0.pulling) = ("activating", "web:2") }
    },
    Case("a stopped service is no problem") {
        $0.view.apply(
            .unit("web@.service", DesiredUnitRecord(text: SampleCluster.web, target: .loaded)))
        $0.register(web, on: "m1", .draining)
        $0.register("web@2.service", on: "m2", nil)
    },
    Case(
        "a service with no instance", "error crash-loop unit/web@1.service",
        "error crash-loop unit/web@2.service", "error service-unavailable service/web"
    ) { [since = SampleCluster().ago(20)] in
        for number in 1...2 {
            $0.run("web@\(number).service", on: "m\(number)") { $0.crashLoopSince = since }
            $0.register("web@\(number).service", on: "m\(number)", nil)
        }
    },
    Case(
        "a service below its minimum", "error unit-unhealthy unit/web@1.service",
        "error service-below-minimum service/web"
    ) {
        $0.register(web, on: "m1", .failing, minimum: 2)
    },
    Case("a failing instance outside the scheduler", "warning service-degraded service/web") {
        $0.register("local.service", on: "m3", .failing)
    },
    Case("a rolling update has its own deadline") {
        let hash = $0.view.desiredStates["web@.service"]!.hash
        $0.view.rollingUpdates["web@.service"] = RolloutRecord(hash: hash, phase: .spreading)
        $0.register(web, on: "m1", .starting, minimum: 2)
    },
    Case("a stopped rolling update", "error update-stopped update/web@.service") {
        let hash = $0.view.desiredStates["web@.service"]!.hash
        $0.view.rollingUpdates["web@.service"] = RolloutRecord(hash: hash, phase: .stopped)
    },
    Case("a failed job", "error job-failed job/report.service") {
        $0.startJob(
            JobRecord(run: $0.ago(60) / 1_000_000_000, through: 1, failed: [1], ended: $0.ago(50)))
    },
    Case("a job that has succeeded is no problem") {
        $0.startJob(JobRecord(run: $0.ago(60) / 1_000_000_000, through: 1, ended: $0.ago(50)))
    },
    Case("an overdue job", "warning job-overdue schedule/report.service") {
        $0.startJob(JobRecord(run: $0.ago(2 * 86_400) / 1_000_000_000))
    },
]

private let machineCases = [
    Case(
        "a lost machine with data", "error machine-offline machine/m3",
        "error member-unreachable member/m3",
        "error volume-lost volume/m3/data", "error unit-pending unit/db.service",
        "error service-unavailable service/db"
    ) { $0.crashDatabaseMachine() },
    Case("its coordinated reboot is no problem") {
        $0.crashDatabaseMachine()
        $0.view.rebootLocks["m3"] = RebootRecord(asked: $0.ago(100), granted: $0.ago(90))
    },
    Case(
        "a reboot that overruns", "error machine-offline machine/m3",
        "error member-unreachable member/m3"
    ) {
        $0.crash("m3")
        $0.view.rebootLocks["m3"] = RebootRecord(asked: $0.ago(1_000), granted: $0.ago(900))
    },
    Case("a service that one machine cannot reach", "error service-unreachable route/web") {
        $0.view.nodes["m3"] = NodeRecord(name: "m3", unreachable: ["web", "absent"])
        $0.view.problemRecords["route/web"] = ProblemRecord(kind: "service-unreachable")
    },
    Case("a drained machine that is off", "warning machine-offline machine/w1") {
        $0.view.apply(.mark(of: "w1", MachineMark(cordoned: true, draining: true)))
    },
    Case("a failed daemon", "error daemon-failed daemon/m1/martlet-update.service") {
        $0.view.machines["m1"]?.health = MachineHealth(daemons: [
            DaemonState(unit: "martlet-update.service", failure: "no"),
            DaemonState(unit: "martlet-provision.service"),
        ])
    },
    Case("a failed provisioning", "error provisioning-failed provisioning/m1") {
        $0.view.apply(
            SystemKeys.provisioning + Array("m1".utf8), Array(#"{"result":"failed"}"#.utf8))
    },
    Case("disks", "error disk-filling disk/m1/var", "warning disk-filling disk/m1/home") {
        $0.view.machines["m1"]?.health = MachineHealth(disks: [
            DiskUsage(path: "/var", usedPercent: 98), DiskUsage(path: "/home", usedPercent: 90),
            DiskUsage(path: "/srv", usedPercent: 95, freeBytes: 1 << 40),
        ])
    },
    Case(
        "limits", "warning limit-reached limit/blog:/m1/memory",
        "warning limit-not-enforced limit/blog:/m1/disk"
    ) {
        $0.view.machines["m1"]?.health = MachineHealth(limits: [
            ReachedLimit(namespace: "blog", resource: "memory", limit: 1 << 30),
            ReachedLimit(namespace: "blog", resource: "disk", limit: 1 << 30, unenforced: true),
        ])
    },
    Case("clocks", "error clock-wrong clock/m1", "warning clock-wrong clock/m2") {
        $0.view.machines["m1"]?.health = MachineHealth(clockOffset: .min)
        $0.view.machines["m2"]?.health = MachineHealth(clockOffset: 6)
    },
    Case("a removed machine that calls", "warning machine-removed removed/m9") {
        $0.view.removedMachines["m9"] = "10.0.0.9"
    },
    Case("a duplicate name", "error duplicate-name name/m1") {
        $0.view.nameConflicts["m1"] = NameConflict()
    },
    Case("a machine that was installed again waits for its earlier registration") {
        $0.view.nameConflicts["m1"] = NameConflict(address: "10.0.0.1")
    },
    Case("a duplicate address", "error duplicate-address address/10.0.0.1") {
        $0.view.machines["m2"]?.address = "10.0.0.1"
    },
    Case(
        "a CA five days from its end, and a certificate", "error ca-expiring ca",
        "warning certificate-expiring certificate/m1"
    ) {
        let health = MachineHealth(
            certificate: $0.validity(days: 20, of: 90), ca: $0.validity(days: 5, of: 3_650))
        $0.view.machines["m1"]?.health = health
    },
    Case("a CA in its last year", "warning ca-expiring ca") {
        let health = MachineHealth(ca: $0.validity(days: 360, of: 3_650))
        $0.view.machines["m1"]?.health = health
    },
    Case("an unfinished rotation of the CA", "warning ca-rotation-unfinished ca-rotation") {
        $0.view.apply(SystemKeys.caRotation, Array("trusting".utf8))
    },
    Case("a short-lived certificate that is renewed is no problem") {
        let health = MachineHealth(certificate: $0.validity(days: 2, of: 3))
        $0.view.machines["m1"]?.health = health
        $0.view.apply(SystemKeys.provisioning + Array("m1".utf8), Array("{}".utf8))
    },
    Case("a halted rollout", "error rollout-halted rollout") {
        $0.view.releaseRollout = ReleaseRollout(version: "2", phase: .halted)
    },
    Case("a member that is cut off", "error member-cut-off member/m2") {
        $0.view.store?.members[1] = SampleCluster.member(2, leader: 0)
    },
    Case("a member that is stuck", "error member-stuck member/m2") {
        $0.view.store?.members[1].isStalled = true
    },
    Case("a member that cannot write", "error store-alarm alarm/m2/disk") {
        $0.view.store?.alarms = AlarmsResponse(alarms: [Alarm(kind: .disk, member: 2)])
    },
    Case("a store that is never compacted", "warning store-uncompacted store/history") {
        $0.growStore(to: 200_000, compacted: 0, megabytes: 40)
    },
    Case("a store that was compacted long ago", "warning store-uncompacted store/history") {
        $0.growStore(to: 200_000, compacted: 50, megabytes: 4_000)
    },
    Case("a history that is compacted and small is no problem") {
        $0.growStore(to: 200_000, compacted: 50, megabytes: 400)
    },
    Case("many keys are no history") {
        $0.growStore(to: 200_000, compacted: 0, keys: 150_000, megabytes: 4_000)
    },
    Case("without a quorum, old records say nothing", "error store-unavailable store/quorum") {
        $0.crashDatabaseMachine()
        $0.view.store?.members = [SampleCluster.member(2, leader: 0)]
    },
]

extension SampleCluster {
    /// The leader's disk has 10,000 MB free.
    fileprivate mutating func growStore(
        to revision: Int64, compacted: Int64, keys: Int64 = 100, megabytes: Int64
    ) {
        var status = SampleCluster.member(1).status!
        status.header?.revision = revision
        (status.compactedRevision, status.keys) = (compacted, keys)
        (status.spaceBytes, status.freeBytes) = (megabytes << 20, 10_000 << 20)
        view.store?.members[0].response = .status(status, at: "")
    }
}

@Suite struct RuleTests {
    private var cluster = SampleCluster()

    @Test(arguments: [Case("a healthy cluster") { _ in }] + unitCases + machineCases)
    mutating func eachFaultHasItsProblems(row: Case) {
        row.change(&cluster)
        #expect(cluster.summary == row.expected)
        #expect(
            cluster.problems.allSatisfy {
                $0.command.hasPrefix("martlet ") && $0.since <= cluster.now
            })
    }

    @Test mutating func aCrashLoopNamesItsRestartsAndItsExit() throws {
        let since = cluster.ago(40)
        cluster.run(web, on: "m1") {
            ($0.crashLoopSince, $0.automaticRestarts, $0.lastExit) = (
                since, 7, "exited with status 3"
            )
        }
        let problem = try #require(cluster.problems.first)
        #expect(
            problem.sentence
                == "unit 'web@1.service' is in a crash loop on 'm1': 7 restarts; last exit: exited with status 3"
        )
        #expect(
            problem.since.nanoseconds == since
                && problem.command == "martlet unit status web@1.service")
    }

    @Test mutating func aStoppedRollbackGetsNoAdviceToRevert() throws {
        let desired = try #require(cluster.view.desiredStates["web@.service"])
        for (before, verb) in [("[Service]", "revert"), (desired.text, "journal")] {
            cluster.view.rollingUpdates["web@.service"] = RolloutRecord(
                before: before, hash: desired.hash, phase: .stopped)
            #expect(cluster.problems.map(\.command) == ["martlet unit \(verb) web@.service"])
        }
    }

    @Test mutating func aUnitThatStartsIsATransition() {
        let since = cluster.ago(2)
        cluster.run(web, on: "m1") { ($0.health, $0.since) = (.unproven, since) }
        #expect(cluster.problems.isEmpty)
        #expect(cluster.view.assessment(at: cluster.now).transitions.map(\.id) == ["unit/\(web)"])
    }

    @Test mutating func aReinstalledMachineIsNoDuplicateAfterItsOldRegistration() {
        cluster.view.nameConflicts["m9"] = NameConflict(address: "10.0.0.9")
        #expect(cluster.problems.contains { $0.id == "name/m9" })
        cluster.view.nodes["m9"] = NodeRecord(name: "m9", addresses: ["10.0.0.9"])
        #expect(!cluster.problems.contains { $0.id == "name/m9" })
    }

    @Test mutating func usersTextStaysText() throws {
        cluster.view.nameConflicts["a\"b'\\$(c)"] = NameConflict(reason: "one\n\u{1B}[2Jtwo")
        cluster.view.apply(.mark(of: "x; y", MachineMark()))
        #expect(cluster.problems.map(\.command).contains("martlet events --machine 'x; y'"))
        #expect(cluster.problems.contains { $0.cause.hasSuffix("one  [2Jtwo") })
        var page = Exposition()
        HealthMetrics.write(cluster.view, at: cluster.now, into: &page)
        #expect(String(decoding: page.bytes, as: UTF8.self).contains(#"subject="a\"b'\\$(c)"} 1"#))
    }

    @Test mutating func aTemplateIsOneApplication() throws {
        cluster.run(web, on: "m1") { ($0.crashLoopSince, $0.automaticRestarts) = (1, 4) }
        cluster.submit("web@1.service", SampleCluster.web.replacing("Count=2", with: "Image=web:1"))
        cluster.submit("web@extra.service")
        let application = try #require(cluster.view.applications.first)
        #expect(cluster.view.applications.count == 1 && application.name == "web@.service")
        #expect([application.healthy, application.desired, application.restarts] == [1, 3, 4])
        #expect(application.state == "crash-loop" && application.image == "web:1")
    }

    @Test func aMachineThatIsAboutToRebootIsNotSettled() {
        var cluster = SampleCluster()
        cluster.view.rebootLocks["m3"] = RebootRecord(
            asked: cluster.ago(2), granted: cluster.ago(1))
        #expect(cluster.problems.isEmpty)
        #expect(cluster.view.assessment(at: cluster.now).transitions.map(\.id) == ["reboot/m3"])
    }

    @Test func aGlobalUnitWithoutAMachineIsPending() {
        var cluster = SampleCluster()
        cluster.submit("agent.service", "[X-Martlet]\nGlobal=yes\n")
        cluster.view.apply(.verdict(of: "agent.service", Verdict(reason: "no machine fits")))
        #expect(cluster.view.applications.first?.state == "pending")
    }
}
