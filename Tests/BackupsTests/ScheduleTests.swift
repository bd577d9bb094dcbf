import Backups
import Testing

private let (hour, day): (UInt64, UInt64) = (3_600, 86_400)
/// Noon of 15 January 2027.
private let noon: UInt64 = 20_833 * day + 12 * hour
private let (real, other) = ("aaaaaaaaaaaa", "bbbbbbbbbbbb")
private let (key, newKey) = ("11111111", "22222222")

private func schedule(
    at time: UInt64 = noon, series: String = real, key: String = key, isEmpty: Bool = false
) -> BackupSchedule {
    BackupSchedule(series: series, keyID: key, isEmpty: isEmpty, now: time)
}

private func backup(
    _ time: UInt64, series: String = real, key: String = key, isEmpty: Bool = false
) -> BackupName {
    BackupName(schedule(at: time, series: series, key: key, isEmpty: isEmpty), revision: 7)
}

@Suite struct NameTests {
    @Test func aNameSaysAllThatTheScheduleNeeds() {
        let text = "store-20270115T120000Z-aaaaaaaaaaaa-11111111-r7.backup"
        #expect(backup(noon).description == text && BackupName(text) == backup(noon))
        let empty = backup(noon, key: BackupName.noKey, isEmpty: true)
        #expect(BackupName(empty.description) == empty)
    }

    @Test(arguments: [
        "", "monday.backup", "store-20270115T120000Z-aaaaaaaaaaaa-11111111-r7.backup.partial",
        "store-20270230T120000Z-aaaaaaaaaaaa-11111111-r7.backup",
        "store-20270115T120000Z-aaaaaaaaaaaa-11111111-r07.backup",
        "store-20270115T120000Z-aaaaaaaaaaaa-11111111-r7-mine.backup",
        "store-20270115T120000Z-../../aaaaaa-11111111-r7.backup",
        "other-20270115T120000Z-aaaaaaaaaaaa-11111111-r7.backup",
    ])
    func otherFilesAreNoBackups(name: String) { #expect(BackupName(name) == nil) }
}

@Suite struct ScheduleTests {
    @Test func aBackupIsDueAfterAnHour() {
        #expect(schedule().isDue([]))
        #expect(!schedule().isDue([backup(noon - 54 * 60)]))
        #expect(schedule().isDue([backup(noon - 55 * 60)]))
    }

    @Test func aBackupIsDueAtOnceIfTheLastOneDoesNotServe() {
        #expect(schedule(key: newKey).isDue([backup(noon)]))
        #expect(schedule().isDue([backup(noon, isEmpty: true)]))
        #expect(!schedule(isEmpty: true).isDue([backup(noon, isEmpty: true)]))
        #expect(schedule().isDue([backup(noon, series: other)]))
        #expect(schedule().isDue([backup(noon + day)]))
    }

    @Test func aChangeMakesOneBackupDueAndOneMemberSendsIt() {
        var (first, second) = (schedule(), schedule(at: noon + 60))
        (first.lastChange, second.lastChange) = (8, 8)
        let (old, new) = (backup(noon - 60), BackupName(first, revision: 8))
        #expect(first.isDue([old]) && first.sends(new, to: [old]))
        #expect(!second.isDue([old, new]))
        #expect(!second.sends(BackupName(second, revision: 9), to: [old, new]))
    }

    @Test func frequentDeploymentsLeaveTheHourlyBackups() {
        var kept: [BackupName] = []
        for time in stride(from: noon - 10 * hour, through: noon, by: 300) {
            kept.insert(backup(time), at: 0)
            let expired = schedule(at: time).expiredOfStore(kept, .member)
            kept.removeAll(where: expired.contains)
        }
        let minutes: [UInt64] = kept.map { (noon - $0.time) / 60 }
        #expect(minutes == [0, 5, 10, 15, 20, 25, 65, 125, 185, 245])
    }

    @Test func threeMembersSendAboutOneBackupAnHour() {
        var (kept, target) = ([[BackupName]](repeating: [], count: 3), [BackupName]())
        for minute in 0..<24 * 60 {
            let now = schedule(at: noon + UInt64(minute) * 60)
            for (member, start) in [0, 21, 43].enumerated()
            where minute >= start && (minute - start) % 5 == 0 && now.isDue(kept[member]) {
                kept[member].append(backup(now.now))
                if now.sends(backup(now.now), to: target) { target.append(backup(now.now)) }
            }
            #expect(now.now - target.last!.time <= hour)
        }
        #expect((24...27).contains(target.count))
    }

    @Test func onlyANewerBackupOfTheSeriesHoldsOneBack() {
        #expect(schedule().sends(backup(noon), to: [backup(noon + 1, series: other)]))
        #expect(schedule(key: newKey).sends(backup(noon, key: newKey), to: [backup(noon - 1)]))
        #expect(!schedule(key: newKey).sends(backup(noon - 1, key: newKey), to: [backup(noon)]))
    }

    @Test func retentionKeepsTheNewestAndTheLastOfEachDay() {
        let all = (0..<5 * 24).map { backup(noon - UInt64($0) * hour) }
        let expired = schedule().expired(all.reversed(), Retention(newest: 2, days: 3))
        let ages = all.filter { !expired.contains($0) }.map { (noon - $0.time) / hour }
        #expect(ages == [0, 1, 13, 37])
        #expect(schedule().expired(all, Retention(newest: 0, days: 0)) == Array(all.dropFirst()))
    }

    @Test func aHundredDaysWithoutPowerDeleteNothing() {
        let old = (0..<6).map { backup(noon - UInt64($0) * day) }
        let later = schedule(at: noon + 100 * day)
        #expect(later.expired(old + [backup(later.now)], .member).isEmpty)
    }

    @Test func aNewClusterDeletesNoBackupOfTheLostOne() {
        let lost = (1...50).map { backup(noon - UInt64($0) * hour) }
        let own = (0..<3).map { backup(noon - $0, series: other, isEmpty: true) }
        let expired = schedule(series: other).expired(lost + own, Retention(newest: 1, days: 0))
        #expect(expired == Array(own.dropFirst()))
    }
}

@Suite struct ChoiceTests {
    private func choice(_ backups: BackupName...) -> BackupChoice {
        BackupChoice(among: backups, keyIDs: [key, newKey], now: noon)
    }

    @Test func theNewestOfThisClusterIsChosenAcrossARotation() {
        let newest = backup(noon - 1, key: newKey)
        let foreign = backup(noon, series: other, key: "33333333")
        #expect(choice(backup(noon - 2), newest, foreign) == .newest(newest))
        #expect(choice(foreign) == .foreign && choice() == .none)
    }

    @Test func anEmptyNewClusterIsNeverChosen() {
        let empty = backup(noon, series: other, isEmpty: true)
        #expect(choice(backup(noon - day), empty) == .newest(backup(noon - day)))
        #expect(choice(empty) == .onlyEmpty(empty))
    }

    @Test func anEmptyClusterIsToldOnlyOfAnEarlierOneWithData() {
        let lost = backup(noon - day)
        let all = [lost, backup(noon, series: other, isEmpty: true)]
        #expect(BackupChoice.unrestored(among: all, keyIDs: [key], series: nil) == lost)
        #expect(BackupChoice.unrestored(among: all, keyIDs: [key], series: other) == lost)
        #expect(BackupChoice.unrestored(among: all, keyIDs: [key], series: real) == nil)
        #expect(BackupChoice.unrestored(among: all, keyIDs: [newKey], series: other) == nil)
    }

    @Test func theOperatorChoosesBetweenTwoClustersWithData() {
        let (new, lost) = (backup(noon, series: other), backup(noon - day))
        #expect(choice(lost, backup(noon - 2 * day), new) == .ambiguous([new, lost]))
    }

    @Test func aBackupFromAWrongClockIsTheLastResort() {
        #expect(choice(backup(noon + day), backup(noon)) == .newest(backup(noon)))
        #expect(choice(backup(noon + day)) == .newest(backup(noon + day)))
    }
}

@Suite struct SpaceTests {
    private let megabyte = 1 << 20

    /// The store's alarm is at a fifth of the volume, and at most 192 MiB.
    @Test(arguments: [128, 1_000, 8_000, 1_000_000], [1, 30, 2_000])
    func backupsNeverReachTheDiskAlarm(volume: Int, size: Int) {
        let (total, size) = (volume * megabyte, size * megabyte)
        var free = total
        while BackupSpace(total: total, free: free).shortfall(writing: size, ofBackup: size) == 0 {
            free -= size
        }
        #expect(free == total || free >= min(total / 5, 192 * megabyte) + 2 * size)
    }

    @Test func oldBackupsMakeWayForTheStore() {
        let sizes = [Int](repeating: 20 * megabyte, count: 8)
        let kept = [800, 373, 330, 0].map {
            BackupSpace(total: 1_000 * megabyte, free: $0 * megabyte).keeping(sizes)
        }
        #expect(kept == [5, 5, 5, 1])
        #expect(BackupSpace(total: 3_000 * megabyte, free: 1_000 * megabyte).keeping(sizes) == 6)
        #expect(BackupSpace(total: 0, free: 0).keeping([]) == 0)
    }
}
