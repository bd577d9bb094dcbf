import Base
import ClusterModel
import RolloutEngine
import Testing
import Wire

@Suite struct AutomaticRolloutTests {
    private var cluster = Cluster()
    private static let all = ["m1", "m2", "m3", "w"]

    private var names: [String] { cluster.rollout.machines.map(\.name) }
    private var next: ReleaseRollout? {
        RolloutController.advance(.release, in: cluster.view, at: cluster.time)
    }

    private mutating func offer(_ version: String = "2", to names: [String] = all) {
        for name in names {
            cluster.view.updateRecords[name]?.offer = UpdateOffer(version: version, content: "abc")
        }
    }

    private mutating func passWave() {
        _ = cluster.beginWave()
        cluster.reboot()
        cluster.advance(15)
    }

    @Test mutating func itStartsInAWindowWithTheMachinesThatWereOfferedTheRelease() {
        #expect(next == nil)
        offer(to: ["m2"])
        cluster.view.updateRecords["m2"]?.outsideWindow = true
        #expect(next == nil)
        cluster.view.updateRecords["m2"]?.outsideWindow = false
        passWave()
        #expect(cluster.rollout.phase == .finished && names == ["m2"] && next == nil)
        offer(to: ["m3"])
        #expect(cluster.beginWave() == ["m3"])
    }

    @Test mutating func theFirstToHearOfAReleaseIsNotTheCanary() {
        for name in Self.all { cluster.view.updateRecords[name]?.followsSource = true }
        offer(to: ["m1"])
        #expect(cluster.advance().hasSuffix("'m2', 'm3', 'w' to be offered the release"))
        offer(to: ["w"])
        #expect(cluster.advance(120).hasSuffix("waiting for 'w' to install version 2"))
    }

    @Test mutating func anOlderSchedulerTakesInNoOtherMachine() {
        offer(to: ["w"])
        cluster.advance()
        cluster.view.releaseRollout?.automatic = nil
        cluster.advance()
        #expect(names == ["w"])
    }

    @Test mutating func aBlockerIsWaitedOutWithoutAHalt() {
        cluster.run("pinned.service", "MachineID=m1", on: ["m1"])
        offer()
        cluster.advance()
        #expect(cluster.advance(86_400).contains("blocker: 'pinned.service' cannot leave 'm1'"))
        #expect(cluster.rollout.automatic?.blockedSince == 1_000)
        cluster.view.updateRecords["m1"]?.drainSeconds = 60
        #expect(cluster.beginWave() == ["w"])
    }

    @Test mutating func aUnitThatIsStartingIsNotTakenForBroken() {
        cluster.run("web.service", on: ["m1"])
        cluster.view.apply(.report(of: "web.service", on: "m1", UnitReport(active: "activating")))
        offer()
        #expect(cluster.advance().hasSuffix("waiting for 'web.service' to be healthy on 'm1'"))
        cluster.set("web.service", on: "m1")
        #expect(cluster.beginWave() == ["w"] && cluster.rollout.knownProblems == [])
    }

    @Test mutating func machinesLeaveAndReturnBeforeTheirTurn() {
        offer()
        cluster.advance()
        let machine = cluster.view.machines.removeValue(forKey: "m3")
        cluster.view.updateRecords["m2"]?.hold = "audit"
        cluster.view.updateRecords["w"]!.failure = .init(
            version: "2", attempt: 1_000_000_000_000, reason: "the disk is full")
        cluster.advance()
        #expect(names == ["m1"] && cluster.rollout.phase == .running)
        cluster.view.machines["m3"] = machine
        cluster.advance()
        #expect(names == ["m1", "m3"])
    }

    @Test mutating func anOfferThatIsWithdrawnRejectsNothing() {
        offer(to: ["w"])
        cluster.advance()
        cluster.view.updateRecords["w"]?.offer = nil
        #expect(cluster.advance() == "aborted: no machine is left in it")
        offer(to: ["w"])
        #expect(cluster.beginWave() == ["w"])
    }

    @Test(arguments: [RolloutControl.abort, .rollBack])
    mutating func onlyAnOperatorRetriesAVersionThatWasGivenUp(control: RolloutControl) throws {
        offer()
        cluster.advance()
        try cluster.control(control)
        cluster.withdraw()
        cluster.advance()
        #expect(cluster.rollout.hasEnded && next == nil)
        offer("3", to: ["w"])
        #expect(cluster.advance().hasSuffix("'w' to install version 3"))
        #expect(cluster.view.rejectedVersions == ["2"])
        try cluster.start()
        #expect(cluster.view.rejectedVersions == [])
    }

    @Test mutating func aSkippedMachineGetsNoRolloutOfItsOwn() throws {
        offer(to: ["w", "m2"])
        cluster.advance()
        try cluster.control(.resume(skipping: ["m2"]))
        passWave()
        #expect(cluster.rollout.phase == .finished && next == nil)
    }

    @Test mutating func anOperatorsRolloutReplacesItBetweenWaves() throws {
        offer()
        _ = cluster.beginWave()
        #expect(cluster.plan().blockers.first?.contains("has not ended") == true)
        passWave()
        try cluster.start()
        #expect(cluster.rollout.automatic == nil && names == ["w", "m2", "m3", "m1"])
        #expect(cluster.rollout.machines[0].stage == .done)
    }

    @Test mutating func aDowngradeIsNotUndoneByTheSource() throws {
        cluster.view.updateRecords["w"]?.version = "3"
        cluster.options.allowsDowngrade = true
        try cluster.start()
        #expect(cluster.view.rejectedVersions == ["3"])
    }
}
