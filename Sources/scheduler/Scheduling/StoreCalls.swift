package import Base
package import Wire

/// What a core asks of the store's client. `Call` says what a request is for.
package enum StoreEffect<Call: Hashable & Sendable>: Equatable, Sendable {
    /// Completed by `reply`. It cancels an open request with the same `Call`.
    case call(Call, StoreRequest, StoreTimeout = .standard)
    /// No reply follows. A write may still be executed.
    case cancel(Call)
    /// Reads the keys with this prefix and follows their changes, until `unwatchAll`.
    case watch([UInt8])
    case unwatchAll
    /// Renews the lease until `leaseLost` or `stopRenewing`. A core renews one lease at a time.
    case renew(lease: Int64, ttl: Int64, since: Instant)
    case stopRenewing
}

package enum StoreEvent<Call: Hashable & Sendable>: Equatable, Sendable {
    case reply(Call, StoreReply)
    case update(prefix: [UInt8], WatchUpdate)
    case leaseLost(String)
    /// The store has another cluster ID, as after a restore. This precedes its first reply.
    case clusterChanged
}

/// Every request may be executed more than once.
package enum StoreRequest: Equatable, Sendable {
    /// These three are answered by `pairs`.
    case get([UInt8])
    case scan(prefix: [UInt8])
    /// Like `get`, but waits for a worker's permission to arrive.
    case getOncePermitted([UInt8])
    /// Answered by `range`.
    case range(RangeRequest)
    /// Answered by `committed`.
    case transact(TxnRequest)
    /// Answered by `granted`. With the ID 0 the store chooses one.
    case grant(ttl: Int64, id: Int64)
    /// Answered by `elected`.
    case campaign(name: [UInt8], lease: Int64, value: [UInt8])
    /// The others are answered by `done`.
    case keepAlive(LeaseKeepAliveRequest)
    case revoke(lease: Int64)
    case lock(name: [UInt8], lease: Int64)
    case unlock(name: [UInt8], lease: Int64)
}

package enum StoreTimeout: Equatable, Sendable {
    /// The client's default.
    case standard
    case after(Instant.Span)
    case never
}

package enum StoreReply: Equatable, Sendable {
    case pairs([KeyValue])
    case range(RangeResponse)
    case committed(Bool)
    case granted(lease: Int64, ttl: Int64)
    case elected(key: [UInt8], token: Int64)
    case done
    /// The code is nil unless the store itself refused.
    case failed(ErrorCode?, String)

    var failure: String? { if case .failed(_, let message) = self { message } else { nil } }
}

package enum WatchUpdate: Equatable, Sendable {
    /// All keys. It comes first, and again whenever changes were missed.
    case snapshot([KeyValue])
    /// It is empty when an interrupted watch has resumed.
    case changes([Wire.Event])
    /// The watch cannot reach the store, and keeps trying.
    case interrupted(String)
}

extension KeyValue {
    /// The rest of the key.
    package func name(after prefix: [UInt8]) -> String {
        String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
    }
}
