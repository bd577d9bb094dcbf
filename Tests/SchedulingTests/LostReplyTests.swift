import Placement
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
}
