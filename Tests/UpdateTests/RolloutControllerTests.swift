import Base
import Testing
import UpdateEngine
import Wire

@Suite struct RolloutControllerTests {
    private var cluster = UpdateCluster()

    init() {
        for name in ["a", "b", "c"] {
            (cluster.records[name], cluster.online[name]) = (
                UpdateRecord(version: "1", confirmed: true), MachineRecord()
            )
        }
        cluster.rollout = ReleaseRollout(
            attempt: 7, version: "2",
            machines: ["a", "b", "c"].map { RolloutMachine(name: $0, previous: "1") },
            rebootSeconds: 60)
    }

    /// The current machine and the summary.
    private mutating func advance(at time: UInt64 = 0) -> String {
        cluster.rollout = RolloutController.advance(cluster, at: time) ?? cluster.rollout
        return "\(cluster.rollout!.current): \(cluster.rollout!.summary(in: cluster))"
    }

    @Test mutating func theNextMachineWaitsForTheLock() {
        #expect(advance() == "a: 0 of 3 machines updated")
        (cluster.records["a"]!.version, cluster.locks["a"]) = ("2", RebootRecord(granted: 1))
        #expect(advance() == "a: 1 of 3 machines updated")
        cluster.locks = [:]
        #expect(advance() == "b: 1 of 3 machines updated")
    }

    @Test mutating func anOfflineMachineIsLeftUntilTheEnd() {
        cluster.online["a"] = nil
        #expect(advance().hasPrefix("b:"))
        for name in ["b", "c"] { cluster.records[name]!.version = "2" }
        #expect(advance() == ": 2 of 3 machines updated; waiting for 'a' (offline or on hold)")
        cluster.records["a"] = nil
        #expect(advance() == ": complete")
    }

    @Test mutating func aCanaryThatGoesOfflineIsWaitedFor() {
        _ = advance()
        cluster.online["a"] = nil
        #expect(advance() == "a: 0 of 3 machines updated; waiting for 'a' (offline or on hold)")
    }

    @Test mutating func aDeadHolderHaltsItAndKeepsTheLock() {
        (cluster.online["a"], cluster.locks["a"], cluster.rollout!.current) = (
            nil, RebootRecord(granted: 1), "a"
        )
        #expect(advance(at: 59).hasPrefix("a: 0 of 3"))
        #expect(
            advance(at: 60)
                == "a: halted: 'a' has held the reboot lock for over 60 s, and is offline")
    }

    @Test mutating func aFailedInstallationHaltsItUntilItIsResumed() {
        _ = advance()
        cluster.records["a"]!.failure = UpdateFailure(attempt: 7, reason: "disk full")
        #expect(advance() == "a: halted: 'a' failed: disk full")
        cluster.rollout!.resume(skipping: [], at: .zero)
        #expect(advance() == "a: 0 of 3 machines updated")
    }

    @Test mutating func aFailedBootRollsTheOthersBackInReverse() {
        for name in ["a", "b"] { cluster.records[name]!.version = "2" }
        cluster.records["c"]!.failure = UpdateFailure(attempt: 7, booted: true, reason: "x")
        cluster.locks["c"] = RebootRecord(granted: 1)
        #expect(advance() == "c: rolling back; 2 machines left to roll back")
        cluster.locks = [:]
        #expect(advance().hasPrefix("b:") && cluster.rollout!.cause == "version 2 failed on 'c': x")
        for name in ["a", "b"] { cluster.records[name]!.version = "1" }
        #expect(advance() == ": rolled back")
    }
}
