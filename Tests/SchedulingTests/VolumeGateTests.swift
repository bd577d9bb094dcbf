import Scheduling
import Testing
import Wire

/// A unit starts neither on a copy that may be outdated, nor without a volume that it has had.
struct VolumeGateTests {
    private var harness = AgentHarness()

    /// The unit runs in generation 5 of cluster 1.
    init() {
        harness.send(.ledger(.cluster(1)))
        grant(5, in: 1)
        #expect(harness.ledger.stamps.map(\.generation) == [5])
        #expect(harness.takeJobs() == ["start db.service"])
        harness.volumes = ["state directory 'db'"]
        harness.run("db.service")
    }

    private mutating func grant(_ generation: UInt64?, in cluster: UInt64, more: String = "") {
        let grants = generation.map {
            [VolumeGrant(name: "db", kind: .stateDirectory, generation: $0, cluster: cluster)]
        }
        let assignment = Assignment(
            text: "[Service]\nStateDirectory=db" + more, target: .running, volumes: grants ?? [])
        let event = Event(type: .put, kv: AgentHarness.pair("db.service", assignment))
        harness.send(.store(.update(prefix: AgentHarness.prefix, .changes([event]))))
    }

    private mutating func expectWait(for words: String) {
        harness.wait(120)
        let (jobs, report) = (harness.takeJobs(), harness.report("db.service"))
        #expect(jobs == [] && report?.hopeless == false && report?.trouble.contains(words) == true)
    }

    /// A leader of an earlier release gives no generation.
    @Test(arguments: [6, nil] as [UInt64?])
    mutating func onlyAnotherGenerationStartsEmpty(_ generation: UInt64?) {
        harness.volumes = []
        harness.set("db.service", "failed")
        grant(5, in: 1)
        expectWait(for: "has vanished")
        grant(generation, in: 1)
        #expect(harness.takeJobs() == ["start db.service"])
    }

    @Test mutating func aBackupWithoutGenerationsDoesNotStartTheUnitEmpty() {
        harness.volumes = []
        harness.set("db.service", "failed")
        harness.send(.ledger(.cluster(2)))
        grant(nil, in: 1)
        expectWait(for: "known to be the newest")
        grant(6, in: 2)
        #expect(harness.takeJobs() == ["start db.service"])
    }

    @Test mutating func theOldProcessDoesNotPassForANewFileThatWasWithheld() {
        let next = "\nExecStart=/bin/next\n[X-Lifecycle]\nOverlap=no"
        harness.send(.savedCluster(isSame: false))
        harness.send(.ledger(.cluster(2)))
        grant(5, in: 1, more: next)
        harness.wait(1)
        #expect(harness.report("db.service")?.trouble.contains("known to be the newest") == true)
        grant(5, in: 2, more: next)
        harness.wait(1)
        #expect(harness.takeJobs() == [] && harness.report("db.service")?.health == .unproven)
    }

    @Test mutating func aBootWithoutTheStoreWaitsUntilTheVolumeIsBack() {
        harness.volumes = []
        harness.reboot(registers: false)
        expectWait(for: "has vanished")
        harness.volumes = ["state directory 'db'"]
        harness.send(.volumes(VolumeInventory()))
        #expect(harness.takeJobs() == ["start db.service"])
    }

    @Test mutating func aRestoredAssignmentNeitherStopsNorStartsTheUnit() {
        harness.send(.ledger(.cluster(2)))
        grant(3, in: 1)
        #expect(harness.report("db.service")?.trouble == "")
        harness.reboot(registers: false)
        expectWait(for: "known to be the newest")
        harness.send(.ledger(.cluster(2)))
        grant(5, in: 2)
        #expect(harness.takeJobs() == ["start db.service"])
    }

    /// The watch has not delivered what the store has by now.
    @Test(arguments: [
        (AssignmentTarget.running, UInt64(1), true), (.gone, 1, false), (.running, 0, false),
    ])
    mutating func aNewLockCountsOnlyWithAValidAssignment(
        _ target: AssignmentTarget, cluster: UInt64, opens: Bool
    ) {
        let unit = "db.service"
        harness.assign(unit, "[Service]\nStateDirectory=db\n[X-Martlet]\nExclusive=yes")
        harness.reply(.renewFenceLease, .done)
        harness.reply(.lock(unit), .done)
        let stored = Assignment(target: target, volumes: [VolumeGrant(cluster: cluster)])
        harness.reply(.lock(unit), .pairs([AgentHarness.pair(unit, stored)]))
        if !opens { harness.wait(3) }
        harness.reply(.renewFenceLease, .done)
        #expect((harness.gates[unit] != nil) == opens)
    }

    @Test func theFileKeepsItsFormat() {
        let stamp: [UInt8] = [
            10, 2, 100, 98, 16, 1, 24, 1, 32, 5, 49, 1, 0, 0, 0, 0, 0, 0, 0, 58, 10,
        ]
        let file: [UInt8] = [10, 35] + stamp + Array("db.service".utf8) + [80, 1, 88, 1]
        #expect(VolumeLedger(stamps: harness.ledger.stamps).encoded == file)
    }

    @Test func anArrivingCopyAnnouncesARebootAndKeepsItsStoresID() {
        var target = AgentHarness()
        #expect(!target.agent.hasFollowers)
        var task = VolumeTask()
        task.action = .install
        task.data = VolumeSet(
            volumes: [VolumeName(name: "db", isStateDirectory: true)], units: ["db.service"])
        target.send(.ledger(.cluster(1)))
        target.send(.ledger(.task(task, isDone: false)))
        #expect(target.agent.hasFollowers)
        target.send(.ledger(.cluster(2)))
        target.send(.ledger(.task(task, isDone: true)))
        #expect(target.ledger.stamps.map(\.cluster) == [1])
    }

    /// The store is restored, and gives up a promotion onto this machine.
    @Test(arguments: [false, true])
    mutating func anUninstallLeavesTheEarlierCopyMarkedAsOutdated(hasInstalled: Bool) {
        var task = VolumeTask(action: .install)
        task.data = VolumeSet(
            volumes: [VolumeName(name: "db", isStateDirectory: true)], units: ["db.service"])
        if !hasInstalled { harness.send(.ledger(.task(task, isDone: true))) }
        harness.send(.ledger(.cluster(2)))
        if hasInstalled { harness.send(.ledger(.task(task, isDone: false))) }
        task.action = .uninstall
        for isDone in [false, true] { harness.send(.ledger(.task(task, isDone: isDone))) }
        #expect(harness.ledger.stamps.map(\.tenure) == [hasInstalled ? .owned : .arrived])
        #expect(harness.ledger.stamps[0].cluster != 2)
    }
}
