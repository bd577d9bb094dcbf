internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Detects peers that were removed or have lost their data.
///
/// The replicated state records the IDs of removed members and, for each current member, its birth:
/// a random ID generated when its data directory was created. This is an in-memory copy.
struct MemberIdentities {
    private var births: [Birth] = []
    private var removed: [MemberID] = []
    /// The members whose birth this leader has proposed, and the term.
    var proposed: (term: Term, ids: [MemberID]) = (.zero, [])
    /// The last term in which two members claimed to be leader.
    fileprivate var contestedTerm = Term.zero

    private struct Birth {
        var id: MemberID
        var birth: UInt64
    }

    init() {}

    init(_ state: MVCC) {
        for fact in state.facts(Fact.births) where fact.value.count == 8 {
            let id = Fact.id(at: Fact.births.count, in: fact.key.span)
            births.append(Birth(id: id, birth: fact.value.span.little(at: 0)))
        }
        for fact in state.facts(Fact.removals) {
            removed.append(Fact.id(at: Fact.removals.count, in: fact.key.span))
        }
    }

    func birth(of id: MemberID) -> UInt64? { births.first { $0.id == id }?.birth }
    func wasRemoved(_ id: MemberID) -> Bool { removed.contains(id) }
}

extension Store {
    /// Whether a message counts; its sender is dismissed when it must not go on.
    mutating func acceptsMessage(_ sender: MemberID, _ message: PeerMessage) -> Bool {
        precondition(message.to == identity.member.rawValue, "the message is for us")
        precondition(!performing, "members speak between steps")
        precondition(sender != identity.member, "nobody writes to themselves")
        if let dismissal = rejection(of: sender, version: message.version, birth: message.birth) {
            effects.peerRejections.append(dismissal)
            return false
        }
        if raft.membership[sender] != nil {
            versions.record(ClusterVersion(rawValue: max(1, message.version)), of: sender)
        }
        noteBirth(message.birth, of: sender)
        return true
    }

    /// Mutating, as `Store.turnSummary` is, and changes nothing.
    private mutating func rejection(of id: MemberID, version: UInt32, birth: UInt64)
        -> PeerRejection?
    {
        if identities.wasRemoved(id) {
            CoverageMark.removedMemberSpeaks.mark()
            return PeerRejection(
                member: id, code: .memberRemoved,
                message: "this member was removed from the cluster; to rejoin, empty its data "
                    + "directory and start it with --join")
        }
        if let known = identities.birth(of: id), birth != 0, birth != known {
            CoverageMark.rebornMemberSpeaks.mark()
            return PeerRejection(
                member: id, code: .identityLost,
                message:
                    "this member's data directory was lost or replaced, so it may have forgotten "
                    + "votes and cannot rejoin under its old ID. Run 'martlet store member "
                    + "replace \(plainName(of: id)) …', then start it with an empty data "
                    + "directory and --join")
        }
        guard ClusterVersion(rawValue: max(1, version)) >= versions.cluster else {
            CoverageMark.oldProgramSpeaks.mark()
            return PeerRejection(
                member: id, code: .versionTooLow,
                message: "the cluster is at version \(versions.cluster.name), but this member only "
                    + "supports versions up to 0.\(max(1, version)); upgrade it")
        }
        return nil
    }

    /// A second leader of one term is not obeyed, and told of once.
    mutating func isUsurping(_ sender: MemberID, _ message: Message) -> Bool {
        guard raft.isUsurped(by: sender, message) else { return false }
        precondition(raft.leader != sender, "who leads is no usurper")
        if identities.contestedTerm != raft.term {
            identities.contestedTerm = raft.term
            effects.notices.append(
                "member '\(plainName(of: sender))' claims to be the leader of term "
                    + "\(raft.term.rawValue), but '\(plainName(of: raft.leader ?? .none))' is; "
                    + "ignoring its messages. One of them has lost its Raft state or is using the "
                    + "wrong identity; check both")
        }
        precondition(identities.contestedTerm == raft.term, "one word about each term")
        return true
    }

    func plainName(of id: MemberID) -> String {
        members.first { $0.id == id }?.name ?? hex(id)
    }

    /// The leader has each member's birth written down, its own among them, the first time that it
    /// hears of it.
    private mutating func noteBirth(_ birth: UInt64, of id: MemberID) {
        precondition(id != .none, "a member has a name")
        precondition(!performing, "members speak between steps")
        guard raft.role == .leader, birth != 0, versions.cluster >= .second,
            identities.birth(of: id) == nil, raft.membership[id] != nil
        else { return }
        if identities.proposed.term != raft.term { identities.proposed = (raft.term, []) }
        guard !identities.proposed.ids.contains(id) else { return }
        precondition(identities.proposed.term == raft.term, "a leader remembers its own term")
        precondition(!identities.wasRemoved(id), "who was removed is not written down")
        identities.proposed.ids.append(id)
        precondition(identities.proposed.term == raft.term, "births are proposed anew in each term")
        var body: [UInt8] = []
        body.append(little: id.rawValue)
        body.append(little: birth)
        precondition(body.count == 16, "a member and its birth have sixteen bytes")
        proposeInternally(InternalMethod.birth, body)
    }

    mutating func noteOwnBirth() { noteBirth(identity.birth, of: identity.member) }

    /// The first birth that is written down of a member holds.
    mutating func recordBirth(_ body: Bytes) {
        precondition(versions.cluster >= .second, "the log holds only what all know")
        checkApplyingInvariants()
        guard body.count == 16 else { return }
        let id = MemberID(rawValue: body.little(at: 0))
        let isMember = MembershipMessage.raft(decoding: mvcc.membership)[id] != nil
        guard isMember, identities.birth(of: id) == nil else { return }
        mvcc.setRecord(.facts, Fact.birth(id).key.span, body.extracting(8...).array)
        precondition(
            mvcc.record(.facts, Fact.birth(id).key.span)?.count == 8, "a birth has eight bytes")
        identities.reload(mvcc)
        precondition(identities.birth(of: id) != nil, "what is written down is known")
    }

    /// Who has left is remembered, so that it can be told when it comes back.
    mutating func rememberRemoved(from old: Membership, to new: Membership, at index: LogIndex) {
        checkApplyingInvariants()
        precondition(index > .zero, "the log begins at 1")
        guard versions.cluster >= .second else { return }
        for member in old.members where new[member.id] == nil {
            mvcc.setRecord(.facts, Fact.birth(member.id).key.span, nil)
            var value: [UInt8] = []
            value.append(little: index.rawValue)
            mvcc.setRecord(.facts, Fact.removed(member.id).key.span, value)
        }
        forgetOldest()
        identities.reload(mvcc)
    }

    private mutating func forgetOldest() {
        checkApplyingInvariants()
        let all = mvcc.facts(Fact.removals)
        guard all.count > Limits.removedMembers else { return }
        let oldest = all.min { one, other in
            one.value.span.little(UInt64.self, at: 0) < other.value.span.little(UInt64.self, at: 0)
        }
        precondition(oldest != nil, "there are too many")
        if let oldest { mvcc.setRecord(.facts, oldest.key.span, nil) }
    }

    /// An entry of a kind that only newer programs know; the member must not go on beside it.
    mutating func haltsAt(_ append: Wire::AppendRequest) -> Bool {
        for entry in append.entries {
            guard case .unrecognized(let kind) = entry.kind else { continue }
            halt(at: LogIndex(rawValue: entry.index), "entry type \(kind)")
            return true
        }
        return false
    }
}

extension MemberIdentities {
    mutating func reload(_ state: MVCC) {
        let (proposed, contested) = (proposed, contestedTerm)
        self = MemberIdentities(state)
        self.proposed = proposed
        self.contestedTerm = contested
    }
}
