internal import Base
internal import EventLoop
internal import RPC
internal import Wire

/// Moves a client from a member that has no leader to one that has.
///
/// A member that is cut off from its peers still accepts connections. It keeps a write until the
/// deadline, when the outcome is unknown, and its watches stay silent. Its status is therefore
/// requested on each new connection, after a call has timed out, and while streams are idle.
///
/// Invariants:
/// - A client with one endpoint makes no check.
/// - Reads of keys and watches are sent behind the check without waiting for it. Writes wait.
/// - The client leaves only for a member of the same cluster that has a leader. During an election
///   or without a quorum it stays.
/// - A connection is not closed while it carries a write that cannot be repeated, or a backup.
final class LeaderCheck {
    /// What is known about the member behind one connection.
    private final class Member {
        let channel: Channel
        var isChecking = false
        /// When the member was last found usable; nil if the next call needs a check.
        var usableAt: Instant?
        /// The calls that wait for the check, in the order in which they were made.
        var held: [RetriedCall] = []

        init(_ channel: Channel) { self.channel = channel }
    }

    private unowned let client: Client
    private var members: [Address: Member] = [:]
    /// For each connection, the number of calls that would fail if it were closed.
    private var pinned: [ObjectIdentifier: Int] = [:]
    private var idleTimer: Timer?
    private var deadlineTimer: Timer?
    private var nextDeadline = Instant.never
    /// A fallback may refuse this client's calls, so it is not returned to in a tight loop.
    private var nextFallback = Instant.zero
    private var isClosed = false

    init(_ client: Client) { self.client = client }

    func close() {
        isClosed = true
        idleTimer?.close()
        deadlineTimer?.close()
        for operation in members.values.flatMap(\.held) { operation.cancel() }
        members = [:]
    }

    // MARK: Calls

    /// Returns false if the call has to wait; it is attempted again when the check has ended.
    func admit(_ operation: RetriedCall, to address: Address) -> Bool {
        guard client.endpoints.count > 1, !isClosed else { return true }
        let member = member(behind: client.channel(to: address))
        if member.usableAt == nil { check(member) }
        guard member.isChecking, operation.waitsForLeaderCheck || !member.held.isEmpty else {
            return true
        }
        member.held.append(operation)
        expireHeldCalls(at: operation.deadline)
        return false
    }

    func sent(_ operation: RetriedCall, on channel: Channel) {
        if operation.pinsConnection { pinned[ObjectIdentifier(channel), default: 0] += 1 }
    }

    func ended(_ operation: RetriedCall, on channel: Channel) {
        guard operation.pinsConnection, let count = pinned[ObjectIdentifier(channel)] else {
            return
        }
        pinned[ObjectIdentifier(channel)] = count > 1 ? count - 1 : nil
    }

    /// A write or a keep-alive succeeds only with a leader, which saves the next idle check.
    func succeeded(_ operation: RetriedCall, at address: Address) {
        guard operation.kind != .read, let member = members[address], member.usableAt != nil else {
            return
        }
        member.usableAt = client.loop.now
    }

    func failed(_ operation: RetriedCall, at address: Address, _ failure: AttemptFailure) {
        guard operation.only == nil, failure.suggestsNoLeader, let member = members[address],
            isConnected(member)
        else { return }
        check(member)
    }

    private func member(behind channel: Channel) -> Member {
        if let known = members[channel.address], known.channel === channel { return known }
        let member = Member(channel)
        // Calls that wait for an earlier connection keep their place.
        if let earlier = members[channel.address] { swap(&member.held, &earlier.held) }
        members[channel.address] = member
        if idleTimer == nil {
            idleTimer = Timer(on: client.loop) { [weak self] _ in self?.checkIdleMembers() }
            idleTimer?.start(every: Limits.idleLeaderCheck)
            idleTimer?.unreference()
        }
        return member
    }

    private func isConnected(_ member: Member) -> Bool {
        member.channel.isUp && client.channels[member.channel.address] === member.channel
    }

    // MARK: Timers

    private func checkIdleMembers() {
        members = members.filter { $0.value.isChecking || isConnected($0.value) }
        for member in members.values where member.channel.openCalls > 0 {
            if let last = member.usableAt, client.loop.now < last + Limits.recentLeader { continue }
            check(member)
        }
    }

    private func expireHeldCalls(at deadline: Instant) {
        guard deadline < nextDeadline, !isClosed else { return }
        nextDeadline = deadline
        deadlineTimer =
            deadlineTimer ?? Timer(on: client.loop) { [weak self] _ in self?.expireHeldCalls() }
        deadlineTimer?.start(at: deadline)
        deadlineTimer?.unreference()
    }

    private func expireHeldCalls() {
        nextDeadline = .never
        let held = members.values.flatMap(\.held).filter { !$0.isOver }
        for operation in held {
            // An attempt after the deadline ends the call without sending it.
            if operation.deadline <= client.loop.now {
                client.attempt(operation)
            } else {
                expireHeldCalls(at: operation.deadline)
            }
        }
    }

    // MARK: Checking

    private func check(_ member: Member) {
        guard !member.isChecking, client.endpoints.count > 1 else { return }
        member.isChecking = true
        requestStatus(on: member.channel, within: Limits.attempt) { [self] status, failure in
            if let failure { return checkFailed(member, failure) }
            guard let status, status.leaderID == 0 else { return stay(with: member) }
            findLeader(besides: member, cluster: status.header?.clusterID ?? 0)
        }
    }

    private func checkFailed(_ member: Member, _ failure: CallFailure) {
        switch failure.cause {
        case .deadline where !member.held.isEmpty:
            for operation in member.held { operation.lastFailure = failure.message }
            findLeader(besides: member, cluster: 0)
        case .deadline: stay(with: member)
        // A client that may not read the status uses the member unchecked.
        case .answered where member.channel.isUp: stay(with: member)
        case .answered, .disconnected, .notSent:
            let isLoginRefused =
                failure.cause == .answered
                && [.unauthenticated, .notPermitted, .invalidArgument].contains(failure.code)
            let reason =
                isLoginRefused
                ? AttemptFailure(failure) : .notSent(failure.message, failure.obstacle)
            for operation in finish(member, isUsable: false) where !operation.isOver {
                client.failed(operation, member.channel.address, reason)
            }
        }
    }

    /// Asks all other endpoints at once, and leaves for the first that has a leader.
    private func findLeader(besides member: Member, cluster: UInt64) {
        let others = client.addresses.filter {
            $0 != member.channel.address
                && (client.loop.now >= nextFallback || !client.endpoints.isFallback($0))
        }
        var remaining = others.count
        guard remaining > 0 else { return stay(with: member) }
        // Half of the calls' time is kept for this member, in case the others are silent.
        let rest = member.held.map { $0.deadline.since(client.loop.now) }.min()
        let half = rest.map { Instant.Span(nanoseconds: $0.nanoseconds / 2) }
        let timeout = min(half ?? Limits.leaderSearch, Limits.leaderSearch)
        for address in others {
            let channel = client.channel(to: address)
            requestStatus(on: channel, within: timeout) { [self] status, _ in
                guard remaining > 0 else { return }
                if let status, status.leaderID != 0,
                    cluster == 0 || status.header?.clusterID == cluster
                {
                    remaining = 0
                    return leave(member, for: address)
                }
                remaining -= 1
                if remaining == 0 { stay(with: member) }
            }
        }
    }

    /// This bypasses `RetriedCall`, where any response would put a failed endpoint back into use.
    private func requestStatus(
        on channel: Channel, within timeout: Instant.Span,
        then: @escaping (StatusResponse?, CallFailure?) -> Void
    ) {
        channel.call(
            .status, timeout: timeout, encode: { StatusRequest().encode(into: &$0) },
            then: { [self, client] failure, body in
                guard !isClosed else { return }
                if client.channels[channel.address] !== channel { client.closeWhenEmpty(channel) }
                then(failure == nil ? try? StatusResponse(decoding: body) : nil, failure)
            })
    }

    // MARK: Outcomes

    /// A member whose handshake is still under way has not been checked.
    private func stay(with member: Member) {
        let held = finish(member, isUsable: !member.channel.isGreeting)
        for operation in held { client.attempt(operation) }
    }

    /// Closing the connection makes its reads, streams and lock waits continue elsewhere.
    /// Cancelling them instead would give up their places in the locks' queues.
    private func leave(_ member: Member, for other: Address) {
        let (channel, now) = (member.channel, client.loop.now)
        let reason = "\(channel.address) has no leader"
        if client.endpoints.isFallback(other) { nextFallback = now + Limits.longestPause }
        client.endpoints.served(other)
        client.endpoints.failed(channel.address, reason, at: now)
        let held = finish(member, isUsable: false)
        if channel.isGreeting {
            channel.fail(queued: reason)
        } else if pinned[ObjectIdentifier(channel)] == nil {
            client.down(channel, reason)
            channel.close()
        }
        for operation in held { client.attempt(operation) }
    }

    /// Ends the check, and returns the calls that waited for it.
    private func finish(_ member: Member, isUsable: Bool) -> [RetriedCall] {
        member.isChecking = false
        member.usableAt = isUsable ? client.loop.now : nil
        defer { member.held = [] }
        return member.held
    }
}

extension RetriedCall {
    /// A member without a leader would keep this call, or answer it from its own outdated state.
    fileprivate var waitsForLeaderCheck: Bool {
        kind != .read || [.status, .memberList, .clusterVersion, .alarms, .backup].contains(method)
    }

    fileprivate var pinsConnection: Bool { kind == .write || method == .backup }
}

extension AttemptFailure {
    fileprivate var suggestsNoLeader: Bool {
        switch self {
        case .expired: true
        case .refused(let error): error.code == .noLeader || error.code == .deadlineExceeded
        case .notSent, .notProcessed, .lost, .badAnswer: false
        }
    }
}
