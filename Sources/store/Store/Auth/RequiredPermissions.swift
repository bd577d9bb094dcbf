internal import Base
internal import MVCC
internal import Wire

/// One permission that an operation requires.
enum RequiredPermission: Equatable {
    enum Mode: Equatable { case read, write }

    /// No authentication is required.
    case nothing
    /// Any authenticated user.
    case user
    /// This user, or a user with the role "root".
    case specificUser(String)
    /// A user with this role or the role "root".
    case role(String)
    case keys(KeyRange, Mode)
    /// Access to every key attached to the lease.
    case lease(LeaseID, Mode)
    /// Access to paths in the directory tree.
    case paths(KeyRange, Mode)
    /// Read access to the path and, if it is a directory, its children.
    case listing(Tree.Path)
    case right(ClusterRight)
    /// A user with the role "root".
    case root
}

/// Maps each request to the permissions it requires. This is the only place that defines them.
///
/// The whole request is inspected: nested transactions, both branches, the keys that compares read,
/// and previous values that the response would return.
enum RequiredPermissions {
    /// - Throws: if the request does not parse, has an invalid range or uses an unknown method.
    static func of(_ method: UInt32, _ body: Bytes) throws(RequestError) -> [RequiredPermission] {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .put: try put(body)
        case .range: try range(RangeRequest(request: body))
        case .deleteRange: try delete(DeleteRangeRequest(request: body))
        case .txn: try transaction(TxnRequest(request: body))
        case .watch: try watch(WatchRequest(request: body))
        case .watchProgress: [.user]
        case .leaseGrant: [.user]
        case .leaseRevoke: [.lease(try LeaseRevokeRequest(request: body).id, .write)]
        case .leaseKeepAlive: [.lease(try LeaseKeepAliveRequest(request: body).id, .write)]
        case .leaseTimeToLive: [.lease(try LeaseTimeToLiveRequest(request: body).id, .read)]
        case .leaseKeepAliveMany:
            try LeaseKeepAliveManyRequest(request: body).ids.map { .lease($0, .write) } + [.user]
        case .sessionOpen, .sessionClose: [.user]
        case .once: try once(body)
        case .lock: lockRequest(try LockRequest(request: body))
        case .campaign: lockRequest(try CampaignRequest(request: body))
        case .electionLeader: try lockKeys(ElectionLeaderRequest(request: body).name, .read)
        case .electionObserve: try lockKeys(ElectionObserveRequest(request: body).name, .read)
        case .unlock: [.keys(.single(try UnlockRequest(request: body).key), .write)]
        case .proclaim: [.keys(.single(try ProclaimRequest(request: body).key), .write)]
        case .resign: [.keys(.single(try ResignRequest(request: body).key), .write)]
        case .tree: try tree(TreeRequest(request: body))
        case .treeWatch: try tree(TreeWatchRequest(request: body))
        case .status: [.user]
        case .leaseList, .memberList, .memberWatch, .treeStatistics, .digest, .metrics,
            .slowOperations:
            [.right(.inspect)]
        case .memberAdd, .memberRemove, .memberPromote, .memberUpdate, .memberReplace, .moveLeader:
            [.right(.members)]
        case .compact, .alarms, .clusterVersion, .scrub: [.right(.upkeep)]
        case .backup, .recording: [.right(.backups)]
        case .quotaList: [.right(.inspect)]
        case .authenticate, .authStatus: [.nothing]
        case .userGet: [.specificUser(try UserGetRequest(request: body).name)]
        case .userPassword: [.specificUser(try UserPasswordRequest(request: body).name)]
        case .roleGet: [.role(try RoleGetRequest(request: body).name)]
        case .authEnable, .authDisable, .userAdd, .userList, .userDelete, .userGrantRole,
            .userRevokeRole, .roleAdd, .roleList, .roleDelete, .roleGrant, .roleRevoke, .quotaSet,
            .secretsKeysGet, .secretsKeysAdd, .secretsKeysStatus:
            [.root]
        // Served on the peer port, or by other daemons.
        case .none, .peer, .machineStatus, .machineReach, .machineCall, .machineInput,
            .machineDiagnostics, .machineTunnel, .imageUpload, .imageFetch,
            .updateStatus, .updateInstall, .updateReboot, .updateRollback, .updateCheck,
            .updateHold, .updateUpload, .updateFetch, .updateProbe, .joinStatus, .join,
            .recoveryStatus, .recover, .joinNewCa, .peerSecretsKeys, .unrecognized:
            throw .unknownMethod(method)
        }
    }

    private static func put(_ body: Bytes) throws(RequestError) -> [RequiredPermission] {
        let view = try PutView(request: body)
        return put(
            body.extracting(view.key).array, lease: view.lease,
            reads: view.previous || view.ignoreValue)
    }

    private static func put(_ key: [UInt8], lease: Int64, reads: Bool) -> [RequiredPermission] {
        let range = KeyRange.single(key)
        var needs = [RequiredPermission.keys(range, .write)]
        if reads { needs.append(.keys(range, .read)) }
        if lease != 0 { needs.append(.lease(lease, .write)) }
        precondition(
            needs.count >= 1 && needs.count <= 3, "a put needs its key, and perhaps a lease")
        return needs
    }

    private static func range(_ request: RangeRequest) throws(RequestError) -> [RequiredPermission]
    {
        [.keys(try KeyRange(request.key, request.rangeEnd), .read)]
    }

    private static func delete(_ request: DeleteRangeRequest) throws(RequestError)
        -> [RequiredPermission]
    {
        let range = try KeyRange(request.key, request.rangeEnd)
        return [.keys(range, .write)] + (request.previous ? [.keys(range, .read)] : [])
    }

    private static func watch(_ request: WatchRequest) throws(RequestError) -> [RequiredPermission]
    {
        [.keys(try KeyRange(request.key, request.rangeEnd), .read)]
    }

    private static func transaction(_ request: TxnRequest) throws(RequestError)
        -> [RequiredPermission]
    {
        var needs = [RequiredPermission.user]
        for compare in request.compare {
            needs.append(.keys(try KeyRange(compare.key, compare.rangeEnd), .read))
        }
        for operation in request.success + request.failure {
            needs += try of(operation)
        }
        precondition(
            needs.count > request.compare.count + request.success.count + request.failure.count,
            "no part of a transaction goes unasked")
        return needs
    }

    /// The permissions of the wrapped request. Methods that sessions do not support are rejected.
    private static func once(_ body: Bytes) throws(RequestError) -> [RequiredPermission] {
        let request = try OnceRequest(request: body)
        guard request.method != 0 else { return [.user] }
        switch Method(rawValue: Int32(truncatingIfNeeded: request.method)) {
        case .put, .deleteRange, .txn, .compact, .leaseGrant, .leaseRevoke, .lock, .unlock,
            .campaign, .proclaim, .resign, .tree:
            let inner = request.body
            return [.user] + (try of(request.method, inner.span))
        default: throw .unsupportedInSession(request.method)
        }
    }

    /// A lock or election covers all keys under its prefix.
    static func lockKeys(_ name: [UInt8], _ mode: RequiredPermission.Mode) -> [RequiredPermission] {
        [.keys(.prefix(Store.prefix(of: name)), mode)]
    }

    /// The lock key is attached to the lease, which changes who may renew or revoke that lease.
    private static func lockRequest(_ request: LockRequest) -> [RequiredPermission] {
        lockKeys(request.name, .write) + [.lease(request.lease, .write)]
    }

    private static func lockRequest(_ request: CampaignRequest) -> [RequiredPermission] {
        lockKeys(request.name, .write) + [.lease(request.lease, .write)]
    }

    /// Every response except a create returns the previous value, and so needs read access.
    private static func tree(_ request: TreeRequest) throws(RequestError) -> [RequiredPermission] {
        let path = try Tree.Path(request: request.path)
        precondition(path.bytes.first == UInt8(ascii: "/"), "a path begins at the root")
        switch request.action {
        case .get: return request.recursive ? subtree(path, .read) : [.listing(path)]
        case .create: return [.paths(.single(path.bytes), .write)]
        case .createInOrder: return subtree(path, .write)
        case .delete where request.recursive: return subtree(path, .write) + subtree(path, .read)
        default: return [.paths(.single(path.bytes), .write), .paths(.single(path.bytes), .read)]
        }
    }

    private static func tree(_ request: TreeWatchRequest) throws(RequestError)
        -> [RequiredPermission]
    {
        watch(of: try Tree.Path(request: request.path), recursive: request.recursive)
    }

    static func watch(of path: Tree.Path, recursive: Bool) -> [RequiredPermission] {
        recursive ? subtree(path, .read) : [.paths(.single(path.bytes), .read)]
    }

    /// Access to the path and all its descendants.
    static func subtree(_ path: Tree.Path, _ mode: RequiredPermission.Mode) -> [RequiredPermission]
    {
        [.paths(.single(path.bytes), mode), .paths(path.below, mode)]
    }

    private static func of(_ operation: Operation) throws(RequestError) -> [RequiredPermission] {
        switch operation.operation {
        case .range(let request): try range(request)
        case .put(let request):
            put(request.key, lease: request.lease, reads: request.previous || request.ignoreValue)
        case .deleteRange(let request): try delete(request)
        case .txn(let request): try transaction(request)
        case nil: throw .invalid("transaction contains an empty operation")
        }
    }
}

extension Tree.Path {
    /// All paths below it.
    var below: KeyRange {
        let slash = UInt8(ascii: "/")
        return .prefix(bytes.last == slash ? bytes : bytes + [slash])
    }
}

extension RequiredPermission {
    fileprivate static func lease(_ id: Int64, _ mode: Mode) -> RequiredPermission {
        .lease(LeaseID(rawValue: id), mode)
    }
}
