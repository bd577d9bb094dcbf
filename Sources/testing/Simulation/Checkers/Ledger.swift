import Base
import Raft
import Wire

/// The one log that all members must agree on, as it is seen being applied, and what follows from it.
struct Ledger {
    private(set) var model = Model()
    private(set) var leases = LeaseChecker()
    private(set) var sessions = SessionModel()
    private(set) var locks = LockChecker()
    private(set) var tree = TreeModel()
    private(set) var access = AccessModel()
    private(set) var quotas = QuotaModel()
    /// Every state of rights that there was, and from which entry on.
    private var accessHistory: [(since: Int, model: AccessModel)] = [(0, AccessModel())]
    /// Which entry made revision 2, 3, …, and which index 4, 5, … of the tree.
    private var revisions: [Int] = []
    private var indexes: [Int] = []
    /// Who gives the command that is carried out, and by which rights he was let in.
    private var speaker: Principal?
    /// How each lease was kept alive, or was not, and when that was first seen.
    private var renewals: [Int64: [(at: Moment, outcome: Model.Outcome)]] = [:]
    /// Of every committed entry, index 1 first.
    private var hashes: [UInt64] = []
    /// Of the state after every entry that some member stopped at.
    private var digests: [UInt64: (digest: UInt64, member: UInt64)] = [:]
    private var commands: UInt64 = 0
    private(set) var newestTerm: UInt64 = 0
    /// Who belongs to the cluster by the newest entry that says so.
    private(set) var membership = Membership()

    var count: Int { hashes.count }

    /// A member applied an entry at `index`. The first one to do so says what is right.
    mutating func applied(
        _ entry: Entry, by member: String, _ history: inout History, at now: Moment
    ) throws(Violation) {
        let hash = entry.hash
        let index = Int(entry.index.rawValue)
        if index <= hashes.count {
            guard hashes[index - 1] == hash else {
                throw Violation(
                    "member \(member) applied entry \(index) with different contents than its peers"
                )
            }
            return
        }
        guard index == hashes.count + 1 else {
            throw Violation(
                "member \(member) applied entry \(index), but no member applied its predecessor")
        }
        guard entry.term.rawValue >= newestTerm else {
            throw Violation("entry \(index) has a lower term than the one before it")
        }
        newestTerm = entry.term.rawValue
        hashes.append(hash)
        switch entry.body {
        case .commands(let payload):
            try carryOut(payload.span, &history, at: now)
            note()
        case .membership(let newer): membership = newer
        default: break
        }
    }

    /// What this entry has made.
    private mutating func note() {
        while revisions.count < Int(model.revision) - 1 { revisions.append(count) }
        while indexes.count < Int(tree.index - TreeModel.first) { indexes.append(count) }
        if access.revision != accessHistory[accessHistory.count - 1].model.revision {
            accessHistory.append((count, access))
        }
    }

    /// A member's state has this digest after the entry at `index`.
    mutating func stands(
        at index: UInt64, digest: UInt64, member: MemberID
    ) throws(Violation) {
        guard let other = digests[index] else {
            digests[index] = (digest, member.rawValue)
            return
        }
        guard other.digest == digest else {
            throw Violation(
                "members \(member.rawValue) and \(other.member) differ after entry \(index)")
        }
    }

    // MARK: Commands

    /// The layout is that of proto/raft.proto, "Batch".
    private mutating func carryOut(
        _ payload: Bytes, _ history: inout History, at now: Moment
    ) throws(Violation) {
        guard payload.count >= 32 else { throw Violation("a batch without a header is committed") }
        model.begin(clusterTime: payload.little(at: 16))
        let count = payload.little(UInt32.self, at: 24)
        var offset = 32
        for _ in 0..<count {
            let length = Int(payload.little(UInt32.self, at: offset))
            let method = payload.little(UInt32.self, at: offset + 4)
            try carryOut(
                method, payload.extracting(offset + 8..<offset + 8 + length), &history, at: now)
            offset += 8 + length
        }
        guard offset == payload.count else {
            throw Violation("a batch with bytes after its last command is committed")
        }
    }

    /// The store's own: the leader ends leases, a member has leases kept alive.
    private static let expireLeases: UInt32 = 0x1000
    /// The same: cluster version, alarms, births, replacements; no key changes by them.
    private static let facts: Set<UInt32> = [0x1005, 0x1007, 0x1009, 0x100A]
    private static let renewLeases: UInt32 = 0x1001
    private static let expireSessions: UInt32 = 0x1003
    private static let expireTree: UInt32 = 0x1004
    /// Marks at which members compare themselves, and alarms: clients see nothing of them.
    private static let silent: ClosedRange<UInt32> = 0x1006...0x1007

    private static let onBehalf: UInt32 = 0x1002
    private static let renewNamed: UInt32 = 0x1008

    private mutating func carryOut(
        _ number: UInt32, _ body: Bytes, _ history: inout History, at now: Moment
    ) throws(Violation) {
        let before = model.revision
        speaker = nil
        if number == Ledger.onBehalf {
            let start = 14 + Int(body.little(UInt16.self, at: 12))
            speaker = Principal(body.extracting(14..<start), revision: body.little(at: 0))
            try perform(body.little(at: 8), body.extracting(start...), &history, at: now)
        } else {
            try perform(number, body, &history, at: now)
        }
        guard !quotas.isEmpty, before < model.revision else { return }
        for revision in before + 1...model.revision {
            quotas.account(model.events(at: revision), by: speaker?.user)
        }
    }

    private mutating func perform(
        _ number: UInt32, _ body: Bytes, _ history: inout History, at now: Moment
    ) throws(Violation) {
        if number == Ledger.expireLeases { return try expire(body, at: now) }
        if Ledger.facts.contains(number) { return }
        if number == Ledger.renewLeases { return renew(Ledger.ids(body), at: now) }
        if number == Ledger.renewNamed { return renewNamed(body, at: now) }
        if number == Ledger.expireTree { return tree.expire(at: model.clusterTime) }
        if number == Ledger.expireSessions {
            for id in Ledger.ids(body) { try sessions.expire(id, at: model.clusterTime, now) }
            return
        }
        if Ledger.silent.contains(number) { return }
        let method = Wire::Method(rawValue: Int32(truncatingIfNeeded: number))
        // The operator's; no key changes by it.
        if method == .memberReplace { return }
        if method == .leaseKeepAlive, let request = try? LeaseKeepAliveRequest(decoding: body) {
            var lease: [UInt8] = []
            lease.append(little: request.id)
            return renew(Ledger.ids(lease.span), at: now)
        }
        // A member gives up the place of one who does not wait any more.
        if method == .unlock, Tag.read(body) == nil, let left = try? UnlockRequest(decoding: body) {
            // Unless rights were not asked for when it left, and are now.
            if !access.isEnabled || speaker != nil { _ = model.leave(left.key, token: left.token) }
            return
        }
        let id = try history.operation(method, body)
        let before = model.revision
        let refusal = refusal(of: history[id].request)
        let outcome: Model.Outcome =
            refusal.map { .failure(Model.Refused($0)) } ?? carryOut(history[id], at: now)
        commands += 1
        try history.commit(
            id, position: commands, expected: outcome,
            made: model.revision > before ? model.revision : nil)
    }

    private mutating func expire(_ body: Bytes, at now: Moment) throws(Violation) {
        for id in Ledger.ids(body) where model.expire(id) { try leases.expired(id, at: now) }
    }

    private static func ids(_ body: Bytes) -> [Int64] {
        stride(from: 0, to: body.count - 7, by: 8).map { body.little(at: $0) }
    }

    private mutating func renew(_ ids: [Int64], at now: Moment) {
        for id in ids {
            let request = LeaseKeepAliveRequest(id: id)
            let outcome: Model.Outcome =
                refusal(of: .keepAlive(request)).map { .failure(Model.Refused($0)) }
                ?? model.keepAlive(request)
            if case .success = outcome { leases.renewed(id, at: now) }
            renewals[id, default: []].append((now, outcome))
        }
    }

    /// For each user who asked: the rights he was let in by, his name, and the leases.
    private mutating func renewNamed(_ body: Bytes, at now: Moment) {
        var rest = body
        while rest.count >= 14 {
            let name = 10 + Int(rest.little(UInt16.self, at: 8))
            let end = name + 4 + 8 * Int(rest.little(UInt32.self, at: name))
            speaker = Principal(rest.extracting(10..<name), revision: rest.little(at: 0))
            // An empty name is nobody here, and not the member.
            if speaker?.user == "" { speaker = nil }
            renew(Ledger.ids(rest.extracting(name + 4..<end)), at: now)
            rest = rest.extracting(end...)
        }
        speaker = nil
    }

    /// Whether keeping a lease alive, since then, came to this.
    func renewed(_ id: Int64, since invoked: Moment, _ due: Model.Outcome) -> Bool {
        (renewals[id] ?? []).contains { $0.at >= invoked && $0.outcome == due }
    }

    // MARK: What callers were told

    /// A caller has its answer, and counts on what it says.
    mutating func told(_ operation: Operation) throws(Violation) {
        guard case .answered(let reply) = operation.outcome, let now = operation.completed else {
            return
        }
        let asked = operation.invoked
        switch (operation.request, reply) {
        case (.keepAlive(let request), _): leases.keptAlive(request.id, asked: asked, at: now)
        case (.keepAliveMany(let request), .keepAliveMany(let response)):
            for (id, ttl) in zip(request.ids, response.ttls) where ttl > 0 {
                leases.keptAlive(id, asked: asked, at: now)
            }
        case (.once(let once), _): sessions.confirmed(once.session, asked: asked, at: now)
        default: break
        }
        if operation.request.takesPlace { try held(operation.request.core, reply) }
    }

    private mutating func held(_ request: Request, _ reply: Reply) throws(Violation) {
        guard let name = request.line, let place = reply.place else { return }
        try locks.held(name, .init(place: place, revision: reply.revision), model)
    }

    // MARK: Rights

    /// As the log has led to it, for who gives the command.
    private func refusal(of request: Request) -> ErrorCode? {
        guard access.isEnabled else { return nil }
        guard let speaker else { return .unauthenticated }
        guard speaker.user != "" else { return nil }
        return access.refusal(
            of: speaker.user, claims(of: request, at: model.revision), letInBy: speaker.revision)
    }

    func claims(of request: Request, at revision: Int64) -> [Claim] {
        request.claims(
            { model.keys(of: $0, at: revision) },
            { path in
                tree.look(TreeRequest(path: path), at: tree.index)?.node?.directory ?? false
            })
    }

    /// Whether some member that had applied so many entries, or more, would have refused it, or
    /// would have let it pass.
    func mayHave(refused: Bool, _ user: String?, _ claims: [Claim], since entry: Int) -> Bool {
        let first = accessHistory.lastIndex { $0.since <= entry } ?? 0
        return accessHistory[first...].contains {
            ($0.model.refusal(of: user, claims) != nil) == refused
        }
    }

    /// How many entries a member had applied that was at this revision, or at this index of the tree.
    func entry(revision: Int64) -> Int { revision < 2 ? 0 : revisions[Int(revision) - 2] }

    func entry(index: UInt64) -> Int {
        index <= TreeModel.first ? 0 : indexes[Int(index - TreeModel.first) - 1]
    }

    // MARK: Carrying out

    private mutating func carryOut(_ operation: Operation, at now: Moment) -> Model.Outcome {
        sessions.asker = access.isEnabled ? speaker?.user : nil
        guard case .once(let once) = operation.request else {
            return measured(operation.request, operation, at: now)
        }
        if let (outcome, repeated) = sessions.lookUp(once, at: model.clusterTime) {
            return outcome.map { tell($0, repeated: repeated) }
        }
        guard let request = once.request else { return .success(tell(nil, repeated: false)) }
        let outcome = measured(request, operation, at: now)
        sessions.keep(outcome, of: once)
        return outcome.map { tell($0, repeated: false) }
    }

    private func tell(_ answer: Reply?, repeated: Bool) -> Reply {
        .once(Reply.OnceResult(header: model.header, answer: answer, repeated: repeated))
    }

    /// Unless it would end above a quota.
    private mutating func measured(
        _ request: Request, _ operation: Operation, at now: Moment
    ) -> Model.Outcome {
        guard !quotas.isEmpty else { return carryOut(request, operation, at: now) }
        if let next = model.next(request), quotas.forbids([next], by: speaker?.user, model) {
            return .failure(Model.Refused(.quotaExceeded))
        }
        let before = model
        let outcome = carryOut(request, operation, at: now)
        guard case .txn = request, before.revision < model.revision,
            quotas.forbids(
                model.events(at: model.revision).changes, by: speaker?.user, before)
        else { return outcome }
        model = before
        return .failure(Model.Refused(.quotaExceeded))
    }

    private mutating func change(_ change: AccessChange) -> Model.Outcome {
        do throws(Model.Refused) {
            let answer: any WireMessage
            if case .limit(let quota) = change {
                answer = try quotas.set(quota, model, access)
            } else {
                answer = try access.carryOut(change, by: speaker?.user ?? "")
            }
            return .success(.access(AccessAnswer(model.header, answer)))
        } catch {
            return .failure(error)
        }
    }

    private mutating func carryOut(
        _ request: Request, _ operation: Operation, at now: Moment
    ) -> Model.Outcome {
        switch request {
        case .put(let request): return model.put(request)
        case .delete(let request): return model.delete(request)
        case .txn(let request): return model.transact(request)
        case .compact(let request): return model.compact(request)
        case .grant(let request):
            let outcome = model.grant(request)
            if case .success = outcome {
                leases.granted(request.id, ttl: request.ttl, asked: operation.invoked, at: now)
            }
            return outcome
        case .revoke(let request):
            let outcome = model.revoke(request)
            if case .success = outcome { leases.revoked(request.id, at: now) }
            return outcome
        case .keepAliveMany(let request): return keepAlive(request, at: now)
        case .openSession(let request):
            return sessions.open(request, model, asked: operation.invoked, at: now)
        case .closeSession(let request): return sessions.close(request, model, at: now)
        case .lock(let request): return model.lock(request)
        case .campaign(let request): return model.campaign(request)
        case .unlock(let request): return model.leave(request.key, token: request.token)
        case .resign(let request):
            return model.leave(request.key, token: request.token).map { _ in
                .resign(ResignResponse(header: model.header))
            }
        case .proclaim(let request): return model.proclaim(request)
        case .access(let change): return self.change(change)
        case .tree(let request):
            return .success(.tree(tree.carryOut(request, at: model.clusterTime)))
        case .range, .timeToLive, .leases, .keepAlive, .leader, .once:
            preconditionFailure("a read is no command, and ONCE holds no other")
        }
    }

    private mutating func keepAlive(
        _ request: LeaseKeepAliveManyRequest, at now: Moment
    ) -> Model.Outcome {
        let ttls = request.ids.map { id -> Int64 in
            guard case .success(.keepAlive(let kept)) = model.keepAlive(.init(id: id)) else {
                return 0
            }
            leases.renewed(id, at: now)
            return kept.ttl
        }
        return .success(
            .keepAliveMany(LeaseKeepAliveManyResponse(header: model.header, ttls: ttls)))
    }
}

/// The user who issued a command, and the auth revision at which it was admitted. An empty name
/// means a member.
private struct Principal {
    var user: String
    var revision: Int64

    init(_ name: Bytes, revision: Int64) {
        user = String(decoding: name.array, as: UTF8.self)
        self.revision = revision
    }
}

extension Request {
    /// The lock or the election that it is about.
    fileprivate var line: [UInt8]? {
        switch self {
        case .lock(let request): request.name
        case .campaign(let request): request.name
        default: nil
        }
    }
}

extension Reply {
    /// The place in a line that it tells of.
    var place: Model.Place? {
        switch self {
        case .lock(let response): Model.Place(key: response.key, token: response.token)
        case .campaign(let response): Model.Place(key: response.key, token: response.token)
        case .once(let told): told.answer?.place
        default: nil
        }
    }
}

extension Entry {
    fileprivate var hash: UInt64 {
        let seed = term.rawValue &* 31 &+ index.rawValue
        switch body {
        case .empty: return Hash64.of([0], seed: seed)
        case .commands(let payload): return Hash64.of(payload, seed: seed)
        case .membership(let membership):
            var bytes: [UInt8] = [membership.isJoint ? 1 : 0]
            for member in membership.members {
                bytes.append(little: member.id.rawValue)
                bytes.append(member.suffrage.rawValue)
                bytes.append(member.outgoing ? 1 : 0)
                bytes.append(contentsOf: member.context)
            }
            return Hash64.of(bytes, seed: seed)
        }
    }
}
