import Base
import Wire

/// A response message, with headers that hold nothing but the revision, so that answers of different
/// members can be compared.
enum Reply: Equatable {
    case put(PutResponse)
    case range(RangeResponse)
    case delete(DeleteRangeResponse)
    case txn(TxnResponse)
    case compact(CompactResponse)
    case grant(LeaseGrantResponse)
    case revoke(LeaseRevokeResponse)
    case keepAlive(LeaseKeepAliveResponse)
    case timeToLive(LeaseTimeToLiveResponse)
    case leases(LeaseListResponse)
    case keepAliveMany(LeaseKeepAliveManyResponse)
    case openSession(SessionOpenResponse)
    case closeSession(SessionCloseResponse)
    indirect case once(OnceResult)
    case lock(LockResponse)
    case unlock(UnlockResponse)
    case campaign(CampaignResponse)
    case proclaim(ProclaimResponse)
    case resign(ResignResponse)
    case leader(ElectionLeaderResponse)
    case tree(TreeResponse)
    case access(AccessAnswer)

    /// The response to an exactly-once write, with the original response inside.
    struct OnceResult: Equatable {
        var header: ResponseHeader?
        var answer: Reply?
        var repeated = false
    }

    /// The same, and of what was to be carried out once, the answer inside too.
    init?(to request: Request, _ body: Bytes) {
        guard case .once(let once) = request else {
            self.init(request.method, body)
            return
        }
        guard let response = try? OnceResponse(decoding: body) else { return nil }
        let bytes = response.answer
        let answer = once.request.flatMap { Reply(to: $0, bytes.span) }
        guard (answer == nil) == bytes.isEmpty else { return nil }
        self = .once(
            OnceResult(
                header: ResponseHeader(revision: response.header?.revision ?? 0), answer: answer,
                repeated: response.repeated))
    }

    /// Nil when the bytes are not the response of this method.
    init?(_ method: Wire::Method, _ body: Bytes) {
        do throws(MessageFault) {
            self = try Reply.decode(method, body)
        } catch {
            return nil
        }
        stamp(ResponseHeader(revision: revision))
    }

    private static func decode(
        _ method: Wire::Method, _ body: Bytes
    ) throws(MessageFault) -> Reply {
        switch method {
        case .put: return .put(try PutResponse(decoding: body))
        case .range: return .range(try RangeResponse(decoding: body))
        case .deleteRange: return .delete(try DeleteRangeResponse(decoding: body))
        case .txn: return .txn(try TxnResponse(decoding: body))
        case .compact: return .compact(try CompactResponse(decoding: body))
        case .leaseGrant: return .grant(try LeaseGrantResponse(decoding: body))
        case .leaseRevoke: return .revoke(try LeaseRevokeResponse(decoding: body))
        case .leaseKeepAlive: return .keepAlive(try LeaseKeepAliveResponse(decoding: body))
        case .leaseTimeToLive: return .timeToLive(try LeaseTimeToLiveResponse(decoding: body))
        case .leaseList: return .leases(try LeaseListResponse(decoding: body))
        case .leaseKeepAliveMany:
            return .keepAliveMany(try LeaseKeepAliveManyResponse(decoding: body))
        case .sessionOpen: return .openSession(try SessionOpenResponse(decoding: body))
        case .sessionClose: return .closeSession(try SessionCloseResponse(decoding: body))
        case .lock: return .lock(try LockResponse(decoding: body))
        case .unlock: return .unlock(try UnlockResponse(decoding: body))
        case .campaign: return .campaign(try CampaignResponse(decoding: body))
        case .proclaim: return .proclaim(try ProclaimResponse(decoding: body))
        case .resign: return .resign(try ResignResponse(decoding: body))
        case .electionLeader: return .leader(try ElectionLeaderResponse(decoding: body))
        case .tree: return .tree(try TreeResponse(decoding: body))
        default:
            guard let answer = try AccessAnswer(method, body) else {
                throw MessageFault.malformed("response of an unexpected method")
            }
            return .access(answer)
        }
    }

    var header: ResponseHeader? {
        switch self {
        case .put(let response): response.header
        case .range(let response): response.header
        case .delete(let response): response.header
        case .txn(let response): response.header
        case .compact(let response): response.header
        case .grant(let response): response.header
        case .revoke(let response): response.header
        case .keepAlive(let response): response.header
        case .timeToLive(let response): response.header
        case .leases(let response): response.header
        case .keepAliveMany(let response): response.header
        case .openSession(let response): response.header
        case .closeSession(let response): response.header
        case .once(let told): told.header
        case .lock(let response): response.header
        case .unlock(let response): response.header
        case .campaign(let response): response.header
        case .proclaim(let response): response.header
        case .resign(let response): response.header
        case .leader(let response): response.header
        case .tree: nil
        case .access(let answer): answer.header
        }
    }

    var revision: Int64 { header?.revision ?? 0 }

    mutating func stamp(_ header: ResponseHeader) {
        switch self {
        case .put(var response):
            response.header = header
            self = .put(response)
        case .range(var response):
            response.header = header
            self = .range(response)
        case .delete(var response):
            response.header = header
            self = .delete(response)
        case .txn(var response):
            response.stamp(header)
            self = .txn(response)
        case .compact: self = .compact(CompactResponse(header: header))
        case .grant(var response):
            response.header = header
            self = .grant(response)
        case .revoke: self = .revoke(LeaseRevokeResponse(header: header))
        case .keepAlive(var response):
            response.header = header
            self = .keepAlive(response)
        case .timeToLive(var response):
            response.header = header
            self = .timeToLive(response)
        case .leases(var response):
            response.header = header
            self = .leases(response)
        case .keepAliveMany(var response):
            response.header = header
            self = .keepAliveMany(response)
        case .openSession(var response):
            response.header = header
            self = .openSession(response)
        case .closeSession: self = .closeSession(SessionCloseResponse(header: header))
        case .once(var told):
            told.header = header
            self = .once(told)
        case .lock(var response):
            response.header = header
            self = .lock(response)
        case .unlock: self = .unlock(UnlockResponse(header: header))
        case .campaign(var response):
            response.header = header
            self = .campaign(response)
        case .proclaim: self = .proclaim(ProclaimResponse(header: header))
        case .resign: self = .resign(ResignResponse(header: header))
        case .leader(var response):
            response.header = header
            self = .leader(response)
        case .access(var answer):
            answer.header = header
            self = .access(answer)
        case .tree(var response):
            response.forgetWho()
            self = .tree(response)
        }
    }
}

extension TreeResponse {
    /// Leaves out what differs among members.
    mutating func forgetWho() { (clusterID, memberID, raftTerm, raftIndex) = (0, 0, 0, 0) }
}

extension TxnResponse {
    /// Puts this header on it and on all that is in it.
    mutating func stamp(_ header: ResponseHeader) {
        self.header = header
        for place in responses.indices { responses[place].stamp(header) }
    }
}

extension OperationResponse {
    fileprivate mutating func stamp(_ header: ResponseHeader) {
        switch response {
        case .range(var inner):
            inner.header = header
            response = .range(inner)
        case .put(var inner):
            inner.header = header
            response = .put(inner)
        case .deleteRange(var inner):
            inner.header = header
            response = .deleteRange(inner)
        case .txn(var inner):
            inner.stamp(header)
            response = .txn(inner)
        case nil: break
        }
    }
}
