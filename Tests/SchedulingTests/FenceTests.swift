import Base
import Records
import Scheduling
import Testing
import Wire

@Suite struct FenceTests {
    private let unit = "a.service"
    private let timer = "martlet-lock@a.service.timer"
    private let service = "martlet-fence@a.service.service"

    /// Assigns an exclusive unit, and grants its lock.
    private func lock(_ harness: inout AgentHarness, _ options: String = "") {
        harness.assign(unit, "[Service]\n[X-Martlet]\nExclusive=yes\n\(options)")
        harness.reply(.renewFenceLease, .done)
        harness.reply(.lock(unit), .done)
        harness.reply(.renewFenceLease, .done)
    }

    private func arm(_ harness: inout AgentHarness) {
        harness.run(service, through: [])
        harness.run(timer, through: [])
    }

    @Test func theTimerRunsBeforeTheUnitStarts() {
        var harness = AgentHarness()
        lock(&harness)
        arm(&harness)
        #expect(harness.takeJobs() == ["stop \(service)", "restart \(timer)", "start \(unit)"])
    }

    @Test(arguments: [false, true]) func nothingStartsIfTheTimerCannotBeArmed(isTimer: Bool) {
        var harness = AgentHarness()
        lock(&harness)
        if isTimer { harness.run(service, through: []) }
        harness.run(isTimer ? timer : service, through: [], failure: "failed")
        #expect(!harness.takeJobs().contains("start \(unit)"))
        harness.wait(1)
        harness.reply(.renewFenceLease, .done)
        arm(&harness)
        #expect(harness.takeJobs().last == "start \(unit)")
    }

    @Test func onlyAFreshRenewalExtendsTheGateAndItStaysUntilTheUnitHasStopped() {
        var harness = AgentHarness()
        lock(&harness)
        arm(&harness)
        harness.run(unit)
        harness.wait(3)
        let end = harness.now + .seconds(13)
        harness.reply(.renewFenceLease, .done)
        #expect(harness.gates[unit] == end)
        // The machine is frozen while the next reply is on its way.
        harness.wait(3)
        harness.wait(120)
        harness.reply(.renewFenceLease, .done)
        harness.assign(unit, "", .gone)
        #expect(harness.gates[unit] == end)
        harness.run(unit, through: ["deactivating", "inactive"])
        #expect(harness.gates.isEmpty)
    }

    @Test func aGateThatIsWrittenLateStaysClosed() {
        let (gate, end) = (FenceGate(of: unit, .address("10.1.0.2")), Instant.zero + .seconds(13))
        let script = gate.script(
            until: end, at: Time(now: .zero + .seconds(1), wall: 100_500_000_000))
        #expect(script.contains("ip timeout 12000ms") && script.contains("meta time < 113 "))
        for now in [end, end + .seconds(1)] {
            #expect(!gate.script(until: end, at: Time(now: now, wall: 0)).contains("add element"))
        }
    }

    @Test func aSecretThatArrivesAfterTheTimerStartsNothing() {
        var harness = AgentHarness()
        lock(&harness, "Secret=key")
        arm(&harness)
        _ = harness.takeJobs()
        harness.wait(10)
        harness.reply(.readSecret(unit), .pairs([KeyValue(value: [1])]))
        #expect(harness.takeJobs() == [])
    }

    /// An agent that restarts in between finds the lock only through the assignment.
    @Test func aRemovalIsConfirmedOnlyAfterTheLockIsReleased() {
        var harness = AgentHarness()
        lock(&harness)
        arm(&harness)
        harness.run(unit)
        harness.assign(unit, "", .gone)
        harness.run(unit, through: ["deactivating", "inactive"])
        #expect(harness.calls[.deleteReport(unit)] == nil)
        harness.reply(.unlock(unit), .done)
        harness.reply(.deleteReport(unit), .done)
        #expect(harness.calls[.deleteAssignment(unit)] != nil)
    }

    @Test func aNewAgentReleasesTheLockOfAnUnconfirmedRemoval() {
        var harness = AgentHarness(registers: false)
        harness.register([AgentHarness.pair(unit, Assignment(target: .gone))])
        #expect(harness.calls[.deleteReport(unit)] == nil)
        harness.reply(.unlock(unit), .done)
        #expect(harness.calls[.deleteReport(unit)] != nil)
    }

    @Test func aRestoredLeaseIsNotTakenForTheLock() {
        var harness = AgentHarness()
        lock(&harness)
        arm(&harness)
        harness.run(unit)
        _ = harness.takeJobs()
        harness.send(.store(.clusterChanged))
        harness.reply(.renewFenceLease, .done)
        #expect(harness.takeJobs() == [] && harness.calls[.lock(unit)] != nil)
    }

    @Test func afterARestoreAUnitWaitsForTheTimersOfOtherMachines() {
        var harness = AgentHarness()
        harness.send(.store(.clusterChanged))
        lock(&harness)
        for _ in 0..<4 {
            arm(&harness)
            #expect(!harness.takeJobs().contains("start \(unit)"))
            harness.wait(3)
            harness.reply(.renewFenceLease, .done)
        }
        arm(&harness)
        #expect(harness.takeJobs().last == "start \(unit)")
    }
}
