import Base
import MVCC
import Wire

/// Everything that clients asked and were told, held against the model.
struct History {
    private(set) var operations: [Operation] = []
    /// By the lease that they ask for: the store writes grants anew.
    private var grants: [Int64: Int] = [:]
    /// The newest revision that anyone was told of.
    private(set) var told: Int64 = 1

    mutating func begin(
        _ request: Request, client: Int, user: String? = nil, entries: Int = 0, at now: Moment
    ) -> Int {
        let id = operations.count + 1
        operations.append(
            Operation(
                id: id, client: client, request: request, invoked: now, told: told, user: user,
                entries: entries))
        if case .grant(let grant) = request { grants[grant.id] = id }
        return id
    }

    subscript(id: Int) -> Operation { operations[id - 1] }

    /// Which operation a command of the log is.
    func operation(_ method: Wire::Method, _ body: Bytes) throws(Violation) -> Int {
        if let id = Tag.read(body), id >= 1, id <= operations.count { return id }
        if method == .leaseGrant, let grant = try? LeaseGrantRequest(decoding: body),
            let id = grants[grant.id]
        {
            return id
        }
        throw Violation("the log holds a command of method \(method) that no client requested")
    }

    /// A command was committed.
    mutating func commit(
        _ id: Int, position: UInt64, expected: Model.Outcome, made: Int64?
    ) throws(Violation) {
        let operation = operations[id - 1]
        guard operation.position == nil else {
            throw Violation("\(name(id)) was applied twice")
        }
        if case .refused(let code) = operation.outcome {
            throw Violation("\(name(id)) was refused with \(code), but was applied")
        }
        operations[id - 1].position = position
        operations[id - 1].expected = expected
        operations[id - 1].made = made
    }

    /// A request came to a member that had applied so many entries.
    mutating func arrived(_ id: Int, entries: Int) { operations[id - 1].floor = entries }

    /// The connection broke before the answer came.
    mutating func lose(_ id: Int) { operations[id - 1].outcome = .unknown }

    mutating func answer(_ id: Int, _ reply: Reply, at now: Moment) {
        operations[id - 1].completed = now
        operations[id - 1].outcome = .answered(reply)
        told = max(told, reply.revision)
    }

    mutating func refuse(_ id: Int, _ code: ErrorCode, at now: Moment) throws(Violation) {
        let operation = operations[id - 1]
        guard operation.request.isCommand else {
            operations[id - 1].outcome = .refused(code)
            return
        }
        switch operation.expected {
        case .failure(let refused) where refused.code == code:
            operations[id - 1].completed = now
            operations[id - 1].outcome = .refused(code)
        case _ where code.leavesOutcomeOpen: operations[id - 1].outcome = .unknown
        case .success where operation.request.takesPlace && code.endsWaiting:
            operations[id - 1].completed = now
            operations[id - 1].outcome = .refused(code)
        case let expected?:
            throw Violation("\(name(id)) was refused with \(code), expected \(expected)")
        case nil:
            guard code.isGivenBeforeTheLog else {
                throw Violation("\(name(id)) was refused with \(code) without being in the log")
            }
            operations[id - 1].outcome = .refused(code)
        }
    }

    func name(_ id: Int) -> String {
        let operation = operations[id - 1]
        return "operation \(id) of client \(operation.client) (\(operation.request.method))"
    }
}

extension ErrorCode {
    /// The write may have been made, or may yet be.
    var leavesOutcomeOpen: Bool { self == .deadlineExceeded || self == .outcomeUnknown }

    /// The place in a line that was taken is not worth waiting with any more.
    var endsWaiting: Bool {
        self == .notHeld || self == .leaseNotFound || self == .cancelled || isDenial
    }

    /// For want of a right.
    var isDenial: Bool { self == .notPermitted || self == .unauthenticated }

    /// The write was not made and never will be.
    var isGivenBeforeTheLog: Bool {
        switch self {
        case .noSpace, .overloaded, .noLeader, .notLeader, .shuttingDown, .invalidArgument,
            .duplicateKey,
            .keyEmpty, .keyTooLong, .valueTooLarge, .tooManyOperations, .versionTooLow,
            .notPermitted, .unauthenticated:
            true
        default: false
        }
    }
}

// MARK: - Whether an answer is right

extension History {
    /// Holds the answer to `id` against the model.
    func check(_ id: Int, _ ledger: Ledger) throws(Violation) {
        let operation = operations[id - 1]
        guard case .answered(let reply) = operation.outcome else { return }
        guard reply.revision <= ledger.model.revision else {
            throw Violation(
                "\(name(id)) returned revision \(reply.revision), which never existed")
        }
        if operation.request.isCommand {
            return try checkCommand(operation, reply)
        }
        try checkRight(operation, reply, ledger)
        try checkRead(operation, reply, ledger)
    }

    /// Who reads must have been permitted to, by rights that held since it was asked: by those of the
    /// cluster, or of the member if that is enough.
    private func checkRight(
        _ operation: Operation, _ reply: Reply, _ ledger: Ledger
    ) throws(Violation) {
        guard let user = operation.user else { return }
        var isLocal = false
        var claims = ledger.claims(of: operation.request, at: reply.revision)
        switch (operation.request, reply) {
        case (.keepAlive, _): return
        case (.range(let request), _): isLocal = request.serializable
        case (.tree(let request), .tree(let response)):
            // What is wrong with the form alone, a member says by itself.
            isLocal = request.serializable || response.failure?.index == 0
            claims = request.claims { _ in response.node?.directory ?? false }
        default: break
        }
        let entry = isLocal ? operation.floor : operation.entries
        guard ledger.mayHave(refused: false, user, claims, since: entry) else {
            throw Violation("\(name(operation.id)) returned data that \(user) may not see")
        }
    }

    /// A refusal for want of a right: some state of rights that the member may have had must say so.
    private func checkDenial(
        _ operation: Operation, _ code: ErrorCode, _ ledger: Ledger
    ) throws(Violation) {
        if case .access(.enable) = operation.request { return }
        if case .keepAlive(let request) = operation.request,
            ledger.renewed(
                request.id, since: operation.invoked, .failure(Model.Refused(code)))
        {
            return
        }
        // What hangs on a lease, and what is a directory, may have been otherwise.
        var claims = ledger.claims(of: operation.request, at: ledger.model.revision)
        if operation.request.dependsOnLease { claims.append(.root) }
        if case .tree(let request) = operation.request { claims = request.claims { _ in true } }
        guard ledger.mayHave(refused: true, operation.user, claims, since: operation.floor) else {
            throw Violation(
                "\(name(operation.id)) of \(operation.user ?? "nobody") was refused with \(code), "
                    + "although it was permitted")
        }
    }

    private func checkCommand(_ operation: Operation, _ reply: Reply) throws(Violation) {
        guard let expected = operation.expected else {
            throw Violation("\(name(operation.id)) was acknowledged without being in the log")
        }
        guard case .success(var due) = expected else {
            throw Violation("\(name(operation.id)) answered \(reply), expected \(expected)")
        }
        // Who waited is answered later; `LockChecker` knows whether rightly.
        if operation.request.takesPlace, reply.revision >= due.revision {
            due.stamp(ResponseHeader(revision: reply.revision))
        }
        guard due == reply else {
            throw Violation("\(name(operation.id)) answered \(reply), expected \(due)")
        }
    }

    private func checkRead(
        _ operation: Operation, _ reply: Reply, _ ledger: Ledger
    ) throws(Violation) {
        let due: Model.Outcome
        switch (operation.request, reply) {
        case (.range(let request), _):
            due = ledger.model.range(request, at: reply.revision)
        case (.txn(let request), _): due = ledger.model.read(request, at: reply.revision)
        case (.timeToLive(let request), .timeToLive(let response)):
            return try check(operation, request, response, ledger)
        case (.tree(let request), .tree(let response)):
            return try check(operation, request, response, ledger)
        case (.keepAlive(let request), _):
            guard ledger.renewed(request.id, since: operation.invoked, .success(reply)) else {
                throw Violation("\(name(operation.id)) answered \(reply), which matches no state")
            }
            return
        case (.leader(let request), _):
            let leader = ledger.model.leader(request.name, at: reply.revision)
            due = .success(
                .leader(
                    ElectionLeaderResponse(
                        header: ResponseHeader(revision: reply.revision), leader: leader)))
        case (.leases, .leases(let response)):
            return try ledger.leases.check(
                response.ids, invoked: operation.invoked, name(operation.id))
        default: throw Violation("\(name(operation.id)) has a response of another method")
        }
        guard case .success(let due) = due, due == reply else {
            throw Violation(
                "\(name(operation.id)), asked \(operation.request), answered \(reply), "
                    + "expected \(due)")
        }
    }

    private func check(
        _ operation: Operation, _ request: TreeRequest, _ response: TreeResponse, _ ledger: Ledger
    ) throws(Violation) {
        let due =
            request.formFailure.map { TreeResponse(index: response.index, failure: $0) }
            ?? ledger.tree.look(request, at: response.index)
        guard let due, let completed = operation.completed,
            response.index <= ledger.tree.index,
            response.isSame(as: due, after: ledger.tree.since(response.index, completed))
        else {
            throw Violation(
                "\(name(operation.id)), asked \(request), answered \(response), expected "
                    + "\(due.map { "\($0)" } ?? "nothing")")
        }
    }

    private func check(
        _ operation: Operation, _ request: LeaseTimeToLiveRequest,
        _ response: LeaseTimeToLiveResponse, _ ledger: Ledger
    ) throws(Violation) {
        guard response.id == request.id, response.ttl >= 0, response.ttl <= response.grantedTtl
        else { throw Violation("\(name(operation.id)) answered \(response)") }
        if let completed = operation.completed {
            try ledger.leases.checkRemaining(
                request.id, response.ttl, invoked: operation.invoked, at: completed,
                name(operation.id))
        }
        guard request.keys else { return }
        let due = ledger.model.keys(of: request.id, at: response.header?.revision ?? 0)
        guard response.keys == due else {
            throw Violation(
                "\(name(operation.id)) reports that lease \(request.id) has \(response.keys.count) "
                    + "keys, expected \(due.count)")
        }
    }

    /// Holds the refusal of a read against the model.
    func checkRefusal(
        _ id: Int, _ code: ErrorCode, _ ledger: Ledger
    ) throws(Violation) {
        let operation = operations[id - 1]
        // The log says so.
        if case .failure(let due)? = operation.expected, due.code == code { return }
        if case .keepAlive(let request) = operation.request, code == .leaseNotFound {
            let ended = Model.Outcome.failure(Model.Refused(.leaseNotFound))
            guard ledger.renewed(request.id, since: operation.invoked, ended) else {
                throw Violation("\(name(id)) was refused, but lease \(request.id) was still alive")
            }
        }
        if code.isDenial, operation.position == nil || operation.request.takesPlace {
            return try checkDenial(operation, code, ledger)
        }
        if operation.request.takesPlace, operation.position != nil {
            return try checkLoss(operation, code, ledger)
        }
        guard case .range(let request) = operation.request else { return }
        let model = ledger.model
        switch code {
        case .compacted where request.revision >= max(model.compacted, 1):
            throw Violation(
                "\(name(id)) reported that revision \(request.revision) is compacted, but only "
                    + "revisions below \(model.compacted) are")
        case .futureRevision where !request.serializable && request.revision <= operation.told:
            throw Violation(
                "\(name(id)) reported that revision \(request.revision) is in the future, but "
                    + "\(operation.told) had been seen before")
        default: return
        }
    }
}

extension History {
    /// Who stood in a line and is told that it is over must have lost its place.
    private func checkLoss(
        _ operation: Operation, _ code: ErrorCode, _ ledger: Ledger
    ) throws(Violation) {
        guard case .success(let reply)? = operation.expected, let place = reply.place else {
            return
        }
        let model = ledger.model
        let isThere =
            model.pair(place.key, at: model.revision)?.createRevision == place.token
        switch code {
        case .notHeld where isThere && !operation.request.core.refusesToWait:
            throw Violation(
                "\(name(operation.id)) wrongly reported its place in the lock queue as lost")
        case .leaseNotFound where isThere:
            throw Violation("\(name(operation.id)) wrongly reported its lease as expired")
        default: return
        }
    }
}

extension Request {
    /// It does not stand in line.
    fileprivate var refusesToWait: Bool {
        switch self {
        case .lock(let request): request.noWait
        case .campaign(let request): request.noWait
        default: false
        }
    }
}

// MARK: - Whether all answers together make sense

extension History {
    /// Real-time order: of commands by their place in the log, and of everything linearizable by
    /// revision.
    func checkOrder() throws(Violation) {
        if let (first, second) = RealTime.disorder(in: commandSpans) {
            throw Violation(
                "\(name(first.id)) began after \(name(second.id)) had ended, and precedes it in "
                    + "the log")
        }
        if let (first, second) = RealTime.disorder(in: revisionSpans) {
            throw Violation(
                "\(name(first.id)) began after \(name(second.id)) had ended, and is at a lower "
                    + "revision: the former read the past, or the latter was lost")
        }
        if let (first, second) = RealTime.disorder(in: treeSpans) {
            throw Violation(
                "\(name(first.id)) began after \(name(second.id)) had ended, and is at a lower "
                    + "index of the tree")
        }
    }

    /// The tree counts for itself.
    private var treeSpans: [RealTime.Span] {
        operations.compactMap { operation in
            guard case .tree(let request) = operation.request, request.formFailure == nil else {
                return nil
            }
            var reply: Reply?
            if case .success(let due)? = operation.expected { reply = due }
            if case .answered(let told) = operation.outcome, !request.serializable { reply = told }
            guard case .tree(let response)? = reply else { return nil }
            let isChange = operation.position != nil && response.failure == nil
            return RealTime.Span(
                id: operation.id, invoked: operation.invoked, completed: operation.completed,
                rank: response.index * 2 + (isChange ? 0 : 1))
        }
    }

    private var commandSpans: [RealTime.Span] {
        operations.compactMap { operation in
            guard let position = operation.position else { return nil }
            return RealTime.Span(
                id: operation.id, invoked: operation.invoked, completed: operation.completed,
                rank: position)
        }
    }

    private var revisionSpans: [RealTime.Span] {
        operations.compactMap { operation in
            if let made = operation.made, !operation.request.takesPlace {
                return RealTime.Span(
                    id: operation.id, invoked: operation.invoked, completed: operation.completed,
                    rank: UInt64(made) * 2)
            }
            guard case .answered(let reply) = operation.outcome, reply.revision > 0,
                operation.request.isLinearizable
            else { return nil }
            return RealTime.Span(
                id: operation.id, invoked: operation.invoked, completed: operation.completed,
                rank: UInt64(reply.revision) * 2 + 1)
        }
    }
}

extension Request {
    fileprivate var isLinearizable: Bool {
        if case .range(let request) = self { return !request.serializable }
        return true
    }
}
