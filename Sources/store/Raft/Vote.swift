internal import Base

/// Giving votes: sections 3.4, 3.6.1, 4.2.3 and 9.6.
extension Raft {
    /// A leader in touch is not disturbed by those who miss it (section 4.2.3).
    var isSticky: Bool {
        if role == .leader { return true }
        guard leader != nil, let leaderHeard else { return false }
        return now < leaderHeard + settings.election
    }

    /// A request in our own term or, if it is a pre-vote, about any term.
    mutating func receive(
        _ request: VoteRequest, from candidate: MemberID, into effects: inout [Effect]
    ) {
        precondition(request.preVote || request.term <= term, "a later term is adopted first")
        let isFresh = request.term > term || (request.term == term && !request.preVote)
        let granted =
            isFresh && lacksNothing(request) && (request.preVote || mayVote(candidate))
        if !isUpToDate(request) { CoverageMark.candidateLacksEntries.mark() }
        if isFresh && !request.preVote && !mayVote(candidate) { CoverageMark.voteGivenAway.mark() }
        if granted && !eligibility.isEligible { CoverageMark.recoveringVoter.mark() }
        let isShort = eligibility.isEligible && mayLackLostTail(request.logEnd)
        if granted && isShort { CoverageMark.voteWithLostTail.mark() }
        let answer = VoteResponse(
            term: granted ? request.term : term, granted: granted, preVote: request.preVote,
            recovering: !eligibility.isEligible, lostTail: isShort)
        guard granted && !request.preVote else {
            return effects.append(.send(.voteResponse(answer), to: candidate))
        }
        grant(answer, to: candidate, into: &effects)
    }

    /// Section 3.6.1: whoever leads must hold everything that is committed.
    private func isUpToDate(_ request: VoteRequest) -> Bool {
        (request.lastTerm, request.lastIndex) >= (log.lastTerm, log.lastIndex)
    }

    /// A vote that is no witness (`ElectionEligibility`) leaves it to others to ask what the candidate holds. It
    /// has to: of two voters the doubted one may hold an entry more, and then neither could lead.
    private func lacksNothing(_ request: VoteRequest) -> Bool {
        guard request.countsRecovering || !mayLackLostTail(request.logEnd) else { return false }
        return eligibility.isEligible ? isUpToDate(request) : request.countsRecovering
    }

    private func mayVote(_ candidate: MemberID) -> Bool {
        vote == candidate || (vote == nil && leader == nil)
    }

    /// The answer leaves when the vote is durable.
    private mutating func grant(
        _ answer: VoteResponse, to candidate: MemberID, into effects: inout [Effect]
    ) {
        precondition(role == .follower || role == .preCandidate, "who stands votes for itself")
        precondition(answer.term == term, "a vote is for this term")
        precondition(vote == nil || vote == candidate, "one vote a term")
        if vote == candidate { CoverageMark.voteAskedTwice.mark() }
        vote = candidate
        electionStart = now
        if durability.hardState == hardState {
            effects.append(.send(.voteResponse(answer), to: candidate))
        } else {
            durability.hold(.voteResponse(answer), to: candidate)
        }
    }

    mutating func receive(
        _ response: VoteResponse, from voter: MemberID, into effects: inout [Effect]
    ) {
        precondition(role == .leader || leader != settings.id, "only leaders lead")
        guard membership.isVoter(voter) else { return CoverageMark.voteOfNobody.mark() }
        switch role {
        case .preCandidate where response.preVote:
            guard response.granted ? response.term == term.next : true else {
                return CoverageMark.preVoteOfEarlierTerm.mark()
            }
            ballot.note(response.granted, log: response.voterLog, from: voter)
            countPreVotes(into: &effects)
        case .candidate where !response.preVote:
            precondition(response.term == term, "other terms were sorted out before")
            ballot.note(response.granted, log: response.voterLog, from: voter)
            countVotes(into: &effects)
        case .leader: CoverageMark.voteAfterVictory.mark()
        case .follower, .preCandidate, .candidate: break
        }
    }
}

extension VoteRequest {
    fileprivate var logEnd: LogEnd { LogEnd(term: lastTerm, index: lastIndex) }
}

extension VoteResponse {
    fileprivate var voterLog: VoterLog {
        recovering ? .recovering : lostTail ? .lostTail : .complete
    }
}
