import Base
import Wire

/// What a client asks for.
enum Request: Equatable {
    case put(PutRequest)
    case range(RangeRequest)
    case delete(DeleteRangeRequest)
    case txn(TxnRequest)
    case compact(CompactRequest)
    case grant(LeaseGrantRequest)
    case revoke(LeaseRevokeRequest)
    case keepAlive(LeaseKeepAliveRequest)
    case timeToLive(LeaseTimeToLiveRequest)
    case leases(LeaseListRequest)
    case keepAliveMany(LeaseKeepAliveManyRequest)
    case openSession(SessionOpenRequest)
    case closeSession(SessionCloseRequest)
    indirect case once(Once)
    case lock(LockRequest)
    case unlock(UnlockRequest)
    case campaign(CampaignRequest)
    case proclaim(ProclaimRequest)
    case resign(ResignRequest)
    case leader(ElectionLeaderRequest)
    case tree(TreeRequest)
    case access(AccessChange)

    var method: Wire::Method {
        switch self {
        case .put: .put
        case .range: .range
        case .delete: .deleteRange
        case .txn: .txn
        case .compact: .compact
        case .grant: .leaseGrant
        case .revoke: .leaseRevoke
        case .keepAlive: .leaseKeepAlive
        case .timeToLive: .leaseTimeToLive
        case .leases: .leaseList
        case .keepAliveMany: .leaseKeepAliveMany
        case .openSession: .sessionOpen
        case .closeSession: .sessionClose
        case .once: .once
        case .lock: .lock
        case .unlock: .unlock
        case .campaign: .campaign
        case .proclaim: .proclaim
        case .resign: .resign
        case .leader: .electionLeader
        case .tree: .tree
        case .access(let change): change.method
        }
    }

    /// It goes through the log.
    var isCommand: Bool {
        switch self {
        case .put, .delete, .compact, .grant, .revoke, .keepAliveMany, .openSession, .closeSession,
            .once, .lock, .unlock, .campaign, .proclaim, .resign,
            .access:
            true
        case .range, .timeToLive, .leases, .leader: false
        // It shares a command with others, which is the store's own.
        case .keepAlive: false
        case .txn(let request): request.writes
        case .tree(let request): request.action != .get && request.formFailure == nil
        }
    }

    /// A directory that comes in parts.
    var isListing: Bool {
        if case .tree(let request) = self {
            request.chunked && request.action == .get
        } else {
            false
        }
    }

    /// It is answered when its turn has come, not when it is carried out.
    var takesPlace: Bool {
        switch self {
        case .lock, .campaign: true
        case .once(let once): once.request?.takesPlace ?? false
        default: false
        }
    }

    /// What is asked for, without the session that has it carried out once.
    var core: Request {
        guard case .once(let once) = self, let inner = once.request else { return self }
        return inner
    }

    private var encoded: [UInt8] {
        switch self {
        case .put(let request): request.encoded
        case .range(let request): request.encoded
        case .delete(let request): request.encoded
        case .txn(let request): request.encoded
        case .compact(let request): request.encoded
        case .grant(let request): request.encoded
        case .revoke(let request): request.encoded
        case .keepAlive(let request): request.encoded
        case .timeToLive(let request): request.encoded
        case .leases(let request): request.encoded
        case .keepAliveMany(let request): request.encoded
        case .openSession(let request): request.encoded
        case .closeSession(let request): request.encoded
        case .once(let request): request.message([]).encoded
        case .lock(let request): request.encoded
        case .unlock(let request): request.encoded
        case .campaign(let request): request.encoded
        case .proclaim(let request): request.encoded
        case .resign(let request): request.encoded
        case .leader(let request): request.encoded
        case .tree(let request): request.encoded
        case .access(let change): change.encoded
        }
    }

    /// The message, and behind it a field that only the checker knows: which operation this is. The
    /// store must carry it along unread. Of what is to be carried out once, the request inside has it,
    /// which stands last.
    func tagged(_ id: Int) -> [UInt8] {
        if case .once(let once) = self, let inner = once.request {
            return once.message(inner.tagged(id)).encoded
        }
        var bytes = encoded
        Tag.append(id, to: &bytes)
        return bytes
    }
}

/// A write that a session is to have carried out once; without a request, the session is only renewed.
struct Once: Equatable {
    var session: Int64
    var sequence: Int64 = 0
    var acknowledgedBelow: Int64 = 0
    var request: Request?

    func message(_ body: [UInt8]) -> OnceRequest {
        OnceRequest(
            session: session, sequence: sequence, acknowledgedBelow: acknowledgedBelow,
            method: UInt32(request?.method.rawValue ?? 0), body: body)
    }
}

/// Field 2000 of every request, a fixed 64-bit number, always last.
enum Tag {
    private static let key: [UInt8] = [0x81, 0x7D]

    static func append(_ id: Int, to bytes: inout [UInt8]) {
        bytes.append(contentsOf: key)
        bytes.append(little: UInt64(id))
    }

    static func read(_ bytes: Bytes) -> Int? {
        let start = bytes.count - 10
        guard start >= 0, bytes[start] == key[0], bytes[start + 1] == key[1] else { return nil }
        return Int(bytes.little(UInt64.self, at: start + 2))
    }
}

extension TxnRequest {
    fileprivate var writes: Bool {
        (success + failure).contains { operation in
            switch operation.operation {
            case .put, .deleteRange: true
            case .txn(let nested): nested.writes
            case .range, nil: false
            }
        }
    }
}

/// One request of one client, and what came of it.
struct Operation {
    enum Outcome: Equatable {
        case pending
        case answered(Reply)
        case refused(ErrorCode)
        /// The connection broke, or the answer was that nobody knows.
        case unknown
    }

    let id: Int
    let client: Int
    let request: Request
    let invoked: Moment
    /// The newest revision that anyone had been told of by then.
    let told: Int64
    /// Who asks, while rights may be asked for.
    var user: String?
    /// How many entries some member had applied by then.
    var entries = 0
    /// How many the asked member had applied when the request came there.
    var floor = 0
    var completed: Moment?
    var outcome = Outcome.pending
    /// Its place among all commands of the log, once it is committed.
    var position: UInt64?
    /// The revision it made.
    var made: Int64?
    /// What the model says that it answers.
    var expected: Model.Outcome?
}
