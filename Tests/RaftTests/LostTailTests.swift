import Base
import Raft
import Testing

/// Elections after members have lost their last write.
@Suite struct LostTailTests {
    private let cluster = Cluster()
    private let one = MemberID(1)
    private let two = MemberID(2)
    private let three = MemberID(3)

    init() {
        let ids = [one, two, three]
        for id in ids { cluster.found(id, Membership(members: ids.map { .init(id: $0) })) }
        cluster.step(one, .campaign)
        settle()
    }

    private func settle() {
        repeat {
            let mail = cluster.mail
            cluster.mail = []
            for envelope in mail {
                cluster.step(envelope.to, .received(envelope.message, from: envelope.from))
            }
            for node in cluster.nodes { cluster.syncAll(node.id) }
        } while !cluster.mail.isEmpty
    }

    /// Starts these members, and lets many election timeouts pass.
    private func start(_ ids: MemberID...) {
        for id in ids { cluster.restart(id) }
        for _ in 0..<200 {
            cluster.now = cluster.now + .milliseconds(10)
            for node in cluster.nodes { cluster.step(node.id, .tick) }
            settle()
        }
    }

    /// Members 1 and 2 commit entry 2, all stop, and member 2 loses it.
    private func damageACommittedEntry() {
        cluster.crash(three)
        cluster.step(one, .propose([1]))
        settle()
        #expect(cluster.committed.count == 2)
        for id in [one, two] { cluster.crash(id) }
        cluster.loseTail(two, after: LogIndex(1))
    }

    /// These members were writing entry 2 when the power failed.
    private func tearAWrite(on ids: [MemberID]) {
        for id in [one, two, three] { cluster.crash(id) }
        for id in ids { cluster[id].lostTail = LogEnd(term: Term(1), index: LogIndex(2)) }
    }

    @Test func noLeaderIsElectedWithoutTheEntry() {
        damageACommittedEntry()
        start(two, three)
        #expect(cluster.leader == nil && cluster.raft(two).isRecovering)
        start(one)
        #expect(cluster.leader == one && !cluster.raft(two).isRecovering)
        #expect(cluster.raft(two).term(at: LogIndex(2)) == Term(1))
    }

    @Test func aCandidateWithTheEntryNeedsNoThirdMember() {
        damageACommittedEntry()
        start(one, two)
        #expect(cluster.leader == one && !cluster.raft(two).isRecovering)
    }

    @Test func aMajorityWithoutTheEntryProvesThatItWasNotCommitted() {
        tearAWrite(on: [one])
        start(two, three)
        #expect(cluster.leader != nil)
        start(one)
        #expect(cluster.leader != nil && !cluster.raft(one).isRecovering)
    }

    @Test(arguments: [2, 3]) func aWriteTornOnAMajorityIsDroppedWhenAllAreBack(count: Int) {
        tearAWrite(on: Array([one, two, three].suffix(count)))
        start(one, two)
        #expect(cluster.leader == nil)
        start(three)
        #expect(cluster.leader != nil)
        #expect(cluster.nodes.allSatisfy { $0.raft?.isRecovering == false })
    }

    /// The running leader would never write an entry beyond it.
    @Test func aTailOfUnknownLengthEndsWithTheNextTerm() {
        cluster.crash(two)
        cluster[two].lostTail = LogEnd(term: Term(1), index: LogIndex(.max))
        start(two)
        #expect(cluster.leader != nil && !cluster.raft(two).isRecovering)
    }
}
