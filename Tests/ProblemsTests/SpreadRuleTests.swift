import Base
import ClusterModel
import Problems
import Testing
import Wire

/// Both replicas of the web service are on m1.
@Suite struct SpreadRuleTests {
    private var cluster = SampleCluster()

    init() {
        cluster.view.apply(.assignment(of: "web@2.service", on: "m2", nil))
        cluster.view.apply(.report(of: "web@2.service", on: "m2", nil))
        cluster.register("web@2.service", on: "m2", nil)
        start(SampleCluster.web)
    }

    private mutating func start(_ text: String) {
        cluster.submit("web@.service", text)
        let hash = cluster.view.desiredStates["web@.service"]!.hash
        for unit in ["web@1.service", "web@2.service"] {
            cluster.run(unit, on: "m1") { $0.hash = hash }
            cluster.register(unit, on: "m1")
        }
    }

    private var found: [String] {
        let all = cluster.view.assessment(at: cluster.now)
        return (all.problems + all.transitions).filter { $0.kind == .replicasTogether }
            .map(\.sentence)
    }

    @Test mutating func itIsAWarningOnceTheSchedulerHasHadItsTime() {
        #expect(
            found == ["unit 'web@.service' has 2 replicas on 'm1', although 'm2' could take one"])
        var tracker = ProblemTracker(machine: "m1")
        for second in 0...35 {
            if second == 30 { #expect(cluster.summary == []) }
            cluster.now = cluster.now + .seconds(1)
            tracker.observe(cluster.view, isCurrent: true, term: 1, at: cluster.now)
            for case .put(let put)? in tracker.takeWrites().map(\.operation) {
                cluster.view.apply(put.key, put.value)
            }
        }
        #expect(cluster.summary == ["warning replicas-together spread/web@.service"])
    }

    @Test mutating func withoutAnEligibleMachineItIsNone() {
        cluster.view.apply(.mark(of: "m2", MachineMark(cordoned: true)))
        #expect(found.first?.contains("'m3' could take one") == true)
        cluster.view.apply(.mark(of: "m3", MachineMark(cordoned: true)))
        #expect(found == [])
    }

    @Test(arguments: ["MachineID=m1", "Sticky=yes", "Pack=yes", "MachineMetadata=disk=ssd"])
    mutating func norIsItForReplicasThatPlacementLeavesWhereTheyAre(option: String) {
        start(SampleCluster.web + option + "\n")
        #expect(found == [])
    }

    @Test mutating func aRolloutHidesItOnlyWhileItIsAtWork() {
        cluster.view.releaseRollout = ReleaseRollout(version: "2")
        #expect(found == [])
        for phase in [.paused, .halted] as [ReleasePhase] {
            cluster.view.releaseRollout?.phase = phase
            #expect(found.count == 1)
        }
    }
}
