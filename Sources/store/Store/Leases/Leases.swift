internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Keep-alive requests that this member has accepted and not yet answered.
///
/// Requests are batched, so that only a few renewal commands are in flight however many clients
/// ask. A command lists each lease once per user, because permissions are checked again when it is
/// applied. It is proposed when its most urgent request is due, or along with other writes.
struct KeepAlives {
    struct Waiter {
        var session: ClientConnectionID
        var stream: UInt32
        var deadline: Instant
        /// Until this time the request may wait to be batched with others.
        var leaves: Instant
        var lease: Int64
        /// An index into `speakers`.
        var requester: Int32 = 0
        /// The position of its lease in the command.
        var position = Position(group: 0, index: 0)
    }

    struct Position: Hashable {
        var group: Int32
        var index: Int32
    }

    /// The user that a request was authorized for, and the auth revision at that time.
    struct Requester: Hashable {
        var user: String
        var revision: Int64

        /// Used while authentication is disabled.
        static let anonymous = Requester(user: "", revision: 0)
    }

    /// The leases that one user wants to renew.
    struct Group: Equatable {
        var requester: Requester
        var leases: [Int64]
    }

    struct RenewalBatch {
        var groups: [Group] = []
        var waiters: [Waiter] = []
    }

    /// Came in since the last command left.
    private(set) var collecting: [Waiter] = []
    /// Their users. Waiters are copied often, so they hold only an index into this array.
    private var requesters: [Requester] = []
    /// By the number of the command that carries their leases.
    private var inFlight: [UInt64: [Waiter]] = [:]
    /// Those numbers, oldest first.
    private(set) var numbers: [UInt64] = []
    private(set) var count = 0
    private(set) var deadline = Instant.never
    /// When the first of those that collect leaves.
    private(set) var due = Instant.never

    mutating func append(_ asker: Waiter, of speaker: Requester) {
        precondition(asker.stream != 0, "somebody waits for the answer")
        precondition(asker.leaves <= asker.deadline, "nobody waits for others until it is too late")
        collect(asker, of: speaker)
        count += 1
        deadline = min(deadline, asker.deadline)
        checkInvariants()
    }

    private mutating func collect(_ asker: consuming Waiter, of speaker: Requester) {
        if requesters.isEmpty || requesters[requesters.count - 1] != speaker {
            requesters.append(speaker)
        }
        asker.requester = Int32(requesters.count - 1)
        due = min(due, asker.leaves)
        collecting.append(asker)
        precondition(requesters.count <= collecting.count, "nobody speaks who has not asked")
    }

    /// Only these are left of those that collect.
    private mutating func keep(_ askers: ArraySlice<Waiter>) {
        precondition(askers.count <= count, "who is left was counted")
        let before = requesters
        requesters.removeAll()
        collecting.removeAll(keepingCapacity: true)
        due = .never
        for asker in askers { collect(asker, of: before[Int(asker.requester)]) }
        precondition(requesters.isEmpty == collecting.isEmpty, "somebody speaks for all who wait")
        precondition(collecting.count == askers.count, "nobody is lost")
    }

    /// Builds the next command: at most `limit` leases, each once per user, and their waiters. A
    /// user name counts as the number of lease IDs that take the same space.
    mutating func next(limit: Int) -> RenewalBatch {
        checkInvariants()
        precondition(limit > 0 && !collecting.isEmpty, "somebody leaves")
        var next = RenewalBatch()
        swap(&next.waiters, &collecting)
        var builder = RenewalBuilder(requesters, expecting: min(limit, next.waiters.count))
        var placed = 0
        while placed < next.waiters.count, builder.size < limit {
            next.waiters[placed].position = builder.position(for: next.waiters[placed])
            placed += 1
        }
        next.groups = builder.groups
        collecting.reserveCapacity(next.waiters.count)
        keep(next.waiters[placed...])
        next.waiters.removeLast(collecting.count)
        precondition(
            !next.waiters.isEmpty && !next.groups.isEmpty, "somebody leaves with their leases")
        precondition(next.groups.count <= next.waiters.count, "nobody speaks who has not asked")
        return next
    }

    mutating func markSent(_ number: UInt64, with askers: [Waiter]) {
        checkInvariants()
        precondition(!askers.isEmpty, "somebody waits for the command")
        inFlight[number] = askers
        numbers.append(number)
        checkInvariants()
    }

    /// The command has been applied, or is given up: who waited for it.
    mutating func complete(_ number: UInt64) -> [Waiter] {
        checkInvariants()
        guard let askers = inFlight.removeValue(forKey: number) else { return [] }
        numbers.removeAll { $0 == number }
        count -= askers.count
        checkInvariants()
        return askers
    }

    /// What holds between any two changes.
    @inline(__always)
    func checkInvariants() {
        precondition(inFlight.count == numbers.count, "every command under way has its number")
        precondition(count >= collecting.count + numbers.count, "somebody waits for every command")
        precondition(collecting.isEmpty || count > 0, "who waits is counted")
    }

    /// Removes those whose time is up, and numbers nobody waits for any more.
    mutating func expire(at now: Instant) -> (askers: [Waiter], forsaken: [UInt64]) {
        checkInvariants()
        guard now >= deadline else { return ([], []) }
        var late: [Waiter] = []
        deadline = .never
        keep(sort(collecting, at: now, &late)[...])
        var forsaken: [UInt64] = []
        for number in numbers {
            let left = sort(inFlight[number]!, at: now, &late)
            inFlight[number] = left.isEmpty ? nil : left
            if left.isEmpty { forsaken.append(number) }
        }
        numbers.removeAll { inFlight[$0] == nil }
        count -= late.count
        checkInvariants()
        precondition(deadline > now, "whoever was late has left")
        return (late, forsaken)
    }

    private mutating func sort(
        _ askers: [Waiter], at now: Instant, _ late: inout [Waiter]
    ) -> [Waiter] {
        askers.filter { asker in
            guard asker.deadline > now else {
                late.append(asker)
                return false
            }
            deadline = min(deadline, asker.deadline)
            return true
        }
    }
}

/// Assigns each lease a position in the renewal command being built.
private struct RenewalBuilder {
    private(set) var groups: [KeepAlives.Group] = []
    /// The command's size, in units of one lease ID.
    private(set) var size = 0
    private var groupNumbers: [KeepAlives.Requester: Int] = [:]
    /// The position of each lease, per group.
    private var positions: [[QuickKey: Int32]] = []
    private let requesters: [KeepAlives.Requester]
    /// The previous waiter's user and group; consecutive waiters usually share them.
    private var last: (speaker: Int32, group: Int) = (-1, 0)
    private let expected: Int

    init(_ speakers: [KeepAlives.Requester], expecting count: Int) {
        precondition(!speakers.isEmpty, "somebody speaks for all who wait")
        precondition(count > 0, "the batch has a waiter")
        self.requesters = speakers
        expected = count
    }

    mutating func position(for asker: KeepAlives.Waiter) -> KeepAlives.Position {
        if asker.requester != last.speaker {
            last = (asker.requester, self.group(of: requesters[Int(asker.requester)]))
        }
        let group = last.group
        precondition(
            positions[group].count == groups[group].leases.count, "each lease has one position")
        let free = Int32(groups[group].leases.count)
        if let taken = positions[group][QuickKey(asker.lease)] {
            CoverageMark.leaseRenewalShared.mark()
            precondition(taken < free, "a position is in its group")
            return KeepAlives.Position(group: Int32(group), index: taken)
        }
        positions[group][QuickKey(asker.lease)] = free
        groups[group].leases.append(asker.lease)
        size += 1
        return KeepAlives.Position(group: Int32(group), index: free)
    }

    private mutating func group(of speaker: KeepAlives.Requester) -> Int {
        precondition(positions.count == groups.count, "each group has its positions")
        if let known = groupNumbers[speaker] { return known }
        groupNumbers[speaker] = groups.count
        positions.append(Dictionary(minimumCapacity: groups.isEmpty ? expected : 0))
        groups.append(KeepAlives.Group(requester: speaker, leases: []))
        size += speaker == .anonymous ? 0 : 2 + (speaker.user.utf8.count + 7) / 8
        precondition(groupNumbers.count == groups.count, "each speaker has one group")
        return groups.count - 1
    }
}

/// Keep-alives as they stand in the log. Layout in proto/raft.proto.
enum Renewal {
    static func encoded(_ groups: [KeepAlives.Group], named: Bool) -> [UInt8] {
        precondition(!groups.isEmpty, "somebody's leases are kept alive")
        var body: [UInt8] = []
        body.reserveCapacity(groups.reduce(0) { $0 + 8 * $1.leases.count })
        for group in groups {
            if named {
                body.append(little: group.requester.revision)
                body.append(little: UInt16(group.requester.user.utf8.count))
                body.append(contentsOf: group.requester.user.utf8)
                body.append(little: UInt32(group.leases.count))
            }
            for lease in group.leases { body.append(little: lease) }
        }
        precondition(named || body.count % 8 == 0, "a lease takes 8 bytes")
        return body
    }

    static func plain(_ body: Bytes) -> [KeepAlives.Group] {
        [KeepAlives.Group(requester: .anonymous, leases: leases(body))]
    }

    /// As far as it parses; what a member proposes does to its end.
    static func named(_ body: Bytes) -> [KeepAlives.Group] {
        var groups: [KeepAlives.Group] = []
        var rest = body
        while rest.count >= 14 {
            let name = Int(rest.little(UInt16.self, at: 8))
            guard rest.count >= 14 + name else { break }
            let count = Int(rest.little(UInt32.self, at: 10 + name))
            guard rest.count >= 14 + name + 8 * count else { break }
            let user = String(decoding: rest.extracting(10..<10 + name).array, as: UTF8.self)
            let from = 14 + name
            groups.append(
                .init(
                    requester: .init(user: user, revision: rest.little(at: 0)),
                    leases: leases(rest.extracting(from..<from + 8 * count))))
            rest = rest.extracting((from + 8 * count)...)
        }
        return groups
    }

    private static func leases(_ body: Bytes) -> [Int64] {
        stride(from: 0, to: body.count - 7, by: 8).map { body.little(at: $0) }
    }
}

/// Keeping alive.
extension Store {
    mutating func keepAlive(_ call: Call, _ body: Bytes) throws(RequestError) {
        keepAlives.checkInvariants()
        let request = try LeaseKeepAliveRequest(request: body)
        guard keepAlives.count < Limits.waitingKeepAlives else {
            throw RequestError(
                .overloaded, "too many pending keep-alives (\(keepAlives.count)); retry shortly")
        }
        let latest = now + settings.proposalTimeout
        let deadline = max(now, min(call.deadline ?? latest, latest))
        let delay = min(.milliseconds(UInt64(request.patienceMs)), Limits.renewalDelay)
        if delay.nanoseconds > 0 { CoverageMark.keepAliveAwaitsOthers.mark() }
        keepAlives.append(
            .init(
                session: call.connection, stream: call.stream, deadline: deadline,
                leaves: min(now + delay, deadline), lease: request.id),
            of: requester(call.connection))
        precondition(
            keepAlives.count <= Limits.waitingKeepAlives, "keep-alives keep to their limit")
        keepAlives.checkInvariants()
    }

    private mutating func requester(_ session: ClientConnectionID) -> KeepAlives.Requester {
        guard auth.isEnabled, let user = user(of: session) else { return .anonymous }
        return KeepAlives.Requester(user: user, revision: auth.revision)
    }

    /// Sends those that wait on their way, unless enough are.
    mutating func submitKeepAlives() {
        guard keepAlives.due <= now || proposals.open.count > 0 else { return }
        while !keepAlives.collecting.isEmpty,
            keepAlives.numbers.count < Limits.renewalCommands, !proposals.isFull
        {
            let next = keepAlives.next(limit: Limits.renewedLeases)
            precondition(
                (keepAlives.numbers.last ?? 0) < proposals.next,
                "every command has a number of its own")
            keepAlives.markSent(proposals.next, with: next.waiters)
            let isNamed = next.groups.contains { $0.requester != .anonymous }
            proposeInternally(
                isNamed ? InternalMethod.renewNamedLeases : InternalMethod.renewLeases,
                Renewal.encoded(next.groups, named: isNamed))
        }
        precondition(
            keepAlives.numbers.count <= Limits.renewalCommands, "few commands are under way")
        keepAlives.checkInvariants()
        checkQueueInvariants()
    }

    /// Starts the time of the leases anew where the speaker may do that by now, and tells those who
    /// asked for it here.
    mutating func renewLeases(_ groups: [KeepAlives.Group]) {
        keepAlives.checkInvariants()
        let askers = applying.command.map { keepAlives.complete($0) } ?? []
        var (times, refusals) = ([[Int64]](), [KeepAlives.Position: RequestError]())
        for (number, group) in groups.enumerated() {
            times.append(
                renewed(group) { refusals[.init(group: Int32(number), index: Int32($0))] = $1 })
        }
        precondition(times.count == groups.count, "every speaker is heard")
        var header: [UInt8] = []
        if !askers.isEmpty { FastPath.appendHeader(field: 1, self.header, to: &header) }
        for asker in askers {
            let time = times[Int(asker.position.group)][Int(asker.position.index)]
            answer(asker, time, header.span, time > 0 ? nil : refusals[asker.position])
        }
        keepAlives.checkInvariants()
        effects.checkInvariants()
        checkStateInvariants()
    }

    /// Seconds that each lives from now; 0 when it has ended, or the speaker may not keep it alive.
    private mutating func renewed(
        _ group: KeepAlives.Group, refuse: (Int, RequestError) -> Void
    ) -> [Int64] {
        checkApplyingInvariants()
        guard auth.isEnabled else { return mvcc.keepAlive(each: group.leases) }
        return group.leases.enumerated().map { place, lease in
            do throws(RequestError) {
                try authorise(
                    [.lease(LeaseID(rawValue: lease), .write)], user: group.requester.user,
                    revision: group.requester.revision)
            } catch {
                refuse(place, error)
                return 0
            }
            return (try? mvcc.keepAlive(LeaseID(rawValue: lease))) ?? 0
        }
    }

    private mutating func answer(
        _ asker: KeepAlives.Waiter, _ time: Int64, _ header: Bytes, _ refusal: RequestError?
    ) {
        precondition(asker.stream != 0, "somebody waits for the answer")
        precondition(time >= 0, "no lease lives less than not at all")
        let method = Wire::Method.leaseKeepAlive.number
        guard time > 0 else {
            let notFound = MVCC::Failure.leaseNotFound(LeaseID(rawValue: asker.lease))
            return refuse(asker.session, asker.stream, method, refusal ?? RequestError(notFound))
        }
        let start = effects.bytes.count
        FastPath.appendKeepAlive(header, lease: asker.lease, ttl: time, to: &effects.bytes)
        proposals.acknowledged += 1
        answer(asker.session, asker.stream, method, from: start)
        effects.checkInvariants()
    }

    mutating func refuseKeepAlives(_ number: UInt64, _ code: ErrorCode, _ message: String) {
        refuse(keepAlives.complete(number), code, message)
    }

    private mutating func refuse(
        _ askers: [KeepAlives.Waiter], _ code: ErrorCode, _ message: String
    ) {
        keepAlives.checkInvariants()
        for asker in askers {
            refuse(
                asker.session, asker.stream, Wire::Method.leaseKeepAlive.number, code, message)
        }
        effects.checkInvariants()
    }

    mutating func expireKeepAlives() {
        keepAlives.checkInvariants()
        let (late, forsaken) = keepAlives.expire(at: now)
        refuse(
            late, .deadlineExceeded,
            "keep-alive timed out waiting for quorum; it may still be applied. "
                + (raft.leader == nil ? "The cluster has no leader." : "Try again."))
        if !late.isEmpty { CoverageMark.keepAliveLate.mark() }
        for number in forsaken { proposals.leave(number) }
        keepAlives.checkInvariants()
        effects.checkInvariants()
    }

    func checkKeepAliveMany(_ body: Bytes) throws(RequestError) {
        let request = try LeaseKeepAliveManyRequest(request: body)
        guard (1...Limits.keptAliveTogether).contains(request.ids.count) else {
            throw .invalid(
                "a keep-alive request must name 1 to \(Limits.keptAliveTogether) leases, not "
                    + "\(request.ids.count)")
        }
    }

    mutating func keepAliveMany(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        let request = try LeaseKeepAliveManyRequest(request: body)
        let ttls = mvcc.keepAlive(each: request.ids)
        precondition(ttls.count == request.ids.count, "every lease has its answer")
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        LeaseKeepAliveManyResponse(header: header, ttls: ttls).encode(into: &effects.bytes)
        effects.checkInvariants()
    }
}

/// Ending.
extension Store {
    /// Ends the leases that ran out; the leader's affair, decided by the log. Several commands are on
    /// their way at a time, so that the disk is not waited for between them, but not so many that
    /// what comes behind them waits long.
    mutating func expireLeases() {
        checkLeaderInvariants()
        clusterClock.checkInvariants()
        guard raft.role == .leader else { return }
        while clusterClock.expiryCommands < Limits.expiryCommands {
            let due = mvcc.expired(
                at: clusterTime, limit: Limits.expiringLeases, skipping: clusterClock.ending)
            guard !due.isEmpty else { return }
            precondition(due.count <= Limits.expiringLeases, "a command ends only so many leases")
            var body: [UInt8] = []
            body.reserveCapacity(8 * due.count)
            for lease in due { body.append(little: lease.rawValue) }
            clusterClock.ending += due.count
            clusterClock.expiryCommands += 1
            clusterClock.checkInvariants()
            proposeInternally(InternalMethod.expireLeases, body)
            submitBatch()
            guard due.count == Limits.expiringLeases else { return }
        }
    }

    /// Ends the named leases, but only those that are over by the time of this very batch: one that
    /// was kept alive by an earlier entry lives on, on every member alike, and a leader that was
    /// replaced while it stood still can end none that has time left.
    mutating func endLeases(_ body: Bytes) {
        let count = body.count / 8
        if applying.command != nil { clusterClock.ended(count) }
        if applying.command == nil && raft.role == .leader {
            CoverageMark.leasesEndedByAnother.mark()
        }
        for place in 0..<count {
            let hasEnded = mvcc.expire(LeaseID(rawValue: body.little(at: 8 * place)))
            metrics.leasesExpired += hasEnded ? 1 : 0
        }
        clusterClock.checkInvariants()
        checkStateInvariants()
    }
}

/// Looking.
extension Store {
    mutating func listLeases(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try LeaseListRequest(request: body)
        guard request.after >= 0, request.limit >= 0 else {
            throw .invalid("'after' and 'limit' must not be negative")
        }
        try read(call, body, serializable: false)
    }

    mutating func serveLeases(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try LeaseListRequest(request: body)
        let asked = request.limit == 0 ? Limits.leasePage : Int(clamping: request.limit)
        let limit = min(asked, Limits.leasePage)
        precondition(limit > 0, "a page has room")
        let ids = mvcc.leases(after: LeaseID(rawValue: request.after), limit: limit + 1)
        precondition(ids.count <= limit + 1, "a page keeps to its limit")
        answer(
            call,
            LeaseListResponse(
                header: header, ids: ids.prefix(limit).map(\.rawValue), more: ids.count > limit
            ))
        effects.checkInvariants()
    }
}
