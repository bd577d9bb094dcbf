import Scheduling
import Testing
import Wire

@Suite struct StandInTests {
    @Test func onlyAnOrderStopsAUnitAndNeverOneOfTheHost() {
        var core = StandIn(machine: "m1", saved: ["a.service"])
        let gone = AgentHarness.pair("a.service", Assignment(target: .gone))
        let updates: [WatchUpdate] = [
            .snapshot([]), .interrupted("no store"), .changes([Event(type: .delete, kv: gone)]),
            .snapshot([AgentHarness.pair("a.service", Assignment(target: .running))]),
            .snapshot([AgentHarness.pair("ssh.service", Assignment(target: .gone))]),
            .changes([Event(type: .put, kv: gone)]), .snapshot([gone]),
        ]
        let stops = updates.map { core.unitsToStop(after: $0) }
        #expect(stops == [[], [], [], [], [], ["a.service"], []])
    }

    @Test(arguments: ["no", "yes"])
    func withoutTheStoreNoSecondCopyStartsOfWhatItHasStopped(overlap: String) {
        var machine = AgentHarness()
        machine.assign("a.service", "[Service]\n[X-Lifecycle]\nOverlap=\(overlap)")
        machine.run("a.service")
        _ = machine.takeJobs()
        (machine.markers, machine.states) = ([], [:])
        machine.restart(registers: false)
        machine.wait(60)
        #expect(machine.takeJobs() == (overlap == "yes" ? ["start a.service"] : []))
    }
}
