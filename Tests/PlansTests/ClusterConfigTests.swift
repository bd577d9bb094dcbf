import ClusterModel
import Plans
import Testing
import Wire

@Suite struct ClusterConfigTests {
    private var view = ClusterView()
    private var texts: Set<UInt64> = []

    /// Stores a rollout, and then its end.
    private mutating func roll(
        _ id: UInt64, to selector: String, rollback: Bool = false, fails: Bool = false
    ) {
        let isLasting = !rollback && (try? MachineSelector(selector))?.isLasting == true
        var rollout = ReleaseRollout(id: id)
        rollout.config = ConfigChange(
            rollback: rollback, selector: selector, digest: "d\(id)", textID: isLasting ? id : 0)
        if isLasting { texts.insert(id) }
        view.apply(RolloutKind.config.key, rollout.encoded)
        (rollout.phase, rollout.rollingBack) = (.finished, fails)
        for operation in ClusterConfig.writes(with: rollout, in: view) {
            if case .put(let put)? = operation.operation { view.apply(put.key, put.value) }
            texts = texts.filter { operation != .delete(ClusterConfig.textKey($0)) }
        }
        view.apply(RolloutKind.config.key, rollout.encoded)
        #expect(ClusterConfig.writes(with: rollout, in: view) == [])
        #expect(texts == Set(view.clusterConfigs.map(\.textID)))
    }

    private func wanted(_ machine: String, zone: String = "south") -> String? {
        view.clusterConfigs.wanted(
            by: machine, labels: [MachineLabel(name: "zone", value: zone)], isMember: false)?.digest
    }

    @Test mutating func aMachineIsToHaveTheLastOneThatSelectsIt() {
        roll(1, to: "w1,w2")
        #expect(wanted("w1") == nil)
        roll(2, to: "all")
        roll(3, to: "zone=north,!w3")
        roll(4, to: "db*")
        #expect(
            [wanted("w1"), wanted("w1", zone: "north"), wanted("w3", zone: "north"), wanted("db1")]
                == ["d2", "d3", "d2", "d4"])
    }

    @Test mutating func oneThatFailedOrWasRolledBackDoesNotCount() {
        for id in UInt64(1)...12 { roll(id, to: "all") }
        roll(13, to: "all", fails: true)
        #expect(wanted("w1") == "d12" && texts.count == 10)
        roll(14, to: "all", rollback: true)
        #expect(wanted("w1") == "d11")
    }

    @Test mutating func aMachineLacksItUntilItsStatusHasTheDigest() {
        roll(1, to: "zone=north")
        view.apply(SystemKeys.machines + "w1".utf8, MachineRecord().encoded)
        view.apply(SystemKeys.provisioning + "w1".utf8, Array(#"{"digest":"own"}"#.utf8))
        let north = MachineMark(labels: [MachineLabel(name: "zone", value: "north")])
        #expect(ClusterConfig.missing(on: "w1", marked: nil, in: view) == nil)
        #expect(ClusterConfig.missing(on: "w1", marked: north, in: view)?.digest == "d1")
        view.apply(SystemKeys.provisioning + "w1".utf8, Array(#"{"digest":"d1"}"#.utf8))
        #expect(ClusterConfig.missing(on: "w1", marked: north, in: view) == nil)
    }
}
