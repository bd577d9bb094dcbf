import ClusterModel
import RolloutEngine
import Testing
import Volumes
import Wire

/// 'w' runs version 2, and it is the turn of 'm2', whose database comes back from its standby copy.
@Suite struct FailedSwitchTests {
    private var cluster = Cluster()

    private mutating func goBack(from machine: String, unit: String) throws {
        try cluster.start()
        _ = cluster.beginWave()
        cluster.reboot()
        cluster.advance(60)
        #expect(cluster.beginWave() == ["m2"])
        let move = VolumeOperation(
            id: 1, data: VolumeSet(volumes: [VolumeName(name: "data")]), source: machine,
            target: "m2",
            plannedSwitch: PlannedSwitch(
                wave: cluster.rollout.waveID, goesBack: true, unit: unit, fault: "it crashes"))
        cluster.view.apply(move.key, move.encoded)
        for _ in 0..<2 { cluster.advance() }
    }

    @Test mutating func aFailureOnAnUpdatedMachineIsTheReleases() throws {
        try goBack(from: "w", unit: "db.service")
        #expect(
            cluster.rollout.cause
                == "version 2 failed on 'w': after the switch of 'data' to 'w', it crashes")
        #expect(cluster.rollout.rollingBack && cluster.rollout.phase == .running)
        #expect(cluster.rollout.waveMachines == ["w"])
    }

    @Test(arguments: [("m3", "db.service"), ("w", "")])
    mutating func anyOtherHaltsUntilItIsResumed(machine: String, unit: String) throws {
        try goBack(from: machine, unit: unit)
        #expect(cluster.rollout.halt.hasPrefix("the reboot of 'm2' was called off"))
        try cluster.control(.resume(skipping: []))
        #expect(cluster.beginWave() == ["m2"])
        #expect(!cluster.rollout.rollingBack && cluster.rollout.phase == .running)
    }
}
