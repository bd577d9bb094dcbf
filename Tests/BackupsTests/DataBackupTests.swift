import Backups
import Testing

@Suite struct DataBackupTests {
    private func schedule(hour: UInt64, key: String = "91ab03fe") -> BackupSchedule {
        BackupSchedule(
            series: "3f9c01d27be4", keyID: key, isEmpty: false, now: 1_800_000_000 + hour * 3_600)
    }

    private func name(hour: UInt64) -> BackupName {
        BackupName(schedule(hour: hour), revision: 1, of: "volume.db.00")
    }

    @Test func aVolumesBackupIsNotTakenForOneOfTheStore() {
        let text = name(hour: 0).description
        #expect(BackupName(text) == nil && BackupName(ofAnySubject: text) == name(hour: 0))
    }

    @Test func itIsDueAfterItsIntervalOrARotationAndNotRightAfterAFailure() {
        let isDue = { (schedule: BackupSchedule, failed: UInt64?) in
            schedule.isDue([name(hour: 0)], every: 86_400, failed: failed)
        }
        #expect(
            !isDue(schedule(hour: 23), nil) && isDue(schedule(hour: 24), nil)
                && isDue(schedule(hour: 1, key: "00000000"), nil))
        #expect(
            !isDue(schedule(hour: 24), schedule(hour: 24).now - 300)
                && isDue(schedule(hour: 25), schedule(hour: 24).now))
    }

    @Test func aBlobIsKeptWhileABackupOfTheStoreMayNameIt() {
        let outlived = [[], [5, 90], [80, 90]].map {
            schedule(hour: 99).hasOutlived(name(hour: 10), store: $0.map(name))
        }
        #expect(outlived == [false, false, true])
    }
}
