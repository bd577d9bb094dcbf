import Base
import ClusterModel
import Placement
import Records
import Testing
import UnitFiles
import VolumeControl
import Volumes
import Wire

@Suite struct VolumeControlTests {
    private func moving(until phase: VolumePhase) throws -> Bench {
        let bench = Bench()
        bench.submit(try bench.request.move(to: "m2"))
        bench.run(until: phase)
        return bench
    }

    @Test func theOldCopyIsKeptUntilTheUnitIsHealthy() throws {
        let bench = try moving(until: .installing)
        bench.isHealthy = false
        bench.run(400)
        #expect(bench.home == "m2" && bench.copies == ["previous m1"])
        #expect(
            bench.last?.activity.hasSuffix("the earlier copy is kept, but 'db.service' is failed")
                == true)
        #expect(throws: RequestError.self) { try bench.request.move(to: "m2") }
        bench.isHealthy = true
        bench.run()
        #expect(bench.copies == [] && bench.view.volumes?.count == 1 && bench.tasks.isEmpty)
    }

    @Test func onlyTheTwoMachinesLearnOfACopy() throws {
        let tasks = try moving(until: .copying).tasks
        #expect(tasks.mapValues { $0.map(\.action) } == ["m1": [.send], "m2": [.receive]])
        var worker = VolumeWorker()
        let (list, name) = (VolumeTasks(tasks: tasks["m2"]!, cluster: 1), tasks["m1"]![0].peerTask)
        _ = worker.set(list, cluster: 1)
        #expect(
            worker.plan(at: .zero) { _ in nil } == [.start(list.tasks[0])]
                && worker.receiver(named: name) == nil)
        worker.finished(VolumeTaskReport(name: name, done: true), at: .zero)
        #expect(
            worker.receiver(named: name)?.secret == [7] && worker.receiver(named: "other") == nil)
        #expect(
            worker.set(list, cluster: 2) == [.stop(name)] && worker.receiver(named: name) == nil)
    }

    @Test func aVolumeInUseIsNotReplaced() throws {
        var worker = VolumeWorker()
        _ = worker.set(VolumeTasks(tasks: try moving(until: .installing).tasks["m2"]!), cluster: 0)
        #expect(worker.plan(at: .zero) { _ in "cache.service" } == [])
        #expect(worker.reports?.reports.first?.failure.contains("'cache.service' uses") == true)
    }

    @Test(arguments: [VolumeAction.receive, .send, .sendStopped, .install])
    func aFailureLeavesTheUnitWhereItWas(_ action: VolumeAction) throws {
        let bench = try moving(until: .requested)
        bench.failing = action
        bench.run()
        #expect(bench.last?.phase == .failed && bench.last?.reason.hasSuffix("no space") == true)
        #expect(bench.view.units(on: "m1") == ["db.service"] && bench.copies == [])
    }

    @Test func afterAFailedMoveTheUnitReturnsToADrainingMachine() throws {
        let bench = try moving(until: .finishing)
        bench.apply(.mark(of: "m1", MachineMark(cordoned: true, draining: true)))
        var held = bench.view.placement()
        #expect(!held.plan(at: .zero).contains(.assign("db.service", to: "m1")))
        bench.submit(try bench.request.cancel())
        bench.run()
        bench.apply(.assignment(of: "db.service", on: "m1", nil))
        bench.apply(.report(of: "db.service", on: "m1", nil))
        var released = bench.view.placement()
        #expect(released.plan(at: .zero).contains(.assign("db.service", to: "m1")))
    }

    @Test func aNewLeaderRepeatsTheLastPass() throws {
        let bench = try moving(until: .installing)
        bench.term = 2
        bench.run(1)
        #expect(bench.home == "m1" && bench.tasks["m2"]?.map(\.action) == [.uninstall])
        bench.run()
        #expect(bench.home == "m2" && bench.last?.phase == .done)
    }

    @Test(arguments: [VolumePhase.copying, .installing, .starting])
    func aRestoredStoreTouchesNoData(_ phase: VolumePhase) throws {
        let bench = try moving(until: phase)
        bench.cluster = 2
        bench.run(1)
        #expect(bench.last?.phase == .failed && bench.tasks.isEmpty && bench.copies == [])
    }

    @Test(arguments: [
        ("Sticky=yes", "Sticky=yes"), ("MachineID=m1", "rules out 'm2'"),
        ("MachineMetadata=zone=b", "rules out 'm2'"),
        ("CPU=2", "insufficient CPU"),
    ])
    func aUnitThatCouldNotFollowIsNotMoved(_ option: String, _ reason: String) {
        let error = #expect(throws: RequestError.self) {
            try Bench(option, zones: ["b", "a"]).request.move(to: "m2")
        }
        #expect(error?.message.contains(reason) == true, "\(error?.message ?? "")")
    }

    @Test func theStandbyIsInAnotherZoneAndOutlastsAShortAbsence() {
        let bench = Bench("Standby=10s", zones: ["a", "a", "b"])
        bench.run()
        #expect(bench.copies == ["standby m3"] && bench.problems == [])
        bench.apply(.machine("m3", nil))
        bench.run(300)
        #expect(
            bench.copies == ["standby m3"]
                && bench.problems.first?.hasSuffix("too old: that machine is offline") == true)
        bench.run(400)
        #expect(bench.copies == ["discarded m3", "standby m2"] && bench.problems == [])
        bench.boot("m3", zone: "b")
        bench.run()
        #expect(bench.copies == ["standby m3"])
        bench.submit("")
        bench.run()
        #expect(bench.copies == [])
    }

    @Test func aMissingStandbyIsAProblem() {
        let bench = Bench("Standby=yes", zones: ["a"])
        bench.run(100)
        #expect(bench.problems == ["volume 'db' has no standby copy: no other machine is online"])
    }

    @Test(arguments: [
        ("Standby=10s", 0, "m1"), ("Standby=10s promote=30s", 0, "m2"),
        ("Standby=10s promote=30s", 60, "m1"),
    ])
    func onlyAYoungCopyIsPromotedAndOnlyOnRequest(
        _ option: String, _ failingSeconds: Int, _ home: String
    ) {
        let bench = Bench(option)
        bench.run()
        bench.failing = .sendFrozen
        bench.run(failingSeconds)
        bench.apply(.machine("m1", nil))
        bench.run(55)
        #expect(bench.home == "m1")
        bench.run()
        #expect(
            bench.home == home && bench.copies.contains(home == "m1" ? "standby m2" : "diverged m1")
        )
    }

    @Test func aMachineThatMissedTheFenceIsNotReplaced() {
        let bench = Bench("Standby=10s")
        bench.run()
        bench.apply(.machine("m1", nil))
        bench.submit("Standby=10s promote=1h")
        bench.run(200)
        #expect(bench.home == "m1")
    }

    @Test func theStandbyOfAbandonedDataIsKept() {
        let bench = Bench("Standby=10s")
        bench.run()
        var record = bench.view.volumes![0]
        record.abandoned = true
        bench.apply(.volume(record, isStored: true))
        bench.run()
        #expect(bench.copies == ["diverged m2"])
    }

    @Test func aDrainTakesVolumesAndStandbyCopiesAway() {
        let bench = Bench("Standby=1h")
        bench.run()
        #expect(
            MachineVolumes(on: "m1", bench.view).refusal?.contains("only current copy of 'db'")
                == true)
        bench.apply(
            .mark(of: "m1", MachineMark(cordoned: true, draining: true, movesVolumes: true)))
        #expect(MachineVolumes(on: "m1", bench.view).pending == ["'db': waiting for its turn"])
        bench.run()
        let left = MachineVolumes(on: "m1", bench.view)
        #expect(
            bench.home == "m2" && bench.copies == ["standby m3"] && left.pending == []
                && left.refusal == nil)
    }

    @Test(arguments: [("", true), ("Standby=yes", false)])
    func aLostMachineWithTheOnlyCopyIsNotRemoved(_ option: String, _ isRefused: Bool) {
        let bench = Bench(option)
        bench.run()
        bench.apply(.machine("m1", nil))
        #expect((MachineVolumes(on: "m1", bench.view).refusal != nil) == isRefused)
    }

    @Test(arguments: [
        ("Standby=0s", "too short"), ("Standby=5m promote=1m", "longer than the interval"),
        ("Standby=often", "invalid duration"),
        ("Backup=1h keep=0", "invalid number"),
        ("Standby=yes\nEphemeral=yes", "need a named volume"),
        ("Standby=yes\nSticky=yes", "cannot be combined"),
    ])
    func wrongOptionsAreRefused(_ option: String, _ message: String) throws {
        var faults: [UnitFault] = []
        _ = UnitSpec(
            UnitFile("[Service]\nStateDirectory=db\n[X-Martlet]\n\(option)\n"),
            of: try UnitName("db"), &faults)
        #expect(faults.first?.message.contains(message) == true)
    }

    @Test func aHalfDoneRestoreHoldsTheUnitUntilItEndsOrTheMachineIsLost() throws {
        let bench = Bench("Standby=1h")
        bench.run()
        (bench.failing, bench.isPermanent) = (.install, false)
        bench.submit(try bench.request.restore([bench.request.volume]))
        bench.run(100)
        #expect(bench.last?.phase == .installing && bench.view.units(on: "m1") == [])
        bench.apply(.machine("m1", MachineRecord(id: "installed again")))
        #expect(MachineVolumes(on: "m2", bench.view).refusal?.contains("the only copy") == true)
        bench.failing = nil
        bench.submit(try bench.request.promote(from: nil).0)
        bench.run()
        #expect(bench.view.units(on: "m2") == ["db.service"])
    }

    @Test func unitsThatShareOrContainADirectoryBelongTogether() {
        let files = ["a": "app\n[X-Martlet]\nStandby=yes", "b": "app/db", "c": "app", "d": "apple"]
            .map {
                ($0 + ".service", "[Service]\nStateDirectory=\($1)\n")
            }
        #expect(
            VolumeGroup.unitsWithStandby(among: .init(uniqueKeysWithValues: files)) == [
                "a.service", "b.service", "c.service",
            ])
    }

    @Test func aMoveWhoseSourceIsLostDoesNotHoldUpThePromotion() throws {
        let bench = Bench("Standby=1h promote=2h")
        bench.run()
        bench.submit(try bench.request.move(to: "m3"))
        bench.run(until: .finishing)
        bench.apply(.machine("m1", nil))
        bench.run(70)
        #expect(bench.home == "m2")
    }
}
