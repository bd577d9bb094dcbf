// Made by proto/generate from proto/coordination.proto. Do not edit.

package import Base
package import CProtobuf

/// Opens a session. Errors: INVALID_ARGUMENT for a ttl out of range; OVERLOADED if there are
/// 100,000 sessions.
package struct SessionOpenRequest: WireMessage {
    /// Seconds until an unused session expires, 1 to 86,400.
    package var ttl: Int64
    /// The requested id; 0 lets the store choose. An existing id gets the same response as a new
    /// one, so the request is idempotent.
    package var id: Int64

    package init() { self.init(ttl: 0) }

    package init(ttl: Int64 = 0, id: Int64 = 0) {
        self.ttl = ttl
        self.id = id
    }
}

extension SessionOpenRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SessionOpenRequest: @unsafe Packed {
    package static var name: StaticString { "SessionOpenRequest" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__SessionOpenRequest>
    ) {
        unsafe martlet__coordination__session_open_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__SessionOpenRequest) {
        self.init()
        ttl = unsafe raw.ttl
        id = unsafe raw.id
    }

    package func pack(
        into raw: inout Martlet__Coordination__SessionOpenRequest, _ arena: MessageArena
    ) {
        unsafe raw.ttl = ttl
        unsafe raw.id = id
    }
}

package struct SessionOpenResponse: WireMessage {
    package var header: ResponseHeader?
    package var id: Int64
    package var ttl: Int64

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil, id: Int64 = 0, ttl: Int64 = 0) {
        self.header = header
        self.id = id
        self.ttl = ttl
    }
}

extension SessionOpenResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SessionOpenResponse: @unsafe Packed {
    package static var name: StaticString { "SessionOpenResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__SessionOpenResponse>
    ) {
        unsafe martlet__coordination__session_open_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__SessionOpenResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        id = unsafe raw.id
        ttl = unsafe raw.ttl
    }

    package func pack(
        into raw: inout Martlet__Coordination__SessionOpenResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.id = id
        unsafe raw.ttl = ttl
    }
}

/// Closes a session and discards its saved responses. Error: SESSION_NOT_FOUND.
package struct SessionCloseRequest: WireMessage {
    package var id: Int64

    package init() { self.init(id: 0) }

    package init(id: Int64 = 0) {
        self.id = id
    }
}

extension SessionCloseRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SessionCloseRequest: @unsafe Packed {
    package static var name: StaticString { "SessionCloseRequest" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__SessionCloseRequest>
    ) {
        unsafe martlet__coordination__session_close_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__SessionCloseRequest) {
        self.init()
        id = unsafe raw.id
    }

    package func pack(
        into raw: inout Martlet__Coordination__SessionCloseRequest, _ arena: MessageArena
    ) {
        unsafe raw.id = id
    }
}

package struct SessionCloseResponse: WireMessage {
    package var header: ResponseHeader?

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil) {
        self.header = header
    }
}

extension SessionCloseResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SessionCloseResponse: @unsafe Packed {
    package static var name: StaticString { "SessionCloseResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__SessionCloseResponse>
    ) {
        unsafe martlet__coordination__session_close_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__SessionCloseResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
    }

    package func pack(
        into raw: inout Martlet__Coordination__SessionCloseResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
    }
}

/// Executes a write unless this session has already executed it. Errors are those of the write,
/// and: SESSION_NOT_FOUND; SEQUENCE_PASSED if the response was already acknowledged;
/// INVALID_ARGUMENT for a method that cannot be wrapped; OVERLOADED if the session has 1,024
/// unacknowledged responses, or 4 MiB of them. An error of the write is saved and repeated like a
/// response. Transient errors (OVERLOADED, NO_SPACE) are not saved, and leave the sequence number
/// unused.
package struct OnceRequest: WireMessage {
    package var session: Int64
    /// 1 or more. Each number is executed once.
    package var sequence: Int64
    /// The client has the responses to all lower numbers. At most `sequence`. A value lower than an
    /// earlier one is ignored.
    package var acknowledgedBelow: Int64
    /// One of wire.Method: PUT, DELETE_RANGE, TXN, COMPACT, LEASE_GRANT, LEASE_REVOKE, LOCK,
    /// UNLOCK, CAMPAIGN, PROCLAIM, RESIGN, TREE. With method 0 and sequence 0 the request only
    /// renews the session and acknowledges.
    ///
    /// LOCK and CAMPAIGN join the queue once. A retry waits at the same position and gets the same
    /// key and token. After the position was released, or given up by a deadline or a cancellation,
    /// a retry fails with NOT_HELD, so a delayed request never acquires the lock a second time.
    ///
    /// Other methods need no session. Reads change nothing. Keep-alives, setting a quota and
    /// clearing an alarm are idempotent. A repeated change to users, roles or members either has no
    /// effect or fails with an error that shows the current state (USER_EXISTS, ROLE_NOT_FOUND …).
    /// Their contents, passwords above all, must also not be kept in a session's saved responses.
    package var method: UInt32
    /// The request message of the method.
    package var body: [UInt8]

    package init() { self.init(session: 0) }

    package init(
        session: Int64 = 0,
        sequence: Int64 = 0,
        acknowledgedBelow: Int64 = 0,
        method: UInt32 = 0,
        body: [UInt8] = []
    ) {
        self.session = session
        self.sequence = sequence
        self.acknowledgedBelow = acknowledgedBelow
        self.method = method
        self.body = body
    }
}

extension OnceRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OnceRequest: @unsafe Packed {
    package static var name: StaticString { "OnceRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__OnceRequest>) {
        unsafe martlet__coordination__once_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__OnceRequest) {
        self.init()
        session = unsafe raw.session
        sequence = unsafe raw.sequence
        acknowledgedBelow = unsafe raw.acknowledged_below
        method = unsafe raw.method
        body = unsafe [UInt8](unpacking: raw.body)
    }

    package func pack(into raw: inout Martlet__Coordination__OnceRequest, _ arena: MessageArena) {
        unsafe raw.session = session
        unsafe raw.sequence = sequence
        unsafe raw.acknowledged_below = acknowledgedBelow
        unsafe raw.method = method
        unsafe raw.body = arena.copy(body)
    }
}

package struct OnceResponse: WireMessage {
    package var header: ResponseHeader?
    /// The method's response message from when the write was executed. Its header has the revision
    /// and term of the write, and no member_id. A response over 256 KiB is delivered only to the
    /// first attempt; a retry gets FRAME_TOO_LARGE with a message that the write was executed.
    package var answer: [UInt8]
    /// The write had already been executed.
    package var repeated: Bool

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil, answer: [UInt8] = [], repeated: Bool = false) {
        self.header = header
        self.answer = answer
        self.repeated = repeated
    }
}

extension OnceResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OnceResponse: @unsafe Packed {
    package static var name: StaticString { "OnceResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__OnceResponse>) {
        unsafe martlet__coordination__once_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__OnceResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        answer = unsafe [UInt8](unpacking: raw.answer)
        repeated = unsafe raw.repeated != 0
    }

    package func pack(into raw: inout Martlet__Coordination__OnceResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.answer = arena.copy(answer)
        unsafe raw.repeated = repeated ? 1 : 0
    }
}

/// Joins the queue of a lock and waits to acquire it. Errors: LEASE_NOT_FOUND, also if the lease
/// expires while waiting; NOT_HELD if the key is deleted while waiting, or with no_wait if another
/// client holds the lock.
package struct LockRequest: WireMessage {
    /// 1 to 1,024 bytes.
    package var name: [UInt8]
    package var lease: Int64
    /// Fail instead of waiting if the queue is not empty, and leave no key.
    package var noWait: Bool

    package init() { self.init(name: []) }

    package init(name: [UInt8] = [], lease: Int64 = 0, noWait: Bool = false) {
        self.name = name
        self.lease = lease
        self.noWait = noWait
    }
}

extension LockRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension LockRequest: @unsafe Packed {
    package static var name: StaticString { "LockRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__LockRequest>) {
        unsafe martlet__coordination__lock_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__LockRequest) {
        self.init()
        name = unsafe [UInt8](unpacking: raw.name)
        lease = unsafe raw.lease
        noWait = unsafe raw.no_wait != 0
    }

    package func pack(into raw: inout Martlet__Coordination__LockRequest, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.lease = lease
        unsafe raw.no_wait = noWait ? 1 : 0
    }
}

package struct LockResponse: WireMessage {
    package var header: ResponseHeader?
    package var key: [UInt8]
    /// create_revision of the key; see "THE FENCING TOKEN".
    package var token: Int64

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil, key: [UInt8] = [], token: Int64 = 0) {
        self.header = header
        self.key = key
        self.token = token
    }
}

extension LockResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension LockResponse: @unsafe Packed {
    package static var name: StaticString { "LockResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__LockResponse>) {
        unsafe martlet__coordination__lock_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__LockResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        key = unsafe [UInt8](unpacking: raw.key)
        token = unsafe raw.token
    }

    package func pack(into raw: inout Martlet__Coordination__LockResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.key = arena.copy(key)
        unsafe raw.token = token
    }
}

/// Releases a lock or leaves its queue. Error: NOT_HELD.
package struct UnlockRequest: WireMessage {
    package var key: [UInt8]
    /// If not 0, the key must have this token.
    package var token: Int64

    package init() { self.init(key: []) }

    package init(key: [UInt8] = [], token: Int64 = 0) {
        self.key = key
        self.token = token
    }
}

extension UnlockRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UnlockRequest: @unsafe Packed {
    package static var name: StaticString { "UnlockRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__UnlockRequest>) {
        unsafe martlet__coordination__unlock_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__UnlockRequest) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
        token = unsafe raw.token
    }

    package func pack(into raw: inout Martlet__Coordination__UnlockRequest, _ arena: MessageArena) {
        unsafe raw.key = arena.copy(key)
        unsafe raw.token = token
    }
}

package struct UnlockResponse: WireMessage {
    package var header: ResponseHeader?

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil) {
        self.header = header
    }
}

extension UnlockResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UnlockResponse: @unsafe Packed {
    package static var name: StaticString { "UnlockResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__UnlockResponse>) {
        unsafe martlet__coordination__unlock_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__UnlockResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
    }

    package func pack(
        into raw: inout Martlet__Coordination__UnlockResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
    }
}

/// Joins an election and waits until elected. A second request with the same lease changes the
/// value. Errors are as for LOCK.
package struct CampaignRequest: WireMessage {
    /// 1 to 1,024 bytes.
    package var name: [UInt8]
    package var lease: Int64
    /// The value that observers see for this leader, such as an address.
    package var value: [UInt8]
    /// Campaign only if there is no other candidate.
    package var noWait: Bool

    package init() { self.init(name: []) }

    package init(name: [UInt8] = [], lease: Int64 = 0, value: [UInt8] = [], noWait: Bool = false) {
        self.name = name
        self.lease = lease
        self.value = value
        self.noWait = noWait
    }
}

extension CampaignRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension CampaignRequest: @unsafe Packed {
    package static var name: StaticString { "CampaignRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__CampaignRequest>) {
        unsafe martlet__coordination__campaign_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__CampaignRequest) {
        self.init()
        name = unsafe [UInt8](unpacking: raw.name)
        lease = unsafe raw.lease
        value = unsafe [UInt8](unpacking: raw.value)
        noWait = unsafe raw.no_wait != 0
    }

    package func pack(
        into raw: inout Martlet__Coordination__CampaignRequest, _ arena: MessageArena
    ) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.lease = lease
        unsafe raw.value = arena.copy(value)
        unsafe raw.no_wait = noWait ? 1 : 0
    }
}

package struct CampaignResponse: WireMessage {
    package var header: ResponseHeader?
    package var key: [UInt8]
    /// create_revision of the key.
    package var token: Int64

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil, key: [UInt8] = [], token: Int64 = 0) {
        self.header = header
        self.key = key
        self.token = token
    }
}

extension CampaignResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension CampaignResponse: @unsafe Packed {
    package static var name: StaticString { "CampaignResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__CampaignResponse>
    ) {
        unsafe martlet__coordination__campaign_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__CampaignResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        key = unsafe [UInt8](unpacking: raw.key)
        token = unsafe raw.token
    }

    package func pack(
        into raw: inout Martlet__Coordination__CampaignResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.key = arena.copy(key)
        unsafe raw.token = token
    }
}

/// Changes the leader's value. Error: NOT_HELD.
package struct ProclaimRequest: WireMessage {
    package var key: [UInt8]
    package var token: Int64
    package var value: [UInt8]

    package init() { self.init(key: []) }

    package init(key: [UInt8] = [], token: Int64 = 0, value: [UInt8] = []) {
        self.key = key
        self.token = token
        self.value = value
    }
}

extension ProclaimRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProclaimRequest: @unsafe Packed {
    package static var name: StaticString { "ProclaimRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__ProclaimRequest>) {
        unsafe martlet__coordination__proclaim_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__ProclaimRequest) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
        token = unsafe raw.token
        value = unsafe [UInt8](unpacking: raw.value)
    }

    package func pack(
        into raw: inout Martlet__Coordination__ProclaimRequest, _ arena: MessageArena
    ) {
        unsafe raw.key = arena.copy(key)
        unsafe raw.token = token
        unsafe raw.value = arena.copy(value)
    }
}

package struct ProclaimResponse: WireMessage {
    package var header: ResponseHeader?

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil) {
        self.header = header
    }
}

extension ProclaimResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProclaimResponse: @unsafe Packed {
    package static var name: StaticString { "ProclaimResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__ProclaimResponse>
    ) {
        unsafe martlet__coordination__proclaim_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__ProclaimResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
    }

    package func pack(
        into raw: inout Martlet__Coordination__ProclaimResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
    }
}

/// Gives up leadership or leaves the queue. Error: NOT_HELD.
package struct ResignRequest: WireMessage {
    package var key: [UInt8]
    package var token: Int64

    package init() { self.init(key: []) }

    package init(key: [UInt8] = [], token: Int64 = 0) {
        self.key = key
        self.token = token
    }
}

extension ResignRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ResignRequest: @unsafe Packed {
    package static var name: StaticString { "ResignRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__ResignRequest>) {
        unsafe martlet__coordination__resign_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__ResignRequest) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
        token = unsafe raw.token
    }

    package func pack(into raw: inout Martlet__Coordination__ResignRequest, _ arena: MessageArena) {
        unsafe raw.key = arena.copy(key)
        unsafe raw.token = token
    }
}

package struct ResignResponse: WireMessage {
    package var header: ResponseHeader?

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil) {
        self.header = header
    }
}

extension ResignResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ResignResponse: @unsafe Packed {
    package static var name: StaticString { "ResignResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Coordination__ResignResponse>) {
        unsafe martlet__coordination__resign_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__ResignResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
    }

    package func pack(
        into raw: inout Martlet__Coordination__ResignResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
    }
}

/// Reads the current leader, linearizably.
package struct ElectionLeaderRequest: WireMessage {
    package var name: [UInt8]

    package init() { self.init(name: []) }

    package init(name: [UInt8] = []) {
        self.name = name
    }
}

extension ElectionLeaderRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ElectionLeaderRequest: @unsafe Packed {
    package static var name: StaticString { "ElectionLeaderRequest" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__ElectionLeaderRequest>
    ) {
        unsafe martlet__coordination__election_leader_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__ElectionLeaderRequest) {
        self.init()
        name = unsafe [UInt8](unpacking: raw.name)
    }

    package func pack(
        into raw: inout Martlet__Coordination__ElectionLeaderRequest, _ arena: MessageArena
    ) {
        unsafe raw.name = arena.copy(name)
    }
}

package struct ElectionLeaderResponse: WireMessage {
    package var header: ResponseHeader?
    /// The oldest key of the election; unset if there is no leader.
    package var leader: KeyValue?

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil, leader: KeyValue? = nil) {
        self.header = header
        self.leader = leader
    }
}

extension ElectionLeaderResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ElectionLeaderResponse: @unsafe Packed {
    package static var name: StaticString { "ElectionLeaderResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__ElectionLeaderResponse>
    ) {
        unsafe martlet__coordination__election_leader_response__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__ElectionLeaderResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        leader = unsafe KeyValue?(unpacking: raw.leader)
    }

    package func pack(
        into raw: inout Martlet__Coordination__ElectionLeaderResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.leader = arena.copy(leader)
    }
}

/// Watches an election. A STREAM frame with an ElectionLeaderResponse is sent at once, and whenever
/// the leader changes, its value changes, or there is no leader any more. A slow reader gets the
/// latest state and may miss intermediate ones. Runs until cancelled. After a lost connection, send
/// the request again.
package struct ElectionObserveRequest: WireMessage {
    package var name: [UInt8]

    package init() { self.init(name: []) }

    package init(name: [UInt8] = []) {
        self.name = name
    }
}

extension ElectionObserveRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ElectionObserveRequest: @unsafe Packed {
    package static var name: StaticString { "ElectionObserveRequest" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Coordination__ElectionObserveRequest>
    ) {
        unsafe martlet__coordination__election_observe_request__init(raw)
    }

    package init(unpacking raw: Martlet__Coordination__ElectionObserveRequest) {
        self.init()
        name = unsafe [UInt8](unpacking: raw.name)
    }

    package func pack(
        into raw: inout Martlet__Coordination__ElectionObserveRequest, _ arena: MessageArena
    ) {
        unsafe raw.name = arena.copy(name)
    }
}
