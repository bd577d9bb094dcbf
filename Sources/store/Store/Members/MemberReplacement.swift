internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// One member in place of another. The plan is part of the replicated state, so that whoever leads goes
/// on with it; each step is read off the membership, so that none is done twice.
///
/// The new one joins as learner. When it has caught up it takes the old one's vote in one joint change:
/// that needs a majority of those that live with the old one and of those that live with the new one,
/// never more than before or after.
extension Store {
    static func replacement(of state: MVCC) -> Replacement? {
        guard let record = state.record(.facts, Fact.replacement.key.span) else { return nil }
        return try? Replacement(decoding: record.span)
    }

    private mutating func keep(_ plan: Replacement?) {
        checkApplyingInvariants()
        precondition(plan.map { $0.newID != $0.oldID } ?? true, "nobody is replaced by themselves")
        mvcc.setRecord(.facts, Fact.replacement.key.span, plan?.encoded)
        replacement = plan
    }

    // MARK: Asked for

    mutating func beginReplacement(_ call: Call, _ body: Bytes) throws(RequestError) {
        var request = try MemberReplaceRequest(request: body)
        precondition(!performing, "requests come between steps")
        if !request.giveUp {
            try check(request)
            if request.newID == 0 { request.newID = generator.next() | 1 }
        }
        precondition(
            request.giveUp || request.newID != 0, "who comes has an id before the log has it")
        precondition(request.giveUp || !request.name.isEmpty, "who comes has a name")
        propose(call, request.encoded.span)
    }

    private func check(_ request: MemberReplaceRequest) throws(RequestError) {
        guard !request.name.isEmpty, !request.peerAddress.isEmpty else {
            throw .invalid("the new member needs a name and a peer address")
        }
        try checkSizes(request.name, request.peerAddress, request.clientAddresses)
    }

    /// Carried out: from now on the plan stands, and the leader goes to work.
    mutating func replaceMember(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        precondition(versions.cluster >= .second, "the log holds only what all know")
        checkApplyingInvariants()
        let request = try MemberReplaceRequest(request: body)
        let membership = MembershipMessage.raft(decoding: mvcc.membership)
        if request.giveUp {
            guard var plan = replacement else {
                throw RequestError(.memberNotFound, "no member replacement is in progress")
            }
            plan.givenUp = true
            keep(plan)
        } else {
            keep(try plan(request, membership))
        }
        precondition(replacement != nil, "the plan stands")
        precondition(
            request.giveUp || replacement?.newID == request.newID,
            "the plan is the one that was asked for")
        guard answer else { return }
        memberList(added: request.newID).encode(into: &effects.bytes)
    }

    private func plan(
        _ request: MemberReplaceRequest, _ membership: Membership
    ) throws(RequestError) -> Replacement {
        try check(request)
        if let plan = replacement {
            throw RequestError(
                .membershipBusy,
                "member '\(plan.oldName)' is being replaced by '\(plan.name)'; wait for the "
                    + "replacement to finish, or cancel it")
        }
        let old = MemberID(rawValue: request.oldID)
        guard let leaving = membership[old].map(MemberMessage.init(member:)) else {
            throw RequestError(.memberNotFound, "member \(hex(old)) not found")
        }
        let new = MemberID(rawValue: request.newID)
        let others = membership.members.filter { $0.id != old }.map(MemberMessage.init(member:))
        let isTaken = others.contains {
            $0.name == request.name || $0.peerAddress == request.peerAddress
        }
        guard !isTaken, new != .none, membership[new] == nil, !identities.wasRemoved(new) else {
            throw RequestError(
                .memberExists,
                "another member already uses the name '\(request.name)', the peer address "
                    + "\(request.peerAddress) or the requested ID")
        }
        precondition(
            old != new && membership[old] != nil, "one who is there makes way for one who is not")
        return Replacement(
            oldID: old.rawValue, oldName: leaving.name, newID: new.rawValue, name: request.name,
            peerAddress: request.peerAddress, clientAddresses: request.clientAddresses)
    }

    mutating func endReplacement(_ body: Bytes) {
        precondition(versions.cluster >= .second, "the log holds only what all know")
        checkApplyingInvariants()
        guard body.count == 8, replacement?.newID == body.little(at: 0) else { return }
        keep(nil)
    }

    // MARK: Step by step

    /// Takes the next step of the plan; false when there is none to take now.
    mutating func advanceReplacement() -> Bool {
        precondition(administration.pending == nil, "one change at a time")
        precondition(raft.role == .leader, "only leaders change members")
        precondition(!raft.membership.isJoint, "one change at a time")
        guard let plan = replacement else { return false }
        let (old, new) = (MemberID(rawValue: plan.oldID), MemberID(rawValue: plan.newID))
        precondition(old != new, "nobody is replaced by themselves")
        // Who has its vote may be removed before the plan is struck out.
        guard !plan.givenUp, !identities.wasRemoved(new) else { return withdraw(new) }
        guard let newcomer = raft.membership[new] else { return admit(plan) }
        guard let leaving = raft.membership[old] else {
            guard newcomer.suffrage == .learner, !MemberMessage(member: newcomer).standing else {
                return conclude(new)
            }
            return whenRipe(new) { $0.raftStep(.change(.promote(new))) }
        }
        if newcomer.suffrage == .voter || leaving.suffrage == .learner {
            return whenRipe(new) { $0.leave(old) }
        }
        return whenRipe(new) { $0.exchange(old, new) }
    }

    private mutating func whenRipe(_ new: MemberID, _ step: (inout Store) -> Void) -> Bool {
        guard raft.membership.isVoter(new) || promotion.isRipe(new, at: now) else { return false }
        precondition(
            raft.role == .leader && !raft.membership.isJoint, "a leader changes one thing at a time"
        )
        precondition(new != .none, "a member has a name")
        precondition(administration.pending == nil, "one change at a time")
        step(&self)
        return true
    }

    private mutating func admit(_ plan: Replacement) -> Bool {
        precondition(plan.newID != 0 && plan.newID != plan.oldID, "who comes is somebody else")
        precondition(raft.role == .leader, "only leaders change members")
        precondition(!plan.givenUp, "who was given up is not let in")
        CoverageMark.replacementAdmitted.mark()
        let isStanding = raft.membership[MemberID(rawValue: plan.oldID)]
            .map { $0.suffrage == .learner && MemberMessage(member: $0).standing }
        let member = MemberMessage(
            id: plan.newID, seat: .learner, name: plan.name, peerAddress: plan.peerAddress,
            clientAddresses: plan.clientAddresses, standing: isStanding ?? false
        ).raft
        precondition(raft.membership[member.id] == nil, "who is let in is new")
        precondition(member.suffrage == .learner, "who comes has no vote yet")
        raftStep(.change(.add(member.id, context: member.context)))
        return true
    }

    private mutating func exchange(_ old: MemberID, _ new: MemberID) {
        precondition(
            raft.membership.isVoter(old) && raft.membership.isLearner(new),
            "one has a vote, and one has none")
        precondition(
            replacement?.newID == new.rawValue && replacement?.oldID == old.rawValue,
            "the plan is about these two")
        precondition(raft.role == .leader, "only leaders change members")
        if old == identity.member { return raftStep(.transfer(to: nil)) }
        CoverageMark.replacementExchanged.mark()
        let members = raft.membership.members
        let voters = raft.membership.voters.filter { $0 != old } + [new]
        precondition(
            voters.count == raft.membership.voters.count, "there are as many votes as before")
        precondition(!voters.contains(old), "who makes way has no vote")
        let learners = members.map(\.id).filter { !voters.contains($0) && $0 != old }
        precondition(!learners.contains(new), "the new voter is no longer a learner")
        raftStep(.change(.set(voters: voters, learners: learners)))
    }

    private mutating func leave(_ old: MemberID) {
        precondition(raft.role == .leader, "only leaders change members")
        precondition(old.rawValue == replacement?.oldID, "the plan is about this member")
        precondition(raft.membership[old] != nil, "who leaves was there")
        if old == identity.member { return raftStep(.transfer(to: nil)) }
        raftStep(.change(.remove(old)))
    }

    /// It was given up: a newcomer without a vote goes again, one that votes stays.
    private mutating func withdraw(_ new: MemberID) -> Bool {
        precondition(raft.role == .leader, "only leaders change members")
        precondition(replacement?.newID == new.rawValue, "the plan is about this member")
        guard raft.membership.isLearner(new) else { return conclude(new) }
        precondition(!raft.membership.isVoter(new), "who votes stays")
        CoverageMark.replacementWithdrawn.mark()
        raftStep(.change(.remove(new)))
        return true
    }

    /// All is done as far as the log is committed: the plan is struck out.
    private mutating func conclude(_ new: MemberID) -> Bool {
        precondition(raft.role == .leader, "only leaders change members")
        precondition(replacement?.newID == new.rawValue, "the plan is about this member")
        var body: [UInt8] = []
        body.append(little: new.rawValue)
        precondition(body.count == 8, "an id has eight bytes")
        proposeInternally(InternalMethod.endReplacement, body)
        return true
    }
}
