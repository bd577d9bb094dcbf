import Base
import Placement
import Records
import Scheduling
import Testing
import Wire

private let unit = "a.service"

/// systemd may run a job that the agent has lost track of.
@Suite struct LostReplyTests {
    @Test(arguments: 1...3) func aRefusedRepetitionDoesNotHideTheFirstStart(refusals: Int) {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.queue(unit)
        harness.send(.bus(.lost("closed")))
        for refusal in 0..<refusals {
            harness.wait(1 << max(0, refusal - 1))
            harness.fail(unit, .rejected)
        }
        #expect(harness.takeJobs().count == refusals + 1)
        harness.set(unit, "activating", "active")
        harness.wait(60)
        #expect(harness.takeJobs() == [] && harness.report(unit)?.condition == .up)
    }

    @Test func theNextAgentAcceptsAStartWithoutAReply() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.fail(unit, .unconfirmed)
        harness.states[unit] = .init(active: "active", sub: "running")
        harness.restart()
        harness.wait(60)
        #expect(harness.takeJobs() == ["start a.service"] && harness.report(unit)?.condition == .up)
    }

    /// The agent dies before it has saved the restart, which waits for a stop that hangs.
    @Test func aRemovalCancelsTheRestartOfThePreviousAgent() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.run(unit)
        harness.states[unit] = .init(active: "deactivating", sub: "stop-sigterm")
        harness.restart()
        harness.assign(unit, "", .gone)
        _ = harness.takeJobs()
        harness.set(unit, "failed")
        #expect(harness.takeJobs() == ["stop a.service"] && !harness.files.isEmpty)
        harness.queue(unit)
        #expect(harness.files.isEmpty)
    }

    @Test func aRestartIsRepeatedAsAStartWhileTheOldProcessStops() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.run(unit)
        harness.assign(unit, "[Service]\nNice=1")
        harness.queue(unit)
        harness.set(unit, "deactivating")
        _ = harness.takeJobs()
        harness.restart()
        #expect(harness.takeJobs() == ["start a.service"])
        harness.run(unit, through: ["failed", "activating", "active"])
        harness.wait(60)
        #expect(harness.takeJobs() == [] && harness.report(unit)?.condition == .up)
    }

    /// The assignment returns, as after a restore, before the next agent has seen the removal.
    @Test func aStopForARemovalDoesNotPassForTheUnitsOwnEnd() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.run(unit)
        harness.assign(unit, "", .gone)
        #expect(harness.takeJobs() == ["start a.service", "stop a.service"])
        harness.states[unit] = nil
        harness.restart(assigning: "[Service]")
        #expect(harness.takeJobs() == ["stop martlet-lock@a.service.timer", "start a.service"])
    }

    @Test func aRemovalCancelsTheRestartAfterARefusedStop() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.run(unit)
        harness.assign(unit, "[Service]\nNice=1")
        harness.queue(unit)
        harness.assign(unit, "", .gone)
        harness.wait(5)
        harness.fail(unit, .rejected)
        #expect(harness.takeJobs() == ["start a.service", "restart a.service", "stop a.service"])
        harness.set(unit, "deactivating", "inactive")
        #expect(harness.takeJobs() == ["stop a.service"] && !harness.files.isEmpty)
    }

    @Test(arguments: [true, false])
    func theOldProcessDoesNotPassForARestart(isConnectionLost: Bool) {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.queue(unit)
        harness.set(unit, "activating")
        harness.assign(unit, "[Service]\nNice=1")
        #expect(harness.takeJobs() == ["start a.service", "restart a.service"])
        harness.set(unit, "active")
        #expect(harness.report(unit)?.hash != Hash64.of(Array("[Service]\nNice=1".utf8)))
        isConnectionLost ? harness.send(.bus(.lost("closed"))) : harness.fail(unit, .unconfirmed)
        harness.wait(1)
        #expect(harness.takeJobs() == ["restart a.service"])
    }
}
