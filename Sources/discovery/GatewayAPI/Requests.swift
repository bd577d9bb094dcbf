internal import KeysAPI
internal import Wire

// Each message as etcd's proto files have it, read into the store's own.

extension RangeRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        let range = try UserKeys.range(try fields.bytes("key"), try fields.bytes("range_end"))
        self.init(key: range.key, rangeEnd: range.end)
        // etcd ignores negative values, except that a negative maximum matches no key.
        limit = max(0, try fields.number("limit"))
        revision = max(0, try fields.number("revision"))
        serializable = try fields.flag("serializable")
        keysOnly = try fields.flag("keys_only")
        countOnly = try fields.flag("count_only")
        sortOrder = try fields.choice("sort_order", ["NONE", "ASCEND", "DESCEND"])
        sortTarget = try fields.choice("sort_target", ["KEY", "VERSION", "CREATE", "MOD", "VALUE"])
        minModRevision = max(0, try fields.number("min_mod_revision"))
        maxModRevision = try fields.number("max_mod_revision")
        minCreateRevision = max(0, try fields.number("min_create_revision"))
        maxCreateRevision = try fields.number("max_create_revision")
        if maxModRevision < 0 { maxModRevision = 1 }
        if maxCreateRevision < 0 { maxCreateRevision = 1 }
    }
}

extension PutRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init(
            key: try UserKeys.writable(try fields.bytes("key")), value: try fields.bytes("value"),
            lease: try fields.number("lease"), previous: try fields.flag("prev_kv"),
            ignoreValue: try fields.flag("ignore_value"),
            ignoreLease: try fields.flag("ignore_lease"))
        guard !ignoreValue || value.isEmpty else { throw .invalid("value is provided") }
        guard !ignoreLease || lease == 0 else { throw .invalid("lease is provided") }
    }
}

extension DeleteRangeRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        let range = try UserKeys.range(try fields.bytes("key"), try fields.bytes("range_end"))
        self.init(key: range.key, rangeEnd: range.end, previous: try fields.flag("prev_kv"))
    }
}

extension TxnRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init()
        for message in try fields.messages("compare") { compare.append(try Compare(message)) }
        for message in try fields.messages("success") { success.append(try Operation(message)) }
        for message in try fields.messages("failure") { failure.append(try Operation(message)) }
    }
}

extension TxnRequest {
    /// Whether it changes nothing whichever way it goes.
    var isReadOnly: Bool {
        (success + failure).allSatisfy {
            switch $0.operation {
            case nil, .range: true
            case .put, .deleteRange: false
            case .txn(let nested): nested.isReadOnly
            }
        }
    }
}

extension Compare {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init()
        let range = try UserKeys.range(try fields.bytes("key"), try fields.bytes("range_end"))
        key = range.key
        rangeEnd = range.end
        result = try fields.choice("result", ["EQUAL", "GREATER", "LESS", "NOT_EQUAL"])
        target = try fields.choice("target", ["VERSION", "CREATE", "MOD", "VALUE", "LEASE"])
        switch target {
        case .version: number = try fields.number("version")
        case .create: number = try fields.number("create_revision")
        case .mod: number = try fields.number("mod_revision")
        case .value: value = try fields.bytes("value")
        case .lease: number = try fields.number("lease")
        case .unrecognized: break
        }
    }
}

extension Operation {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init()
        if let range = try fields.message("request_range") {
            operation = .range(try RangeRequest(range))
        } else if let put = try fields.message("request_put") {
            operation = .put(try PutRequest(put))
        } else if let delete = try fields.message("request_delete_range") {
            operation = .deleteRange(try DeleteRangeRequest(delete))
        } else if let txn = try fields.message("request_txn") {
            operation = .txn(try TxnRequest(txn))
        } else {
            throw GatewayFault(.invalidArgument, "etcdserver: key not found")
        }
    }
}

extension GatewayPlan.WatchCommand {
    static func read(_ messages: [Fields]) throws(GatewayFault) -> [GatewayPlan.WatchCommand] {
        var orders: [GatewayPlan.WatchCommand] = []
        for message in messages {
            if let create = try message.message("create_request") {
                orders.append(try self.create(create))
            } else if let cancel = try message.message("cancel_request") {
                orders.append(.cancel(try cancel.number("watch_id")))
            } else if try message.message("progress_request") != nil {
                orders.append(.progress)
            }
        }
        guard !orders.isEmpty else {
            throw .malformed("the watch request has no \"create_request\"")
        }
        return orders
    }

    private static func create(_ fields: Fields) throws(GatewayFault) -> GatewayPlan.WatchCommand {
        let (key, end) = (try fields.bytes("key"), try fields.bytes("range_end"))
        guard end.isEmpty || end == [0] || key.lexicographicallyPrecedes(end) else {
            return .refuse("mvcc: watcher range is empty")
        }
        return .create(try WatchRequest(fields), id: try fields.number("watch_id"))
    }
}

extension WatchRequest {
    private enum Filter: Int32 { case noPut, noDelete }

    init(_ fields: Fields) throws(GatewayFault) {
        let filters: [Filter] = try fields.choices("filters", ["NOPUT", "NODELETE"])
        let range = try UserKeys.range(from: fields)
        self.init(key: range.key, rangeEnd: range.end)
        startRevision = try fields.number("start_revision")
        previous = try fields.flag("prev_kv")
        progress = try fields.flag("progress_notify")
        noPut = filters.contains(.noPut)
        noDelete = filters.contains(.noDelete)
    }
}

extension LeaseGrantRequest {
    /// etcd has a least time to live, and gives it to whoever asks for none.
    init(_ fields: Fields) throws(GatewayFault) {
        self.init(ttl: max(1, try fields.number("TTL")), id: try fields.number("ID"))
        guard ttl <= Limits.leaseSeconds else {
            throw GatewayFault(.outOfRange, "etcdserver: too large lease TTL")
        }
    }
}

// MARK: Locks and elections

extension LockRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init(
            name: try UserKeys.writable(try fields.bytes("name")), lease: try fields.number("lease")
        )
    }
}

extension CampaignRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init(
            name: try UserKeys.writable(try fields.bytes("name")),
            lease: try fields.number("lease"), value: try fields.bytes("value"))
    }
}

/// Who was elected: the key, and the revision that it was created with.
private struct Leader {
    var key: [UInt8]
    var token: Int64

    init(_ fields: Fields) throws(GatewayFault) {
        guard let leader = try fields.message("leader") else {
            throw GatewayFault(.unknown, "\"leader\" field must be provided")
        }
        key = try UserKeys.writable(try leader.bytes("key"))
        token = try leader.number("rev")
    }
}

extension ProclaimRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        let leader = try Leader(fields)
        self.init(key: leader.key, token: leader.token, value: try fields.bytes("value"))
    }
}

extension ResignRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        let leader = try Leader(fields)
        self.init(key: leader.key, token: leader.token)
    }
}

// MARK: Members

extension Fields {
    fileprivate func peer() throws(GatewayFault) -> String {
        let urls = try texts("peerURLs")
        guard let address = try? PeerURLs.address(urls) else {
            throw .invalid("given member URLs are invalid")
        }
        return address
    }
}

extension MemberAddRequest {
    /// etcd's members tell their name when they join; ours have one before, by default their address.
    init(_ fields: Fields) throws(GatewayFault) {
        let peer = try fields.peer()
        let name = try fields.text("name")
        self.init(name: name.isEmpty ? peer : name, peerAddress: peer)
        standing = try fields.flag("isLearner")
    }
}

extension MemberUpdateRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init(id: try fields.number("ID"), peerAddress: try fields.peer())
    }
}

// MARK: Access

extension UserAddRequest {
    /// A user with an empty password cannot log in with one.
    init(_ fields: Fields) throws(GatewayFault) {
        let hasNone = try fields.message("options")?.flag("no_password") ?? false
        let password = hasNone ? "" : try fields.text("password")
        self.init(name: try fields.text("name"), password: password, noPassword: password.isEmpty)
        guard !name.isEmpty else { throw .noUser }
    }
}

extension UserPasswordRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        let password = try fields.text("password")
        self.init(name: try fields.text("name"), password: password, noPassword: password.isEmpty)
    }
}

extension RoleAddRequest {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init(name: try fields.text("name"))
        guard !name.isEmpty else { throw .invalid("role name is empty") }
    }
}

extension Permission {
    init(_ fields: Fields) throws(GatewayFault) {
        self.init()
        mode = try fields.choice("permType", ["READ", "WRITE", "READWRITE"])
        let range = try UserKeys.range(from: fields)
        guard range != UserKeys.nowhere else { throw .forbidden }
        key = range.key
        rangeEnd = range.end
    }
}
