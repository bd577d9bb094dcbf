import Placement
import Scheduling
import Testing
import Wire

@Suite struct RestartTests {
    private static let unit = "a.service"
    private var harness = AgentHarness()

    init() {
        harness.assign(Self.unit)
        harness.run(Self.unit)
    }

    private var report: UnitReport { harness.report(Self.unit) ?? UnitReport() }

    /// systemd restarts the unit after it has run for this long.
    private mutating func crash(after seconds: UInt64, times: Int = 1) {
        for _ in 1...times {
            harness.wait(seconds)
            var state = UnitState(Self.unit, .init(active: "activating", sub: "auto-restart"))
            state.failure = "exited with status 3"
            harness.send(.bus(.changed(state)))
            harness.set(Self.unit, "activating", "active")
        }
    }

    @Test mutating func theThirdShortRunBeginsALoopThatOutlastsEachStart() {
        crash(after: 3, times: 2)
        #expect(report.automaticRestarts == 2 && report.crashLoopSince == 0)
        crash(after: 3)
        #expect(report.active == "active" && report.crashLoopSince != 0)
        harness.wait(11)
        #expect(report.crashLoopSince == 0)
        #expect(report.automaticRestarts == 3 && report.lastExit == "exited with status 3")
    }

    @Test mutating func aSlowLoopDoesNotEndBetweenItsExits() {
        crash(after: 60, times: 3)
        harness.wait(100)
        #expect(report.crashLoopSince != 0)
        harness.wait(21)
        #expect(report.crashLoopSince == 0)
    }

    @Test mutating func rareExitsAreCountedAndAreNoLoop() {
        crash(after: 400, times: 4)
        #expect(report.automaticRestarts == 4 && report.crashLoopSince == 0)
    }

    @Test mutating func aStopForgetsTheLoop() {
        crash(after: 1, times: 3)
        harness.assign(Self.unit, "[Service]", .held)
        #expect(report.automaticRestarts == 0 && report.crashLoopSince == 0)
    }

    @Test mutating func aLongPullIsReportedUntilItEnds() {
        let image = "web@sha256:" + String(repeating: "a", count: 64)
        harness.assign("b.service", "[Container]\nImage=\(image)\n")
        #expect(harness.report("b.service") == nil)
        harness.wait(2)
        #expect(harness.report("b.service")?.pulling == image)
        harness.send(.image(.pulled(for: "b.service", digest: nil)))
        harness.run("b.service")
        #expect(
            harness.report("b.service")?.pulling == ""
                && harness.report("b.service")?.active == "active")
    }
}
