import Base
import ClusterModel
import Problems
import Testing
import Volumes
import Wire

@Suite struct BackupRuleTests {
    private var cluster = SampleCluster()
    private var tracker = ProblemTracker(machine: "m1")

    private mutating func record(
        on name: String, hoursAgo: UInt64, _ change: (inout BackupStatus) -> Void = { _ in }
    ) {
        var status = BackupStatus()
        status.newest = cluster.ago(hoursAgo * 3_600) / 1_000_000_000
        status.checked = status.newest
        change(&status)
        cluster.view.apply(SystemKeys.backupStatuses + Array(name.utf8), status.encoded)
    }

    /// Runs the leading scheduler's tracker, and stores what it writes.
    private mutating func pass(minutes: Int) {
        for _ in 0..<minutes * 6 {
            cluster.now = cluster.now + .seconds(10)
            tracker.observe(cluster.view, isCurrent: true, term: 1, at: cluster.now)
            for operation in tracker.takeWrites() {
                let value: [UInt8]? =
                    if case .put(let put)? = operation.operation { put.value } else { nil }
                cluster.view.apply(operation.key, value)
            }
        }
    }

    private mutating func provision() {
        cluster.view.apply(SystemKeys.provisioning + Array("m1".utf8), Array("{}".utf8))
    }

    @Test mutating func eachFailureOfAMemberIsAWarning() {
        record(on: "m1", hoursAgo: 0) { $0.failure = "no space" }
        record(on: "m2", hoursAgo: 0) { $0.damage = "it is truncated" }
        record(on: "m3", hoursAgo: 0) { $0.sendFailure = "the bucket does not exist" }
        #expect(
            cluster.summary == [
                "warning backup-failed backup/m1", "warning backup-damaged backup-damage/m2",
                "warning backup-not-sent backup-target/m3",
            ])
    }

    @Test mutating func aClusterThatWasSwitchedOffHasTimeToCatchUp() {
        record(on: "m1", hoursAgo: 2_400) { $0.sendFailure = "long ago" }
        pass(minutes: 9)
        #expect(cluster.summary.isEmpty)
        #expect(cluster.view.assessment(at: cluster.now).transitions.isEmpty)
        pass(minutes: 2)
        #expect(cluster.summary == ["warning backup-overdue backup"])
        record(on: "m1", hoursAgo: 0)
        #expect(cluster.summary.isEmpty)
    }

    @Test mutating func aFailedCheckOrDeletionIsNotAFailedBackup() {
        let status = VolumeBackup(
            data: VolumeSet(),
            upkeep: BackupUpkeep(checkFailure: "a bad pack", pruneFailure: "denied"))
        cluster.view.apply(status.key, status.encoded)
        #expect(
            cluster.summary == [
                "warning backup-damaged volume-backup-check",
                "warning backup-not-deleted volume-backup-retention",
            ])
    }

    @Test mutating func aNewClusterHasTimeForItsFirstBackup() {
        provision()
        pass(minutes: 9)
        #expect(cluster.summary.isEmpty)
        pass(minutes: 2)
        #expect(cluster.problems.map(\.sentence) == ["the store has no backup"])
    }

    @Test mutating func membersOfAnEarlierReleaseAndRemovedOnesRaiseNoAlarm() {
        provision()
        record(on: "m1", hoursAgo: 1)
        record(on: "m2", hoursAgo: 50) { $0.failure = "before its rollback" }
        record(on: "m9", hoursAgo: 0) { $0.failure = "before its removal" }
        pass(minutes: 20)
        #expect(cluster.summary.isEmpty)
    }
}
