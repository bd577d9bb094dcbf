internal import Base
internal import MVCC
package import Raft
internal import WAL
internal import Wire

/// Changes of members and of leadership: one at a time, answered when they are in force.
struct Administration {
    enum Task {
        /// Answered when this entry, or the one that ends its joint membership, is applied.
        case change(LogIndex, added: MemberID?)
        case move(to: MemberID?, term: Term)
        /// Leadership goes on before its holder is removed by the next leader.
        case moveAway
    }

    var pending: (call: Call, task: Task, until: Instant)?
    var refusal: ChangeRefusal?

    var deadline: Instant { pending?.until ?? .never }
    static let timeout = Instant.Span.seconds(10)
}

extension Store {
    mutating func listMembers(_ call: Call, _ body: Bytes) throws(RequestError) {
        _ = try MemberListRequest(request: body)
        answerMembers(call)
        effects.checkInvariants()
    }

    func memberList(added: UInt64 = 0) -> MemberListResponse {
        MemberListResponse(
            header: header, members: members.map(memberInfo),
            leaderID: raft.leader?.rawValue ?? 0, replacement: replacement, addedID: added)
    }

    /// Of members as the applied log has them.
    func memberList(of applied: [Member]) -> MemberListResponse {
        MemberListResponse(
            header: header, members: applied.map(memberInfo),
            leaderID: raft.leader?.rawValue ?? 0, replacement: replacement,
            appliedIndex: appliedIndex.rawValue)
    }

    private mutating func answerMembers(_ call: Call, added: MemberID? = nil) {
        answer(call, memberList(added: added?.rawValue ?? 0))
    }

    private func memberInfo(_ member: Member) -> MemberInfo {
        let isSelf = member.id == identity.member
        let progress = raft.progress.first { $0.id == member.id }
        precondition(progress == nil || raft.role == .leader, "only leaders track others")
        return MemberInfo(
            id: member.id.rawValue, name: member.name, peerAddress: member.peerAddress,
            clientAddresses: member.clientAddresses, learner: member.isLearner,
            reachable: isSelf || (progress?.reachable ?? false),
            matchIndex: isSelf
                ? raft.durableIndex.rawValue : progress?.match.rawValue ?? 0,
            standing: member.isStanding)
    }

    mutating func addMember(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkLeaderInvariants()
        let request = try MemberAddRequest(request: body)
        guard !request.name.isEmpty, !request.peerAddress.isEmpty else {
            throw .invalid("a member needs a name and a peer address")
        }
        try checkSizes(request.name, request.peerAddress, request.clientAddresses)
        try requireLeadership()
        try checkVersion(of: request)
        if let known = try admitted(request) { return answerMembers(call, added: known) }
        let id = MemberID(rawValue: request.id == 0 ? generator.next() | 1 : request.id)
        precondition(id != .none, "every member has an id")
        precondition(raft.role == .leader, "only leaders change the members")
        guard !identities.wasRemoved(id) else {
            throw RequestError(
                .memberExists,
                "member ID \(hex(id)) belongs to a removed member; use a different ID")
        }
        if request.standing { try require(.second, for: "a permanent learner") }
        let message = MemberMessage(
            id: id.rawValue, seat: .learner, name: request.name, peerAddress: request.peerAddress,
            clientAddresses: request.clientAddresses, standing: request.standing)
        try change(call, .add(id, context: message.raft.context), added: id)
        precondition(administration.pending != nil, "who asked for a change waits for it")
    }

    /// The member that this one is, if it was admitted before and nobody has heard of it since.
    private func admitted(_ request: MemberAddRequest) throws(RequestError) -> MemberID? {
        // It comes in place of another, and may be here before the leader has let it in.
        if request.id == 0, let plan = replacement, plan.name == request.name,
            plan.peerAddress == request.peerAddress, !plan.givenUp
        {
            return try admitted(by: plan)
        }
        let other = members.first {
            $0.id.rawValue != request.id
                && ($0.name == request.name || $0.peerAddress == request.peerAddress)
        }
        guard let other else { return nil }
        precondition(other.id.rawValue != request.id, "who asks is not taken for another")
        precondition(members.contains { $0.id == other.id }, "who was admitted is a member")
        CoverageMark.memberAddedTwice.mark()
        if request.id == 0, other.name == request.name, other.peerAddress == request.peerAddress,
            versions.cluster >= .second, identities.birth(of: other.id) == nil
        {
            return other.id
        }
        throw RequestError(
            .memberExists,
            "member '\(other.name)' already exists at \(other.peerAddress) and cannot rejoin "
                + "under the same identity. If its data is lost, run 'martlet store member "
                + "replace \(other.name) …' or remove it first")
    }

    private func admitted(by plan: Replacement) throws(RequestError) -> MemberID {
        precondition(!plan.givenUp, "a plan that was given up lets nobody in")
        let id = MemberID(rawValue: plan.newID)
        guard raft.membership[id] != nil, identities.birth(of: id) == nil else {
            throw RequestError(
                .membershipBusy,
                "replacement member '\(plan.name)' has not been added yet, or has already been "
                    + "started once")
        }
        precondition(id != .none, "every member has an id")
        return id
    }

    /// A program that is older than what the log may hold would not keep up with the others.
    private func checkVersion(of request: MemberAddRequest) throws(RequestError) {
        guard request.version != 0, request.version < versions.cluster.rawValue else { return }
        throw RequestError(
            .versionTooLow,
            "the cluster is at version \(versions.cluster.name), but the joining member only "
                + "supports versions up to 0.\(request.version); upgrade it")
    }

    func checkSizes(
        _ name: String, _ address: String, _ clients: [String]
    ) throws(RequestError) {
        guard name.utf8.count <= Limits.memberName else {
            throw .invalid("member name is too long: the limit is \(Limits.memberName) bytes")
        }
        guard ([address] + clients).allSatisfy({ $0.utf8.count <= Limits.address }) else {
            throw .invalid("address is too long: the limit is \(Limits.address) bytes")
        }
        guard clients.count <= Limits.clientAddresses else {
            throw .invalid(
                "too many client addresses: the limit is \(Limits.clientAddresses) per member")
        }
    }

    mutating func updateMember(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkLeaderInvariants()
        let request = try MemberUpdateRequest(request: body)
        try checkSizes(request.name, request.peerAddress, request.clientAddresses)
        try requireLeadership()
        let id = MemberID(rawValue: request.id)
        guard let member = raft.membership[id] else {
            throw RequestError(.memberNotFound, "member \(hex(id)) not found")
        }
        var message = MemberMessage(member: member)
        precondition(message.id == request.id, "a member keeps its id")
        if !request.name.isEmpty { message.name = request.name }
        if !request.peerAddress.isEmpty { message.peerAddress = request.peerAddress }
        if !request.clientAddresses.isEmpty { message.clientAddresses = request.clientAddresses }
        let other = members.first {
            $0.id != id && ($0.name == message.name || $0.peerAddress == message.peerAddress)
        }
        if let other {
            throw RequestError(
                .memberExists,
                "member '\(other.name)' (\(other.peerAddress)) already uses that name or peer "
                    + "address")
        }
        guard message.raft.context != member.context else { return answerMembers(call) }
        precondition(raft.role == .leader, "only leaders change the members")
        try change(call, .update(id, context: message.raft.context))
        precondition(administration.pending != nil, "who asked for a change waits for it")
    }

    mutating func removeMember(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkLeaderInvariants()
        let request = try MemberRemoveRequest(request: body)
        let id = MemberID(rawValue: request.id)
        if let plan = replacement, plan.newID == request.id, raft.membership.isLearner(id) {
            throw RequestError(
                .membershipBusy,
                "member '\(plan.name)' is replacing '\(plan.oldName)'; cancel the replacement "
                    + "first")
        }
        if id == identity.member, raft.role == .leader { return try moveAway(call) }
        try change(call, .remove(id))
        precondition(administration.pending != nil, "who asked for a change waits for it")
    }

    /// The leader does not remove itself: the next one does, without a gap in service.
    private mutating func moveAway(_ call: Call) throws(RequestError) {
        precondition(raft.role == .leader, "only leaders hand over")
        guard raft.membership.voters != [identity.member] else {
            throw RequestError(
                .quorumAtRisk,
                "cannot remove the only voting member; add another member and wait for it to "
                    + "catch up")
        }
        guard administration.pending == nil else {
            throw RequestError(.membershipBusy, "another membership change is in progress")
        }
        administration.pending = (call, .moveAway, now + Administration.timeout)
        CoverageMark.leaderRemovesItself.mark()
        raftStep(.transfer(to: nil))
        checkLeaderInvariants()
    }

    mutating func promoteMember(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkLeaderInvariants()
        let request = try MemberPromoteRequest(request: body)
        let id = MemberID(rawValue: request.id)
        try requireLeadership()
        precondition(raft.role == .leader, "only leaders change the members")
        // It may have been promoted by itself meanwhile.
        if raft.membership[id]?.suffrage == .voter, !raft.membership.isJoint {
            return answerMembers(call)
        }
        try change(call, .promote(id))
        precondition(administration.pending != nil, "who asked for a change waits for it")
    }

    private func requireLeadership() throws(RequestError) {
        guard raft.role != .leader else { return }
        guard let leader = members.first(where: { $0.id == raft.leader }) else {
            throw RequestError(.noLeader, "no leader; retry shortly")
        }
        precondition(leader.id != identity.member, "who does not lead follows another")
        throw RequestError(
            .notLeader, "not the leader; send the request to member '\(leader.name)'")
    }

    private mutating func change(
        _ call: Call, _ change: MembershipChange, added: MemberID? = nil
    ) throws(RequestError) {
        try requireLeadership()
        guard administration.pending == nil else {
            throw RequestError(.membershipBusy, "another membership change is in progress")
        }
        administration.refusal = nil
        precondition(administration.pending == nil, "one change at a time")
        let index = raft.lastIndex.next
        raftStep(.change(change))
        if let refusal = administration.refusal {
            CoverageMark.changeRefused.mark()
            throw refusal == .quorumAtRisk ? atRisk(change) : RequestError(refusal)
        }
        precondition(raft.lastIndex >= index, "a change that was taken is in the log")
        precondition(administration.refusal == nil, "a change that was refused is not waited for")
        administration.pending = (
            call, .change(index, added: added), now + Administration.timeout
        )
        checkLogInvariants()
        checkLeaderInvariants()
    }

    /// Says with numbers why a change could leave the cluster without a majority.
    private func atRisk(_ change: MembershipChange) -> RequestError {
        var voters = raft.membership.voters
        precondition(!voters.isEmpty, "somebody votes")
        switch change {
        case .remove(let id), .demote(let id): voters.removeAll { $0 == id }
        case .promote(let id): voters.append(id)
        case .set(let wanted, _): voters = wanted
        case .add, .update: break
        }
        let away = voters.filter { id in
            id != identity.member && raft.progress.first { $0.id == id }?.reachable != true
        }
        precondition(away.count <= voters.count, "only voters are missed")
        let names = away.map { "'\(plainName(of: $0))'" }.joined(separator: ", ")
        return RequestError(
            .quorumAtRisk,
            "after this change only \(voters.count - away.count) of \(voters.count) voting "
                + "members would be reachable, but quorum is \(voters.count / 2 + 1)"
                + (away.isEmpty ? "" : "; unreachable: \(names)"))
    }

    mutating func changeRefused(_ refusal: ChangeRefusal) { administration.refusal = refusal }

    /// A membership came into force here by being applied. Who joins and reads the log from its
    /// beginning is not in it for a while, and was not removed.
    mutating func administrationApplied(
        _ membership: Membership, after before: Membership, at index: LogIndex
    ) {
        if !membership.isJoint, membership[identity.member] == nil, before[identity.member] != nil {
            effects.removed = true
            CoverageMark.removedFromCluster.mark()
        }
        guard case (let call, .change(let wanted, let added), _)? = administration.pending,
            !membership.isJoint, index >= wanted
        else { return }
        administration.pending = nil
        answerMembers(call, added: added)
        effects.checkInvariants()
        checkStateInvariants()
    }

    mutating func moveLeader(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkLeaderInvariants()
        let request = try MoveLeaderRequest(request: body)
        try requireLeadership()
        guard administration.pending == nil else {
            throw RequestError(
                .membershipBusy, "another membership change or leadership transfer is in progress")
        }
        let target = request.targetID == 0 ? nil : MemberID(rawValue: request.targetID)
        precondition(raft.role == .leader, "only leaders hand over")
        if let target {
            guard let member = members.first(where: { $0.id == target }) else {
                throw RequestError(.memberNotFound, "member \(hex(target)) not found")
            }
            guard !member.isLearner else {
                throw .invalid("member '\(member.name)' is a learner; promote it first")
            }
        }
        administration.pending = (
            call, .move(to: target, term: raft.term), now + Administration.timeout
        )
        if target == identity.member { return administrationSaw(leader: target) }
        raftStep(.transfer(to: target))
        checkLeaderInvariants()
    }

    mutating func transferRefused(_ refusal: TransferRefusal) {
        switch administration.pending {
        case (let call, .move, _)?, (let call, .moveAway, _)?:
            administration.pending = nil
            refuse(call.connection, call.stream, call.method, RequestError(refusal))
        case (_, .change, _)?, nil: break
        }
        effects.checkInvariants()
    }

    /// Leadership was seen to change.
    mutating func administrationSaw(leader: MemberID?) {
        if case (let call, .moveAway, _)? = administration.pending, let leader,
            leader != identity.member
        {
            administration.pending = nil
            let words =
                "leadership was transferred; send the request to member "
                + "'\(plainName(of: leader))'"
            return refuse(call.connection, call.stream, call.method, .notLeader, words)
        }
        guard case (let call, .move(let target, let term), _)? = administration.pending,
            let leader
        else { return }
        guard leader == target || (target == nil && raft.term > term) else { return }
        precondition(term <= raft.term, "terms never fall")
        administration.pending = nil
        answer(call, MoveLeaderResponse(header: header, leaderID: leader.rawValue))
        effects.checkInvariants()
    }

    mutating func expireAdministration() {
        guard let pending = administration.pending, pending.until <= now else { return }
        CoverageMark.changeUnconfirmed.mark()
        administration.pending = nil
        refuse(
            pending.call.connection, pending.call.stream, pending.call.method, .deadlineExceeded,
            "the change timed out and may still be applied; check with 'martlet store member "
                + "list'")
        precondition(administration.deadline == .never, "a change ends once")
        effects.checkInvariants()
    }
}

extension RequestError {
    init(_ refusal: TransferRefusal) {
        switch refusal {
        case .notLeader: self.init(.noLeader, "leader changed; retry the request")
        case .alreadyLeader: self.init(.invalidArgument, "the member is already the leader")
        case .noCandidate:
            self.init(
                .quorumAtRisk, "cannot transfer leadership: no other voting member is reachable")
        case .timedOut:
            self.init(
                .deadlineExceeded, "leadership transfer timed out; the leader is unchanged")
        }
    }

    init(_ refusal: ChangeRefusal) {
        switch refusal {
        case .notLeader: self.init(.noLeader, "leader changed; retry the request")
        case .busy: self.init(.membershipBusy, "another membership change is in progress")
        case .unknownMember: self.init(.memberNotFound, "member not found")
        case .alreadyMember: self.init(.memberExists, "member already exists")
        case .quorumAtRisk:
            self.init(.quorumAtRisk, "the change could cause the cluster to lose quorum")
        case .tooManyMembers:
            self.init(.invalidArgument, "too many members: the cluster is at its limit")
        case .notCaughtUp:
            self.init(
                .quorumAtRisk, "the learner has not caught up with the leader yet; retry shortly")
        }
    }
}

/// As ids are shown to people: sixteen hexadecimal digits.
package func hex(_ id: MemberID) -> String {
    let digits = String(id.rawValue, radix: 16)
    precondition(digits.count <= 16, "an id has at most sixteen digits")
    return String(repeating: "0", count: 16 - digits.count) + digits
}
