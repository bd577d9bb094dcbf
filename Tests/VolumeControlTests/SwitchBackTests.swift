import Base
import ClusterModel
import Placement
import Records
import Testing
import VolumeControl
import Volumes
import Wire

/// m1 wants to reboot, and the database fails on m2, which has its standby copy.
@Suite struct SwitchBackTests {
    private let bench = Bench("Standby=1h")
    private let lock = RebootRecord(asked: 7, reason: "moving", drainSeconds: 1, wave: 4)

    init() {
        bench.run()
        bench.broken = "m2"
        bench.apply(.reboot(of: "m1", lock))
    }

    /// The request as a new leader leaves it, once the drain timeout has passed.
    private func answer(to request: RebootRecord) -> RebootRecord {
        var controller = Controller(seed: 1)
        controller.set(
            machine: "m1", Machine(bench.view.machines["m1"]!, nil, name: "m1"), at: .zero)
        controller.set(reboot: request.note, of: "m1", at: .zero)
        controller.reboots.volumeWaits = bench.view.volumeTransfers.rebootWaits
        controller.reboots.cancellations = bench.view.volumeTransfers.rebootCancellations
        var record = request
        for now in [Instant.zero, Instant.zero + .seconds(60)] {
            for case .noteReboot(_, let note) in controller.plan(at: now, clock: 1) {
                record = RebootRecord(note)
            }
        }
        #expect(controller.reboots.drains("m1") == record.calledOff.isEmpty)
        return record
    }

    private func failSwitch() {
        bench.run(until: .starting)
        bench.run(70, until: .requested)
        bench.apply(.reboot(of: "m1", answer(to: lock)))
    }

    @Test func theDataIsSentBackAndTheRebootIsCalledOff() throws {
        failSwitch()
        let record = try #require(bench.view.rebootLocks["m1"])
        #expect(record.granted == 0 && record.calledOff.contains("to 'm2', 'db.service'"))
        #expect(
            bench.last?.plannedSwitch?.unit == "db.service" && bench.last?.plannedSwitch?.wave == 4)
        bench.run(until: .finishing)
        #expect(bench.tasks["m2"]?.map(\.action) == [.sendStopped])
        bench.run(4_000)
        #expect(bench.home == "m1" && bench.copies == ["standby m2"])
        #expect(answer(to: record) == record)
    }

    @Test func theDrainTimeoutDoesNotCutOffTheWayBack() {
        bench.run(until: .copying)
        #expect(answer(to: lock).granted != 0)
        bench.run(until: .starting)
        #expect(answer(to: lock).granted == 0)
        failSwitch()
        let later = answer(to: RebootRecord(asked: 8, drainSeconds: 1))
        #expect(later.granted == 0 && later.calledOff.isEmpty)
    }

    @Test func aDatabaseThatExitsWithoutAnErrorHasFailedToo() {
        bench.run(until: .starting)
        for _ in 0..<70 where bench.last?.phase == .starting {
            bench.apply(
                .report(of: "db.service", on: "m2", UnitReport(active: "inactive", ended: true)))
            bench.run(1)
        }
        #expect(bench.last?.plannedSwitch?.fault == "'db.service' is exited")
    }

    /// Returns the seconds until the data goes back. The database exits once a second.
    private func crash(meanwhile: (Int) -> Void = { _ in }) -> Int? {
        bench.run(until: .starting)
        return (1...70).first { second in
            var report = UnitReport(active: "activating", sub: "auto-restart")
            (report.automaticRestarts, report.crashLoopSince) = (UInt32(second), second < 3 ? 0 : 1)
            bench.apply(.report(of: "db.service", on: "m2", report))
            meanwhile(second)
            bench.run(1)
            return bench.last?.plannedSwitch?.goesBack == true
        }
    }

    @Test func aCrashLoopSendsItBackAtOnce() {
        #expect(crash() == 3)
        #expect(bench.last?.plannedSwitch?.unit == "db.service")
    }

    @Test func aCrashLoopProvesNothingWhileAnotherServiceStarts() {
        let text = "[Service]\nExecStart=/bin/cache\n"
        bench.apply(.unit("cache.service", DesiredUnitRecord(text: text, target: .launched)))
        bench.apply(.assignment(of: "cache.service", on: "m3", Assignment(target: .running)))
        let seconds = crash { second in
            let report = UnitReport(active: second < 20 ? "activating" : "active")
            bench.apply(.report(of: "cache.service", on: "m3", report))
        }
        #expect(seconds == 22)
    }

    @Test func itGoesBackOnlyOnce() {
        failSwitch()
        bench.isHealthy = false
        bench.run(1_000)
        #expect(bench.home == "m1" && bench.last?.phase == .failed)
        #expect(bench.copies.contains("previous m1") && bench.copies.contains("previous m2"))
    }

    @Test func theOlderCopyIsNotUsedWhenTheNewMachineIsLost() {
        bench.run(until: .starting)
        bench.apply(.machine("m2", nil))
        bench.run(1_000)
        #expect(bench.home == "m2" && bench.last?.reason == "'m2' is offline")
        #expect(bench.last?.plannedSwitch?.unit == "" && !answer(to: lock).calledOff.isEmpty)
    }

    @Test func aUnitThatWasBrokenBeforeDoesNotPreventTheReboot() {
        bench.apply(.report(of: "db.service", on: "m1", UnitReport(active: "failed")))
        bench.run(400)
        #expect(bench.home == "m2" && answer(to: lock).granted != 0)
    }
}
