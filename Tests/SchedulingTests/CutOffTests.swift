import Base
import Testing
import Wire

@testable import Scheduling

/// A machine that has lost the store.
@Suite struct CutOffTests {
    private var harness = AgentHarness()
    private let unit = "a.service"
    private static let single = "[Service]\nExecStart=/a\n[X-Lifecycle]\nOverlap=no\n[X-Martlet]\n"

    private mutating func loseStore(running text: String = single, peers: [String] = ["m2", "m3"]) {
        harness.send(.peers(peers))
        harness.assign(unit, text)
        harness.run(unit)
        _ = harness.takeJobs()
        harness.send(.store(.leaseLost("expired")))
    }

    private mutating func starts() -> [String] {
        harness.takeJobs().filter { $0.hasPrefix("start") }
    }

    private mutating func probes(_ answers: Bool...) {
        for isAnswered in answers {
            harness.send(.peersProbed(isAnswered: isAnswered))
            if isAnswered { harness.wait(2) }
        }
    }

    @Test mutating func aLostQuorumAloneStopsNothing() {
        loseStore()
        probes(true, false, true, false, true)
        harness.wait(600)
        #expect(harness.takeJobs() == [] && harness.probed.count == 6)
    }

    @Test mutating func ofTwoMachinesNeitherStops() {
        loseStore(peers: ["m2"])
        harness.wait(600)
        #expect(harness.takeJobs() == [] && harness.probed == [])
    }

    @Test(arguments: [
        (single, true), (single + "Job=yes", true), (single + "Job=yes\nRetry=0", false),
        (single + "MachineID=m1", false), (single + "Global=yes", false),
        (single + "Sticky=10m", false),
        ("[Service]\nExecStart=/a\n", false),
    ])
    mutating func onlyWhatWillStartElsewhereAndMustNotOverlapStops(text: String, stops: Bool) {
        loseStore(running: text)
        probes(false, false)
        #expect(harness.takeJobs() == (stops ? ["stop \(unit)"] : []))
    }

    @Test mutating func aStickyUnitStopsWhenTheClusterHasWaitedForIt() {
        loseStore(running: Self.single + "Sticky=1m")
        probes(false, false)
        harness.wait(61)
        #expect(harness.takeJobs() == ["stop \(unit)"])
    }

    @Test mutating func aUnitStaysWithTheOneThatItMustBeBeside() {
        harness.assign("b.service", "[Service]\nExecStart=/b\n[X-Martlet]\nMachineID=m1")
        harness.run("b.service")
        loseStore(running: Self.single + "MachineOf=b.service")
        probes(false, false)
        #expect(harness.takeJobs() == [])
    }

    @Test(arguments: [true, false])
    mutating func itStartsAgainOnlyIfTheStoreStillAssignsIt(isAssigned: Bool) {
        loseStore()
        probes(false, false)
        harness.run(unit, through: ["deactivating", "inactive"])
        _ = harness.takeJobs()
        harness.wait(60)
        #expect(harness.takeJobs() == [])
        let assignment =
            isAssigned ? Assignment(text: Self.single, target: .running) : Assignment(target: .gone)
        harness.reply(.claimMachineID, .granted(lease: 1, ttl: 10))
        #expect(starts() == [])
        let current = [AgentHarness.pair(unit, assignment)]
        harness.send(.store(.update(prefix: AgentHarness.prefix, .snapshot(current))))
        #expect(starts() == (isAssigned ? ["start \(unit)"] : []))
    }

    @Test(arguments: [true, false])
    mutating func afterARebootItStartsOnlyIfAnotherMachineAnswers(isAnswered: Bool) {
        harness.assign(unit, Self.single)
        harness.run(unit)
        harness.reboot(registers: false)
        harness.send(.peers(["m2", "m3"]))
        _ = harness.takeJobs()
        harness.wait(10)
        probes(isAnswered, isAnswered)
        harness.wait(20)
        #expect(starts() == (isAnswered ? ["start \(unit)"] : []))
    }

    @Test(arguments: [("Retry=0", false), ("Retry=1", true)])
    mutating func aRebootRepeatsOnlyAJobThatMayBeRepeated(retry: String, isRepeated: Bool) {
        harness.assign(unit, Self.single + "Job=yes\n" + retry)
        harness.run(unit)
        _ = harness.takeJobs()
        harness.reboot()
        harness.wait(60)
        #expect(harness.takeJobs() == (isRepeated ? ["start \(unit)"] : []))
        #expect(isRepeated || harness.report(unit)?.hopeless == true)
    }
}
