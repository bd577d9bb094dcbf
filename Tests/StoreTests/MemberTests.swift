import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

extension TestCluster {
    /// A leader whose cluster is at the newest version and knows all births.
    func settled() -> TestMember {
        _ = elect()
        for _ in 0..<4 { advance(50) }
        return elect()
    }

    /// Advances time until the condition holds, for at most ten seconds.
    func wait(_ what: () -> Bool) -> Bool {
        for _ in 0..<200 {
            if what() { return true }
            advance(50)
        }
        return what()
    }

    func others(than leader: TestMember) -> [TestMember] { nodes.filter { $0.id != leader.id } }
}

extension TestMember {
    var voters: [UInt64] { store.members.filter { !$0.isLearner }.map(\.id.rawValue) }
    var memberIDs: [UInt64] { store.members.map(\.id.rawValue) }

    func add(_ id: UInt64, standing: Bool = false, version: UInt32 = 0) -> UInt32 {
        sendRequest(
            .memberAdd,
            MemberAddRequest(
                name: "m\(id)", peerAddress: "p\(id)", clientAddresses: ["c\(id)"], id: id,
                standing: standing, version: version
            ).encoded)
    }

    func errorMessage(_ stream: UInt32) throws -> String {
        try last(stream, as: WireError.self).message
    }
}

/// Two leaders of one term: one of them is not what it says.
@Suite struct UsurperTests {
    @Test func aSecondLeaderOfATermIsNotObeyed() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let (usurper, other) = (cluster.others(than: leader)[0], cluster.others(than: leader)[1])
        let term = leader.store.term.rawValue
        for victim in [leader, other] {
            for _ in 0..<3 {
                let forged = PeerMessage(
                    from: usurper.id, to: victim.id, term: term,
                    version: victim.store.settings.supportedVersion.rawValue,
                    body: .heartbeat(Wire::Heartbeat()))
                victim.store.receive(forged.encoded.span, at: victim.now)
                victim.endTurn()
            }
            #expect(
                victim.notices.count == 1 && victim.notices[0].contains("claims to be the leader"))
            #expect(victim.store.leader == MemberID(leader.id))
        }
        let stream = leader.put("a", "1")
        cluster.settle()
        #expect(leader.types(stream) == [.response])
    }
}

@Suite struct LearnerTests {
    @Test func isPromotedWhenItHasCaughtUp() {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        _ = leader.add(4)
        cluster.addMember(4, of: [1, 2, 3])
        cluster.advance(50)
        #expect(leader.memberIDs == [1, 2, 3, 4])
        #expect(leader.voters == [1, 2, 3])
        #expect(cluster.wait { leader.voters == [1, 2, 3, 4] })
        #expect(cluster.wait { cluster[4].voters == [1, 2, 3, 4] })
    }

    /// Not at once: it has to keep up for a second.
    @Test func isNotPromotedBeforeItsTime() {
        let cluster = TestCluster(1)
        let leader = cluster.settled()
        _ = leader.add(2)
        cluster.addMember(2, of: [1])
        for _ in 0..<18 { cluster.advance(50) }
        #expect(leader.voters == [1])
        #expect(cluster.wait { leader.voters == [1, 2] })
    }

    @Test func standsWhenItWasAskedTo() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        _ = leader.add(4, standing: true)
        cluster.addMember(4, of: [1, 2, 3])
        for _ in 0..<80 { cluster.advance(50) }
        #expect(leader.voters == [1, 2, 3])
        let stream = leader.sendRequest(.memberPromote, MemberPromoteRequest(id: 4).encoded)
        cluster.advance(50)
        #expect(leader.types(stream) == [.response])
        #expect(leader.voters == [1, 2, 3, 4])
    }

    @Test func severalAreOnePromotedAfterTheOther() {
        let cluster = TestCluster(1)
        let leader = cluster.settled()
        for id: UInt64 in 2...4 {
            _ = leader.add(id)
            cluster.addMember(id, of: [1])
            cluster.advance(50)
        }
        #expect(cluster.wait { leader.voters == [1, 2, 3, 4] })
    }

    @Test func oneThatIsAwayIsNotPromoted() {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        _ = leader.add(4)
        for _ in 0..<80 { cluster.advance(50) }
        #expect(leader.voters == [1, 2, 3])
    }

    @Test func promotingAVoterIsNoMistake() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let stream = leader.sendRequest(.memberPromote, MemberPromoteRequest(id: 2).encoded)
        #expect(leader.types(stream) == [.response])
    }

    @Test func anAddressIsTakenOnce() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let request = MemberAddRequest(name: "other", peerAddress: "p2")
        #expect(try leader.code(leader.sendRequest(.memberAdd, request.encoded)) == .memberExists)
    }

    @Test func namesAndAddressesHaveTheirLimits() throws {
        let leader = TestCluster(1).settled()
        let long = String(repeating: "x", count: Store::Limits.memberName + 1)
        let far = String(repeating: "x", count: Store::Limits.address + 1)
        let many = Array(repeating: "a", count: Store::Limits.clientAddresses + 1)
        for request in [
            MemberAddRequest(name: long, peerAddress: "p"),
            MemberAddRequest(name: "n", peerAddress: far),
            MemberAddRequest(name: "n", peerAddress: "p", clientAddresses: many),
        ] {
            #expect(
                try leader.code(leader.sendRequest(.memberAdd, request.encoded)) == .invalidArgument
            )
        }
    }
}

@Suite struct AdmissionTests {
    /// The operator admits a machine; when it joins, it is told the same.
    @Test func joiningWhatWasAdmittedIsTheSame() throws {
        let cluster = TestCluster(1)
        let leader = cluster.settled()
        let request = MemberAddRequest(name: "d", peerAddress: "pd")
        let first: MemberListResponse = try leader.answer(.memberAdd, request.encoded)
        let again: MemberListResponse = try leader.answer(.memberAdd, request.encoded)
        #expect(first.addedID != 0 && first.addedID == again.addedID)
        #expect(again.members.count == 2)
    }

    /// A wiped member that comes back under its old name does not get its old id.
    @Test func aWipedMemberDoesNotJoinUnderItsName() throws {
        let cluster = TestCluster(3, births: true)
        let leader = cluster.settled()
        let request = MemberAddRequest(name: "m2", peerAddress: "p2")
        let stream = leader.sendRequest(.memberAdd, request.encoded)
        #expect(try leader.code(stream) == .memberExists)
        #expect(try leader.errorMessage(stream).contains("martlet store member replace m2"))
    }

    @Test func anOlderProgramDoesNotJoin() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        #expect(leader.store.clusterVersion == .newest)
        #expect(try leader.code(leader.add(4, version: 1)) == .versionTooLow)
    }

    @Test func anIdIsNotTakenTwice() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let gone = try #require(cluster.others(than: leader).first)
        _ = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: gone.id).encoded)
        cluster.advance(50)
        cluster.advance(50)
        #expect(!leader.memberIDs.contains(gone.id))
        #expect(try leader.code(leader.add(gone.id)) == .memberExists)
    }
}

@Suite struct RemovalTests {
    /// Removing an unreachable member while another is away would leave two of three and need both.
    @Test func refusesWhenTooFewWouldBeLeft() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let (away, alive) = (cluster.others(than: leader)[0], cluster.others(than: leader)[1])
        cluster.partitioned = [away.id]
        for _ in 0..<12 { cluster.advance(50) }
        let stream = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: alive.id).encoded)
        #expect(try leader.code(stream) == .quorumAtRisk)
        let words = try leader.errorMessage(stream)
        #expect(words.contains("only 1 of 2 voting members"))
        #expect(words.contains("'m\(away.id)'"))
    }

    @Test func removesOneThatIsAwayWhileAnotherIsDown() {
        let cluster = TestCluster(5)
        let leader = cluster.settled()
        let down = cluster.others(than: leader).prefix(2).map(\.id)
        cluster.partitioned = Set(down)
        for _ in 0..<12 { cluster.advance(50) }
        _ = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: down[0]).encoded)
        #expect(cluster.wait { leader.voters.count == 4 })
    }

    @Test func theLeaderMovesAwayFirst() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let stream = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: leader.id).encoded)
        for _ in 0..<6 { cluster.advance(20) }
        #expect(try leader.code(stream) == .notLeader)
        let next = cluster.elect()
        #expect(next.id != leader.id)
        #expect(try leader.last(stream, as: WireError.self).leaderID == next.id)
        let again = next.sendRequest(.memberRemove, MemberRemoveRequest(id: leader.id).encoded)
        for _ in 0..<6 { cluster.advance(50) }
        #expect(next.types(again) == [.response])
        #expect(leader.isRemoved && leader.store.role != .leader)
    }

    @Test func theOnlyVoterStays() throws {
        let leader = TestCluster(1).settled()
        let stream = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: 1).encoded)
        #expect(try leader.code(stream) == .quorumAtRisk)
    }

    /// It was cut off when it was removed; when it comes back it is told, and nobody hears its votes.
    @Test func whoWasCutOffLearnsOfItWhenItComesBack() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let gone = try #require(cluster.others(than: leader).first)
        cluster.partitioned = [gone.id]
        for _ in 0..<12 { cluster.advance(50) }
        _ = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: gone.id).encoded)
        #expect(cluster.wait { !leader.memberIDs.contains(gone.id) })
        for _ in 0..<20 { cluster.advance(50) }
        let term = leader.store.term
        cluster.partitioned = []
        for _ in 0..<20 { cluster.advance(50) }
        #expect(leader.dismissals.contains { $0.member.rawValue == gone.id })
        #expect(leader.dismissals.allSatisfy { $0.code == .memberRemoved })
        #expect(leader.store.term == term && leader.store.role == .leader)
        #expect(!gone.isRemoved)
    }

    @Test func onlySoManyAreRemembered() throws {
        let leader = TestCluster(1).settled()
        for number in 0..<UInt64(Store::Limits.removedMembers + 5) {
            let before = Membership(members: [
                .init(id: MemberID(1)), .init(id: MemberID(1_000 + number)),
            ])
            leader.store.rememberRemoved(
                from: before, to: Membership(members: [.init(id: MemberID(1))]),
                at: LogIndex(rawValue: 100 + number))
        }
        #expect(leader.store.mvcc.facts(Fact.removals).count == Store::Limits.removedMembers)
        #expect(!leader.store.identities.wasRemoved(MemberID(1_000)))
        #expect(leader.store.identities.wasRemoved(MemberID(1_010)))
    }
}

@Suite struct IdentityTests {
    /// With an empty directory under its old id it would vote against what it promised.
    @Test func aWipedMemberDoesNotVoteAgain() throws {
        let cluster = TestCluster(3, births: true)
        let leader = cluster.settled()
        leader.put("a", "1")
        cluster.settle()
        #expect(leader.store.identities.birth(of: MemberID(leader.id)) == leader.id)
        let wiped = cluster.others(than: leader)[0]
        let other = cluster.others(than: leader)[1]
        cluster.advance(50)
        let fresh = TestMember(wiped.id, of: [1, 2, 3], birth: 99, life: 1)
        fresh.now = leader.now
        cluster.nodes[Int(wiped.id) - 1] = fresh
        cluster.partitioned = [leader.id]
        for _ in 0..<40 { cluster.advance(50) }
        // Two of three are there, and must not go on.
        #expect(other.store.role != .leader)
        #expect(other.dismissals.contains { $0.code == .identityLost })
        cluster.partitioned = []
        #expect(cluster.wait { leader.store.role == .leader || other.store.role == .leader })
        for _ in 0..<20 { cluster.advance(50) }
        let seen = (leader.dismissals + other.dismissals).filter { $0.code == .identityLost }
        #expect(seen.allSatisfy { $0.member.rawValue == wiped.id })
        #expect(seen.first?.message.contains("member replace m\(wiped.id)") == true)
    }

    @Test func aRestartIsWelcome() {
        let cluster = TestCluster(3, births: true)
        let leader = cluster.settled()
        for _ in 0..<20 { cluster.advance(50) }
        #expect(leader.store.identities.birth(of: MemberID(2)) == 2)
        #expect(cluster.nodes.allSatisfy { $0.dismissals.isEmpty })
    }

    /// Of two processes with one identity the second is refused, until the first is gone.
    @Test func twoMembersWithOneIdentity() {
        let node = TestMember(1, of: [1, 2, 3])
        let two = MemberID(2)
        #expect(node.store.peerConnected(by: two, incarnation: 7, connection: 1) == nil)
        #expect(node.store.peerConnected(by: two, incarnation: 7, connection: 2) == nil)
        let refused = node.store.peerConnected(by: two, incarnation: 8, connection: 3)
        #expect(refused?.code == .identityTaken)
        #expect(refused?.message.contains("'m2'") == true)
        node.store.peerDisconnected(connection: 1)
        #expect(node.store.peerConnected(by: two, incarnation: 8, connection: 4) != nil)
        node.store.peerDisconnected(connection: 2)
        #expect(node.store.peerConnected(by: two, incarnation: 8, connection: 5) == nil)
        #expect(node.store.peerConnected(by: MemberID(3), incarnation: 7, connection: 6) == nil)
    }

    /// A copy of our own directory calls us.
    @Test func aTwinOfOursIsRefused() {
        let node = TestMember(1, of: [1, 2])
        let refused = node.store.peerConnected(by: MemberID(1), incarnation: 99, connection: 1)
        #expect(refused?.code == .identityTaken)
    }
}

@Suite struct AddressTests {
    @Test func theOperatorChangesThem() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let request = MemberUpdateRequest(
            id: 2, name: "neu", peerAddress: "q2", clientAddresses: ["d2", "e2"])
        let stream = leader.sendRequest(.memberUpdate, request.encoded)
        cluster.advance(50)
        #expect(leader.types(stream) == [.response])
        for node in cluster.nodes {
            let member = try #require(node.store.members.first { $0.id.rawValue == 2 })
            #expect(member.name == "neu" && member.peerAddress == "q2")
            #expect(member.clientAddresses == ["d2", "e2"] && !member.isLearner)
        }
        let taken = MemberUpdateRequest(id: 3, peerAddress: "q2")
        #expect(try leader.code(leader.sendRequest(.memberUpdate, taken.encoded)) == .memberExists)
        let nobody = MemberUpdateRequest(id: 77, name: "x")
        #expect(
            try leader.code(leader.sendRequest(.memberUpdate, nobody.encoded)) == .memberNotFound)
    }

    @Test func aMemberThatMovedTellsItself() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let moved = cluster.others(than: leader)[0]
        var settings = Store::Settings()
        settings.peerAddress = "elsewhere"
        settings.clientAddresses = ["there"]
        cluster.restart(moved.id, settings)
        #expect(
            cluster.wait {
                cluster.nodes.allSatisfy { node in
                    node.store.members.contains {
                        $0.id.rawValue == moved.id && $0.peerAddress == "elsewhere"
                            && $0.clientAddresses == ["there"]
                    }
                }
            })
    }

    /// Others call it at the new place at once, even with nobody to write it down.
    @Test func theNewPlaceIsUsedWithoutALeader() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let moved = cluster.others(than: leader)[0]
        let other = cluster.others(than: leader)[1]
        cluster.partitioned = [leader.id]
        var settings = Store::Settings()
        settings.peerAddress = "elsewhere"
        cluster.restart(moved.id, settings)
        cluster.deliver()
        cluster.advance(10)
        let peer = try #require(other.store.peers.first { $0.id.rawValue == moved.id })
        #expect(peer.peerAddress == "elsewhere")
    }

    /// It says so of itself, and may not take another's place.
    @Test func nobodyTakesAnothersAddress() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let moved = cluster.others(than: leader)[0]
        var settings = Store::Settings()
        settings.peerAddress = "p\(leader.id)"
        cluster.restart(moved.id, settings)
        for _ in 0..<60 { cluster.advance(50) }
        let member = try #require(leader.store.members.first { $0.id.rawValue == moved.id })
        #expect(member.peerAddress == "p\(moved.id)")
    }
}

extension TestCluster {
    /// The member stops and starts with other settings; its disk stays as it is.
    func restart(_ id: UInt64, _ settings: Store::Settings) {
        self[id].finishAll()
        nodes[Int(id) - 1] = self[id].restarted(settings)
    }
}

@Suite struct ReplacementTests {
    private func replace(
        _ leader: TestMember, _ old: UInt64, name: String = "new", peer: String = "pn"
    ) -> UInt32 {
        leader.sendRequest(
            .memberReplace,
            MemberReplaceRequest(oldID: old, name: name, peerAddress: peer, newID: 4).encoded)
    }

    @Test func aDeadMemberIsReplacedByOneCommand() throws {
        let cluster = TestCluster(3, births: true)
        let leader = cluster.settled()
        let dead = cluster.others(than: leader)[0]
        cluster.partitioned = [dead.id]
        for _ in 0..<12 { cluster.advance(50) }
        let stream = replace(leader, dead.id)
        cluster.advance(50)
        let answer = try leader.last(stream, as: MemberListResponse.self)
        #expect(answer.replacement?.oldID == dead.id && answer.addedID == 4)
        cluster.addMember(4, of: [1, 2, 3], birth: 4)
        #expect(cluster.wait { leader.voters == [1, 2, 3, 4].filter { $0 != dead.id } })
        #expect(cluster.wait { leader.store.replacement == nil })
        #expect(leader.store.identities.wasRemoved(MemberID(dead.id)))
        cluster.partitioned = []
        for _ in 0..<10 { cluster.advance(50) }
        #expect(leader.dismissals.contains { $0.code == .memberRemoved })
    }

    /// Who is founded with today's members reads of earlier ones in the log, and takes nobody for
    /// removed who was not.
    @Test func aNewcomerReadsTheOldChangesAsTheyWere() throws {
        let cluster = TestCluster(3, births: true)
        let leader = cluster.settled()
        let dead = cluster.others(than: leader)[0]
        cluster.partitioned = [dead.id]
        _ = replace(leader, dead.id)
        cluster.advance(50)
        cluster.addMember(4, of: [1, 2, 3], birth: 4)
        #expect(cluster.wait { leader.store.replacement == nil && leader.voters.contains(4) })
        _ = leader.add(5)
        cluster.addMember(5, of: leader.voters, birth: 5)
        #expect(cluster.wait { leader.voters.contains(5) })
        #expect(cluster.wait { cluster[5].store.appliedIndex == leader.store.appliedIndex })
        #expect(cluster[5].store.digest == leader.store.digest)
        #expect(!cluster[5].store.identities.wasRemoved(MemberID(4)))
    }

    /// The plan is in the log: whoever leads goes on with it.
    @Test func goesOnUnderTheNextLeader() throws {
        let cluster = TestCluster(5)
        let leader = cluster.settled()
        let dead = cluster.others(than: leader)[0]
        cluster.partitioned = [dead.id]
        leader.sendRequest(
            .memberReplace,
            MemberReplaceRequest(oldID: dead.id, name: "n", peerAddress: "pn", newID: 6).encoded)
        cluster.advance(50)
        cluster.advance(50)
        cluster.partitioned = [dead.id, leader.id]
        cluster.addMember(6, of: [1, 2, 3, 4, 5])
        let next = cluster.elect()
        #expect(next.id != leader.id)
        #expect(next.store.replacement != nil)
        #expect(cluster.wait { next.voters.contains(6) && !next.voters.contains(dead.id) })
        #expect(next.voters.count == 5)
    }

    @Test func canBeGivenUp() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let old = cluster.others(than: leader)[0].id
        _ = replace(leader, old)
        #expect(cluster.wait { leader.memberIDs.contains(4) })
        let remove = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: 4).encoded)
        #expect(try leader.code(remove) == .membershipBusy)
        let stream = leader.sendRequest(.memberReplace, MemberReplaceRequest(giveUp: true).encoded)
        cluster.advance(50)
        #expect(leader.types(stream) == [.response])
        #expect(cluster.wait { leader.store.replacement == nil })
        #expect(leader.voters == [1, 2, 3] && leader.memberIDs == [1, 2, 3])
    }

    @Test func whoIsRemovedBeforeThePlanIsStruckOutStaysAway() throws {
        let cluster = TestCluster(3, births: true)
        let leader = cluster.settled()
        let old = cluster.others(than: leader)[0].id
        _ = replace(leader, old)
        cluster.advance(50)
        cluster.addMember(4, of: [1, 2, 3], birth: 4)
        #expect(cluster.wait { leader.voters.contains(4) && !leader.memberIDs.contains(old) })
        #expect(leader.store.replacement != nil)
        let stream = leader.sendRequest(.memberRemove, MemberRemoveRequest(id: 4).encoded)
        cluster.settle()
        #expect(leader.types(stream) == [.response])
        #expect(cluster.wait { leader.store.replacement == nil })
        #expect(leader.memberIDs == [1, 2, 3].filter { $0 != old })
    }

    /// The leader takes its time between two changes, and the new machine may be quicker.
    @Test func whoComesBeforeBeingLetInIsNotAddedTwice() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        _ = replace(leader, cluster.others(than: leader)[0].id)
        #expect(cluster.wait { leader.memberIDs.contains(4) })
        leader.sendRequest(.memberReplace, MemberReplaceRequest(giveUp: true).encoded)
        #expect(cluster.wait { leader.store.replacement == nil })
        let old = cluster.others(than: leader)[1].id
        leader.sendRequest(
            .memberReplace,
            MemberReplaceRequest(oldID: old, name: "e", peerAddress: "pe", newID: 5).encoded)
        #expect(cluster.wait { leader.store.replacement != nil })
        #expect(!leader.memberIDs.contains(5))
        let request = MemberAddRequest(name: "e", peerAddress: "pe")
        #expect(try leader.code(leader.sendRequest(.memberAdd, request.encoded)) == .membershipBusy)
        #expect(cluster.wait { leader.memberIDs.contains(5) })
        let answer: MemberListResponse = try leader.answer(.memberAdd, request.encoded)
        #expect(answer.addedID == 5 && answer.members.count == 4)
    }

    @Test func oneAtATimeAndOnlyOfMembers() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let nobody = replace(leader, 77)
        cluster.advance(50)
        #expect(try leader.code(nobody) == .memberNotFound)
        let nothing = leader.sendRequest(.memberReplace, MemberReplaceRequest(giveUp: true).encoded)
        cluster.advance(50)
        #expect(try leader.code(nothing) == .memberNotFound)
        let taken = replace(leader, 2, name: "m3")
        cluster.advance(50)
        #expect(try leader.code(taken) == .memberExists)
        _ = replace(leader, 2)
        let second = replace(leader, 3)
        cluster.advance(50)
        #expect(try leader.code(second) == .membershipBusy)
    }

    /// The machine is the same, its data is lost: name and address may stay.
    @Test func aWipedMachineComesBackAsAnother() throws {
        let cluster = TestCluster(3, births: true)
        let leader = cluster.settled()
        let wiped = cluster.others(than: leader)[0]
        cluster.partitioned = [wiped.id]
        for _ in 0..<12 { cluster.advance(50) }
        _ = replace(leader, wiped.id, name: "m\(wiped.id)", peer: "p\(wiped.id)")
        #expect(cluster.wait { leader.memberIDs.contains(4) })
        let request = MemberAddRequest(name: "m\(wiped.id)", peerAddress: "p\(wiped.id)")
        let stream = leader.sendRequest(.memberAdd, request.encoded)
        #expect(try leader.last(stream, as: MemberListResponse.self).addedID == 4)
    }

    @Test func theLeaderItselfIsReplaced() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        _ = replace(leader, leader.id)
        cluster.addMember(4, of: [1, 2, 3])
        #expect(
            cluster.wait { cluster[4].voters.count == 3 && !cluster[4].voters.contains(leader.id) })
        #expect(leader.isRemoved)
    }
}
