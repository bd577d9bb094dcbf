internal import Base
internal import MVCC
internal import Raft
internal import Wire

/// Who follows the members here: MEMBER_WATCH.
///
/// Each is told the whole list, and only what it was told last is remembered; so nothing depends on what
/// came before, and nothing is lost with a connection. While no leader is known there is nothing to tell:
/// what changes now changes elsewhere. Who waits for too long is sent there.
struct MemberWatches {
    struct Update: Equatable {
        /// The membership as of the applied index.
        var members: [Member]
        var leader: MemberID
        var term: Term
    }

    struct Watch {
        var call: CallKey
        var method: UInt32
        var began: Instant
        var lastSent: Update?
    }

    var open: [Watch] = []
    /// There may be something to tell.
    var isAwake = false

    mutating func remove(_ call: CallKey) { open.removeAll { $0.call == call } }
}

extension Store {
    mutating func watchMembers(_ call: Call, _ body: Bytes) throws(RequestError) {
        _ = try MemberWatchRequest(request: body)
        guard memberWatches.open.count < Limits.memberWatches else {
            throw RequestError(
                .overloaded,
                "too many membership watches on this member: the limit is "
                    + "\(memberWatches.open.count)")
        }
        guard connections.add(call.stream, to: call.connection, .members) else { return }
        memberWatches.open.append(
            MemberWatches.Watch(
                call: CallKey(session: call.connection, stream: call.stream), method: call.method,
                began: now))
        memberWatches.isAwake = true
        precondition(
            memberWatches.open.count <= Limits.memberWatches, "those who follow have their bound")
        precondition(
            connections.stream(call.connection, call.stream) != nil,
            "who follows has an open stream")
    }

    /// At the end of every turn.
    mutating func tellOfMembers() {
        precondition(!performing, "members are told of between steps")
        guard !memberWatches.open.isEmpty else { return }
        if effects.membershipChanged || effects.leaderChanged { memberWatches.isAwake = true }
        guard memberWatches.isAwake, repair.isSound, let leader = raft.leader else { return }
        memberWatches.isAwake = false
        let members = MembershipMessage.raft(decoding: mvcc.membership).members.map(Member.init)
        let news = MemberWatches.Update(members: members, leader: leader, term: raft.term)
        precondition(!members.isEmpty, "somebody belongs to a cluster")
        for watch in memberWatches.open where watch.lastSent != news { tell(watch.call, news) }
    }

    private mutating func tell(_ call: CallKey, _ news: MemberWatches.Update) {
        guard let place = memberWatches.open.firstIndex(where: { $0.call == call }) else { return }
        let start = effects.bytes.count
        memberList(of: news.members).encode(into: &effects.bytes)
        let size = effects.bytes.count - start
        precondition(size > 0, "a list says at least whose it is")
        guard size <= connections.allowance(call.session, call.stream) else {
            effects.bytes.removeLast(size)
            guard connections.isWindowOpen(call.session, call.stream) else { return }
            return endMemberWatch(
                call,
                .invalid(
                    "the member list exceeds the stream's flow-control window; use a larger "
                        + "window"))
        }
        connections.spend(size, call.session, call.stream)
        memberWatches.open[place].lastSent = news
        precondition(effects.bytes.count == start + size, "the list lies where its frame says")
        emit(.stream, call.session, call.stream, memberWatches.open[place].method, from: start)
    }

    mutating func endMemberWatch(_ call: CallKey, _ refusal: RequestError) {
        guard let watch = memberWatches.open.first(where: { $0.call == call }) else { return }
        precondition(watch.began <= now, "it began before it ends")
        memberWatches.remove(call)
        connections.remove(call.stream, from: call.session)
        refuse(call.session, call.stream, watch.method, refusal)
        precondition(
            connections.stream(call.session, call.stream) == nil,
            "who was sent away follows no more")
        precondition(
            !memberWatches.open.contains { $0.call == call }, "who was sent away follows no more")
    }

    /// When the first that follows the members has waited for a leader for too long.
    @inline(__always)
    var memberWatchDeadline: Instant {
        guard raft.leader == nil, let first = memberWatches.open.first else { return .never }
        return max(first.began, ledSince) + Limits.leaderlessWatch
    }

    mutating func expireMemberWatches() {
        precondition(!performing, "time passes between steps")
        guard raft.leader == nil else { return }
        precondition(raft.role != .leader, "a leader knows one")
        for watch in memberWatches.open
        where max(watch.began, ledSince) + Limits.leaderlessWatch <= now {
            endMemberWatch(
                watch.call,
                RequestError(
                    .noLeader, "\(name(of: identity.member)) has no leader; try another member")
            )
        }
    }
}
