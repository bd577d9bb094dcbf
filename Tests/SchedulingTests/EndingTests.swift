import Base
import Placement
import Records
import Scheduling
import Testing
import Wire

@Suite struct EndingTests {
    private var machine = AgentHarness()
    private let seed = "[Container]\nRootfs=/a\n[X-Lifecycle]\nEnds=on-exit\n"

    private mutating func exit(code: Int32?) {
        var state = UnitState("a.service", .init(active: "active", sub: "exited"))
        state.exitCode = code
        machine.send(.bus(.changed(state)))
    }

    @Test mutating func aRebootDoesNotStartWhatHasEnded() {
        machine.assign("a.service", seed)
        machine.run("a.service")
        exit(code: nil)
        #expect(machine.report("a.service")?.exit == nil, "an unknown code is no success")
        exit(code: 3)
        machine.reboot()
        #expect(machine.takeJobs() == ["start a.service"])
        #expect(machine.report("a.service")?.exit == ProcessExit(code: 3, time: 0))
    }

    @Test(arguments: [true, false])
    mutating func aRemovalWaitsForTheReportOfAnEnd(hasArrived: Bool) throws {
        machine.assign("a.service", seed)
        machine.run("a.service")
        exit(code: 0)
        machine.assign("a.service", "", .gone)
        let report = try #require(machine.report("a.service"))
        #expect(report.exit != nil && machine.takeJobs() == ["start a.service"])
        machine.reply(
            .readReport("a.service"), .pairs(hasArrived ? [KeyValue(value: report.encoded)] : []))
        #expect(machine.takeJobs() == (hasArrived ? ["stop a.service"] : []))
        machine.wait(5)
        #expect(machine.takeJobs() == (hasArrived ? [] : ["stop a.service"]))
    }

    @Test(arguments: [false, true]) mutating func aShutdownEndsNoService(isJob: Bool) {
        machine.assign("a.service", isJob ? "[X-Martlet]\nJob=yes" : seed)
        machine.run("a.service", through: ["activating", "active", "deactivating", "inactive"])
        machine.reboot()
        #expect(machine.takeJobs().count == (isJob ? 1 : 2))
    }

    @Test func aContainerMustOutliveItsStartHoweverBusyTheMachineIs() {
        var watch = ContainerWatch(.init(hasProcesses: true, stalled: .seconds(1)), at: .zero)
        let samples: [(UInt64, Bool, UInt64)] = [
            (1, true, 1), (4, true, 4), (60, false, 0), (5, true, 4),
        ]
        let verdicts = samples.map {
            watch.passes(.init(hasProcesses: $1, stalled: .seconds($2)), at: .zero + .seconds($0))
        }
        #expect(verdicts == [false, false, false, true])
    }

    @Test func aUnitInACrashLoopIsNotUp() {
        #expect(UnitReport(active: "active", crashLoopSince: 1).condition == .unwell)
    }

    @Test mutating func aUnitThatARestoreHasLostGoesOnIfItsStartCannotBeCancelled() {
        machine.assign("a.service")
        machine.fail("a.service", .unconfirmed)
        machine.send(.store(.update(prefix: AgentHarness.prefix, .snapshot([]))))
        machine.wait(20)
        #expect(machine.takeJobs() == ["start a.service", "stop a.service"])
        machine.fail("a.service", .unconfirmed)
        machine.set("a.service", "activating", "active")
        machine.wait(60)
        #expect(machine.takeJobs() == [])
    }
}
