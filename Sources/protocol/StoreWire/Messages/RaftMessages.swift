// Made by proto/generate from proto/raft.proto. Do not edit.

package import Base
package import CProtobuf

public enum EntryKind: RawRepresentable, Hashable, Sendable {
    /// the first entry of a leader's term (section 3.6.2)
    case empty
    /// payload: a batch of client commands; see "Batch" below
    case commands
    /// payload: Membership
    case membership
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .empty
        case 1: self = .commands
        case 2: self = .membership
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .empty: 0
        case .commands: 1
        case .membership: 2
        case .unrecognized(let number): number
        }
    }
}

public enum Seat: RawRepresentable, Hashable, Sendable {
    /// leaves when the joint configuration ends
    case noSeat
    case voter
    case learner
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .noSeat
        case 1: self = .voter
        case 2: self = .learner
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .noSeat: 0
        case .voter: 1
        case .learner: 2
        case .unrecognized(let number): number
        }
    }
}

/// A message between members. Exactly one field of `body` is set.
package struct PeerMessage: WireMessage {
    /// Must equal member_id in the connection's HELLO. With TLS, the certificate must be for that
    /// member (URI "urn:martlet:member:NAME"). Otherwise the connection ends with MEMBER_MISMATCH.
    package var from: UInt64
    package var to: UInt64
    /// The sender's term. A receiver with a lower term adopts it, except for pre-votes (section
    /// 9.6).
    package var term: UInt64
    /// The latest cluster version that the sender supports; 0 means 1. See CLUSTER VERSION below.
    package var version: UInt32
    /// A random id chosen when the sender's data directory was created; 0 if not sent. See BIRTH
    /// below.
    package var birth: UInt64
    package var body: Choice?

    package enum Choice: Equatable, Sendable {
        case voteRequest(VoteRequest)
        case voteResponse(VoteResponse)
        case appendRequest(AppendRequest)
        case appendResponse(AppendResponse)
        case heartbeat(Heartbeat)
        case heartbeatResponse(HeartbeatResponse)
        case timeoutNow(TimeoutNow)
        case readIndexRequest(ReadIndexRequest)
        case readIndexResponse(ReadIndexResponse)
        case snapshotChunk(SnapshotChunk)
        case snapshotChunkResponse(SnapshotChunkResponse)
        case forwardRequest(ForwardRequest)
        case forwardRefusal(ForwardRefusal)
        case digestReport(DigestReport)
        case digestQuery(DigestQuery)
        case repairRequest(RepairRequest)
        case announcement(Announcement)
    }

    package init() { self.init(from: 0) }

    package init(
        from: UInt64 = 0,
        to: UInt64 = 0,
        term: UInt64 = 0,
        version: UInt32 = 0,
        birth: UInt64 = 0,
        body: Choice? = nil
    ) {
        self.from = from
        self.to = to
        self.term = term
        self.version = version
        self.birth = birth
        self.body = body
    }
}

extension PeerMessage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PeerMessage: @unsafe Packed {
    package static var name: StaticString { "PeerMessage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__PeerMessage>) {
        unsafe martlet__raft__peer_message__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__PeerMessage) {
        self.init()
        from = unsafe raw.from
        to = unsafe raw.to
        term = unsafe raw.term
        version = unsafe raw.version
        birth = unsafe raw.birth
        switch unsafe raw.body_case.rawValue {
        case 4:
            body = unsafe .voteRequest(.init(unpacking: raw.vote_request))
        case 5:
            body = unsafe .voteResponse(.init(unpacking: raw.vote_response))
        case 6:
            body = unsafe .appendRequest(.init(unpacking: raw.append_request))
        case 7:
            body = unsafe .appendResponse(.init(unpacking: raw.append_response))
        case 8:
            body = unsafe .heartbeat(.init(unpacking: raw.heartbeat))
        case 9:
            body = unsafe .heartbeatResponse(.init(unpacking: raw.heartbeat_response))
        case 10:
            body = unsafe .timeoutNow(.init(unpacking: raw.timeout_now))
        case 11:
            body = unsafe .readIndexRequest(.init(unpacking: raw.read_index_request))
        case 12:
            body = unsafe .readIndexResponse(.init(unpacking: raw.read_index_response))
        case 13:
            body = unsafe .snapshotChunk(.init(unpacking: raw.snapshot_chunk))
        case 14:
            body = unsafe .snapshotChunkResponse(.init(unpacking: raw.snapshot_chunk_response))
        case 15:
            body = unsafe .forwardRequest(.init(unpacking: raw.forward_request))
        case 16:
            body = unsafe .forwardRefusal(.init(unpacking: raw.forward_refusal))
        case 20:
            body = unsafe .digestReport(.init(unpacking: raw.digest_report))
        case 21:
            body = unsafe .digestQuery(.init(unpacking: raw.digest_query))
        case 22:
            body = unsafe .repairRequest(.init(unpacking: raw.repair_request))
        case 34:
            body = unsafe .announcement(.init(unpacking: raw.announcement))
        default: break
        }
    }

    package func pack(into raw: inout Martlet__Raft__PeerMessage, _ arena: MessageArena) {
        unsafe raw.from = from
        unsafe raw.to = to
        unsafe raw.term = term
        unsafe raw.version = version
        unsafe raw.birth = birth
        switch body {
        case nil: break
        case .voteRequest(let value):
            unsafe raw.body_case.rawValue = 4
            unsafe raw.vote_request = arena.copy(value)
        case .voteResponse(let value):
            unsafe raw.body_case.rawValue = 5
            unsafe raw.vote_response = arena.copy(value)
        case .appendRequest(let value):
            unsafe raw.body_case.rawValue = 6
            unsafe raw.append_request = arena.copy(value)
        case .appendResponse(let value):
            unsafe raw.body_case.rawValue = 7
            unsafe raw.append_response = arena.copy(value)
        case .heartbeat(let value):
            unsafe raw.body_case.rawValue = 8
            unsafe raw.heartbeat = arena.copy(value)
        case .heartbeatResponse(let value):
            unsafe raw.body_case.rawValue = 9
            unsafe raw.heartbeat_response = arena.copy(value)
        case .timeoutNow(let value):
            unsafe raw.body_case.rawValue = 10
            unsafe raw.timeout_now = arena.copy(value)
        case .readIndexRequest(let value):
            unsafe raw.body_case.rawValue = 11
            unsafe raw.read_index_request = arena.copy(value)
        case .readIndexResponse(let value):
            unsafe raw.body_case.rawValue = 12
            unsafe raw.read_index_response = arena.copy(value)
        case .snapshotChunk(let value):
            unsafe raw.body_case.rawValue = 13
            unsafe raw.snapshot_chunk = arena.copy(value)
        case .snapshotChunkResponse(let value):
            unsafe raw.body_case.rawValue = 14
            unsafe raw.snapshot_chunk_response = arena.copy(value)
        case .forwardRequest(let value):
            unsafe raw.body_case.rawValue = 15
            unsafe raw.forward_request = arena.copy(value)
        case .forwardRefusal(let value):
            unsafe raw.body_case.rawValue = 16
            unsafe raw.forward_refusal = arena.copy(value)
        case .digestReport(let value):
            unsafe raw.body_case.rawValue = 20
            unsafe raw.digest_report = arena.copy(value)
        case .digestQuery(let value):
            unsafe raw.body_case.rawValue = 21
            unsafe raw.digest_query = arena.copy(value)
        case .repairRequest(let value):
            unsafe raw.body_case.rawValue = 22
            unsafe raw.repair_request = arena.copy(value)
        case .announcement(let value):
            unsafe raw.body_case.rawValue = 34
            unsafe raw.announcement = arena.copy(value)
        }
    }
}

/// The sender's addresses differ from those in the membership. Sent to every member once a second
/// until the membership is updated.
package struct Announcement: WireMessage {
    package var peerAddress: String
    package var clientAddresses: [String]

    package init() { self.init(peerAddress: "") }

    package init(peerAddress: String = "", clientAddresses: [String] = []) {
        self.peerAddress = peerAddress
        self.clientAddresses = clientAddresses
    }
}

extension Announcement {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Announcement: @unsafe Packed {
    package static var name: StaticString { "Announcement" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__Announcement>) {
        unsafe martlet__raft__announcement__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__Announcement) {
        self.init()
        peerAddress = unsafe String(unpacking: raw.peer_address)
        clientAddresses = unsafe Array(unpacking: raw.client_addresses, raw.n_client_addresses)
    }

    package func pack(into raw: inout Martlet__Raft__Announcement, _ arena: MessageArena) {
        unsafe raw.peer_address = arena.copy(peerAddress)
        unsafe raw.n_client_addresses = clientAddresses.count
        unsafe raw.client_addresses = arena.copy(clientAddresses)
    }
}

/// The body of a PEER_SECRETS_KEYS request. Members exchange it until each has every key that any
/// of
/// them has. A member encrypts with a key only when a majority of the voters has reported it.
package struct SecretsKeyExchange: WireMessage {
    /// The ids of the keys that are durable in the sender's key file.
    package var held: [Int64]
    /// The keys that the receiver lacked in its last message.
    package var keys: [[UInt8]]
    /// False: the receiver must respond with a message of its own.
    package var reply: Bool
    /// The ids of the members that the sender knows. A receiver that knows of any other member
    /// ignores
    /// `keys`: it may have missed a removal, and would pass them on. Empty from a sender that
    /// cannot
    /// rotate keys.
    package var members: [Int64]

    package init() { self.init(held: []) }

    package init(
        held: [Int64] = [], keys: [[UInt8]] = [], reply: Bool = false, members: [Int64] = []
    ) {
        self.held = held
        self.keys = keys
        self.reply = reply
        self.members = members
    }
}

extension SecretsKeyExchange {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SecretsKeyExchange: @unsafe Packed {
    package static var name: StaticString { "SecretsKeyExchange" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__SecretsKeyExchange>) {
        unsafe martlet__raft__secrets_key_exchange__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__SecretsKeyExchange) {
        self.init()
        held = unsafe Array(unpacking: raw.held, raw.n_held)
        keys = unsafe Array(unpacking: raw.keys, raw.n_keys)
        reply = unsafe raw.reply != 0
        members = unsafe Array(unpacking: raw.members, raw.n_members)
    }

    package func pack(into raw: inout Martlet__Raft__SecretsKeyExchange, _ arena: MessageArena) {
        unsafe raw.n_held = held.count
        unsafe raw.held = arena.copy(held)
        unsafe raw.n_keys = keys.count
        unsafe raw.keys = arena.copy(keys)
        unsafe raw.reply = reply ? 1 : 0
        unsafe raw.n_members = members.count
        unsafe raw.members = arena.copy(members)
    }
}

/// One entry of the replicated log.
///
/// Batch, the payload of COMMANDS: 32 bytes of header, then `count` commands.
/// offset size
/// 0    8 origin        incarnation of the member that received these commands
/// 8    8 first         number of the first command at that origin; the rest are consecutive
/// 16    8 cluster time  nanoseconds, set by the leader; leases expire by this time
/// 24    4 count
/// 28    4 wall clock    seconds since 1970 on the leader's clock, 0 if not set; used only
/// to date entries, for point-in-time restore
/// Each command is a 4-byte body length, a 4-byte method (wire.Method), and the body, which is the
/// client's request message as received. All integers are little endian. Methods from 0x1000 up are
/// the leader's own commands, with three exceptions.
/// 0x1001: keep-alives that arrived together, 8 bytes for each lease.
/// 0x1002: a client command with its user, while authentication is enabled:
/// offset size
/// 0    8 revision      the access revision at which it was authorized
/// 8    4 method        the client's method
/// 12    2 length        of the user name
/// 14      name          followed by the client's request message
/// 0x1008: keep-alives while authentication is enabled, one group for each user:
/// offset size
/// 0    8 revision      the access revision at which they were authorized
/// 8    2 length        of the user name; 0 if authentication was off when they arrived
/// 10      name          followed by a 4-byte count, and 8 bytes for each lease
/// Permissions are checked again when a command is applied.
package struct EntryMessage: WireMessage {
    package var term: UInt64
    package var index: UInt64
    package var kind: EntryKind
    package var payload: [UInt8]

    package init() { self.init(term: 0) }

    package init(
        term: UInt64 = 0,
        index: UInt64 = 0,
        kind: EntryKind = EntryKind(rawValue: 0),
        payload: [UInt8] = []
    ) {
        self.term = term
        self.index = index
        self.kind = kind
        self.payload = payload
    }
}

extension EntryMessage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension EntryMessage: @unsafe Packed {
    package static var name: StaticString { "Entry" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__Entry>) {
        unsafe martlet__raft__entry__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__Entry) {
        self.init()
        term = unsafe raw.term
        index = unsafe raw.index
        kind = unsafe EntryKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        payload = unsafe [UInt8](unpacking: raw.payload)
    }

    package func pack(into raw: inout Martlet__Raft__Entry, _ arena: MessageArena) {
        unsafe raw.term = term
        unsafe raw.index = index
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.payload = arena.copy(payload)
    }
}

/// Sections 3.4 and 9.6. The response is sent only after the vote is durable.
package struct VoteRequest: WireMessage {
    package var lastIndex: UInt64
    package var lastTerm: UInt64
    /// Asks whether a vote would be given, and changes no term (section 9.6).
    package var preVote: Bool
    /// The leader requested this election, so followers must not delay it (section 4.2.3).
    package var transfer: Bool
    /// The candidate counts the votes of recovering members correctly. Without this flag it gets no
    /// such vote.
    package var countsRecovering: Bool

    package init() { self.init(lastIndex: 0) }

    package init(
        lastIndex: UInt64 = 0,
        lastTerm: UInt64 = 0,
        preVote: Bool = false,
        transfer: Bool = false,
        countsRecovering: Bool = false
    ) {
        self.lastIndex = lastIndex
        self.lastTerm = lastTerm
        self.preVote = preVote
        self.transfer = transfer
        self.countsRecovering = countsRecovering
    }
}

extension VoteRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VoteRequest: @unsafe Packed {
    package static var name: StaticString { "VoteRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__VoteRequest>) {
        unsafe martlet__raft__vote_request__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__VoteRequest) {
        self.init()
        lastIndex = unsafe raw.last_index
        lastTerm = unsafe raw.last_term
        preVote = unsafe raw.pre_vote != 0
        transfer = unsafe raw.transfer != 0
        countsRecovering = unsafe raw.counts_recovering != 0
    }

    package func pack(into raw: inout Martlet__Raft__VoteRequest, _ arena: MessageArena) {
        unsafe raw.last_index = lastIndex
        unsafe raw.last_term = lastTerm
        unsafe raw.pre_vote = preVote ? 1 : 0
        unsafe raw.transfer = transfer ? 1 : 0
        unsafe raw.counts_recovering = countsRecovering ? 1 : 0
    }
}

package struct VoteResponse: WireMessage {
    package var granted: Bool
    package var preVote: Bool
    /// The voter's log may lack entries that it acknowledged. Its vote counts towards the majority
    /// that elects a leader, but the other votes must intersect every majority that may have
    /// committed an entry: with N voters, there must be more of them than N minus a majority of N.
    package var recovering: Bool
    /// Set together with `recovering`: the voter lacks only its last write before a crash, and the
    /// candidate's log may end before that write does. If every voter grants its vote, no member
    /// has
    /// more than the candidate, and this vote counts as if `recovering` were not set.
    package var lostTail: Bool

    package init() { self.init(granted: false) }

    package init(
        granted: Bool = false,
        preVote: Bool = false,
        recovering: Bool = false,
        lostTail: Bool = false
    ) {
        self.granted = granted
        self.preVote = preVote
        self.recovering = recovering
        self.lostTail = lostTail
    }
}

extension VoteResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VoteResponse: @unsafe Packed {
    package static var name: StaticString { "VoteResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__VoteResponse>) {
        unsafe martlet__raft__vote_response__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__VoteResponse) {
        self.init()
        granted = unsafe raw.granted != 0
        preVote = unsafe raw.pre_vote != 0
        recovering = unsafe raw.recovering != 0
        lostTail = unsafe raw.lost_tail != 0
    }

    package func pack(into raw: inout Martlet__Raft__VoteResponse, _ arena: MessageArena) {
        unsafe raw.granted = granted ? 1 : 0
        unsafe raw.pre_vote = preVote ? 1 : 0
        unsafe raw.recovering = recovering ? 1 : 0
        unsafe raw.lost_tail = lostTail ? 1 : 0
    }
}

/// Section 3.5. Entries follow previous_index without a gap.
package struct AppendRequest: WireMessage {
    package var previousIndex: UInt64
    package var previousTerm: UInt64
    package var commit: UInt64
    package var entries: [EntryMessage]
    /// The message only advances `commit`, and needs no response.
    package var news: Bool
    /// The leader has a quorum without the receiver, which may wait a few milliseconds to batch
    /// writes. The meaning of its response is unchanged.
    package var unhurried: Bool

    package init() { self.init(previousIndex: 0) }

    package init(
        previousIndex: UInt64 = 0,
        previousTerm: UInt64 = 0,
        commit: UInt64 = 0,
        entries: [EntryMessage] = [],
        news: Bool = false,
        unhurried: Bool = false
    ) {
        self.previousIndex = previousIndex
        self.previousTerm = previousTerm
        self.commit = commit
        self.entries = entries
        self.news = news
        self.unhurried = unhurried
    }
}

extension AppendRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension AppendRequest: @unsafe Packed {
    package static var name: StaticString { "AppendRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__AppendRequest>) {
        unsafe martlet__raft__append_request__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__AppendRequest) {
        self.init()
        previousIndex = unsafe raw.previous_index
        previousTerm = unsafe raw.previous_term
        commit = unsafe raw.commit
        entries = unsafe Array(unpacking: raw.entries, raw.n_entries)
        news = unsafe raw.news != 0
        unhurried = unsafe raw.unhurried != 0
    }

    package func pack(into raw: inout Martlet__Raft__AppendRequest, _ arena: MessageArena) {
        unsafe raw.previous_index = previousIndex
        unsafe raw.previous_term = previousTerm
        unsafe raw.commit = commit
        unsafe raw.n_entries = entries.count
        unsafe raw.entries = arena.copy(entries)
        unsafe raw.news = news ? 1 : 0
        unsafe raw.unhurried = unhurried ? 1 : 0
    }
}

package struct AppendResponse: WireMessage {
    /// True: everything up to `index` is durable and equal to the leader's log.
    package var matched: Bool
    package var index: UInt64
    /// If not matched: the index at which the leader should retry (the end of the follower's log,
    /// or the first index of the conflicting term), and the term there. Section 3.5.
    package var hintIndex: UInt64
    package var hintTerm: UInt64
    /// The generation of the sender's log. It increases whenever written entries may have been
    /// lost, and never decreases. When the leader sees a later generation, it discards the
    /// acknowledgements of earlier ones and accepts no more of them.
    package var life: UInt64
    /// The sender has no clients. The leader may delay `commit` until the next entries or
    /// heartbeat, and may delay entries by a few milliseconds if it has a quorum without them.
    package var alone: Bool

    package init() { self.init(matched: false) }

    package init(
        matched: Bool = false,
        index: UInt64 = 0,
        hintIndex: UInt64 = 0,
        hintTerm: UInt64 = 0,
        life: UInt64 = 0,
        alone: Bool = false
    ) {
        self.matched = matched
        self.index = index
        self.hintIndex = hintIndex
        self.hintTerm = hintTerm
        self.life = life
        self.alone = alone
    }
}

extension AppendResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension AppendResponse: @unsafe Packed {
    package static var name: StaticString { "AppendResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__AppendResponse>) {
        unsafe martlet__raft__append_response__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__AppendResponse) {
        self.init()
        matched = unsafe raw.matched != 0
        index = unsafe raw.index
        hintIndex = unsafe raw.hint_index
        hintTerm = unsafe raw.hint_term
        life = unsafe raw.life
        alone = unsafe raw.alone != 0
    }

    package func pack(into raw: inout Martlet__Raft__AppendResponse, _ arena: MessageArena) {
        unsafe raw.matched = matched ? 1 : 0
        unsafe raw.index = index
        unsafe raw.hint_index = hintIndex
        unsafe raw.hint_term = hintTerm
        unsafe raw.life = life
        unsafe raw.alone = alone ? 1 : 0
    }
}

/// Asserts leadership, carries the commit index, and confirms reads (section 6.4).
package struct Heartbeat: WireMessage {
    package var commit: UInt64
    /// The latest read round that this heartbeat confirms; 0 for none.
    package var readRound: UInt64

    package init() { self.init(commit: 0) }

    package init(commit: UInt64 = 0, readRound: UInt64 = 0) {
        self.commit = commit
        self.readRound = readRound
    }
}

extension Heartbeat {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Heartbeat: @unsafe Packed {
    package static var name: StaticString { "Heartbeat" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__Heartbeat>) {
        unsafe martlet__raft__heartbeat__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__Heartbeat) {
        self.init()
        commit = unsafe raw.commit
        readRound = unsafe raw.read_round
    }

    package func pack(into raw: inout Martlet__Raft__Heartbeat, _ arena: MessageArena) {
        unsafe raw.commit = commit
        unsafe raw.read_round = readRound
    }
}

package struct HeartbeatResponse: WireMessage {
    package var readRound: UInt64

    package init() { self.init(readRound: 0) }

    package init(readRound: UInt64 = 0) {
        self.readRound = readRound
    }
}

extension HeartbeatResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension HeartbeatResponse: @unsafe Packed {
    package static var name: StaticString { "HeartbeatResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__HeartbeatResponse>) {
        unsafe martlet__raft__heartbeat_response__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__HeartbeatResponse) {
        self.init()
        readRound = unsafe raw.read_round
    }

    package func pack(into raw: inout Martlet__Raft__HeartbeatResponse, _ arena: MessageArena) {
        unsafe raw.read_round = readRound
    }
}

/// Start an election at once (section 3.10).
package struct TimeoutNow: WireMessage {

    package init() {}
}

extension TimeoutNow {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TimeoutNow: @unsafe Packed {
    package static var name: StaticString { "TimeoutNow" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__TimeoutNow>) {
        unsafe martlet__raft__timeout_now__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__TimeoutNow) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Raft__TimeoutNow, _ arena: MessageArena) {
    }
}

/// A follower asks for an index at which it may serve a linearizable read (section 6.4).
package struct ReadIndexRequest: WireMessage {
    package var id: UInt64
    /// As in AppendResponse. A member whose log may have lost acknowledged entries uses this
    /// request to learn the leader's commit index. It votes as a recovering member until it has all
    /// entries up to that index.
    package var life: UInt64

    package init() { self.init(id: 0) }

    package init(id: UInt64 = 0, life: UInt64 = 0) {
        self.id = id
        self.life = life
    }
}

extension ReadIndexRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ReadIndexRequest: @unsafe Packed {
    package static var name: StaticString { "ReadIndexRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__ReadIndexRequest>) {
        unsafe martlet__raft__read_index_request__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__ReadIndexRequest) {
        self.init()
        id = unsafe raw.id
        life = unsafe raw.life
    }

    package func pack(into raw: inout Martlet__Raft__ReadIndexRequest, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.life = life
    }
}

package struct ReadIndexResponse: WireMessage {
    package var id: UInt64
    package var index: UInt64
    /// The receiver is not the leader, or has not committed an entry in its term yet. Retry.
    package var refused: Bool

    package init() { self.init(id: 0) }

    package init(id: UInt64 = 0, index: UInt64 = 0, refused: Bool = false) {
        self.id = id
        self.index = index
        self.refused = refused
    }
}

extension ReadIndexResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ReadIndexResponse: @unsafe Packed {
    package static var name: StaticString { "ReadIndexResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__ReadIndexResponse>) {
        unsafe martlet__raft__read_index_response__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__ReadIndexResponse) {
        self.init()
        id = unsafe raw.id
        index = unsafe raw.index
        refused = unsafe raw.refused != 0
    }

    package func pack(into raw: inout Martlet__Raft__ReadIndexResponse, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.index = index
        unsafe raw.refused = refused ? 1 : 0
    }
}

/// Part of a snapshot, for a follower that is too far behind to catch up from the log (section 5).
package struct SnapshotChunk: WireMessage {
    package var lastIndex: UInt64
    package var lastTerm: UInt64
    package var membership: MembershipMessage?
    /// The id of the transfer. A new transfer starts at sequence 0.
    package var transfer: UInt64
    package var sequence: UInt64
    package var last: Bool
    /// As many state records as fit: 1 byte table, 4 bytes key length, 4 bytes value length, key,
    /// value. Little endian.
    package var records: [UInt8]
    /// On the last chunk: the digest of the whole state.
    package var digest: UInt64
    /// A hash of all records so far; each chunk's hash is seeded with the previous one
    /// (martlet_hash64 in Sources/c/CChecksum). 0 if not sent. The receiver rejects the transfer on
    /// a mismatch.
    package var recordsHash: UInt64
    /// The sender can resume from the receiver's position; see `resume` below. If set, every chunk
    /// carries the digest.
    package var resumable: Bool

    package init() { self.init(lastIndex: 0) }

    package init(
        lastIndex: UInt64 = 0,
        lastTerm: UInt64 = 0,
        membership: MembershipMessage? = nil,
        transfer: UInt64 = 0,
        sequence: UInt64 = 0,
        last: Bool = false,
        records: [UInt8] = [],
        digest: UInt64 = 0,
        recordsHash: UInt64 = 0,
        resumable: Bool = false
    ) {
        self.lastIndex = lastIndex
        self.lastTerm = lastTerm
        self.membership = membership
        self.transfer = transfer
        self.sequence = sequence
        self.last = last
        self.records = records
        self.digest = digest
        self.recordsHash = recordsHash
        self.resumable = resumable
    }
}

extension SnapshotChunk {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SnapshotChunk: @unsafe Packed {
    package static var name: StaticString { "SnapshotChunk" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__SnapshotChunk>) {
        unsafe martlet__raft__snapshot_chunk__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__SnapshotChunk) {
        self.init()
        lastIndex = unsafe raw.last_index
        lastTerm = unsafe raw.last_term
        membership = unsafe MembershipMessage?(unpacking: raw.membership)
        transfer = unsafe raw.transfer
        sequence = unsafe raw.sequence
        last = unsafe raw.last != 0
        records = unsafe [UInt8](unpacking: raw.records)
        digest = unsafe raw.digest
        recordsHash = unsafe raw.records_hash
        resumable = unsafe raw.resumable != 0
    }

    package func pack(into raw: inout Martlet__Raft__SnapshotChunk, _ arena: MessageArena) {
        unsafe raw.last_index = lastIndex
        unsafe raw.last_term = lastTerm
        unsafe raw.membership = arena.copy(membership)
        unsafe raw.transfer = transfer
        unsafe raw.sequence = sequence
        unsafe raw.last = last ? 1 : 0
        unsafe raw.records = arena.copy(records)
        unsafe raw.digest = digest
        unsafe raw.records_hash = recordsHash
        unsafe raw.resumable = resumable ? 1 : 0
    }
}

package struct SnapshotChunkResponse: WireMessage {
    package var transfer: UInt64
    /// The next chunk expected. If it has already been sent, send again from there.
    package var nextSequence: UInt64
    package var installed: Bool
    /// The transfer cannot continue and must be restarted.
    package var refused: Bool
    /// The receiver has the chunks before next_sequence of a snapshot with the same last_index,
    /// last_term and digest, from this or an earlier transfer; records_hash is their hash. The
    /// sender resumes from there if its own chunks have the same hash, and otherwise starts a new
    /// transfer that is not resumable.
    package var resume: Bool
    package var recordsHash: UInt64
    /// With `refused`: the receiver has no disk space for the snapshot. Retry later.
    package var noSpace: Bool

    package init() { self.init(transfer: 0) }

    package init(
        transfer: UInt64 = 0,
        nextSequence: UInt64 = 0,
        installed: Bool = false,
        refused: Bool = false,
        resume: Bool = false,
        recordsHash: UInt64 = 0,
        noSpace: Bool = false
    ) {
        self.transfer = transfer
        self.nextSequence = nextSequence
        self.installed = installed
        self.refused = refused
        self.resume = resume
        self.recordsHash = recordsHash
        self.noSpace = noSpace
    }
}

extension SnapshotChunkResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SnapshotChunkResponse: @unsafe Packed {
    package static var name: StaticString { "SnapshotChunkResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__SnapshotChunkResponse>) {
        unsafe martlet__raft__snapshot_chunk_response__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__SnapshotChunkResponse) {
        self.init()
        transfer = unsafe raw.transfer
        nextSequence = unsafe raw.next_sequence
        installed = unsafe raw.installed != 0
        refused = unsafe raw.refused != 0
        resume = unsafe raw.resume != 0
        recordsHash = unsafe raw.records_hash
        noSpace = unsafe raw.no_space != 0
    }

    package func pack(into raw: inout Martlet__Raft__SnapshotChunkResponse, _ arena: MessageArena) {
        unsafe raw.transfer = transfer
        unsafe raw.next_sequence = nextSequence
        unsafe raw.installed = installed ? 1 : 0
        unsafe raw.refused = refused ? 1 : 0
        unsafe raw.resume = resume ? 1 : 0
        unsafe raw.records_hash = recordsHash
        unsafe raw.no_space = noSpace ? 1 : 0
    }
}

/// A batch of client commands that a follower forwards to the leader.
package struct ForwardRequest: WireMessage {
    package var payload: [UInt8]

    package init() { self.init(payload: []) }

    package init(payload: [UInt8] = []) {
        self.payload = payload
    }
}

extension ForwardRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ForwardRequest: @unsafe Packed {
    package static var name: StaticString { "ForwardRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__ForwardRequest>) {
        unsafe martlet__raft__forward_request__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__ForwardRequest) {
        self.init()
        payload = unsafe [UInt8](unpacking: raw.payload)
    }

    package func pack(into raw: inout Martlet__Raft__ForwardRequest, _ arena: MessageArena) {
        unsafe raw.payload = arena.copy(payload)
    }
}

/// The receiver of a ForwardRequest is not the leader. The commands of this origin from `first` on
/// were not proposed.
package struct ForwardRefusal: WireMessage {
    package var origin: UInt64
    package var first: UInt64
    package var count: UInt32

    package init() { self.init(origin: 0) }

    package init(origin: UInt64 = 0, first: UInt64 = 0, count: UInt32 = 0) {
        self.origin = origin
        self.first = first
        self.count = count
    }
}

extension ForwardRefusal {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ForwardRefusal: @unsafe Packed {
    package static var name: StaticString { "ForwardRefusal" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__ForwardRefusal>) {
        unsafe martlet__raft__forward_refusal__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__ForwardRefusal) {
        self.init()
        origin = unsafe raw.origin
        first = unsafe raw.first
        count = unsafe raw.count
    }

    package func pack(into raw: inout Martlet__Raft__ForwardRefusal, _ arena: MessageArena) {
        unsafe raw.origin = origin
        unsafe raw.first = first
        unsafe raw.count = count
    }
}

/// A member's state digest after applying everything before the digest mark at this index. Sent to
/// the leader, which compares the digests.
package struct DigestReport: WireMessage {
    package var index: UInt64
    package var digest: UInt64
    /// The member skipped the mark, through a snapshot or a restart, and has no digest for it.
    package var unknown: Bool

    package init() { self.init(index: 0) }

    package init(index: UInt64 = 0, digest: UInt64 = 0, unknown: Bool = false) {
        self.index = index
        self.digest = digest
        self.unknown = unknown
    }
}

extension DigestReport {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DigestReport: @unsafe Packed {
    package static var name: StaticString { "DigestReport" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__DigestReport>) {
        unsafe martlet__raft__digest_report__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__DigestReport) {
        self.init()
        index = unsafe raw.index
        digest = unsafe raw.digest
        unknown = unsafe raw.unknown != 0
    }

    package func pack(into raw: inout Martlet__Raft__DigestReport, _ arena: MessageArena) {
        unsafe raw.index = index
        unsafe raw.digest = digest
        unsafe raw.unknown = unknown ? 1 : 0
    }
}

/// The leader has not received a member's report for the digest mark at this index.
package struct DigestQuery: WireMessage {
    package var index: UInt64

    package init() { self.init(index: 0) }

    package init(index: UInt64 = 0) {
        self.index = index
    }
}

extension DigestQuery {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DigestQuery: @unsafe Packed {
    package static var name: StaticString { "DigestQuery" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__DigestQuery>) {
        unsafe martlet__raft__digest_query__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__DigestQuery) {
        self.init()
        index = unsafe raw.index
    }

    package func pack(into raw: inout Martlet__Raft__DigestQuery, _ arena: MessageArena) {
        unsafe raw.index = index
    }
}

/// The sender's state, applied up to `applied`, is corrupt, and it needs a newer snapshot. Its log
/// is intact.
package struct RepairRequest: WireMessage {
    package var applied: UInt64

    package init() { self.init(applied: 0) }

    package init(applied: UInt64 = 0) {
        self.applied = applied
    }
}

extension RepairRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RepairRequest: @unsafe Packed {
    package static var name: StaticString { "RepairRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__RepairRequest>) {
        unsafe martlet__raft__repair_request__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__RepairRequest) {
        self.init()
        applied = unsafe raw.applied
    }

    package func pack(into raw: inout Martlet__Raft__RepairRequest, _ arena: MessageArena) {
        unsafe raw.applied = applied
    }
}

package struct MemberMessage: WireMessage {
    package var id: UInt64
    /// The member's role in the current configuration, or in the incoming one during a change.
    package var seat: Seat
    /// A voter in the outgoing configuration, during joint consensus (section 4.3).
    package var outgoing: Bool
    package var name: String
    /// The address for other members: "host:port".
    package var peerAddress: String
    /// The addresses for clients: "host:port" or "unix:/path".
    package var clientAddresses: [String]
    /// A learner that is not promoted automatically.
    package var standing: Bool

    package init() { self.init(id: 0) }

    package init(
        id: UInt64 = 0,
        seat: Seat = Seat(rawValue: 0),
        outgoing: Bool = false,
        name: String = "",
        peerAddress: String = "",
        clientAddresses: [String] = [],
        standing: Bool = false
    ) {
        self.id = id
        self.seat = seat
        self.outgoing = outgoing
        self.name = name
        self.peerAddress = peerAddress
        self.clientAddresses = clientAddresses
        self.standing = standing
    }
}

extension MemberMessage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MemberMessage: @unsafe Packed {
    package static var name: StaticString { "Member" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__Member>) {
        unsafe martlet__raft__member__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__Member) {
        self.init()
        id = unsafe raw.id
        seat = unsafe Seat(rawValue: Int32(bitPattern: raw.seat.rawValue))
        outgoing = unsafe raw.outgoing != 0
        name = unsafe String(unpacking: raw.name)
        peerAddress = unsafe String(unpacking: raw.peer_address)
        clientAddresses = unsafe Array(unpacking: raw.client_addresses, raw.n_client_addresses)
        standing = unsafe raw.standing != 0
    }

    package func pack(into raw: inout Martlet__Raft__Member, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.seat = .init(rawValue: UInt32(bitPattern: seat.rawValue))
        unsafe raw.outgoing = outgoing ? 1 : 0
        unsafe raw.name = arena.copy(name)
        unsafe raw.peer_address = arena.copy(peerAddress)
        unsafe raw.n_client_addresses = clientAddresses.count
        unsafe raw.client_addresses = arena.copy(clientAddresses)
        unsafe raw.standing = standing ? 1 : 0
    }
}

/// The members of the cluster. The latest membership entry in the log is authoritative.
package struct MembershipMessage: WireMessage {
    package var clusterID: UInt64
    package var members: [MemberMessage]
    /// Joint consensus: two configurations are in effect.
    package var joint: Bool

    package init() { self.init(clusterID: 0) }

    package init(clusterID: UInt64 = 0, members: [MemberMessage] = [], joint: Bool = false) {
        self.clusterID = clusterID
        self.members = members
        self.joint = joint
    }
}

extension MembershipMessage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MembershipMessage: @unsafe Packed {
    package static var name: StaticString { "Membership" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Raft__Membership>) {
        unsafe martlet__raft__membership__init(raw)
    }

    package init(unpacking raw: Martlet__Raft__Membership) {
        self.init()
        clusterID = unsafe raw.cluster_id
        members = unsafe Array(unpacking: raw.members, raw.n_members)
        joint = unsafe raw.joint != 0
    }

    package func pack(into raw: inout Martlet__Raft__Membership, _ arena: MessageArena) {
        unsafe raw.cluster_id = clusterID
        unsafe raw.n_members = members.count
        unsafe raw.members = arena.copy(members)
        unsafe raw.joint = joint ? 1 : 0
    }
}
