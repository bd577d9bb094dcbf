import ClusterModel
import Testing
import Volumes
import Wire

struct LastHandoverTests {
    private var view = ClusterView()

    @Test mutating func aHandoverCountsAsAChangeAndOtherStepsDoNot() {
        let record = VolumeRecord(
            name: "db", kind: .stateDirectory, unit: "db.service", machine: "m1")
        view.apply(KeyValue(key: record.key, modRevision: 5), record.encoded)
        view.apply(KeyValue(key: SystemKeys.key("volumes/+step"), modRevision: 9), [])
        #expect(view.lastHandover == 5)
        view.apply(KeyValue(key: SystemKeys.volumeRevision, modRevision: 7), [])
        #expect(view.lastHandover == 7)
    }

}
