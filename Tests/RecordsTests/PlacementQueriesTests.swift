import ClusterModel
import Records
import Testing
import Wire

/// What clients conclude from the records while a scheduler without volumes may lead.
@Suite struct PlacementQueriesTests {
    static let database = "[Service]\nExecStart=/bin/db\nStateDirectory=db\n"

    /// Two machines, with `db.service` on m1 and no volume records.
    static func cluster(_ text: String = database) -> ClusterView {
        var state = ClusterView()
        for name in ["m1", "m2"] {
            state.apply(SystemKeys.machines + Array(name.utf8), MachineRecord(id: name).encoded)
        }
        state.apply(
            SystemKeys.units + Array("db.service".utf8),
            DesiredUnitRecord(text: text, target: .launched).encoded)
        state.apply(
            SystemKeys.assignments + Array("m1/db.service".utf8),
            Assignment(text: text, target: .running).encoded)
        state.volumes = []
        return state
    }

    @Test func anEarlierSchedulerWouldMoveAUnitAwayFromItsData() {
        #expect(Self.cluster().wouldLoseData("db.service", on: "m1"))
    }

    @Test func aRecordedVolumeIsSafe() {
        var state = Self.cluster()
        state.volumes = [
            VolumeRecord(name: "db", kind: .stateDirectory, unit: "db.service", machine: "m1")
        ]
        #expect(!state.lacksVolumeRecord("db.service"))
        #expect(!state.wouldLoseData("db.service", on: "m1"))
    }

    @Test func aUnitWithNowhereToGoIsSafe() {
        var state = Self.cluster()
        state.apply(SystemKeys.machineMarks + Array("m2".utf8), MachineMark(cordoned: true).encoded)
        #expect(state.lacksVolumeRecord("db.service"))
        #expect(!state.wouldLoseData("db.service", on: "m1"))
    }

    @Test(arguments: [
        "[Service]\nExecStart=/bin/web\n", database + "[X-Martlet]\nEphemeral=yes\n",
        database + "[X-Fleet]\nMachineID=m1\n",
    ])
    func aUnitWithoutDataOrWithAPinIsSafe(text: String) {
        #expect(!Self.cluster(text).wouldLoseData("db.service", on: "m1"))
    }

    @Test func recordsThatAUserMayNotReadAreNotMissing() {
        var state = Self.cluster()
        state.volumes = nil
        #expect(!state.lacksVolumeRecord("db.service"))
    }
}
