import Base
import ClusterModel
import Testing
import UpdateOperations
import Wire

/// Three members and a worker at version 1, of which the worker has downloaded version 2.
struct Cluster {
    var view = ClusterView()
    var voters = ["m1", "m2", "m3"].map {
        RebootSurvey.Voter(machine: $0, isHealthy: true, isLeader: $0 == "m1")
    }
    var options = RolloutPlan.Options()
    var unreachable: [String: String] = [:]

    init() {
        for name in ["m1", "m2", "m3", "w"] {
            var record = UpdateRecord()
            (record.version, record.floor) = ("1", "1")
            (record.confirmed, record.address) = (true, "\(name):2387")
            view.machines[name] = MachineRecord()
            view.updateRecords[name] = record
        }
        download("abc", on: "w")
    }

    mutating func download(_ content: String, on machine: String) {
        var bundle = CachedBundle()
        (bundle.version, bundle.content) = ("2", content)
        view.updateRecords[machine]?.bundles = [bundle]
    }

    func plan(_ version: String = "2") -> RolloutPlan {
        RolloutPlan(
            .init(version: version), options, view, voters: voters, unreachable: unreachable)
    }
}

@Suite struct RolloutPlanTests {
    private let now = Instant(nanoseconds: 7_000_000_000)

    @Test func workersRebootFirstAndTheLeaderLast() {
        let plan = Cluster().plan()
        #expect(plan.steps.map(\.machine) == ["w", "m2", "m3", "m1"])
        #expect(plan.steps.map(\.role) == ["worker", "member", "member", "leader"])
        #expect(plan.blockers == [] && plan.warnings == [])
    }

    @Test func skippedAndUpdatedMachinesAreLeftOut() {
        var cluster = Cluster()
        cluster.options.skipped = ["w"]
        cluster.view.machines["w"] = nil
        cluster.view.updateRecords["m2"]?.version = "2"
        #expect(cluster.plan().steps.map(\.machine) == ["m3", "m1"])
        #expect(cluster.plan().blockers == [])
    }

    private func expectBlocker(_ text: String, _ change: (inout Cluster) -> Void) {
        var cluster = Cluster()
        change(&cluster)
        let plan = cluster.plan()
        #expect(plan.blockers.contains { $0.contains(text) }, "\(text): \(plan.blockers)")
        #expect(throws: RequestError.self) { try plan.rollout(at: now) }
    }

    @Test func eachObstacleBlocksTheRollout() {
        expectBlocker("'w' is offline") { $0.view.machines["w"] = nil }
        expectBlocker("'m2' does not report a version") { $0.view.updateRecords["m2"] = nil }
        expectBlocker("'w' does not answer: refused") { $0.unreachable["w"] = "refused" }
        expectBlocker("'w' is on hold (tests)") { $0.view.updateRecords["w"]?.hold = "tests" }
        expectBlocker("'w' has not confirmed") { $0.view.updateRecords["w"]?.confirmed = false }
        expectBlocker("'w' has no certificate") { $0.view.updateRecords["w"]?.address = "" }
        expectBlocker("this is a downgrade") { $0.view.updateRecords["w"]?.floor = "3" }
        expectBlocker("would lose its quorum") { $0.voters[2].isHealthy = false }
        expectBlocker("has not ended") { $0.view.releaseRollout = ReleaseRollout(version: "2") }
    }

    @Test func optionsLiftABlockerAndAWarning() {
        var cluster = Cluster()
        cluster.view.updateRecords["w"]?.floor = "3"
        cluster.view.updateRecords["w"]?.windows = ["Sun 02:00 1h"]
        #expect(cluster.plan().blockers.count == 1 && cluster.plan().warnings.count == 1)
        cluster.options = .init(allowsDowngrade: true, ignoresWindows: true)
        #expect(cluster.plan().blockers == [] && cluster.plan().warnings == [])
    }

    @Test func theRecordFollowsThePlan() throws {
        var cluster = Cluster()
        cluster.options.drainTimeout = .seconds(30)
        let rollout = try #require(try cluster.plan().rollout(at: now))
        #expect(rollout.version == "2" && rollout.content == "abc" && rollout.since == 7)
        #expect(rollout.machines.map(\.name) == ["w", "m2", "m3", "m1"])
        #expect(rollout.drainSeconds == 30 && rollout.rebootSeconds == 1_200)
        #expect(try cluster.plan("1").rollout(at: now) == nil)
    }

    @Test func aVersionWithoutAFileNeedsExactlyOneBuild() {
        var cluster = Cluster()
        cluster.download("other", on: "m1")
        let reasons = [
            "2": "the machines have different builds of it", "3": "no machine has its full bundle",
        ]
        for (version, reason) in reasons {
            let message = "cannot roll out version \(version): \(reason). Specify the file"
            #expect(throws: RequestError.failed(message)) {
                try cluster.plan(version).rollout(at: now)
            }
        }
    }

    @Test func controlsChangeOnlyARolloutInProgress() throws {
        var view = Cluster().view
        #expect(throws: RequestError.failed("cannot pause the rollout: none is in progress")) {
            try RolloutControl.pause.apply(to: view, at: now)
        }
        view.releaseRollout = try Cluster().plan().rollout(at: now)
        view.releaseRollout = try RolloutControl.pause.apply(to: view, at: now)
        #expect(view.releaseRollout?.phase == .paused)
        let resumed = try RolloutControl.resume(skipping: ["w"]).apply(to: view, at: now)
        #expect(resumed.phase == .running && resumed.machines.count == 3)
        #expect(throws: RequestError.invalid("'x' is not in the rollout")) {
            try RolloutControl.resume(skipping: ["x"]).apply(to: view, at: now)
        }
        #expect(try RolloutControl.abort.apply(to: view, at: now).phase == .aborted)
        #expect(try RolloutControl.rollBack.apply(to: view, at: now).rollingBack)
    }
}
