import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

// What users of such stores suffered from, told again with ours. Numbers are of etcd's tracker, where
// each tale was first told. `HouseTests` sees to it that whatever this page names is there.
//
// | pain | what shows that it is not ours |
// |---|---|
// | a few GiB are called too much (7045, 11048, 17170) | `Scenarios.manyGibibytesAreNoAlarm` |
// | out of space the whole cluster is locked, until somebody disarms it (9992, 17318) | `Scenarios.aFullDiskTakesDeletionsAndReadsAndClearsByItself`, `SpaceTests.clearsByItselfBelowNineTenths`, `SpaceTests.overItsQuotaOnlyWhatFreesSpaceIsTaken`, `SpaceTests.theAlarmOfAMemberThatIsGoneIsTakenBack` |
// | a probe restarts the full member again and again (14497) | `Scenarios.aFullDiskTakesDeletionsAndReadsAndClearsByItself`, `FullDiskTests.aMemberStartsOnAFullDisk` |
// | the disk says ENOSPC, the member panics (4744) | `test_scenarios.a_disk_fills_up_and_clears`, `test_scenarios.a_disk_fills_up_during_a_snapshot`, `SegmentFilesTests.fullDiskMayBeTriedAgain`, `EngineTests.fullMapLeavesTheStateAsItWasAndMayBeTriedAgain`, `DualSlotsTests.noSpaceMayBeTriedAgain`, `FullDiskTests.theFileOfLocksHasNoHoles` |
// | defragmentation stops the world (9222, 20952) | `AutoCompactionTests.rubbishLeavesThoughNobodyWrites`, `SpaceTests.whatCompactionGaveBackCounts`, `FullDiskTests.bytesInUseAreThoseOfThePages` |
// | a restart makes the index of all keys anew (11779) | `Scenarios.aRestartReadsNoIndexOfKeys` |
// | a large range takes all memory (12342, 12678, 14809) | `RangeStreamTests.comesInChunksAsCreditAllows`, `RangeStreamTests.keepsToItsLimit`, `TransactionTests.largeAnswersAreCutOrRefused` |
// | watches starve (15402, 17529) | `Scenarios.aWatchThatTakesNothingHoldsNobodyUp`, `WatchTests.sharesTheConnectionsCredit` |
// | watches take all memory (16839) | `WatchTests.sharesWhatManyAreTold`, `WatchTests.waitsForCreditAndGoesOnWithoutGaps` |
// | leases end late when many end (9360, 9496, 12105) | `LeaseEndTests.leasesThatEndTogetherEndOnTime`, `KeepAliveTests.manyInATurnAreOneCommand` |
// | an election gives leases their whole time again (8097, 9395, 9888) | `LeaseEndTests.whatIsLeftSurvivesAnElection`, `DirectoryExpiryTests.allMembersDeleteAtTheSameEntryAlsoAfterAnElection` |
// | a leader that was stuck ends leases (12528, 15247) | `LeaseEndTests.aStuckOldLeaderEndsNoLease` |
// | or says that it keeps them | `Scenarios.aStuckOldLeaderKeepsNoLease` |
// | a slow disk means elections (5870, 7312, 7617, 7970) | `Scenarios.aDiskThatStallsForAWhileMeansNoElection`, `Scenarios.aLeaderWhoseDiskStallsHandsTheLeadOver`, `Scenarios.aStalledDiskOfAFollowerHoldsNobodyUp`, `SlowOperationTests.aSlowDiskIsNamed` |
// | a torn log is refused (5230, 6191, 11220, 11488) | `DamageTests.badNewestGroupIsATornTailUnlessItWasDurable`, `DamageTests.tornHeaderOfTheFirstSegment`, `test_start.damage_of_a_log_heals` |
// | a directory that was not synced, a rename before its file (6368, 6378, 6379) | `CrashTests.everyStepOfARoll`, `LogDiskTests.whatWasNotMayBeTornBetweenSectors` |
// | nobody can be added or removed while one is down (6103, 16798) | `Scenarios.aMemberIsAddedWhileAnotherIsDown`, `RemovalTests.removesOneThatIsAwayWhileAnotherIsDown` |
// | members that were removed come back (20967) | `Scenarios.thereIsOneListOfMembers`, `RemovalTests.whoWasCutOffLearnsOfItWhenItComesBack` |
// | members disagree about users (11651) | `AccessTests.everythingIsInTheCheckpointAndTheDigest`, `AdvisoryTests.membersAgreeWhateverIsRefused` |
// | inner transactions are not looked at (CVE-2026-33343) | `AdvisoryTests.nestedTransactionsAreLookedInto` |
// | whoever calls may see members and alarms (CVE-2026-33413) | `AdvisoryTests.whatIsAboutTheClusterNeedsARight`, `AdvisoryTests.leasesBelongToTheirKeys` |
// | a grant of one key shows later ones (GHSA-xg4h-6gfc-h4m8) | `AdvisoryTests.aGrantOfOneKeyDoesNotWatchWhatComesAfter`, `AdvisoryTests.anEmptyRangeIsNoWayIn` |
// | asked for: watches by pattern, of keys alone, without noise (2679, 11019, 19667) | `WatchTests.isToldOnlyWhatItWants`, `DirectoryExpiryTests.aRefreshedNodeLivesOnAndNobodyIsTold` |
// | asked for: backups that are encrypted | `EncryptionTests.areRestoredWithTheirKeyAlone`, `EncryptionTests.whatIsCutSwappedOrAddedIsNamed`, `test_scenarios.backups_are_encrypted` |
// | asked for: a watch on members and leaders (5277) | `MemberWatchTests.everyChangeIsToldByEveryMember`, `test_scenarios.members_are_followed_over_lost_connections` |
// | asked for: a point in time, a time for each key (6318, 16962) | `BackupTests.everyRevisionCanBeRestored`, `BackupTests.changesAreRestoredUpToAnyRevision`, `BackupTests.aTimeCanBeRestored`, `DirectoryExpiryTests.theLeaderWakesWhenANodeEnds` |
//
// What went wrong with correctness, and what was learnt:
//
// | lesson | what shows that it was |
// |---|---|
// | data and its index in one commit; comparing is never off (13766) | `CheckpointTests.stateIsFoundAsItWasCommitted`, `DigestTests.silenceForLongIsAnAlarmAndGoesWithTheSilence`, `DigestTests.whoDiffersFromTheMajorityIsMendedByASnapshot` |
// | one member acknowledges as three do (14370) | `WriteTests.isAnsweredOnlyWhenDurable` |
// | no stale read over an election (7331, 20418) | `Scenarios.aReadOverAnElectionIsNotOfThePast` |
// | progress covers only what was told (15220) | `WatchTests.aMarkWaitsForCreditToo` |
// | compaction takes nothing from a watch that it does not tell (15271, 18089, 20221) | `Scenarios.aDeletionAtTheCompactedRevisionIsNotPassedOver`, `Scenarios.aReaderOvertakenByCompactionIsToldSo`, `WatchTests.hearsWhatIsCompactedInTheSameTurn` |
// | a watch of the future hears nothing earlier (19179) | `Scenarios.aWatchOfTheFutureHearsNothingEarlier` |
// | when compaction removes is not seen from inside (14685, 17780, 18667) | `Scenarios.whenRubbishIsRemovedIsNotSeen` |
// | what is not known stops a member, and is not guessed (11689, 14571) | `VersionTests.anEntryOfAnUnknownKindStopsTheMember`, `VersionTests.aMixedClusterHoldsBackWhatIsNew` |
// | a lock is answered while its lease lives, with a token (11456) | `LockTests.isNotAnsweredWhenItsLeaseIsDead`, `LockTests.theTokenFencesATransaction` |
// | un-synced data is lost by a seed that can be told (14140, 14143) | `WorldTests.keepsItsPromises`, `WorldTests.theSameSeedMakesTheSameTrace` |
//
// And what operators do:
//
// | misuse | what shows that it does no harm |
// |---|---|
// | joining with the id of another cluster | `test_scenarios.another_cluster_is_not_joined`, `SecureTests.aStrangerToTheClusterIsToldSoInSecret` |
// | two members of one identity | `test_scenarios.a_copied_directory_is_a_twin`, `IdentityTests.twoMembersWithOneIdentity`, `IdentityTests.aTwinOfOursIsRefused` |
// | a wiped member under its old name | `test_scenarios.a_wiped_member_comes_back`, `IdentityTests.aWipedMemberDoesNotVoteAgain` |
// | a member that was removed, and is started again and again | `test_scenarios.a_removed_member_leaves_for_good` |
// | certificates that have expired, or are for others | `test_scenarios.an_expired_certificate_is_named`, `SessionTests.bothEndsSayWhy`, `test_tls.bad_files_are_named_at_the_start` |
// | a role that grants too little, a range that is empty | `AccessTests.aRoleThatGrantsTooLittleSaysWhat`, `AccessTests.anEmptyRangeIsNotGranted` |
// | restoring over a living data directory | `BackupTests.nothingIsRestoredOverALivingOrUsedDirectory`, `test_disaster.all_are_lost` |
// | a backup to a full disk, or one that is interrupted | `test_scenarios.a_backup_to_a_full_disk_leaves_nothing`, `test_scenarios.interrupted_backups_leave_nothing` |
// | wrong flags, paths that cannot be, no rights, Ctrl-C | `test_scenarios.flags_that_go_with_join`, `test_scenarios.sockets_that_cannot_be`, `test_scenarios.nobody_may_use_it`, `test_scenarios.interrupts_end_well`, `test_start.misused` |
// | a restoration that is killed | `test_scenarios.a_killed_restoration_is_noticed` |
// | a backup that was cut short or altered | `BackupTests.aDamagedBackupIsNotRestored`, `test_scenarios.a_damaged_backup_is_named` |
// | a clock that jumps by an hour | `Scenarios.aWallClockThatJumpsMovesNoLease`, `Scenarios.aMemberThatSleptForAnHourDeposesNobody`, `test_scenarios.a_clock_jumps_by_an_hour`, `test_start.clock_went_back` |
// | a full disk during a snapshot | `SpaceTests.aFullDiskDuringASnapshot`, `FullDiskTests.aFullDiskDuringASnapshotLeavesTheOldState`, `test_scenarios.a_disk_fills_up_during_a_snapshot` |

@Suite struct Scenarios {
    private static let wide = Int64(1) << 40

    /// Shells measured their disks.
    private func measure(_ node: TestMember, free: Int64 = wide, state: Int64 = 1 << 30) {
        node.store.process.stateBytes = state
        node.store.process.fileBytes = state
        node.store.process.freeBytes = free
    }

    /// Asks anywhere and waits until it is answered.
    private func call(
        _ cluster: TestCluster, _ node: TestMember, _ method: Wire::Method, _ body: [UInt8]
    ) -> UInt32 {
        let stream = node.sendRequest(method, body)
        _ = cluster.wait { !node.frames(stream).isEmpty }
        return stream
    }

    private func put(
        _ cluster: TestCluster, _ node: TestMember, _ key: String, _ value: String
    ) -> UInt32 {
        let request = PutRequest(key: Array(key.utf8), value: Array(value.utf8))
        return call(cluster, node, .put, request.encoded)
    }

    private func told(_ node: TestMember, _ stream: UInt32) throws -> [WatchResponse] {
        try node.frames(stream).filter { $0.type == .stream }.map {
            try WatchResponse(decoding: $0.body.span)
        }
    }

    private func revisions(_ node: TestMember, _ stream: UInt32) throws -> [Int64] {
        try told(node, stream).flatMap(\.events).map { $0.kv?.modRevision ?? 0 }
    }

    private func isOfOneMind(_ cluster: TestCluster) -> Bool {
        cluster.wait { Set(cluster.nodes.map(\.store.digest)).count == 1 }
    }

    // MARK: Space and start

    @Test func manyGibibytesAreNoAlarm() {
        let node = TestMember()
        node.becomeLeader()
        measure(node, state: 100 << 30)
        for _ in 0..<12 { node.advance(100) }
        let put = node.put("a", "1")
        node.finishAll()
        #expect(node.store.alarms.isEmpty && node.types(put) == [.response])
    }

    @Test func aFullDiskTakesDeletionsAndReadsAndClearsByItself() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let full = cluster.others(than: leader)[0]
        for number in 0..<3 { _ = put(cluster, leader, "k\(number)", "1") }
        for node in cluster.nodes { measure(node) }
        for node in [leader, full] {
            measure(node, free: Int64(node.store.settings.spaceFloor) - 1)
        }
        #expect(cluster.wait { cluster.nodes.allSatisfy { $0.store.alarms.count == 2 } })
        for _ in 0..<40 { cluster.advance(50) }
        for (number, node) in cluster.nodes.enumerated() {
            #expect(try node.code(put(cluster, node, "new", "1")) == .noSpace)
            let key = Array("k\(number)".utf8)
            let read = call(cluster, node, .range, RangeRequest(key: key).encoded)
            let found: RangeResponse = try node.last(read)
            #expect(found.kvs.count == 1)
            let request = DeleteRangeRequest(key: key)
            let deletion: DeleteRangeResponse = try node.last(
                call(cluster, node, .deleteRange, request.encoded))
            #expect(deletion.deleted == 1)
        }
        let revision = leader.store.revision.rawValue
        let compact = CompactRequest(revision: Int64(revision)).encoded
        #expect(full.types(call(cluster, full, .compact, compact)) == [.response])
        // Whoever asks whether it lives is told yes, and whoever asks how it is hears of the disk.
        #expect(full.store.localReadCheck.fault == nil && full.store.leaderCheck.fault == nil)
        #expect(
            full.store.alarmChecks(except: []).map(\.fault) == ["ALARM NOSPACE", "ALARM NOSPACE"])
        #expect(full.store.alarmChecks(except: ["NOSPACE"]).isEmpty)
        for node in [leader, full] { measure(node) }
        #expect(cluster.wait { cluster.nodes.allSatisfy(\.store.alarms.isEmpty) })
        for node in cluster.nodes {
            #expect(node.types(put(cluster, node, "new", "1")) == [.response])
        }
        #expect(isOfOneMind(cluster))
    }

    /// Tables that count what is read of them.
    private final class CountedTables: Tables {
        let tables: MemoryTables
        private(set) var reads = 0

        init(_ tables: MemoryTables) { self.tables = tables }

        func get<R>(_ table: Table, _ key: Bytes, _ body: (Bytes?) -> R) -> R {
            reads += 1
            return tables.get(table, key, body)
        }

        func scan(
            _ table: Table, from: Bytes, to: Bytes?, descending: Bool,
            _ visit: (_ key: Bytes, _ value: Bytes) -> Bool
        ) {
            tables.scan(table, from: from, to: to, descending: descending) {
                reads += 1
                return visit($0, $1)
            }
        }
    }

    @Test(arguments: [100, 20_000]) func aRestartReadsNoIndexOfKeys(keys: Int) throws {
        let saved = MemoryTables()
        var state = MVCC(tables: saved)
        for number in 0..<keys {
            let key = Array("key \(number)".utf8)
            _ = try state.put(key: key.span, value: [1].span, lease: .none, options: [])
        }
        state.freeze().write(into: saved)
        let counted = CountedTables(saved)
        let again = MVCC(tables: counted)
        #expect(again.revision == state.revision && again.digest == state.digest)
        #expect(counted.reads < 200)
    }

    // MARK: Slow disks

    @Test func aDiskThatStallsForAWhileMeansNoElection() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let (term, writes) = (leader.store.term, leader.store.revision.rawValue)
        cluster.stalled = [leader.id]
        let first = put(cluster, leader, "a", "1")
        let turns = Store::Limits.stalledDisk.nanoseconds / 50_000_000
        for _ in 2..<turns { cluster.advance(50) }
        #expect(leader.store.role == .leader && leader.store.term == term)
        // The others are a majority: what is durable with them is committed.
        let others = cluster.others(than: leader)
        #expect(others.allSatisfy { $0.store.revision.rawValue == writes + 1 })
        cluster.stalled = []
        #expect(cluster.wait { leader.types(first) == [.response] })
        #expect(leader.store.term == term && isOfOneMind(cluster))
    }

    @Test func aLeaderWhoseDiskStallsHandsTheLeadOver() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        cluster.stalled = [leader.id]
        let first = put(cluster, leader, "a", "1")
        let others = cluster.others(than: leader)
        for _ in 0..<100 { cluster.advance(50) }
        let next = try #require(others.first { $0.store.role == .leader })
        #expect(next.types(put(cluster, next, "b", "2")) == [.response])
        cluster.stalled = []
        #expect(cluster.wait { leader.types(first) == [.response] })
        #expect(next.store.role == .leader && isOfOneMind(cluster))
    }

    @Test func aStalledDiskOfAFollowerHoldsNobodyUp() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let term = leader.store.term
        let slow = cluster.others(than: leader)[0]
        cluster.stalled = [slow.id]
        for number in 0..<50 {
            #expect(leader.types(put(cluster, leader, "a", "\(number)")) == [.response])
        }
        for _ in 0..<600 { cluster.advance(50) }
        #expect(leader.store.role == .leader && leader.store.term == term)
        cluster.stalled = []
        #expect(cluster.wait { slow.store.appliedIndex == leader.store.appliedIndex })
        #expect(leader.store.term == term && isOfOneMind(cluster))
    }

    // MARK: Leases and clocks

    @Test func aStuckOldLeaderKeepsNoLease() throws {
        let cluster = TestCluster(3)
        let old = cluster.settled()
        try grant(5, ttl: 10, at: old, cluster)
        cluster.partitioned = [old.id]
        let stream = old.sendRequest(.leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded)
        for _ in 0..<300 { cluster.advance(50) }
        let new = cluster.elect()
        #expect(new.store.mvcc.leaseCount == 0)
        cluster.partitioned = []
        #expect(isOfOneMind(cluster))
        #expect(old.store.mvcc.leaseCount == 0)
        for frame in old.frames(stream) where frame.type == .response {
            let kept = try LeaseKeepAliveResponse(decoding: frame.body.span)
            #expect(kept.ttl == 0)
        }
    }

    @Test(arguments: [UInt64(3_600_000_000_000), 0 &- 3_600_000_000_000])
    func aWallClockThatJumpsMovesNoLease(by jump: UInt64) throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        for node in cluster.nodes { node.store.process.wallClock = 1_800_000_000_000_000_000 }
        try grant(5, ttl: 10, at: leader, cluster)
        leader.store.process.wallClock &+= jump
        for _ in 0..<170 { cluster.advance(50) }
        _ = put(cluster, leader, "a", "1")
        #expect(cluster.nodes.allSatisfy { $0.store.mvcc.leaseCount == 1 })
        for _ in 0..<40 { cluster.advance(50) }
        #expect(cluster.nodes.allSatisfy { $0.store.mvcc.leaseCount == 0 })
        #expect(cluster.elect() === leader && isOfOneMind(cluster))
    }

    @Test func aMemberThatSleptForAnHourDeposesNobody() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let term = leader.store.term
        let sleeper = cluster.others(than: leader)[0]
        sleeper.now = sleeper.now + .seconds(3_600)
        sleeper.step(.tick)
        for _ in 0..<40 { cluster.advance(50) }
        #expect(leader.store.role == .leader && leader.store.term == term)
        let answer = put(cluster, sleeper, "a", "1")
        #expect(sleeper.types(answer) == [.response] && isOfOneMind(cluster))
    }

    // MARK: Members

    @Test func aMemberIsAddedWhileAnotherIsDown() {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let down = cluster.others(than: leader)[0]
        cluster.partitioned = [down.id]
        for _ in 0..<12 { cluster.advance(50) }
        _ = leader.add(4)
        cluster.addMember(4, of: [1, 2, 3])
        #expect(cluster.wait { leader.voters == [1, 2, 3, 4] })
        cluster.partitioned = []
        #expect(cluster.wait { down.voters == [1, 2, 3, 4] })
    }

    @Test func thereIsOneListOfMembers() throws {
        let cluster = TestCluster(3, settings: Store::Settings(checkpointBytes: 2_000))
        let leader = cluster.settled()
        let gone = cluster.others(than: leader)[0]
        _ = leader.add(4)
        cluster.addMember(4, of: [1, 2, 3])
        #expect(cluster.wait { cluster[4].voters.count == 4 })
        _ = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: gone.id).encoded)
        #expect(cluster.wait { !leader.memberIDs.contains(gone.id) })
        // Checkpoints are made, logs are forgotten, and still nobody remembers it.
        for number in 0..<200 { _ = put(cluster, leader, "k\(number % 9)", "value \(number)") }
        let rest = cluster.nodes.filter { $0.id != gone.id }
        #expect(cluster.wait { Set(rest.map(\.store.digest)).count == 1 })
        for node in rest {
            #expect(node.memberIDs == rest.map(\.id))
            #expect(node.store.raft.membership.members.map(\.id.rawValue) == rest.map(\.id))
        }
    }

    // MARK: Reads and watches

    @Test func aReadOverAnElectionIsNotOfThePast() throws {
        let cluster = TestCluster(3)
        let old = cluster.settled()
        _ = put(cluster, old, "a", "old")
        cluster.partitioned = [old.id]
        let read = old.sendRequest(.range, RangeRequest(key: [97]).encoded)
        let new = cluster.elect()
        #expect(new.id != old.id)
        _ = put(cluster, new, "a", "new")
        #expect(old.frames(read).isEmpty)
        cluster.partitioned = []
        #expect(cluster.wait { !old.frames(read).isEmpty })
        for frame in old.frames(read) where frame.type == .response {
            let answer = try RangeResponse(decoding: frame.body.span)
            #expect(answer.kvs.map(\.value) == [Array("new".utf8)])
        }
    }

    @Test func aWatchThatTakesNothingHoldsNobodyUp() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 300, connectionCredit: 1 << 20)
        let lazy = node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        let eager = node.sendRequest(.watch, WatchRequest(key: [97]).encoded)
        for number in 0..<2_000 {
            let put = node.put("a", "\(number)")
            node.finishAll()
            #expect(node.types(put) == [.response])
        }
        #expect(try revisions(node, eager) == Array(2...2_001))
        #expect(try revisions(node, lazy).count < 20)
        for _ in 0..<20 { node.credit(lazy, 64 << 10, session: 2) }
        #expect(try revisions(node, lazy) == Array(2...2_001))
    }

    @Test func aWatchOfTheFutureHearsNothingEarlier() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<3 { node.put("a", "\(number)") }
        node.finishAll()
        let request = WatchRequest(key: [97], startRevision: 10, progress: true)
        let watch = node.sendRequest(.watch, request.encoded)
        for number in 0..<10 {
            node.put("a", "\(number)")
            node.finishAll()
            node.sendRequest(.watchProgress, WatchProgressRequest(stream: watch).encoded)
        }
        #expect(try revisions(node, watch) == Array(10...14))
    }

    @Test func aDeletionAtTheCompactedRevisionIsNotPassedOver() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        node.sendRequest(.deleteRange, DeleteRangeRequest(key: [97]).encoded)
        node.finishAll()
        let _: CompactResponse = try node.answer(.compact, CompactRequest(revision: 3).encoded)
        // With the rubbish still there, and without it.
        for _ in 0..<2 {
            let watch = node.sendRequest(.watch, WatchRequest(key: [97], startRevision: 3).encoded)
            #expect(try node.code(watch) == .compacted)
            var kinds: [EventKind] = []
            try node.store.mvcc.events(
                from: Revision(rawValue: 3), through: Revision(rawValue: 3)
            ) {
                kinds.append($0.kind)
                return true
            }
            #expect(kinds == [.delete])
            for _ in 0..<10 {
                node.advance(100)
                node.finishAll()
            }
            #expect(!node.store.mvcc.awaitsRemoval)
        }
    }

    @Test func aReaderOvertakenByCompactionIsToldSo() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 300, connectionCredit: 1 << 20)
        let watch = node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 2)
        for number in 0..<100 { node.put("a", "value \(number)") }
        node.finishAll()
        let heard = try revisions(node, watch)
        let _: CompactResponse = try node.answer(.compact, CompactRequest(revision: 90).encoded)
        for _ in 0..<20 { node.credit(watch, 1 << 10, session: 2) }
        // Without a gap as far as it goes; and then it is said where to begin again.
        #expect(try revisions(node, watch) == Array(2..<Int64(heard.count) + 2))
        #expect(try node.code(watch) == .compacted)
        #expect(try node.last(watch, as: WireError.self).revision == 90)
    }

    /// One member removes what was compacted at once, another has not begun to.
    @Test func whenRubbishIsRemovedIsNotSeen() throws {
        let offices = [TestMember(), TestMember()]
        for node in offices { node.becomeLeader() }
        for number in 0..<30 {
            for node in offices { node.put("k\(number % 3)", "\(number)") }
        }
        for node in offices {
            node.finishAll()
            node.sendRequest(.compact, CompactRequest(revision: 20).encoded)
            while node.finishLogJob() {}
        }
        for _ in 0..<10 {
            offices[0].advance(100)
            offices[0].finishAll()
        }
        #expect(!offices[0].store.mvcc.awaitsRemoval && offices[1].store.mvcc.awaitsRemoval)
        for revision: Int64 in [2, 19, 20, 21, 31, 32] {
            let range = RangeRequest(key: [0], rangeEnd: [0], revision: revision)
            let request = TxnRequest(success: [
                .init(operation: .range(range)), .init(operation: .put(PutRequest(key: [97]))),
            ])
            let answers = try offices.map { node in
                let stream = node.sendRequest(.txn, request.encoded)
                while node.finishLogJob() {}
                return try #require(node.frames(stream).last).body
            }
            #expect(answers[0] == answers[1])
        }
        #expect(offices[0].store.digest == offices[1].store.digest)
        #expect(offices[0].store.revision == offices[1].store.revision)
    }
}
