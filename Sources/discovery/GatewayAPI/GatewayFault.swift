package import Wire

/// Why there is no answer but an error: a code of gRPC, and etcd's words for it, which programs compare.
package struct GatewayFault: Error, Equatable, Sendable {
    /// The codes that occur, with the status that the gateway gives them.
    package enum Code: Int, Sendable {
        case cancelled = 1
        case unknown = 2
        case invalidArgument = 3
        case notFound = 5
        case permissionDenied = 7
        case resourceExhausted = 8
        case failedPrecondition = 9
        case outOfRange = 11
        case unimplemented = 12
        case `internal` = 13
        case unavailable = 14
        case unauthenticated = 16

        var status: Int {
            switch self {
            case .cancelled: 408
            case .unknown, .internal: 500
            case .invalidArgument, .outOfRange: 400
            case .notFound: 404
            case .permissionDenied: 403
            case .resourceExhausted: 429
            case .failedPrecondition: 412
            case .unimplemented: 501
            case .unavailable: 503
            case .unauthenticated: 401
            }
        }
    }

    package var code: Code
    package var words: String

    package init(_ code: Code, _ words: String) {
        self.code = code
        self.words = words
    }

    static let emptyKey = GatewayFault(.invalidArgument, "etcdserver: key is not provided")
    package static let forbidden = GatewayFault(
        .permissionDenied, "etcdserver: permission denied")
    package static let unknownToken = GatewayFault(
        .unauthenticated, "etcdserver: invalid auth token")
    package static let wrongPassword = GatewayFault(
        .invalidArgument, "etcdserver: authentication failed, invalid user ID or password")
    package static let accessIsOff = GatewayFault(
        .failedPrecondition, "etcdserver: authentication is not enabled")
    package static let noLease = GatewayFault(.notFound, "etcdserver: requested lease not found")

    /// Authentication is enabled, and the request has no credentials.
    package static let noUser = invalid("user name is empty")
    package static let tooLarge = invalid("request is too large")
    static let tooManyOperations = invalid("too many operations in txn request")
    static let duplicateKey = invalid("duplicate key given in txn request")
    static let compacted = GatewayFault(
        .outOfRange, "etcdserver: mvcc: required revision has been compacted")

    static func invalid(_ why: String) -> GatewayFault { malformed("etcdserver: \(why)") }

    package static func unmet(_ why: String) -> GatewayFault {
        GatewayFault(.failedPrecondition, "etcdserver: \(why)")
    }

    /// The `cancel_reason` of a watch that this error ends.
    package var cancelReason: String {
        let name: String? =
            switch code {
            case .invalidArgument: "InvalidArgument"
            case .permissionDenied: "PermissionDenied"
            case .unauthenticated: "Unauthenticated"
            default: nil
            }
        return name.map { "rpc error: code = \($0) desc = \(words)" } ?? words
    }

    /// etcd's lock and election services are clients of the server, and pass on its errors without
    /// their codes.
    var ofLockService: GatewayFault {
        code != .unavailable && words.hasPrefix("etcdserver: ")
            ? GatewayFault(.unknown, words) : self
    }

    static func malformed(_ why: String) -> GatewayFault { GatewayFault(.invalidArgument, why) }

    /// What the store said, as etcd says it.
    package init(_ error: WireError) {
        self = GatewayFault.known(error.code) ?? GatewayFault(.internal, error.message)
        if error.code == .invalidArgument { self = GatewayFault(.invalidArgument, error.message) }
    }

    private static func known(_ code: ErrorCode) -> GatewayFault? {
        switch code {
        case .keyEmpty: emptyKey
        case .leaseNotFound: noLease
        case .notPermitted: forbidden
        case .keyTooLong, .valueTooLarge, .frameTooLarge, .badMessage: tooLarge
        case .keyNotFound: invalid("key not found")
        case .tooManyOperations: tooManyOperations
        case .duplicateKey: duplicateKey
        case .compacted: compacted
        case .notHeld: GatewayFault(.unknown, "election: not leader")
        case .futureRevision:
            GatewayFault(.outOfRange, "etcdserver: mvcc: required revision is a future revision")
        case .memberNotFound: GatewayFault(.notFound, "etcdserver: member not found")
        case .noSpace, .quotaExceeded:
            GatewayFault(.resourceExhausted, "etcdserver: mvcc: database space exceeded")
        case .overloaded: GatewayFault(.resourceExhausted, "etcdserver: too many requests")
        case .noLeader: GatewayFault(.unavailable, "etcdserver: no leader")
        case .deadlineExceeded, .outcomeUnknown:
            GatewayFault(.unavailable, "etcdserver: request timed out")
        case .unauthenticated: GatewayFault(.unauthenticated, "etcdserver: invalid auth token")
        case .cancelled: GatewayFault(.cancelled, "etcdserver: request cancelled")
        default: precondition(code)
        }
    }

    private static func precondition(_ code: ErrorCode) -> GatewayFault? {
        let words: String? =
            switch code {
            case .leaseExists: "lease already exists"
            case .memberExists: "Peer URLs already exists"
            case .quorumAtRisk: "re-configuration failed due to not enough started members"
            case .userNotFound: "user name not found"
            case .userExists: "user name already exists"
            case .roleNotFound: "role name not found"
            case .roleExists: "role name already exists"
            default: nil
            }
        return words.map(unmet)
    }
}

extension GatewayPlan {
    /// etcd's error for the store's refusal of this request.
    /// - Parameter isAnonymous: the request has no credentials.
    package func fault(_ error: WireError, isAnonymous: Bool) -> GatewayFault {
        let fault: GatewayFault =
            switch (self, error.code) {
            case (_, .unauthenticated) where isAnonymous: .noUser
            case (_, .invalidArgument) where error.sizeLimit != 0: .tooLarge
            case (.compact, .invalidArgument): .compacted
            case (.deleteUser, .invalidArgument), (.deleteRole, .invalidArgument),
                (.revokeRole, .invalidArgument):
                .invalid("invalid auth management")
            case (.revokePermission, .invalidArgument):
                .unmet("permission is not granted to the role")
            case (.promoteMember, .quorumAtRisk):
                .unmet("can only promote a learner member which is in sync with leader")
            case (.moveLeader, .memberNotFound), (.moveLeader, .invalidArgument):
                .unmet("bad leader transferee")
            default: GatewayFault(error)
            }
        switch self {
        case .lock, .unlock, .campaign, .proclaim, .resign, .leader: return fault.ofLockService
        default: return fault
        }
    }
}
