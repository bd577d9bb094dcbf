import Base
import ClusterModel
import Problems
import Testing
import Wire

@Suite struct LifecycleRuleTests {
    private var cluster = SampleCluster()

    @Test(arguments: [90, 900] as [UInt64])
    mutating func anEarlyCrashIsBlamedOnTheDeployment(age: UInt64) throws {
        let (unit, since) = ("shop:db.service", cluster.ago(30))
        cluster.submit(unit)
        cluster.run(unit, on: "m3") { $0.crashLoopSince = since }
        cluster.view.rollingUpdates[unit] = RolloutRecord(
            before: "old", hash: cluster.view.desiredStates[unit]!.hash, phase: .done)
        let service = ProjectService(unit: unit, changedIn: 7, changedAt: cluster.ago(age))
        let record = ProjectRecord(phase: .deployed, services: [service])
        cluster.view.apply(KeyValue(key: SystemKeys.projects + Array("shop:".utf8)), record.encoded)
        let problem = try #require(cluster.problems.first)
        #expect(problem.cause.hasSuffix("after deployment 7 of project 'shop'") == (age == 90))
        #expect(problem.command == "martlet unit \(age == 90 ? "revert" : "status") \(unit)")
        cluster.view.problemRecords["unit/\(unit)"] = ProblemRecord(
            kind: "crash-loop", since: cluster.ago(2_000))
        #expect(
            cluster.problems.first?.command == "martlet unit status \(unit)",
            "the earlier file crashed too")
    }

    @Test mutating func aRestartDoesNotReviveACrashLoopThatIsOver() {
        cluster.view.problemRecords["unit/web@1.service"] = ProblemRecord(
            kind: "crash-loop", since: cluster.ago(200), absentSince: cluster.ago(100))
        let now = cluster.ago(0)
        for state in ["deactivating", "active"] {
            cluster.run("web@1.service", on: "m1") { ($0.active, $0.since) = (state, now) }
            #expect(cluster.summary == [])
        }
    }

    @Test(arguments: [0, 3] as [Int32]) mutating func onlyAFailedEndIsAProblem(code: Int32) {
        cluster.submit("seed.service", "[X-Service]\nPort=1\n")
        cluster.view.jobs["seed.service"] = JobRecord(
            version: UnitReport.version(cluster.view.desiredStates["seed.service"]!.hash, 0),
            through: 1, failed: code == 0 ? [] : [1], ended: cluster.ago(60),
            attempts: [JobAttempt(instance: 1, machine: "m1", exitCode: code)], isService: true)
        #expect(cluster.summary == (code == 0 ? [] : ["error unit-failed unit/seed.service"]))
        #expect(cluster.view.assessment(at: cluster.now).transitions.isEmpty)
        let application = cluster.view.applications[0]
        #expect(application.state == "exited" && application.exitCode == code)
    }
}
