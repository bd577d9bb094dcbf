import Base
import MVCC
import Raft
import Testing
import WAL
import Wire

@testable import Store

@Suite struct VersionTests {
    private func settings(_ version: UInt32) -> Store::Settings {
        var settings = Store::Settings()
        settings.supportedVersion = ClusterVersion(rawValue: version)
        return settings
    }

    /// Members of 0.2 beside one of 0.1, until that one is upgraded.
    @Test func aMixedClusterHoldsBackWhatIsNew() throws {
        let cluster = TestCluster(3)
        cluster.restart(3, settings(1))
        let leader = cluster.electOne(of: [1, 2])
        for _ in 0..<6 { cluster.advance(50) }
        #expect(cluster.nodes.allSatisfy { $0.store.clusterVersion == .first })
        let put = leader.put("a", "1")
        let request = MemberReplaceRequest(oldID: 3, name: "n", peerAddress: "pn")
        let early = leader.sendRequest(.memberReplace, request.encoded)
        for _ in 0..<4 { cluster.advance(50) }
        #expect(leader.types(put) == [.response])
        #expect(try leader.code(early) == .versionTooLow)
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)

        cluster.restart(3, settings(2))
        #expect(cluster.wait { cluster.nodes.allSatisfy { $0.store.clusterVersion == .second } })
        let late = cluster.elect().sendRequest(.memberReplace, request.encoded)
        for _ in 0..<4 { cluster.advance(50) }
        #expect(cluster.elect().types(late) == [.response])
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)
    }

    /// Whatever members of 0.2 want by themselves, and whatever is asked of them: none of it comes
    /// before one of 0.1.
    @Test func aMemberOf01SeesNothingThatItDoesNotKnow() throws {
        var settings = Store::Settings()
        settings.digestEntries = 2
        let cluster = TestCluster(3, settings: settings, births: true)
        cluster.restart(3, self.settings(1))
        let leader = cluster.electOne(of: [1, 2])
        let range = RangeRequest(key: [97], rangeEnd: [99])
        var sorted = [range, range, range, range]
        sorted[0].sortOrder = .descending
        sorted[1].sortTarget = .byMod
        sorted[2].minModRevision = 2
        sorted[3].limitBytes = 5
        func txn(_ range: RangeRequest) -> [UInt8] {
            let inner = TxnRequest(failure: [Operation(operation: .range(range))])
            return TxnRequest(success: [
                Operation(operation: .put(PutRequest(key: [98], value: [1]))),
                Operation(operation: .txn(inner)),
            ]).encoded
        }
        let asked: [(Wire::Method, [UInt8])] =
            sorted.map { (.txn, txn($0)) } + [
                (.lock, LockRequest(name: [97], lease: 1).encoded),
                (.sessionOpen, SessionOpenRequest(ttl: 60).encoded),
                (.tree, TreeRequest(action: .set, path: Array("/a".utf8)).encoded),
                (.leaseKeepAliveMany, LeaseKeepAliveManyRequest(ids: [1]).encoded),
                (.roleAdd, RoleAddRequest(name: "a").encoded),
            ]
        let refused = asked.map { leader.sendRequest($0.0, $0.1) }
        let plain = leader.sendRequest(.txn, txn(range))
        for number in 0..<20 {
            leader.put("a", "\(number)")
            cluster.advance(100)
        }
        for stream in refused { #expect(try leader.code(stream) == .versionTooLow) }
        #expect(leader.types(plain) == [.response])
        #expect(cluster.nodes.allSatisfy { $0.store.clusterVersion == .first })
        for node in cluster.nodes {
            #expect(node.store.appliedIndex.rawValue > 20)
            #expect(node.commands.allSatisfy { ClusterVersion.since($0.method) == .first })
        }
        #expect(leader.store.digestDeadline == .never)

        cluster.restart(3, self.settings(2))
        #expect(cluster.wait { cluster.nodes.allSatisfy { $0.store.clusterVersion == .second } })
        let late = cluster.elect().sendRequest(.txn, txn(sorted[0]))
        for _ in 0..<4 { cluster.advance(100) }
        #expect(cluster.elect().types(late) == [.response])
        #expect(
            cluster.wait { leader.commands.contains { $0.method == InternalMethod.digestMark } })
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)
    }

    /// It came into the log all the same: by the word of the log nobody carries it out.
    @Test func whatIsTooNewIsNotCarriedOut() throws {
        let node = TestMember(1, of: [1, 2], settings: settings(1))
        var range = RangeRequest(key: [97])
        range.sortOrder = .descending
        let request = TxnRequest(success: [
            Operation(operation: .range(range)),
            Operation(operation: .put(PutRequest(key: [98], value: [1]))),
        ])
        var batch = Batch()
        batch.append(Wire::Method.txn.number, request.encoded.span)
        batch.append(Wire::Method.put.number, PutRequest(key: [99], value: [1]).encoded.span)
        let payload = batch.close(origin: 5, first: 1)
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: node)
        #expect(node.store.appliedIndex.rawValue == 1)
        #expect(try node.get("b") == nil && node.get("c") == "\u{1}")
    }

    @Test func isKeptOverARestartAndASnapshot() {
        let node = TestMember()
        node.becomeLeader()
        #expect(node.store.clusterVersion == .newest)
        let again = node.restarted(.init())
        again.becomeLeader()
        #expect(again.store.clusterVersion == .newest)
    }

    /// A member that was left out when the version rose is not listened to.
    @Test func anOlderMemberIsTurnedAway() {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let old = cluster.others(than: leader)[0]
        cluster.restart(old.id, settings(1))
        for _ in 0..<10 { cluster.advance(50) }
        #expect(leader.dismissals.contains { $0.code == .versionTooLow })
    }

    @Test func tellsWhoKnowsWhat() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let answer: ClusterVersionResponse = try leader.answer(
            .clusterVersion, ClusterVersionRequest(downgradeTo: 1).encoded)
        #expect(answer.clusterVersion == 3)
        #expect(answer.members.map(\.supported) == [3, 3, 3])
        #expect(answer.objection.contains("export"))
        let same: ClusterVersionResponse = try leader.answer(
            .clusterVersion, ClusterVersionRequest(downgradeTo: 3).encoded)
        #expect(same.objection.isEmpty)
    }

    // MARK: What this program does not know

    private func append(_ entries: [EntryMessage], to node: TestMember) {
        let message = PeerMessage(
            from: 2, to: 1, term: 1, version: 2,
            body: .appendRequest(Wire::AppendRequest(commit: 1, entries: entries)))
        node.store.receive(message.encoded.span, at: node.now)
        node.turn()
        node.finishAll()
    }

    @Test func anEntryOfAnUnknownKindStopsTheMember() throws {
        let node = TestMember(1, of: [1, 2])
        append([EntryMessage(term: 1, index: 1, kind: .unrecognized(9))], to: node)
        let words = try #require(node.halted)
        #expect(words.contains("entry 1") && words.contains("entry type 9"))
        #expect(node.store.appliedIndex == .zero)
    }

    /// Numbers that no cluster comes to would overflow when one is added.
    @Test func placesThatCannotBeAreDropped() throws {
        let node = TestMember(1, of: [1, 2])
        let far = UInt64.max
        for body: PeerMessage.Choice in [
            .appendRequest(
                Wire::AppendRequest(
                    previousIndex: far, commit: far,
                    entries: [EntryMessage(term: 1, index: 0, kind: .empty)])),
            .appendRequest(Wire::AppendRequest(previousIndex: far)),
            .voteRequest(Wire::VoteRequest(lastIndex: far, lastTerm: far)),
            .heartbeat(Wire::Heartbeat(commit: far)),
            .appendResponse(Wire::AppendResponse(matched: true, index: far)),
            .snapshotChunk(SnapshotChunk(lastIndex: far)),
        ] {
            let message = PeerMessage(from: 2, to: 1, term: 1, version: 2, body: body)
            node.store.receive(message.encoded.span, at: node.now)
        }
        let message = PeerMessage(
            from: 2, to: 1, term: far, version: 2, body: .heartbeat(Wire::Heartbeat()))
        node.store.receive(message.encoded.span, at: node.now)
        node.turn()
        node.finishAll()
        #expect(node.store.term == .zero && node.store.leader == nil)
    }

    @Test func theLastNumberOfABatchIsNoTrap() throws {
        let node = TestMember(1, of: [1, 2])
        var batch = Batch()
        batch.append(Wire::Method.put.number, PutRequest(key: [97]).encoded.span)
        let payload = batch.close(origin: 5, first: .max)
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: node)
        #expect(node.store.appliedIndex.rawValue == 1)
    }

    /// Whoever is no member is not remembered.
    @Test func strangersAreNotKept() throws {
        let node = TestMember(1, of: [1, 2])
        for sender in 10...20 as ClosedRange<UInt64> {
            let message = PeerMessage(
                from: sender, to: 1, term: 1, version: 2, body: .digestQuery(DigestQuery(index: 1)))
            node.store.receive(message.encoded.span, at: node.now)
        }
        node.turn()
        #expect(node.store.supported(by: MemberID(10)) == nil)
    }

    @Test(arguments: [60_000, 0x10FF]) func anUnknownMethodStopsTheMember(_ method: UInt32) throws {
        let node = TestMember(1, of: [1, 2])
        var batch = Batch()
        batch.append(method, [UInt8]().span)
        let payload = batch.close(origin: 5, first: 1)
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: node)
        #expect(try #require(node.halted).contains("method \(method)"))
        #expect(node.store.appliedIndex == .zero)
    }

    @Test func aVersionBeyondOursStopsTheMember() throws {
        let node = TestMember(1, of: [1, 2])
        var batch = Batch()
        batch.append(InternalMethod.clusterVersion, [4, 0, 0, 0].span)
        let payload = batch.close(origin: 5, first: 1)
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: node)
        #expect(try #require(node.halted).contains("0.4"))
    }

    @Test func aLogOfANewerProgramIsNoticed() {
        let known = WAL.Record(kind: 2, term: 1, index: 1, payload: [])
        let newer = WAL.Record(kind: 3, term: 1, index: 2, payload: [])
        #expect(Store.unknown(among: [known]) == nil)
        #expect(Store.unknown(among: [known, newer]) == 2)
    }
}

extension TestCluster {
    func electOne(of wanted: Set<UInt64>) -> TestMember {
        let cut = partitioned
        partitioned = cut.union(nodes.map(\.id).filter { !wanted.contains($0) })
        let leader = elect()
        partitioned = cut
        return leader
    }
}
