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
        let street = Street(3)
        street.restart(3, settings(1))
        let leader = street.electOne(of: [1, 2])
        for _ in 0..<6 { street.pass(50) }
        #expect(street.offices.allSatisfy { $0.store.clusterVersion == .first })
        let put = leader.put("a", "1")
        let request = MemberReplaceRequest(oldID: 3, name: "n", peerAddress: "pn")
        let early = leader.ask(.memberReplace, request.encoded)
        for _ in 0..<4 { street.pass(50) }
        #expect(leader.types(put) == [.response])
        #expect(try leader.code(early) == .versionTooLow)
        #expect(Set(street.offices.map(\.store.digest)).count == 1)

        street.restart(3, settings(2))
        #expect(street.wait { street.offices.allSatisfy { $0.store.clusterVersion == .second } })
        let late = street.elect().ask(.memberReplace, request.encoded)
        for _ in 0..<4 { street.pass(50) }
        #expect(street.elect().types(late) == [.response])
        #expect(Set(street.offices.map(\.store.digest)).count == 1)
    }

    /// Whatever members of 0.2 want by themselves, and whatever is asked of them: none of it comes
    /// before one of 0.1.
    @Test func aMemberOf01SeesNothingThatItDoesNotKnow() throws {
        var settings = Store::Settings()
        settings.digestEntries = 2
        let street = Street(3, settings: settings, births: true)
        street.restart(3, self.settings(1))
        let leader = street.electOne(of: [1, 2])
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
        let refused = asked.map { leader.ask($0.0, $0.1) }
        let plain = leader.ask(.txn, txn(range))
        for number in 0..<20 {
            leader.put("a", "\(number)")
            street.pass(100)
        }
        for stream in refused { #expect(try leader.code(stream) == .versionTooLow) }
        #expect(leader.types(plain) == [.response])
        #expect(street.offices.allSatisfy { $0.store.clusterVersion == .first })
        for office in street.offices {
            #expect(office.store.appliedIndex.rawValue > 20)
            #expect(office.commands.allSatisfy { ClusterVersion.since($0.method) == .first })
        }
        #expect(leader.store.digestDeadline == .never)

        street.restart(3, self.settings(2))
        #expect(street.wait { street.offices.allSatisfy { $0.store.clusterVersion == .second } })
        let late = street.elect().ask(.txn, txn(sorted[0]))
        for _ in 0..<4 { street.pass(100) }
        #expect(street.elect().types(late) == [.response])
        #expect(
            street.wait { leader.commands.contains { $0.method == InternalMethod.digestMark } })
        #expect(Set(street.offices.map(\.store.digest)).count == 1)
    }

    /// It came into the log all the same: by the word of the log nobody carries it out.
    @Test func whatIsTooNewIsNotCarriedOut() throws {
        let office = Office(1, of: [1, 2], settings: settings(1))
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
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: office)
        #expect(office.store.appliedIndex.rawValue == 1)
        #expect(try office.get("b") == nil && office.get("c") == "\u{1}")
    }

    @Test func isKeptOverARestartAndASnapshot() {
        let office = Office()
        office.lead()
        #expect(office.store.clusterVersion == .second)
        let again = office.restarted(.init())
        again.lead()
        #expect(again.store.clusterVersion == .second)
    }

    /// A member that was left out when the version rose is not listened to.
    @Test func anOlderMemberIsTurnedAway() {
        let street = Street(3)
        let leader = street.settled()
        let old = street.others(than: leader)[0]
        street.restart(old.id, settings(1))
        for _ in 0..<10 { street.pass(50) }
        #expect(leader.dismissals.contains { $0.code == .versionTooLow })
    }

    @Test func tellsWhoKnowsWhat() throws {
        let street = Street(3)
        let leader = street.settled()
        let answer: ClusterVersionResponse = try leader.answer(
            .clusterVersion, ClusterVersionRequest(downgradeTo: 1).encoded)
        #expect(answer.clusterVersion == 2)
        #expect(answer.members.map(\.supported) == [2, 2, 2])
        #expect(answer.objection.contains("export"))
        let same: ClusterVersionResponse = try leader.answer(
            .clusterVersion, ClusterVersionRequest(downgradeTo: 2).encoded)
        #expect(same.objection.isEmpty)
    }

    // MARK: What this program does not know

    private func append(_ entries: [EntryMessage], to office: Office) {
        let message = PeerMessage(
            from: 2, to: 1, term: 1, version: 2,
            body: .appendRequest(Wire::AppendRequest(commit: 1, entries: entries)))
        office.store.receive(message.encoded.span, at: office.now)
        office.turn()
        office.finishAll()
    }

    @Test func anEntryOfAnUnknownKindStopsTheMember() throws {
        let office = Office(1, of: [1, 2])
        append([EntryMessage(term: 1, index: 1, kind: .unrecognized(9))], to: office)
        let words = try #require(office.halted)
        #expect(words.contains("entry 1") && words.contains("entry type 9"))
        #expect(office.store.appliedIndex == .zero)
    }

    /// Numbers that no cluster comes to would overflow when one is added.
    @Test func placesThatCannotBeAreDropped() throws {
        let office = Office(1, of: [1, 2])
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
            office.store.receive(message.encoded.span, at: office.now)
        }
        let message = PeerMessage(
            from: 2, to: 1, term: far, version: 2, body: .heartbeat(Wire::Heartbeat()))
        office.store.receive(message.encoded.span, at: office.now)
        office.turn()
        office.finishAll()
        #expect(office.store.term == .zero && office.store.leader == nil)
    }

    @Test func theLastNumberOfABatchIsNoTrap() throws {
        let office = Office(1, of: [1, 2])
        var batch = Batch()
        batch.append(Wire::Method.put.number, PutRequest(key: [97]).encoded.span)
        let payload = batch.close(origin: 5, first: .max)
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: office)
        #expect(office.store.appliedIndex.rawValue == 1)
    }

    /// Whoever is no member is not remembered.
    @Test func strangersAreNotKept() throws {
        let office = Office(1, of: [1, 2])
        for sender in 10...20 as ClosedRange<UInt64> {
            let message = PeerMessage(
                from: sender, to: 1, term: 1, version: 2, body: .digestQuery(DigestQuery(index: 1)))
            office.store.receive(message.encoded.span, at: office.now)
        }
        office.turn()
        #expect(office.store.supported(by: MemberID(10)) == nil)
    }

    @Test(arguments: [60_000, 0x10FF]) func anUnknownMethodStopsTheMember(_ method: UInt32) throws {
        let office = Office(1, of: [1, 2])
        var batch = Batch()
        batch.append(method, [UInt8]().span)
        let payload = batch.close(origin: 5, first: 1)
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: office)
        #expect(try #require(office.halted).contains("method \(method)"))
        #expect(office.store.appliedIndex == .zero)
    }

    @Test func aVersionBeyondOursStopsTheMember() throws {
        let office = Office(1, of: [1, 2])
        var batch = Batch()
        batch.append(InternalMethod.clusterVersion, [3, 0, 0, 0].span)
        let payload = batch.close(origin: 5, first: 1)
        append([EntryMessage(term: 1, index: 1, kind: .commands, payload: payload)], to: office)
        #expect(try #require(office.halted).contains("0.3"))
    }

    @Test func aLogOfANewerProgramIsNoticed() {
        let known = WAL.Record(kind: 2, term: 1, index: 1, payload: [])
        let newer = WAL.Record(kind: 3, term: 1, index: 2, payload: [])
        #expect(Store.unknown(among: [known]) == nil)
        #expect(Store.unknown(among: [known, newer]) == 2)
    }
}

extension Street {
    func electOne(of wanted: Set<UInt64>) -> Office {
        let cut = cutOff
        cutOff = cut.union(offices.map(\.id).filter { !wanted.contains($0) })
        let leader = elect()
        cutOff = cut
        return leader
    }
}
