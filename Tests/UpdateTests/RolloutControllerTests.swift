import Base
import ClusterModel
import Testing
import UpdateEngine
import Wire

@Suite struct RolloutControllerTests {
    private var cluster = ClusterView()

    init() {
        for name in ["a", "b", "c"] {
            (cluster.updateRecords[name], cluster.machines[name]) = (
                UpdateRecord(version: "1", confirmed: true), MachineRecord()
            )
        }
        cluster.releaseRollout = ReleaseRollout(
            attempt: 7, version: "2",
            machines: ["a", "b", "c"].map { RolloutMachine(name: $0, previous: "1") },
            rebootSeconds: 60)
    }

    /// The current machine and the summary.
    private mutating func advance(at time: UInt64 = 0) -> String {
        cluster.releaseRollout =
            RolloutController.advance(cluster, at: time) ?? cluster.releaseRollout
        return "\(cluster.releaseRollout!.current): \(cluster.releaseRollout!.summary(in: cluster))"
    }

    @Test mutating func theNextMachineWaitsForTheLock() {
        #expect(advance() == "a: 0 of 3 machines updated")
        (cluster.updateRecords["a"]!.version, cluster.rebootLocks["a"]) = (
            "2", RebootRecord(granted: 1)
        )
        #expect(advance() == "a: 1 of 3 machines updated")
        cluster.rebootLocks = [:]
        #expect(advance() == "b: 1 of 3 machines updated")
    }

    @Test mutating func anOfflineMachineIsLeftUntilTheEnd() {
        cluster.machines["a"] = nil
        #expect(advance().hasPrefix("b:"))
        for name in ["b", "c"] { cluster.updateRecords[name]!.version = "2" }
        #expect(advance() == ": 2 of 3 machines updated; waiting for 'a' (offline or on hold)")
        cluster.updateRecords["a"] = nil
        #expect(advance() == ": complete")
    }

    @Test mutating func aCanaryThatGoesOfflineIsWaitedFor() {
        _ = advance()
        cluster.machines["a"] = nil
        #expect(advance() == "a: 0 of 3 machines updated; waiting for 'a' (offline or on hold)")
    }

    @Test mutating func aDeadHolderHaltsItAndKeepsTheLock() {
        (cluster.machines["a"], cluster.rebootLocks["a"], cluster.releaseRollout!.current) = (
            nil, RebootRecord(granted: 1), "a"
        )
        #expect(advance(at: 59).hasPrefix("a: 0 of 3"))
        #expect(
            advance(at: 60)
                == "a: halted: 'a' has held the reboot lock for over 60 s, and is offline")
    }

    @Test mutating func aFailedInstallationHaltsItUntilItIsResumed() {
        _ = advance()
        cluster.updateRecords["a"]!.failure = UpdateFailure(attempt: 7, reason: "disk full")
        #expect(advance() == "a: halted: 'a' failed: disk full")
        cluster.releaseRollout!.resume(skipping: [], at: .zero)
        #expect(advance() == "a: 0 of 3 machines updated")
    }

    @Test mutating func aFailedBootRollsTheOthersBackInReverse() {
        for name in ["a", "b"] { cluster.updateRecords[name]!.version = "2" }
        cluster.updateRecords["c"]!.failure = UpdateFailure(attempt: 7, booted: true, reason: "x")
        cluster.rebootLocks["c"] = RebootRecord(granted: 1)
        #expect(advance() == "c: rolling back; 2 machines left to roll back")
        cluster.rebootLocks = [:]
        #expect(
            advance().hasPrefix("b:")
                && cluster.releaseRollout!.cause == "version 2 failed on 'c': x")
        for name in ["a", "b"] { cluster.updateRecords[name]!.version = "1" }
        #expect(advance() == ": rolled back")
    }
}
