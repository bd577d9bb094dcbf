import Raft
import Testing

@testable import Simulation

/// Rare situations have names and words of their own, and are counted where they come about.
@Suite struct MarkTests {
    @Test func eachIsToldFromTheOthers() {
        let marks = Simulation.marks
        #expect(marks.count >= 150)
        #expect(Set(marks.map(\.name)).count == marks.count)
        // Counted by their words.
        #expect(Set(marks.map(\.words)).count == marks.count)
    }
}

/// A trace reads like the transcripts of the Raft tests.
@Suite struct NarrationTests {
    private typealias Member = Membership.Member

    @Test func namesMembersAsTranscriptsDo() {
        func words(_ members: [Member], isJoint: Bool = false) -> String {
            let membership = Membership(members: members, isJoint: isJoint)
            return TraceFormatter.entry(
                Entry(term: Term(2), index: LogIndex(7), body: .membership(membership)))
        }
        let learners = [4, 5].map { Member(id: MemberID($0), suffrage: .learner) }
        let voters = [1, 2].map { Member(id: MemberID($0)) }
        #expect(words(voters + learners) == "7@2 members 1 2 learner 4 5")
        let leaving = Member(id: MemberID(1), suffrage: .none, outgoing: true)
        let staying = Member(id: MemberID(2), outgoing: true)
        let coming = Member(id: MemberID(3))
        #expect(words([leaving, staying, coming], isJoint: true) == "7@2 members 1 2 → 2 3")
    }
}
