import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

@Suite struct SpaceTests {
    static let quota: UInt64 = 100_000

    private func node(quota: UInt64 = quota) -> TestMember {
        var settings = Store::Settings()
        settings.quotaBytes = quota
        let node = TestMember(settings: settings)
        node.becomeLeader()
        return node
    }

    /// The shell measures, and a second passes.
    private func measure(_ node: TestMember, state: Int64 = 0, free: Int64 = 1 << 40) {
        node.store.process.stateBytes = state
        node.store.process.fileBytes = state
        node.store.process.freeBytes = free
        for _ in 0..<12 {
            node.advance(100)
            node.finishAll()
        }
    }

    private func lease(_ node: TestMember) -> UInt32 {
        node.sendRequest(.leaseGrant, LeaseGrantRequest(ttl: 60, id: 9).encoded)
    }

    private func txn(_ node: TestMember, _ operation: Wire::Operation.Choice) -> UInt32 {
        node.sendRequest(.txn, TxnRequest(success: [Wire::Operation(operation: operation)]).encoded)
    }

    @Test func overItsQuotaOnlyWhatFreesSpaceIsTaken() throws {
        let node = node()
        node.put("a", "1")
        node.finishAll()
        measure(node, state: Int64(Self.quota))
        #expect(node.store.alarms.map(\.kind) == [.quota])
        let put = node.put("b", "1")
        #expect(try node.code(put) == .noSpace)
        #expect(try node.errorMessage(put).contains("97 KiB"))
        #expect(try node.code(lease(node)) == .noSpace)
        #expect(
            try node.code(txn(node, .put(PutRequest(key: [97], value: [1])))) == .noSpace)

        #expect(try node.get("a") == "1")
        for stream in [
            node.sendRequest(.deleteRange, DeleteRangeRequest(key: [97]).encoded),
            txn(node, .deleteRange(DeleteRangeRequest(key: [98]))),
            node.sendRequest(.compact, CompactRequest(revision: 2).encoded),
            node.sendRequest(.memberAdd, MemberAddRequest(name: "b", peerAddress: "pb").encoded),
        ] {
            node.finishAll()
            #expect(node.types(stream) == [.response])
        }
    }

    /// What is inside counts: of a session's write, of a transaction within it, of a change of the tree.
    @Test func theWholeOperationIsLookedAt() throws {
        let node = node()
        try node.openSession()
        for id in [5, 6] as [Int64] { try node.grant(id) }
        node.lock("door", 5)
        let paths = ["/a", "/b", "/c"].map { Array($0.utf8) }
        for path in paths {
            let _: TreeResponse = try node.answer(
                .tree, TreeRequest(action: .set, path: path, value: [1]).encoded)
        }
        measure(node, state: Int64(Self.quota))
        #expect(node.store.alarms.map(\.kind) == [.quota])
        let puts = TxnRequest(failure: [
            Wire::Operation(
                operation: .txn(
                    TxnRequest(success: [
                        Wire::Operation(operation: .put(PutRequest(key: [97])))
                    ])))
        ])
        let deletes = TxnRequest(success: [
            Wire::Operation(
                operation: .txn(
                    TxnRequest(failure: [
                        Wire::Operation(operation: .deleteRange(DeleteRangeRequest(key: [97])))
                    ])))
        ])
        func tree(_ action: TreeAction, _ path: [UInt8], refresh: Bool = false) -> TreeRequest {
            TreeRequest(
                action: action, path: path, expires: refresh, ttl: refresh ? 60 : 0,
                refresh: refresh)
        }
        let growing: [(Wire::Method, [UInt8])] = [
            (.txn, puts.encoded),
            (.once, TestMember.once(1, .put, PutRequest(key: [97]))),
            (.once, TestMember.once(1, .txn, puts)),
            (.once, TestMember.once(1, .leaseGrant, LeaseGrantRequest(ttl: 5))),
            (.once, TestMember.once(1, .proclaim, ProclaimRequest(key: Array("door/5".utf8)))),
            (.once, TestMember.once(1, .tree, tree(.create, paths[0]))),
            (.sessionOpen, SessionOpenRequest(ttl: 60, id: 78).encoded),
            (.lock, LockRequest(name: [97], lease: 6).encoded),
            (.tree, tree(.set, paths[0]).encoded),
            (.tree, tree(.createInOrder, paths[0]).encoded),
            (.tree, tree(.update, paths[0]).encoded),
        ]
        for (method, body) in growing {
            let stream = node.sendRequest(method, body)
            #expect(try node.code(stream) == .noSpace, "\(method)")
            #expect(try node.errorMessage(stream).contains("its quota is 97 KiB"))
        }
        let going: [(Wire::Method, [UInt8])] = [
            (.txn, deletes.encoded),
            (.once, TestMember.once(1, .txn, deletes)),
            (.once, TestMember.once(2, .deleteRange, DeleteRangeRequest(key: [97]))),
            (.once, TestMember.once(3, .tree, tree(.delete, paths[0]))),
            (.once, TestMember.once(4, .leaseRevoke, LeaseRevokeRequest(id: 6))),
            (.once, TestMember.once(5, .unlock, UnlockRequest(key: Array("door/5".utf8)))),
            (.once, OnceRequest(session: 77, acknowledgedBelow: 6).encoded),
            (.leaseKeepAlive, LeaseKeepAliveRequest(id: 5).encoded),
            (.leaseKeepAliveMany, LeaseKeepAliveManyRequest(ids: [5]).encoded),
            (.tree, tree(.get, paths[1]).encoded),
            (.tree, tree(.update, paths[1], refresh: true).encoded),
            (.tree, tree(.delete, paths[2]).encoded),
            (.once, TestMember.once(6, .compact, CompactRequest(revision: 2))),
            (.sessionClose, SessionCloseRequest(id: 77).encoded),
        ]
        for (method, body) in going {
            let stream = node.sendRequest(method, body)
            node.finishAll()
            #expect(node.types(stream) == [.response], "\(method) \(body)")
        }
    }

    @Test func clearsByItselfBelowNineTenths() throws {
        let node = node()
        measure(node, state: Int64(Self.quota))
        #expect(!node.store.alarms.isEmpty)
        measure(node, state: Int64(Self.quota) * 95 / 100)
        #expect(!node.store.alarms.isEmpty)
        measure(node, state: Int64(Self.quota) * 80 / 100)
        #expect(node.store.alarms.isEmpty)
        let put = node.put("b", "1")
        node.finishAll()
        #expect(node.types(put) == [.response])
    }

    @Test func aDiskThatIsNearlyFullIsAnAlarm() throws {
        let node = node(quota: 0)
        let floor = Int64(node.store.settings.spaceFloor)
        measure(node, state: 1 << 30, free: floor - 1)
        #expect(node.store.alarms.map(\.kind) == [.disk])
        #expect(try node.errorMessage(node.put("b", "1")).contains("its disk has"))
        // One byte over what leaves the floor free, and a little that no checkpoint has written yet.
        let alarm = try #require(node.store.alarms.first)
        #expect(alarm.usedBytes - alarm.limitBytes == 1 && alarm.usedBytes >= 1 << 30)
        // A little more is not enough to begin again.
        measure(node, state: 1 << 30, free: floor + floor / 20)
        #expect(!node.store.alarms.isEmpty)
        measure(node, state: 1 << 30, free: floor * 4)
        #expect(node.store.alarms.isEmpty)
    }

    /// Pages inside the state's file that later checkpoints use again are free space, too.
    @Test func whatCompactionGaveBackCounts() {
        let node = node(quota: 0)
        node.store.process.freeBytes = 0
        node.store.process.fileBytes = 1 << 30
        node.store.process.stateBytes = 1 << 20
        for _ in 0..<12 { node.advance(100) }
        #expect(node.store.alarms.isEmpty)
    }

    @Test(arguments: [
        (60, 0, false, false), (60, 0, true, true), (40, 0, true, false),
        (60, 100_000, false, true),
    ])
    func thereIsRoomForADeletionAndASnapshot(used: Int, keys: Int, hasPeers: Bool, isShort: Bool) {
        let headroom = DiskHeadroom(
            used: UInt64(used) << 20, available: UInt64(100 - used) << 20, keys: keys,
            floor: 24 << 20, receivesSnapshots: hasPeers)
        #expect(headroom.isShort == isShort && (headroom.used > headroom.limit) == isShort)
    }

    @Test func aCheckpointWithoutSpaceIsAnAlarmUntilOneIsWritten() throws {
        let node = node(quota: 0)
        node.put("a", "1")
        node.finishAll()
        node.store.checkpointing.isDue = true
        node.isStateSlow = true
        node.turn()
        node.failCheckpoint()
        #expect(try node.errorMessage(node.put("b", "1")).contains("cannot write a checkpoint"))
        measure(node)
        #expect(node.store.alarms.map(\.kind) == [.disk])
        #expect(try node.get("a") == "1")
        node.isStateSlow = false
        for _ in 0..<3 { measure(node) }
        #expect(node.store.activeAlarms.isEmpty && node.count(.current) == 1)
    }

    /// The alarm cannot go through the log.
    @Test func aMemberThatCannotWriteItsWALSaysSo() throws {
        let node = node(quota: 0)
        let put = node.put("a", "1")
        node.step(.logOutOfSpace)
        #expect(node.store.alarms.isEmpty && node.store.activeAlarms.map(\.kind) == [.disk])
        #expect(node.store.alarmChecks(except: []).count == 1)
        #expect(try node.errorMessage(node.put("b", "1")).contains("cannot write its WAL"))
        let delete = node.sendRequest(.deleteRange, DeleteRangeRequest(key: [97]).encoded)
        #expect(try node.code(delete) == .noSpace)
        node.finishAll()
        #expect(node.types(put) == [.response] && node.store.activeAlarms.isEmpty)
    }

    @Test func withoutMeasureThereIsNoAlarm() {
        let node = node(quota: 0)
        for _ in 0..<30 { node.advance(100) }
        #expect(node.store.alarms.isEmpty)
    }

    @Test func statusTells() throws {
        let node = node()
        measure(node, state: Int64(Self.quota), free: 12_345_678_901)
        let status: StatusResponse = try node.answer(.status, StatusRequest().encoded)
        #expect(status.quotaBytes == Int64(Self.quota) && status.alarms == 1)
        #expect(status.spaceBytes >= Int64(Self.quota) && status.freeBytes == 12_345_678_901)
        let list: AlarmsResponse = try node.answer(.alarms, AlarmsRequest().encoded)
        #expect(list.alarms.first?.kind == .quota)
        #expect(list.alarms.first?.words.contains("its quota is 97 KiB") == true)
        #expect(list.alarms.first?.limitBytes == Int64(Self.quota))
        #expect(list.alarms.first.map { $0.usedBytes >= Int64(Self.quota) } == true)
    }

    /// Every member knows of it; and when its member dies with it, it does not stay for ever.
    @Test func theAlarmOfAMemberThatIsGoneIsTakenBack() throws {
        var settings = Store::Settings()
        settings.quotaBytes = Self.quota
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.settled()
        let other = cluster.others(than: leader)[0]
        other.store.process.stateBytes = Int64(Self.quota)
        #expect(cluster.wait { cluster.nodes.allSatisfy { !$0.store.alarms.isEmpty } })
        #expect(try leader.code(leader.put("a", "1")) == .noSpace)
        cluster.partitioned = [other.id]
        #expect(cluster.wait { leader.store.alarms.isEmpty })
        let put = leader.put("a", "1")
        cluster.settle()
        cluster.advance(50)
        #expect(leader.types(put) == [.response])
    }

    @Test(arguments: [false, true]) func aQuorumWithSpaceGoesOn(isLeader: Bool) {
        let cluster = TestCluster(3)
        let first = cluster.settled()
        let full = isLeader ? first : cluster.others(than: first)[0]
        full.store.process.freeBytes = 0
        for _ in 0..<80 { cluster.advance(50) }
        let leader = cluster.settled()
        #expect(leader !== full && leader.store.alarms.map(\.member) == [full.id])
        let name = leader.store.plainName(of: MemberID(full.id))
        #expect(leader.store.alarms.first?.words.hasPrefix("no space on member '\(name)'") == true)
        for node in cluster.nodes {
            let put = node.put("a", "1")
            #expect(cluster.wait { node.types(put) == [.response] })
            #expect(node.store.alarmChecks(except: []).isEmpty == (node !== full))
        }
    }

    @Test func anUnreachableMemberIsNoPartOfAQuorumWithSpace() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let (full, away) = (cluster.others(than: leader)[0], cluster.others(than: leader)[1])
        full.store.process.freeBytes = 0
        away.store.process.freeBytes = 1 << 40
        cluster.partitioned = [away.id]
        for _ in 0..<200 { cluster.advance(50) }
        for node in [leader, full] {
            #expect(try node.errorMessage(node.put("a", "1")).contains("no quorum has space"))
        }
        cluster.partitioned = []
        for _ in 0..<200 { cluster.advance(50) }
        #expect(leader.store.alarms.map(\.member) == [full.id])
        let put = leader.put("a", "1")
        #expect(cluster.wait { leader.types(put) == [.response] })
    }

    @Test func aFullDiskIsStalledUntilEntriesAreAppliedAgain() {
        var stall = DiskStall()
        let steps: [(applied: UInt64, isFull: Bool, hasWork: Bool, isStalled: Bool)] = [
            (1, false, true, false), (1, false, true, false), (1, true, false, false),
            (1, true, true, false), (1, true, true, true), (1, true, false, true),
            (2, true, true, false), (2, true, true, true), (2, false, true, false),
        ]
        for (second, step) in steps.enumerated() {
            stall.observe(
                applied: LogIndex(step.applied), isFull: step.isFull, hasWork: step.hasWork,
                at: .zero + .seconds(UInt64(second)))
            #expect(stall.isStalled == step.isStalled, "after \(second) s")
        }
    }

    /// Heartbeats alone wake nobody who has something to do.
    @Test func aFollowerWithoutWorkTakesItsAlarmBack() {
        let cluster = TestCluster(3)
        let other = cluster.others(than: cluster.settled())[0]
        for (free, count) in [(0, 1), (1 << 40, 0)] as [(Int64, Int)] {
            for _ in 0..<200 { cluster.advance(50) }
            other.store.process.freeBytes = free
            for _ in 0..<30 { cluster.advance(50) }
            #expect(cluster.nodes.allSatisfy { $0.store.alarms.count == count })
        }
    }

    /// A follower's disk has no room for the state that is sent; the leader tries again, and it comes
    /// through when there is.
    @Test func aFullDiskDuringASnapshot() throws {
        let cluster = TestCluster(
            3, settings: Store::Settings(checkpointBytes: 2_000, trailingLogBytes: 0))
        let leader = cluster.settled()
        let away = cluster.others(than: leader)[0]
        cluster.partitioned = [away.id]
        for number in 0..<200 {
            leader.put("k\(number % 50)", "value \(number)")
            cluster.settle()
        }
        away.isDiskFull = true
        cluster.partitioned = []
        for _ in 0..<20 { cluster.advance(50) }
        #expect(away.refusedRestores > 0)
        #expect(away.store.appliedIndex < leader.store.appliedIndex)
        away.isDiskFull = false
        for _ in 0..<40 { cluster.advance(50) }
        #expect(away.store.appliedIndex == leader.store.appliedIndex)
        #expect(away.store.digest == leader.store.digest)
    }
}

@Suite struct AutoCompactionTests {
    private func node(_ change: (inout Store::Settings) -> Void) -> TestMember {
        var settings = Store::Settings()
        change(&settings)
        let node = TestMember(settings: settings)
        node.becomeLeader()
        return node
    }

    private func pass(_ node: TestMember, seconds: Int) {
        for _ in 0..<seconds {
            node.advance(1000)
            node.finishAll()
        }
    }

    @Test func forgetsWhatIsOlderThanItsAge() throws {
        let node = node { $0.compactionAge = .seconds(60) }
        for number in 0..<10 { node.put("a", "\(number)") }
        node.finishAll()
        pass(node, seconds: 30)
        node.put("a", "young")
        node.finishAll()
        #expect(node.store.mvcc.compacted == .zero)
        pass(node, seconds: 45)
        #expect(node.store.mvcc.compacted == Revision(rawValue: 11))
        pass(node, seconds: 45)
        #expect(node.store.mvcc.compacted == Revision(rawValue: 12))
        #expect(try node.get("a") == "young")
        #expect(node.store.autoCompaction.count <= Int(Store::Limits.ageSamples) + 2)
    }

    @Test func keepsSoManyRevisions() {
        let node = node { $0.compactionRevisions = 20 }
        for number in 0..<21 { node.put("a", "\(number)") }
        node.finishAll()
        pass(node, seconds: 2)
        // Revision 22 less 20; by tenths, so 2 is the least.
        #expect(node.store.mvcc.compacted == Revision(rawValue: 2))
        node.put("a", "x")
        node.finishAll()
        pass(node, seconds: 2)
        #expect(node.store.mvcc.compacted == Revision(rawValue: 2))
        for number in 0..<50 { node.put("a", "\(number)") }
        node.finishAll()
        pass(node, seconds: 2)
        #expect(node.store.mvcc.compacted == Revision(rawValue: 53))
    }

    @Test func withoutARetentionNothingIsCompacted() {
        let node = node { _ in }
        for number in 0..<50 { node.put("a", "\(number)") }
        node.finishAll()
        pass(node, seconds: 100)
        #expect(node.store.mvcc.compacted == .zero)
    }

    @Test func theNextLeaderGoesOn() {
        var settings = Store::Settings()
        settings.compactionAge = .seconds(2)
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.settled()
        for number in 0..<5 {
            leader.put("a", "\(number)")
            cluster.advance(50)
        }
        cluster.partitioned = [leader.id]
        let next = cluster.elect()
        #expect(cluster.wait { next.store.mvcc.compacted.rawValue >= 6 })
        cluster.partitioned = []
        #expect(cluster.wait { leader.store.mvcc.compacted == next.store.mvcc.compacted })
        #expect(cluster.wait { Set(cluster.nodes.map(\.store.digest)).count == 1 })
    }

    /// Nobody writes any more, and what was compacted leaves all the same.
    @Test func rubbishLeavesThoughNobodyWrites() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<500 { node.put("a", "\(number)") }
        node.finishAll()
        let _: CompactResponse = try node.answer(
            .compact, CompactRequest(revision: 501).encoded)
        #expect(node.store.mvcc.awaitsRemoval)
        for _ in 0..<10 {
            node.advance(100)
            node.finishAll()
        }
        #expect(!node.store.mvcc.awaitsRemoval)
        #expect(node.count(.history) <= 1 && node.count(.events) == 1)
        // And then there is peace.
        let jobs = node.checkpoints
        for _ in 0..<20 {
            node.advance(100)
            node.finishAll()
        }
        #expect(node.checkpoints == jobs)
    }
}
