/// Majorities: of the voters, and while the membership is joint, of both sets (section 4.3).
extension Membership {
    enum Outcome: Equatable {
        case won
        case lost
        case open
    }

    /// How a vote stands, when `vote` tells what each member said so far, and `log` what its
    /// vote proves.
    func outcome(
        _ vote: (MemberID) -> Bool?, log: (MemberID) -> VoterLog = { _ in .complete }
    ) -> Outcome {
        let coming = outcome(vote, log) { $0.suffrage == .voter }
        guard isJoint else { return coming }
        let outgoing = outcome(vote, log) { $0.outgoing }
        if coming == .lost || outgoing == .lost { return .lost }
        return coming == .won && outgoing == .won ? .won : .open
    }

    package func hasMajority(_ agrees: (MemberID) -> Bool) -> Bool {
        outcome { agrees($0) } == .won
    }

    private func outcome(
        _ vote: (MemberID) -> Bool?, _ log: (MemberID) -> VoterLog,
        among isVoter: (Member) -> Bool
    ) -> Outcome {
        var voters = 0
        var yes = 0
        var knowing = 0
        var lostTails = 0
        var no = 0
        for member in members where isVoter(member) {
            voters += 1
            guard let said = vote(member.id) else { continue }
            if said { yes += 1 } else { no += 1 }
            if said && log(member.id) == .complete { knowing += 1 }
            if said && log(member.id) == .lostTail { lostTails += 1 }
        }
        precondition(yes + no <= voters, "each voter has one vote")
        precondition(knowing + lostTails <= yes, "only granted votes prove anything")
        let majority = voters / 2 + 1
        // No voter has more than the candidate, so there is nobody to wait for.
        if yes == voters { knowing += lostTails }
        // Every majority that ever agreed on an entry has one of the knowing in it.
        if yes >= majority && knowing > voters - majority { return .won }
        return no > voters - majority ? .lost : .open
    }
}
