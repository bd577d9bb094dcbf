import Testing
import UnitFiles

@testable import Placement

@Suite struct JobAttemptTests {
    @Test func aFailedJobKeepsItsMachineAndABoundedReason() throws {
        var cluster = ControllerHarness()
        cluster.isSlow = true
        cluster.add("m1")
        try cluster.want("job.service", "v1", "Job=yes")
        try cluster.turn()
        let version = try #require(cluster.work.first).edition.version
        cluster.controller.heard(
            try UnitName("job.service"), on: "m1", .hopeless, version: version,
            reason: String(repeating: "x", count: 5_000))
        try cluster.settle()
        #expect(cluster.controller.failures.isEmpty)
        try cluster.changeLeader()
        try cluster.settle()
        let reason = String(repeating: "x", count: Limits.reasonLength) + "..."
        #expect(
            cluster.runs["job.service"]?.attempts == [
                Run.Attempt(instance: 1, machine: "m1", reason: reason)
            ])
    }

    @Test func theFirstFailuresAndTheLatestSuccessAreKept() {
        var run = Run(due: 0, version: 1)
        for number in 1...300 {
            run.end(
                Run.Attempt(instance: number, machine: "m1", reason: ""), isWell: number % 2 == 0)
        }
        #expect(run.attempts.map(\.instance) == [1, 3, 5, 7, 9, 11, 13, 15, 17, 19, 300])
    }
}
