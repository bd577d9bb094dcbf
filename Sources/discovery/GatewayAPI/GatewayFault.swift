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
        case .keyTooLong, .valueTooLarge, .frameTooLarge:
            GatewayFault(.invalidArgument, "etcdserver: request is too large")
        case .keyNotFound: GatewayFault(.invalidArgument, "etcdserver: key not found")
        case .tooManyOperations:
            GatewayFault(.invalidArgument, "etcdserver: too many operations in txn request")
        case .duplicateKey:
            GatewayFault(.invalidArgument, "etcdserver: duplicate key given in txn request")
        case .compacted:
            GatewayFault(.outOfRange, "etcdserver: mvcc: required revision has been compacted")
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
        return words.map { GatewayFault(.failedPrecondition, "etcdserver: \($0)") }
    }
}
