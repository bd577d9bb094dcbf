internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Members that are reached elsewhere than the membership says.
///
/// Whoever moved tells everybody; they use the new address at once, so that even an election can do
/// with it, and the leader has it written into the membership.
struct Addresses {
    /// What others announced and the membership does not say yet.
    private(set) var announced: [Moved] = []
    var due = Instant.zero

    struct Moved {
        var id: MemberID
        var what: Announcement
    }

    subscript(id: MemberID) -> Announcement? { announced.first { $0.id == id }?.what }

    mutating func set(_ id: MemberID, _ announcement: Announcement?) {
        announced.removeAll { $0.id == id }
        if let announcement { announced.append(Moved(id: id, what: announcement)) }
        precondition(announcement == nil || announced.last?.id == id, "the newest word counts")
    }
}

extension Store {
    /// The other members, with the addresses to dial.
    package var peers: [Member] {
        members.filter { $0.id != identity.member }.map { member in
            var member = member
            if let moved = addresses[member.id] { member.peerAddress = moved.peerAddress }
            return member
        }
    }

    /// Tells where we are reached, once a second until everybody knows.
    mutating func announce() {
        guard now >= addresses.due else { return }
        addresses.due = now + Limits.announcementInterval
        guard let wanted = ownAnnouncement else { return }
        if raft.role == .leader { return received(wanted, from: identity.member) }
        for member in raft.membership.members where member.id != identity.member {
            send(.announcement(wanted), to: member.id, term: raft.term)
        }
    }

    /// Nil while the membership says what is so.
    private var ownAnnouncement: Announcement? {
        guard settings.peerAddress != nil || settings.clientAddresses != nil,
            let own = raft.membership[identity.member].map(MemberMessage.init(member:))
        else { return nil }
        let wanted = Announcement(
            peerAddress: settings.peerAddress ?? own.peerAddress,
            clientAddresses: settings.clientAddresses ?? own.clientAddresses)
        return isNews(wanted, of: own) ? wanted : nil
    }

    private func isNews(_ announcement: Announcement, of member: MemberMessage) -> Bool {
        announcement.peerAddress != member.peerAddress
            || announcement.clientAddresses != member.clientAddresses
    }

    mutating func received(_ announcement: Announcement, from id: MemberID) {
        guard let member = raft.membership[id].map(MemberMessage.init(member:)),
            !announcement.peerAddress.isEmpty,
            announcement.clientAddresses.count <= Limits.clientAddresses,
            !isTaken(announcement.peerAddress, besides: id)
        else { return }
        let news = isNews(announcement, of: member) ? announcement : nil
        guard addresses[id] != news else { return }
        precondition(id != .none, "every member has an id")
        CoverageMark.memberMoved.mark()
        addresses.set(id, news)
        effects.membershipChanged = true
        precondition(addresses[id] == news, "the newest word counts")
    }

    func isTaken(_ peerAddress: String, besides id: MemberID) -> Bool {
        members.contains { $0.peerAddress == peerAddress && $0.id != id }
    }

    /// What the membership says by now need not be remembered.
    mutating func settleAddresses() {
        for moved in addresses.announced {
            let member = raft.membership[moved.id].map(MemberMessage.init(member:))
            let isNews = member.map { self.isNews(moved.what, of: $0) } ?? false
            if !isNews { addresses.set(moved.id, nil) }
        }
        precondition(
            addresses.announced.count <= raft.membership.members.count, "only members move")
    }

    /// Writes the next announced address into the membership; false when there is none.
    mutating func adoptAddress() -> Bool {
        precondition(raft.role == .leader, "only leaders change the members")
        guard let moved = addresses.announced.first,
            let member = raft.membership[moved.id]
        else { return false }
        var message = MemberMessage(member: member)
        message.peerAddress = moved.what.peerAddress
        message.clientAddresses = moved.what.clientAddresses
        precondition(message.id == moved.id.rawValue, "a member keeps its id")
        raftStep(.change(.update(moved.id, context: message.raft.context)))
        checkLogInvariants()
        return true
    }
}
