package import Base
package import Wire

/// A message of the store that etcd has too.
package protocol GatewayMessage {
    /// As etcd's proto files name and order it.
    var json: JSON { get }
}

extension JSON {
    /// Of a message that has nothing else.
    package static func header(_ header: ResponseHeader?) -> JSON {
        .message(("header", header?.json))
    }
}

extension ResponseHeader: GatewayMessage {
    package var json: JSON {
        .message(
            ("cluster_id", .long(clusterID)), ("member_id", .long(memberID)),
            ("revision", .long(revision)), ("raft_term", .long(raftTerm)))
    }

    package var withoutRevision: ResponseHeader {
        ResponseHeader(clusterID: clusterID, memberID: memberID, raftTerm: raftTerm)
    }
}

extension KeyValue: GatewayMessage {
    package var json: JSON {
        .message(
            ("key", .base64(key)), ("create_revision", .long(createRevision)),
            ("mod_revision", .long(modRevision)), ("version", .long(version)),
            ("value", .base64(value)), ("lease", .long(lease)))
    }
}

extension RangeResponse: GatewayMessage {
    package var json: JSON {
        .message(
            ("header", header?.json), ("kvs", .list(kvs.map(\.json))), ("more", .flag(more)),
            ("count", .long(count)))
    }
}

extension PutResponse: GatewayMessage {
    package var json: JSON { .message(("header", header?.json), ("prev_kv", previous?.json)) }
}

extension DeleteRangeResponse: GatewayMessage {
    package var json: JSON {
        .message(
            ("header", header?.json), ("deleted", .long(deleted)),
            ("prev_kvs", .list(previous.map(\.json))))
    }
}

extension TxnResponse: GatewayMessage {
    package var json: JSON { withOperationRevisions.fields }

    fileprivate var fields: JSON {
        .message(
            ("header", header?.json), ("succeeded", .flag(succeeded)),
            ("responses", .list(responses.map(\.json))))
    }
}

extension OperationResponse: GatewayMessage {
    package var json: JSON {
        switch response {
        case nil: .message()
        case .range(let answer): .message(("response_range", answer.json))
        case .put(let answer): .message(("response_put", answer.json))
        case .deleteRange(let answer): .message(("response_delete_range", answer.json))
        case .txn(let answer): .message(("response_txn", answer.fields))
        }
    }
}

extension Event: GatewayMessage {
    package var json: JSON {
        .message(
            ("type", type == .delete ? .string("DELETE") : nil), ("kv", kv?.json),
            ("prev_kv", previous?.json))
    }
}

/// One message of a watch response stream.
package struct GatewayWatchResponse: GatewayMessage {
    package var header: ResponseHeader?
    package var watch: Int64
    package var isCreated = false
    package var isCancelled = false
    package var compactRevision: Int64 = 0
    package var reason = ""
    package var isFragment = false
    package var events: [Event] = []

    package init(_ header: ResponseHeader?, watch: Int64) {
        self.header = header
        self.watch = watch
    }

    package var json: JSON {
        .message(
            ("header", header?.json), ("watch_id", .long(watch)), ("created", .flag(isCreated)),
            ("canceled", .flag(isCancelled)), ("compact_revision", .long(compactRevision)),
            ("cancel_reason", .words(reason)), ("fragment", .flag(isFragment)),
            ("events", .list(events.map(\.json))))
    }
}

// MARK: Leases

extension LeaseGrantResponse: GatewayMessage {
    package var json: JSON {
        .message(("header", header?.json), ("ID", .long(id)), ("TTL", .long(ttl)))
    }
}

extension LeaseKeepAliveResponse: GatewayMessage {
    package var json: JSON {
        .message(("header", header?.json), ("ID", .long(id)), ("TTL", .long(ttl)))
    }
}

extension LeaseTimeToLiveResponse: GatewayMessage {
    package var json: JSON {
        .message(
            ("header", header?.json), ("ID", .long(id)), ("TTL", .long(ttl)),
            ("grantedTTL", .long(grantedTtl)),
            ("keys", .list(keys.filter { !SystemKeys.owns($0) }.compactMap(JSON.base64))))
    }

    /// Whether it holds what users have no hand in.
    package var isSystem: Bool { keys.contains(where: SystemKeys.owns) }
}

extension LeaseListResponse: GatewayMessage {
    package var json: JSON {
        .message(
            ("header", header?.json), ("leases", .list(ids.map { .message(("ID", .long($0))) })))
    }
}

// MARK: Locks and elections

extension LockResponse: GatewayMessage {
    package var json: JSON { .message(("header", header?.json), ("key", .base64(key))) }
}

extension CampaignResponse {
    package func json(for request: CampaignRequest) -> JSON {
        .message(
            ("header", header?.json),
            (
                "leader",
                .message(
                    ("name", .base64(request.name)), ("key", .base64(key)), ("rev", .long(token)),
                    ("lease", .long(request.lease)))
            ))
    }
}

extension ElectionLeaderResponse: GatewayMessage {
    package var json: JSON { .message(("header", header?.json), ("kv", leader?.json)) }
}

// MARK: The cluster

extension MemberInfo: GatewayMessage {
    package var json: JSON {
        .message(
            ("ID", .long(id)), ("name", .words(name)),
            ("peerURLs", .list([.string("http://\(peerAddress)")])),
            ("clientURLs", .list(clientAddresses.map { .string("http://\($0)") })),
            ("isLearner", .flag(learner)))
    }
}

extension MemberListResponse: GatewayMessage {
    /// After an addition, the new one stands by itself too.
    package var json: JSON {
        .message(
            ("header", header?.withoutRevision.json),
            ("member", addedID == 0 ? nil : members.first { $0.id == addedID }?.json),
            ("members", .list(members.map(\.json))))
    }
}

extension StatusResponse: GatewayMessage {
    package var json: JSON {
        .message(
            ("header", header?.json), ("version", .words(GatewayPlan.etcdVersion)),
            ("dbSize", .long(diskBytes)),
            ("leader", .long(leaderID)), ("raftIndex", .long(commitIndex)),
            ("raftTerm", .long(header?.raftTerm ?? 0)), ("raftAppliedIndex", .long(appliedIndex)),
            ("dbSizeInUse", .long(spaceBytes)), ("isLearner", .flag(role == .learner)))
    }
}

extension AlarmsResponse: GatewayMessage {
    package var json: JSON {
        let known: [JSON] = alarms.compactMap { alarm in
            let name: String? =
                switch alarm.kind {
                case .quota, .disk: "NOSPACE"
                case .corrupt: "CORRUPT"
                default: nil
                }
            return name.map {
                .message(("memberID", .long(alarm.member)), ("alarm", .string($0)))
            }
        }
        return .message(("alarms", .list(known)))
    }
}

extension DigestResponse: GatewayMessage {
    /// A hash of etcd has 32 bits.
    package var json: JSON {
        .message(
            ("header", header?.json), ("hash", .integer(Int64(UInt32(truncatingIfNeeded: digest)))))
    }
}

// MARK: Access

extension AuthStatusResponse: GatewayMessage {
    package var json: JSON {
        .message(
            ("header", header?.json), ("enabled", .flag(enabled)),
            ("authRevision", .long(accessRevision)))
    }
}

extension AuthStatusResponse {
    /// The answer to a caller who has said who it is.
    package func welcome(_ token: String) -> JSON {
        .message(("header", header?.json), ("token", .string(token)))
    }
}

extension UserListResponse: GatewayMessage {
    package var json: JSON {
        .message(("header", header?.json), ("users", .list(names.map(JSON.string))))
    }
}

extension UserResponse: GatewayMessage {
    package var json: JSON {
        .message(("header", header?.json), ("roles", .list(roles.map(JSON.string))))
    }
}

extension RoleListResponse: GatewayMessage {
    package var json: JSON {
        .message(("header", header?.json), ("roles", .list(names.map(JSON.string))))
    }
}

extension RoleResponse: GatewayMessage {
    package var json: JSON {
        let perms: [JSON] = permissions.filter { $0.space == .keys }.map { permission in
            let modes = ["READ", "WRITE", "READWRITE"]
            let mode = Int(permission.mode.rawValue)
            let range = UserKeys.Range(key: permission.key, end: permission.rangeEnd)
            return .message(
                ("permType", modes.indices.dropFirst().contains(mode) ? .string(modes[mode]) : nil),
                ("key", .base64(range.requestedKey)), ("range_end", .base64(range.end)))
        }
        return .message(("header", header?.json), ("perm", .list(perms)))
    }
}
