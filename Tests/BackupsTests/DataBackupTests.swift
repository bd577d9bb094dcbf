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

    @Test func aSnapshotIsForgottenOnlyWithoutAnIndexAndAfterALaterBackup() {
        let names = (1...4).map {
            BackupName(schedule(hour: UInt64($0)), revision: Int64($0), of: "snapshot.db.00")
        }
        let other = BackupName(schedule(hour: 9), revision: 9, of: "snapshot.web.00")
        let forgotten = { listed in names.filter { schedule(hour: 99).forgets($0, listed: listed) }
        }
        #expect(forgotten([names[0], names[2], other]) == [names[1]])
        #expect(forgotten([]) == [])
    }

    @Test func checksReadEveryPartInTurnAndRepeatOneThatFailed() {
        var share = CheckedShare(part: 0, parts: 0)
        let read = [(false, 600), (false, 1), (true, 1), (false, 1), (false, 1), (false, 1 << 20)]
            .map {
                share = share.next(hasFailed: $0, bytes: $1 << 20)
                return "\(share.part)/\(share.parts)"
            }
        #expect(read == ["1/3", "2/3", "2/3", "3/3", "1/1", "1/64"])
        let isDue = { schedule(hour: $0).isCheckDue(last: schedule(hour: 1).now, hasFailed: $1) }
        #expect(
            [isDue(24, false), isDue(25, false), isDue(2, true), isDue(4, true)] == [
                false, true, false, true,
            ])
    }

    /// The values say whether the backups and the store have the loss as accepted; nil if they lack it.
    @Test(
        arguments: [
            (false, false, true), (false, nil, true), (nil, false, true), (false, true, false),
            (true, nil, false),
        ] as [(Bool?, Bool?, Bool)])
    func theBackupBeforeAFreshStartIsMarked(_ recorded: Bool?, _ stored: Bool?, _ isInDoubt: Bool) {
        let start = {
            FreshStart(lastIntact: schedule(hour: 2).now * 1_000_000_000 + 1, isAccepted: $0)
        }
        let backups: [VolumeHistory.Entry] = [
            (name(hour: 4), recorded.map(start)), (name(hour: 3), recorded.map(start)),
            (name(hour: 2), nil), (name(hour: 1), nil),
        ]
        let known = stored.map { [start($0)] } ?? []
        let history = VolumeHistory(backups, known: known)
        #expect(Set(history.marked) == [name(hour: 2)])
        #expect(history.lastIntact == (isInDoubt ? name(hour: 2) : nil))
        #expect(VolumeHistory(Array(backups[2...]), known: known).lastIntact == nil)
    }

    @Test func goingBackDoesNotMakeTheBackupOfAnEmptiedVolumeGood() {
        let time = (name(hour: 1).time + 60) * 1_000_000_000
        let (open, ended) = (
            FreshStart(lastIntact: time, isAccepted: false),
            FreshStart(lastIntact: time, isAccepted: true)
        )
        var backups: [VolumeHistory.Entry] = [(name(hour: 2), open), (name(hour: 1), nil)]
        var history = VolumeHistory(backups, known: [ended], replaced: name(hour: 3).time)
        #expect(history.isNewestUndone && history.lastIntact == name(hour: 1))
        backups.insert((name(hour: 4), ended), at: 0)
        history = VolumeHistory(backups, known: [ended], replaced: name(hour: 3).time)
        #expect(!history.isNewestUndone && history.lastIntact == nil)
    }
}
