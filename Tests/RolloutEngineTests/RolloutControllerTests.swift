import Base
import ClusterModel
import RolloutEngine
import Testing
import Wire

@Suite struct RolloutControllerTests {
    private var cluster = Cluster(workers: ["a", "b", "c"])

    private mutating func pass(_ expected: [String]) {
        #expect(cluster.beginWave() == expected)
        cluster.reboot()
        cluster.advance(5)
    }

    @Test mutating func theCanariesGoFirstAndTheLeaderLast() throws {
        cluster.options.parallel = 2
        try cluster.start()
        #expect(
            cluster.advance() == "0 of 6 machines updated; waiting for 'a' to install version 2")
        #expect(cluster.rollout.machines.filter { $0.stage == .preparing }.count == 1)
        for wave in [["a"], ["m2"], ["b", "c"], ["m3"], ["m1"]] { pass(wave) }
        #expect(cluster.advance() == "complete")
    }

    @Test mutating func aLeaderThatIsElectedMidwayGoesLast() throws {
        try cluster.start()
        pass(["a"])
        #expect(cluster.beginWave() == ["m2"])
        cluster.elect(3)
        cluster.reboot()
        cluster.advance(5)
        for name in ["b", "c", "m1", "m3"] { pass([name]) }
        #expect(cluster.advance() == "complete")
    }

    @Test mutating func theNextMachineWaitsForTheLock() throws {
        try cluster.start()
        _ = cluster.beginWave()
        cluster.view.rebootLocks["a"] = RebootRecord(granted: cluster.now.nanoseconds)
        #expect(
            cluster.reboot() == "1 of 6 machines updated; waiting for 'a' to reboot and be healthy")
        #expect(cluster.rollout.current == "a")
        cluster.view.rebootLocks = [:]
        #expect(cluster.advance().hasSuffix("waiting for 'a' to stay healthy for 5 s"))
    }

    @Test mutating func anOfflineMachineIsLeftUntilTheEnd() throws {
        try cluster.start()
        cluster.view.machines["a"] = nil
        for name in ["b", "m2", "c", "m3", "m1"] { pass([name]) }
        #expect(
            cluster.advance() == "5 of 6 machines updated; waiting for 'a' (offline or on hold)")
        #expect(cluster.advance(1_800) == "halted: timed out waiting for 'a' (offline or on hold)")
        cluster.view.updateRecords["a"] = nil
        try cluster.control(.resume(skipping: []))
        #expect(cluster.advance() == "complete")
    }

    @Test mutating func aCanaryThatGoesOfflineIsWaitedFor() throws {
        try cluster.start()
        cluster.advance()
        cluster.view.machines["a"] = nil
        #expect(
            cluster.advance() == "0 of 6 machines updated; waiting for 'a' (offline or on hold)")
    }

    @Test mutating func aPauseDoesNotReplaceAnOfflineCanaryThatHasInstalledTheRelease() throws {
        try cluster.start()
        cluster.advance()
        (cluster.view.machines["a"], cluster.view.updateRecords["a"]!.staged) = (nil, "2")
        try cluster.control(.pause)
        cluster.advance()
        try cluster.control(.resume(skipping: []))
        #expect(cluster.advance().hasSuffix("waiting for 'a' (offline or on hold)"))
    }

    @Test mutating func aMachineThatJoinsIsTakenIn() throws {
        cluster.options.skipped = ["c"]
        try cluster.start()
        pass(["a"])
        cluster.add("late")
        for name in ["m2", "b", "late", "m3", "m1"] { pass([name]) }
        #expect(cluster.advance() == "complete")
    }

    @Test mutating func aDeadHolderHaltsItAndKeepsTheLock() throws {
        cluster.options.rebootTimeout = .seconds(60)
        try cluster.start()
        _ = cluster.beginWave()
        (cluster.view.machines["a"], cluster.view.rebootLocks["a"]) = (
            nil, RebootRecord(granted: 1)
        )
        #expect(cluster.advance(59).hasPrefix("0 of 6"))
        #expect(
            cluster.advance(1)
                == "halted: 'a' has held the reboot lock for over 60 s, and is offline")
    }

    @Test(arguments: [
        (UpdateFailure(reason: "disk full"), "halted: 'a' failed: disk full"),
        (
            UpdateFailure(booted: true, reason: "x", machineFault: true),
            "halted: 'a' fails the same check on its previous version, so the fault is the machine's: x"
        ),
    ])
    mutating func aFaultOfTheMachineHaltsItUntilItIsResumed(failure: UpdateFailure, summary: String)
        throws
    {
        try cluster.start()
        _ = cluster.beginWave()
        cluster.view.updateRecords["a"]!.failure = failure
        cluster.view.updateRecords["a"]!.failure!.attempt = cluster.rollout.attempt
        #expect(cluster.advance() == summary && !cluster.rollout.rollingBack)
        try cluster.control(.resume(skipping: []))
        #expect(cluster.advance().hasPrefix("0 of 6 machines updated"))
    }

    @Test mutating func aFailedBootRollsTheOthersBack() throws {
        try cluster.start()
        for name in ["a", "m2"] { pass([name]) }
        #expect(cluster.beginWave() == ["b"])
        cluster.view.updateRecords["b"]!.failure = UpdateFailure(
            attempt: cluster.rollout.attempt, booted: true, reason: "x")
        cluster.view.rebootLocks["b"] = RebootRecord(granted: cluster.now.nanoseconds)
        #expect(
            cluster.advance()
                == "rolling back; 2 machines left to roll back; waiting for 'b' to release the reboot lock"
        )
        #expect(cluster.rollout.cause == "version 2 failed on 'b': x")
        cluster.view.rebootLocks = [:]
        cluster.advance()
        for name in ["a", "m2"] {
            #expect(cluster.rollout.waveMachines == [name])
            cluster.reboot(into: "1")
        }
        #expect(cluster.advance().hasSuffix("to withdraw version 2"))
        cluster.withdraw()
        #expect(cluster.advance() == "rolled back")
    }

    @Test mutating func aMemberWaitsWhileAnotherTakesNoEntries() throws {
        try cluster.start()
        pass(["a"])
        cluster.view.store!.members[2].isStalled = true
        #expect(cluster.beginWave() == [])
        #expect(
            cluster.advance().hasSuffix(
                "would lose its quorum: the member on 'm3' takes no new entries"))
    }

    @Test mutating func aRestoredRolloutIsPaused() throws {
        try cluster.start()
        _ = cluster.beginWave()
        cluster.view.releaseRollout!.clusterID = 9
        #expect(cluster.advance().hasPrefix("paused, because the store was restored from a backup"))
        #expect(cluster.rollout.waveMachines == [] && cluster.rollout.current == "")
    }

    @Test mutating func aMemberOfAnEarlierReleaseMovesItOnUntilItIsUpdated() throws {
        let machines = ["a", "m1"].map { RolloutMachine(name: $0, previous: "1") }
        cluster.view.releaseRollout = ReleaseRollout(
            attempt: 7, version: "2", machines: machines, current: "m1", rebootSeconds: 60)
        cluster.view.updateRecords["a"]!.version = "2"
        cluster.view.updateRecords["m1"]!.followsStages = false
        #expect(RolloutController.advance(.release, in: cluster.view, at: cluster.time) == nil)
        cluster.view.updateRecords["m1"]!.followsStages = true
        cluster.advance()
        #expect(cluster.rollout.waveMachines == ["m1"])
        cluster.reboot()
        #expect(cluster.advance(5) == "complete", "the machines that it had left out stay out")
    }
}
