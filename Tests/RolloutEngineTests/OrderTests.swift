import ClusterModel
import Placement
import RolloutEngine
import Testing
import Volumes
import Wire

/// The order of the machines, and what the plan says of the units.
@Suite struct OrderTests {
    private var cluster = Cluster()

    init() {
        for name in cluster.view.machineNames { cluster.view.machines[name]?.copiesVolumes = true }
    }

    private mutating func addDatabase(_ name: String, on machine: String, standby: String?) {
        let unit = "\(name).service"
        cluster.run(unit, "Standby=1m\n[Service]\nStateDirectory=\(name)", on: [machine])
        let record = VolumeRecord(
            name: name, kind: .stateDirectory, unit: unit, machine: machine, machineID: machine)
        cluster.view.apply(.volume(record, isStored: true))
        guard let standby else { return }
        let data = VolumeSet(
            volumes: [VolumeName(name: name, isStateDirectory: true)], units: [unit])
        let copy = VolumeCopy(
            id: UInt64(cluster.view.volumes!.count), role: .standby, data: data, machine: standby,
            machineID: standby, source: machine)
        cluster.view.apply(copy.key, copy.encoded)
    }

    @Test(arguments: ["w", "m1", "m2", "m3"], ["w", "m1", "m2", "m3"])
    mutating func aVolumeSwitchesOnce(machine: String, standby: String) throws {
        guard machine != standby else { return }
        addDatabase("db", on: machine, standby: standby)
        let steps = cluster.plan().steps
        #expect(steps.flatMap(\.switches) == ["db.service to \(standby)"])
        try cluster.start()
        for step in steps {
            #expect(cluster.beginWave() == [step.machine])
            cluster.reboot()
            cluster.advance(60)
        }
    }

    @Test mutating func ofACircleOnlyOneSwitchesTwice() {
        addDatabase("a", on: "m2", standby: "m3")
        addDatabase("b", on: "m2", standby: "m3")
        addDatabase("c", on: "m3", standby: "m2")
        addDatabase("d", on: "w", standby: "m2")
        let units = cluster.plan().steps.flatMap(\.switches).map { $0.prefix(1) }
        #expect(units.sorted() == ["a", "b", "c", "c", "d"])
    }

    @Test mutating func thePlanHasTheTrialsAndKeepsReplicasApart() throws {
        cluster.run("api@.service", on: ["m1", "m2"])
        cluster.run("cache.service", "[X-Lifecycle]\nOverlap=no", on: ["m3"])
        let steps = cluster.plan().steps
        #expect(steps[0].trials == ["api@1.service to w", "cache.service to w"])
        #expect(steps[0].outages == ["cache.service"])
        #expect(steps.dropFirst().allSatisfy { $0.trials.isEmpty })
        let moves = steps.flatMap(\.moves)
        #expect(!moves.isEmpty && moves.allSatisfy { $0.hasPrefix("api@2") && !$0.hasSuffix(" w") })
        try cluster.start()
        _ = cluster.beginWave()
        cluster.reboot()
        #expect(cluster.rollout.trials.map { "\($0.unit) to \($0.machine)" } == steps[0].trials)
    }

    @Test mutating func replicasThatShareAMachineDoNotHoldARolloutUp() throws {
        cluster.run("api@.service", on: ["w", "w"])
        cluster.view.problemRecords["spread/api@.service"] = ProblemRecord(
            kind: "replicas-together")
        try cluster.start()
        #expect(cluster.beginWave() == ["w"] && cluster.view.rolloutHints.holdsReplicas)
        for _ in 0..<4 {
            cluster.reboot()
            cluster.advance(60)
            _ = cluster.beginWave()
        }
        #expect(cluster.rollout.phase == .finished && !cluster.view.rolloutHints.holdsReplicas)
    }

    @Test mutating func aRolloutWaitsForTheVolumesOfAMachineThatIsRetired() throws {
        addDatabase("db", on: "w", standby: nil)
        try cluster.start()
        cluster.advance()
        cluster.view.apply(
            .mark(of: "w", MachineMark(cordoned: true, draining: true, movesVolumes: true)))
        #expect(cluster.beginWave() == [])
        #expect(
            cluster.advance(7_200).hasSuffix(
                "waiting for the volumes to leave 'w', which is being retired or drained"))
        cluster.view.volumes = []
        cluster.remove("db.service", from: "w")
        cluster.view.apply(.unit("db.service", nil))
        #expect(cluster.beginWave() == ["m2"])
    }
}
