// Made by proto/generate from proto/upkeep.proto. Do not edit.

package import Base
package import CProtobuf

public enum SlowCause: RawRepresentable, Hashable, Sendable {
    case none
    /// there was no leader
    case slowNoLeader
    /// it queued behind other writes, or too many were in flight
    case slowQueue
    /// this member's disk was the slowest of the quorum
    case slowSync
    /// another member was slowest: `member_id`, or 0 if only the leader knows
    case slowQuorum
    /// execution, with `commands` and `reads` in the same event loop iteration
    case slowWork
    /// the caller gave no credit for the response
    case slowCredit
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .none
        case 1: self = .slowNoLeader
        case 2: self = .slowQueue
        case 3: self = .slowSync
        case 4: self = .slowQuorum
        case 5: self = .slowWork
        case 6: self = .slowCredit
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .none: 0
        case .slowNoLeader: 1
        case .slowQueue: 2
        case .slowSync: 3
        case .slowQuorum: 4
        case .slowWork: 5
        case .slowCredit: 6
        case .unrecognized(let number): number
        }
    }
}

public enum AlarmKind: RawRepresentable, Hashable, Sendable {
    case none
    /// the member's state has reached its quota
    case quota
    /// the member's state differs from the others', or is damaged
    case corrupt
    /// the member's state has not been compared for too long
    case digestUnchecked
    /// the member's disk is almost full
    case disk
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .none
        case 1: self = .quota
        case 2: self = .corrupt
        case 3: self = .digestUnchecked
        case 4: self = .disk
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .none: 0
        case .quota: 1
        case .corrupt: 2
        case .digestUnchecked: 3
        case .disk: 4
        case .unrecognized(let number): number
        }
    }
}

public enum AlarmAction: RawRepresentable, Hashable, Sendable {
    case list
    /// the alarms of this kind and member; they return if the cause remains
    case clear
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .list
        case 1: self = .clear
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .list: 0
        case .clear: 1
        case .unrecognized(let number): number
        }
    }
}

public enum Health: RawRepresentable, Hashable, Sendable {
    case sound
    /// the log lost entries; the member cannot lead until it has them again
    case recovering
    /// the state is damaged; the member is fetching a fresh snapshot
    case suspect
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .sound
        case 1: self = .recovering
        case 2: self = .suspect
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .sound: 0
        case .recovering: 1
        case .suspect: 2
        case .unrecognized(let number): number
        }
    }
}

/// Reads the member's metrics.
package struct MetricsRequest: WireMessage {

    package init() {}
}

extension MetricsRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MetricsRequest: @unsafe Packed {
    package static var name: StaticString { "MetricsRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__MetricsRequest>) {
        unsafe martlet__upkeep__metrics_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__MetricsRequest) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Upkeep__MetricsRequest, _ arena: MessageArena) {
    }
}

package struct MetricsResponse: WireMessage {
    package var header: ResponseHeader?
    /// In the Prometheus text format 0.0.4: UTF-8, lines that end with a line feed. For each family
    /// "# HELP name text", "# TYPE name counter|gauge|histogram", then a line for each sample,
    /// "name{label=\"value\",…} number". Histograms are in seconds, with cumulative buckets by
    /// powers of
    /// two: 0.0009765625 ms to 32,768 ms.
    package var text: [UInt8]

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil, text: [UInt8] = []) {
        self.header = header
        self.text = text
    }
}

extension MetricsResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MetricsResponse: @unsafe Packed {
    package static var name: StaticString { "MetricsResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__MetricsResponse>) {
        unsafe martlet__upkeep__metrics_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__MetricsResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        text = unsafe [UInt8](unpacking: raw.text)
    }

    package func pack(into raw: inout Martlet__Upkeep__MetricsResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.text = arena.copy(text)
    }
}

/// Lists the latest operations, at most 128, that took longer than the member's --slow-operation.
package struct SlowOperationsRequest: WireMessage {

    package init() {}
}

extension SlowOperationsRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SlowOperationsRequest: @unsafe Packed {
    package static var name: StaticString { "SlowOperationsRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__SlowOperationsRequest>) {
        unsafe martlet__upkeep__slow_operations_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__SlowOperationsRequest) {
        self.init()
    }

    package func pack(
        into raw: inout Martlet__Upkeep__SlowOperationsRequest, _ arena: MessageArena
    ) {
    }
}

package struct SlowOperationInfo: WireMessage {
    /// Counts from 1 since the member started.
    package var number: UInt64
    /// Microseconds since it finished.
    package var agoUs: UInt64
    /// The wire.Method of the first operation.
    package var method: UInt32
    /// The number of operations in this record: the commands of one entry, or the reads of one
    /// round.
    package var operations: UInt32
    /// The first bytes of the first operation's key.
    package var key: [UInt8]
    package var totalUs: UInt64
    package var cause: SlowCause
    /// The part of total_us due to the cause.
    package var waitedUs: UInt64
    package var memberID: UInt64
    package var commands: UInt64
    package var reads: UInt64
    /// A human-readable summary in one line.
    package var words: String

    package init() { self.init(number: 0) }

    package init(
        number: UInt64 = 0,
        agoUs: UInt64 = 0,
        method: UInt32 = 0,
        operations: UInt32 = 0,
        key: [UInt8] = [],
        totalUs: UInt64 = 0,
        cause: SlowCause = SlowCause(rawValue: 0),
        waitedUs: UInt64 = 0,
        memberID: UInt64 = 0,
        commands: UInt64 = 0,
        reads: UInt64 = 0,
        words: String = ""
    ) {
        self.number = number
        self.agoUs = agoUs
        self.method = method
        self.operations = operations
        self.key = key
        self.totalUs = totalUs
        self.cause = cause
        self.waitedUs = waitedUs
        self.memberID = memberID
        self.commands = commands
        self.reads = reads
        self.words = words
    }
}

extension SlowOperationInfo {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SlowOperationInfo: @unsafe Packed {
    package static var name: StaticString { "SlowOperationInfo" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__SlowOperationInfo>) {
        unsafe martlet__upkeep__slow_operation_info__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__SlowOperationInfo) {
        self.init()
        number = unsafe raw.number
        agoUs = unsafe raw.ago_us
        method = unsafe raw.method
        operations = unsafe raw.operations
        key = unsafe [UInt8](unpacking: raw.key)
        totalUs = unsafe raw.total_us
        cause = unsafe SlowCause(rawValue: Int32(bitPattern: raw.cause.rawValue))
        waitedUs = unsafe raw.waited_us
        memberID = unsafe raw.member_id
        commands = unsafe raw.commands
        reads = unsafe raw.reads
        words = unsafe String(unpacking: raw.words)
    }

    package func pack(into raw: inout Martlet__Upkeep__SlowOperationInfo, _ arena: MessageArena) {
        unsafe raw.number = number
        unsafe raw.ago_us = agoUs
        unsafe raw.method = method
        unsafe raw.operations = operations
        unsafe raw.key = arena.copy(key)
        unsafe raw.total_us = totalUs
        unsafe raw.cause = .init(rawValue: UInt32(bitPattern: cause.rawValue))
        unsafe raw.waited_us = waitedUs
        unsafe raw.member_id = memberID
        unsafe raw.commands = commands
        unsafe raw.reads = reads
        unsafe raw.words = arena.copy(words)
    }
}

/// Oldest first.
package struct SlowOperationsResponse: WireMessage {
    package var header: ResponseHeader?
    package var operations: [SlowOperationInfo]
    /// The threshold for a slow operation; 0 if disabled.
    package var limitUs: UInt64

    package init() { self.init(header: nil) }

    package init(
        header: ResponseHeader? = nil, operations: [SlowOperationInfo] = [], limitUs: UInt64 = 0
    ) {
        self.header = header
        self.operations = operations
        self.limitUs = limitUs
    }
}

extension SlowOperationsResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SlowOperationsResponse: @unsafe Packed {
    package static var name: StaticString { "SlowOperationsResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Upkeep__SlowOperationsResponse>
    ) {
        unsafe martlet__upkeep__slow_operations_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__SlowOperationsResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        operations = unsafe Array(unpacking: raw.operations, raw.n_operations)
        limitUs = unsafe raw.limit_us
    }

    package func pack(
        into raw: inout Martlet__Upkeep__SlowOperationsResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.n_operations = operations.count
        unsafe raw.operations = arena.copy(operations)
        unsafe raw.limit_us = limitUs
    }
}

/// Reads the member's flight recorder: the last 65,536 input events of its state machine, in at
/// most 16 MiB. It contains keys and values as clients sent them; credentials are omitted.
package struct RecordingRequest: WireMessage {

    package init() {}
}

extension RecordingRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RecordingRequest: @unsafe Packed {
    package static var name: StaticString { "RecordingRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__RecordingRequest>) {
        unsafe martlet__upkeep__recording_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__RecordingRequest) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Upkeep__RecordingRequest, _ arena: MessageArena) {
    }
}

/// Part of the recording. STREAM frames have `part`; concatenated, they form the recording file,
/// whose format the Store target defines. The RESPONSE has the `bytes` and `checksum` of the whole.
/// OVERLOADED while other recordings are being sent.
package struct RecordingResponse: WireMessage {
    package var header: ResponseHeader?
    package var part: [UInt8]
    package var bytes: UInt64
    /// CRC-32C.
    package var checksum: UInt32

    package init() { self.init(header: nil) }

    package init(
        header: ResponseHeader? = nil, part: [UInt8] = [], bytes: UInt64 = 0, checksum: UInt32 = 0
    ) {
        self.header = header
        self.part = part
        self.bytes = bytes
        self.checksum = checksum
    }
}

extension RecordingResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RecordingResponse: @unsafe Packed {
    package static var name: StaticString { "RecordingResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__RecordingResponse>) {
        unsafe martlet__upkeep__recording_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__RecordingResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        part = unsafe [UInt8](unpacking: raw.part)
        bytes = unsafe raw.bytes
        checksum = unsafe raw.checksum
    }

    package func pack(into raw: inout Martlet__Upkeep__RecordingResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.part = arena.copy(part)
        unsafe raw.bytes = bytes
        unsafe raw.checksum = checksum
    }
}

package struct Alarm: WireMessage {
    package var kind: AlarmKind
    /// The affected member; 0 if unknown, or for the whole cluster.
    package var member: UInt64
    /// When it was raised, in nanoseconds of cluster time.
    package var since: UInt64
    /// A human-readable description in one line.
    package var words: String
    /// The log entry that last raised it.
    package var index: UInt64
    /// For QUOTA and DISK, at the time it was raised: the size of the member's state, and its
    /// limit. For QUOTA the limit is the quota; for DISK it is the size that would leave only the
    /// required free space.
    package var usedBytes: Int64
    package var limitBytes: Int64

    package init() { self.init(kind: AlarmKind(rawValue: 0)) }

    package init(
        kind: AlarmKind = AlarmKind(rawValue: 0),
        member: UInt64 = 0,
        since: UInt64 = 0,
        words: String = "",
        index: UInt64 = 0,
        usedBytes: Int64 = 0,
        limitBytes: Int64 = 0
    ) {
        self.kind = kind
        self.member = member
        self.since = since
        self.words = words
        self.index = index
        self.usedBytes = usedBytes
        self.limitBytes = limitBytes
    }
}

extension Alarm {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Alarm: @unsafe Packed {
    package static var name: StaticString { "Alarm" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__Alarm>) {
        unsafe martlet__upkeep__alarm__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__Alarm) {
        self.init()
        kind = unsafe AlarmKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        member = unsafe raw.member
        since = unsafe raw.since
        words = unsafe String(unpacking: raw.words)
        index = unsafe raw.index
        usedBytes = unsafe raw.used_bytes
        limitBytes = unsafe raw.limit_bytes
    }

    package func pack(into raw: inout Martlet__Upkeep__Alarm, _ arena: MessageArena) {
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.member = member
        unsafe raw.since = since
        unsafe raw.words = arena.copy(words)
        unsafe raw.index = index
        unsafe raw.used_bytes = usedBytes
        unsafe raw.limit_bytes = limitBytes
    }
}

package struct AlarmsRequest: WireMessage {
    package var action: AlarmAction
    /// With CLEAR.
    package var kind: AlarmKind
    package var member: UInt64

    package init() { self.init(action: AlarmAction(rawValue: 0)) }

    package init(
        action: AlarmAction = AlarmAction(rawValue: 0),
        kind: AlarmKind = AlarmKind(rawValue: 0),
        member: UInt64 = 0
    ) {
        self.action = action
        self.kind = kind
        self.member = member
    }
}

extension AlarmsRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension AlarmsRequest: @unsafe Packed {
    package static var name: StaticString { "AlarmsRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__AlarmsRequest>) {
        unsafe martlet__upkeep__alarms_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__AlarmsRequest) {
        self.init()
        action = unsafe AlarmAction(rawValue: Int32(bitPattern: raw.action.rawValue))
        kind = unsafe AlarmKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        member = unsafe raw.member
    }

    package func pack(into raw: inout Martlet__Upkeep__AlarmsRequest, _ arena: MessageArena) {
        unsafe raw.action = .init(rawValue: UInt32(bitPattern: action.rawValue))
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.member = member
    }
}

package struct AlarmsResponse: WireMessage {
    package var header: ResponseHeader?
    /// Sorted by kind, then by member.
    package var alarms: [Alarm]
    /// The current cluster time, to compute the age of an alarm.
    package var clusterTime: UInt64

    package init() { self.init(header: nil) }

    package init(header: ResponseHeader? = nil, alarms: [Alarm] = [], clusterTime: UInt64 = 0) {
        self.header = header
        self.alarms = alarms
        self.clusterTime = clusterTime
    }
}

extension AlarmsResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension AlarmsResponse: @unsafe Packed {
    package static var name: StaticString { "AlarmsResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__AlarmsResponse>) {
        unsafe martlet__upkeep__alarms_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__AlarmsResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        alarms = unsafe Array(unpacking: raw.alarms, raw.n_alarms)
        clusterTime = unsafe raw.cluster_time
    }

    package func pack(into raw: inout Martlet__Upkeep__AlarmsResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.n_alarms = alarms.count
        unsafe raw.alarms = arena.copy(alarms)
        unsafe raw.cluster_time = clusterTime
    }
}

/// Reads one member's digest. It works without contact to other members.
package struct DigestRequest: WireMessage {
    /// Also hash all pairs at `revision` (0 for the latest). The result is comparable between
    /// members regardless of what they have applied since. Errors: COMPACTED, FUTURE_REVISION, and
    /// OVERLOADED if too many are in progress.
    package var keys: Bool
    package var revision: Int64

    package init() { self.init(keys: false) }

    package init(keys: Bool = false, revision: Int64 = 0) {
        self.keys = keys
        self.revision = revision
    }
}

extension DigestRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DigestRequest: @unsafe Packed {
    package static var name: StaticString { "DigestRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__DigestRequest>) {
        unsafe martlet__upkeep__digest_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__DigestRequest) {
        self.init()
        keys = unsafe raw.keys != 0
        revision = unsafe raw.revision
    }

    package func pack(into raw: inout Martlet__Upkeep__DigestRequest, _ arena: MessageArena) {
        unsafe raw.keys = keys ? 1 : 0
        unsafe raw.revision = revision
    }
}

package struct DigestResponse: WireMessage {
    package var header: ResponseHeader?
    /// `digest` covers everything applied up to this entry.
    package var appliedIndex: UInt64
    package var digest: UInt64
    package var compactedRevision: Int64
    /// With `keys`: the revision, the number of pairs, and their digest.
    package var revision: Int64
    package var keys: Int64
    package var keysDigest: UInt64
    /// The latest digest mark that this member applied, and its digest there; 0 for none.
    package var markIndex: UInt64
    package var markDigest: UInt64
    package var name: String

    package init() { self.init(header: nil) }

    package init(
        header: ResponseHeader? = nil,
        appliedIndex: UInt64 = 0,
        digest: UInt64 = 0,
        compactedRevision: Int64 = 0,
        revision: Int64 = 0,
        keys: Int64 = 0,
        keysDigest: UInt64 = 0,
        markIndex: UInt64 = 0,
        markDigest: UInt64 = 0,
        name: String = ""
    ) {
        self.header = header
        self.appliedIndex = appliedIndex
        self.digest = digest
        self.compactedRevision = compactedRevision
        self.revision = revision
        self.keys = keys
        self.keysDigest = keysDigest
        self.markIndex = markIndex
        self.markDigest = markDigest
        self.name = name
    }
}

extension DigestResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DigestResponse: @unsafe Packed {
    package static var name: StaticString { "DigestResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__DigestResponse>) {
        unsafe martlet__upkeep__digest_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__DigestResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        appliedIndex = unsafe raw.applied_index
        digest = unsafe raw.digest
        compactedRevision = unsafe raw.compacted_revision
        revision = unsafe raw.revision
        keys = unsafe raw.keys
        keysDigest = unsafe raw.keys_digest
        markIndex = unsafe raw.mark_index
        markDigest = unsafe raw.mark_digest
        name = unsafe String(unpacking: raw.name)
    }

    package func pack(into raw: inout Martlet__Upkeep__DigestResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.applied_index = appliedIndex
        unsafe raw.digest = digest
        unsafe raw.compacted_revision = compactedRevision
        unsafe raw.revision = revision
        unsafe raw.keys = keys
        unsafe raw.keys_digest = keysDigest
        unsafe raw.mark_index = markIndex
        unsafe raw.mark_digest = markDigest
        unsafe raw.name = arena.copy(name)
    }
}

package struct ScrubRequest: WireMessage {
    /// Start a pass now, unless one is running, and run it at high speed.
    package var now: Bool

    package init() { self.init(now: false) }

    package init(now: Bool = false) {
        self.now = now
    }
}

extension ScrubRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ScrubRequest: @unsafe Packed {
    package static var name: StaticString { "ScrubRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__ScrubRequest>) {
        unsafe martlet__upkeep__scrub_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__ScrubRequest) {
        self.init()
        now = unsafe raw.now != 0
    }

    package func pack(into raw: inout Martlet__Upkeep__ScrubRequest, _ arena: MessageArena) {
        unsafe raw.now = now ? 1 : 0
    }
}

/// The result of scrubbing a member's disk.
package struct ScrubResponse: WireMessage {
    package var header: ResponseHeader?
    package var name: String
    /// Whether a pass is running, and its progress.
    package var running: Bool
    package var bytesDone: UInt64
    /// Passes completed since the member started.
    package var passes: UInt64
    /// For the last pass: seconds since it ended, bytes read, records and groups checked, and how
    /// many were damaged.
    package var secondsAgo: UInt64
    package var bytes: UInt64
    package var checked: UInt64
    package var damaged: UInt64
    /// The damage found since the member started: at most 16 lines, newest last.
    package var damage: [String]
    /// The background rate in bytes per second; 0 if disabled.
    package var rate: UInt64
    package var health: Health

    package init() { self.init(header: nil) }

    package init(
        header: ResponseHeader? = nil,
        name: String = "",
        running: Bool = false,
        bytesDone: UInt64 = 0,
        passes: UInt64 = 0,
        secondsAgo: UInt64 = 0,
        bytes: UInt64 = 0,
        checked: UInt64 = 0,
        damaged: UInt64 = 0,
        damage: [String] = [],
        rate: UInt64 = 0,
        health: Health = Health(rawValue: 0)
    ) {
        self.header = header
        self.name = name
        self.running = running
        self.bytesDone = bytesDone
        self.passes = passes
        self.secondsAgo = secondsAgo
        self.bytes = bytes
        self.checked = checked
        self.damaged = damaged
        self.damage = damage
        self.rate = rate
        self.health = health
    }
}

extension ScrubResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ScrubResponse: @unsafe Packed {
    package static var name: StaticString { "ScrubResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__ScrubResponse>) {
        unsafe martlet__upkeep__scrub_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__ScrubResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        name = unsafe String(unpacking: raw.name)
        running = unsafe raw.running != 0
        bytesDone = unsafe raw.bytes_done
        passes = unsafe raw.passes
        secondsAgo = unsafe raw.seconds_ago
        bytes = unsafe raw.bytes
        checked = unsafe raw.checked
        damaged = unsafe raw.damaged
        damage = unsafe Array(unpacking: raw.damage, raw.n_damage)
        rate = unsafe raw.rate
        health = unsafe Health(rawValue: Int32(bitPattern: raw.health.rawValue))
    }

    package func pack(into raw: inout Martlet__Upkeep__ScrubResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.name = arena.copy(name)
        unsafe raw.running = running ? 1 : 0
        unsafe raw.bytes_done = bytesDone
        unsafe raw.passes = passes
        unsafe raw.seconds_ago = secondsAgo
        unsafe raw.bytes = bytes
        unsafe raw.checked = checked
        unsafe raw.damaged = damaged
        unsafe raw.n_damage = damage.count
        unsafe raw.damage = arena.copy(damage)
        unsafe raw.rate = rate
        unsafe raw.health = .init(rawValue: UInt32(bitPattern: health.rawValue))
    }
}

/// Requests a backup. Unless `serializable` is set, it contains every write acknowledged before the
/// request. OVERLOADED if too many backups are running on this member. COMPACTED if the log no
/// longer reaches back to `since_index`, and INVALID_ARGUMENT if that entry was never in this log;
/// in both cases take a full backup.
package struct BackupRequest: WireMessage {
    /// For an incremental backup: the last entry of the previous backup. 0 for a full backup.
    package var sinceIndex: UInt64
    package var sinceTerm: UInt64
    /// A rate limit; 0 for none.
    package var bytesPerSecond: UInt64
    /// Back up this member's local state. It works without a quorum, but may be stale.
    package var serializable: Bool
    /// With since_index: the revision of the previous backup. If the log no longer reaches back
    /// that far but the key history does, the changed records are sent instead, provided that the
    /// client sets `changes`.
    package var sinceRevision: Int64
    package var changes: Bool

    package init() { self.init(sinceIndex: 0) }

    package init(
        sinceIndex: UInt64 = 0,
        sinceTerm: UInt64 = 0,
        bytesPerSecond: UInt64 = 0,
        serializable: Bool = false,
        sinceRevision: Int64 = 0,
        changes: Bool = false
    ) {
        self.sinceIndex = sinceIndex
        self.sinceTerm = sinceTerm
        self.bytesPerSecond = bytesPerSecond
        self.serializable = serializable
        self.sinceRevision = sinceRevision
        self.changes = changes
    }
}

extension BackupRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension BackupRequest: @unsafe Packed {
    package static var name: StaticString { "BackupRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__BackupRequest>) {
        unsafe martlet__upkeep__backup_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__BackupRequest) {
        self.init()
        sinceIndex = unsafe raw.since_index
        sinceTerm = unsafe raw.since_term
        bytesPerSecond = unsafe raw.bytes_per_second
        serializable = unsafe raw.serializable != 0
        sinceRevision = unsafe raw.since_revision
        changes = unsafe raw.changes != 0
    }

    package func pack(into raw: inout Martlet__Upkeep__BackupRequest, _ arena: MessageArena) {
        unsafe raw.since_index = sinceIndex
        unsafe raw.since_term = sinceTerm
        unsafe raw.bytes_per_second = bytesPerSecond
        unsafe raw.serializable = serializable ? 1 : 0
        unsafe raw.since_revision = sinceRevision
        unsafe raw.changes = changes ? 1 : 0
    }
}

/// Part of a backup. The first part has `head`. The final RESPONSE has only `parts` and `bytes`;
/// without it the backup is incomplete. A repeated call, on another connection or member, starts
/// over with a new head.
///
/// Before the first part the member flushes its state to disk, which can take long. Meanwhile it
/// sends a response with only `waiting` every five seconds, so silence means that the member has
/// failed. NO_SPACE if the disk has had no space for the flush for a minute.
package struct BackupResponse: WireMessage {
    package var header: ResponseHeader?
    package var head: BackupHead?
    /// Full backup: as many state records as fit (1 byte table, 4 bytes key length, 4 bytes value
    /// length, key, value). Incremental backup: log entries (4 bytes payload length, 1 byte kind, 3
    /// zero bytes, 8 bytes term, 8 bytes index, payload), with kinds and payloads as in raft.Entry.
    /// With `changes`: the state records of tables 1 to 3 written after since_revision, and all
    /// records of the other tables. All integers are little endian. No record is split across
    /// parts.
    package var records: [UInt8]
    /// The number of parts with records, and their total bytes.
    package var parts: UInt64
    package var bytes: UInt64
    /// What the first part is waiting for; one human-readable line.
    package var waiting: String

    package init() { self.init(header: nil) }

    package init(
        header: ResponseHeader? = nil,
        head: BackupHead? = nil,
        records: [UInt8] = [],
        parts: UInt64 = 0,
        bytes: UInt64 = 0,
        waiting: String = ""
    ) {
        self.header = header
        self.head = head
        self.records = records
        self.parts = parts
        self.bytes = bytes
        self.waiting = waiting
    }
}

extension BackupResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension BackupResponse: @unsafe Packed {
    package static var name: StaticString { "BackupResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__BackupResponse>) {
        unsafe martlet__upkeep__backup_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__BackupResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        head = unsafe BackupHead?(unpacking: raw.head)
        records = unsafe [UInt8](unpacking: raw.records)
        parts = unsafe raw.parts
        bytes = unsafe raw.bytes
        waiting = unsafe String(unpacking: raw.waiting)
    }

    package func pack(into raw: inout Martlet__Upkeep__BackupResponse, _ arena: MessageArena) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.head = arena.copy(head)
        unsafe raw.records = arena.copy(records)
        unsafe raw.parts = parts
        unsafe raw.bytes = bytes
        unsafe raw.waiting = arena.copy(waiting)
    }
}

/// The point in time of a backup.
package struct BackupHead: WireMessage {
    /// The last log entry included.
    package var index: UInt64
    package var term: UInt64
    /// The revision and digest of the state after that entry.
    package var revision: Int64
    package var digest: UInt64
    /// The cluster time after that entry, in nanoseconds.
    package var clusterTime: UInt64
    /// The member's wall clock, in nanoseconds since 1970.
    package var wallTime: UInt64
    /// For an incremental backup: the bytes of entries to follow; 0 if unknown.
    package var expectedBytes: UInt64
    /// The backup consists of changed records; see BackupRequest.changes.
    package var changes: Bool

    package init() { self.init(index: 0) }

    package init(
        index: UInt64 = 0,
        term: UInt64 = 0,
        revision: Int64 = 0,
        digest: UInt64 = 0,
        clusterTime: UInt64 = 0,
        wallTime: UInt64 = 0,
        expectedBytes: UInt64 = 0,
        changes: Bool = false
    ) {
        self.index = index
        self.term = term
        self.revision = revision
        self.digest = digest
        self.clusterTime = clusterTime
        self.wallTime = wallTime
        self.expectedBytes = expectedBytes
        self.changes = changes
    }
}

extension BackupHead {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension BackupHead: @unsafe Packed {
    package static var name: StaticString { "BackupHead" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__BackupHead>) {
        unsafe martlet__upkeep__backup_head__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__BackupHead) {
        self.init()
        index = unsafe raw.index
        term = unsafe raw.term
        revision = unsafe raw.revision
        digest = unsafe raw.digest
        clusterTime = unsafe raw.cluster_time
        wallTime = unsafe raw.wall_time
        expectedBytes = unsafe raw.expected_bytes
        changes = unsafe raw.changes != 0
    }

    package func pack(into raw: inout Martlet__Upkeep__BackupHead, _ arena: MessageArena) {
        unsafe raw.index = index
        unsafe raw.term = term
        unsafe raw.revision = revision
        unsafe raw.digest = digest
        unsafe raw.cluster_time = clusterTime
        unsafe raw.wall_time = wallTime
        unsafe raw.expected_bytes = expectedBytes
        unsafe raw.changes = changes ? 1 : 0
    }
}

/// Reads the cluster version (raft.proto, CLUSTER VERSION) and the versions that members support.
package struct ClusterVersionRequest: WireMessage {
    /// If set, check whether programs of this cluster version could use the data.
    package var downgradeTo: UInt32

    package init() { self.init(downgradeTo: 0) }

    package init(downgradeTo: UInt32 = 0) {
        self.downgradeTo = downgradeTo
    }
}

extension ClusterVersionRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ClusterVersionRequest: @unsafe Packed {
    package static var name: StaticString { "ClusterVersionRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__ClusterVersionRequest>) {
        unsafe martlet__upkeep__cluster_version_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__ClusterVersionRequest) {
        self.init()
        downgradeTo = unsafe raw.downgrade_to
    }

    package func pack(
        into raw: inout Martlet__Upkeep__ClusterVersionRequest, _ arena: MessageArena
    ) {
        unsafe raw.downgrade_to = downgradeTo
    }
}

package struct MemberVersion: WireMessage {
    package var memberID: UInt64
    package var name: String
    /// The latest version that it supports; 0 if the responding member does not know. The leader
    /// knows it for all members; a follower may know it only for the leader.
    package var supported: UInt32

    package init() { self.init(memberID: 0) }

    package init(memberID: UInt64 = 0, name: String = "", supported: UInt32 = 0) {
        self.memberID = memberID
        self.name = name
        self.supported = supported
    }
}

extension MemberVersion {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MemberVersion: @unsafe Packed {
    package static var name: StaticString { "MemberVersion" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__MemberVersion>) {
        unsafe martlet__upkeep__member_version__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__MemberVersion) {
        self.init()
        memberID = unsafe raw.member_id
        name = unsafe String(unpacking: raw.name)
        supported = unsafe raw.supported
    }

    package func pack(into raw: inout Martlet__Upkeep__MemberVersion, _ arena: MessageArena) {
        unsafe raw.member_id = memberID
        unsafe raw.name = arena.copy(name)
        unsafe raw.supported = supported
    }
}

package struct ClusterVersionResponse: WireMessage {
    package var header: ResponseHeader?
    package var clusterVersion: UInt32
    package var members: [MemberVersion]
    /// With downgrade_to: empty if the downgrade is possible, otherwise the reason and the remedy
    /// in one line.
    package var objection: String

    package init() { self.init(header: nil) }

    package init(
        header: ResponseHeader? = nil,
        clusterVersion: UInt32 = 0,
        members: [MemberVersion] = [],
        objection: String = ""
    ) {
        self.header = header
        self.clusterVersion = clusterVersion
        self.members = members
        self.objection = objection
    }
}

extension ClusterVersionResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ClusterVersionResponse: @unsafe Packed {
    package static var name: StaticString { "ClusterVersionResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Upkeep__ClusterVersionResponse>
    ) {
        unsafe martlet__upkeep__cluster_version_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__ClusterVersionResponse) {
        self.init()
        header = unsafe ResponseHeader?(unpacking: raw.header)
        clusterVersion = unsafe raw.cluster_version
        members = unsafe Array(unpacking: raw.members, raw.n_members)
        objection = unsafe String(unpacking: raw.objection)
    }

    package func pack(
        into raw: inout Martlet__Upkeep__ClusterVersionResponse, _ arena: MessageArena
    ) {
        unsafe raw.header = arena.copy(header)
        unsafe raw.cluster_version = clusterVersion
        unsafe raw.n_members = members.count
        unsafe raw.members = arena.copy(members)
        unsafe raw.objection = arena.copy(objection)
    }
}

/// Reads the keys that the responding member encrypts and decrypts secrets with (raft.proto,
/// SECRETS), or adds keys to them. Both methods need the role "root". Errors: VERSION_TOO_LOW for
/// SECRETS_KEYS_GET before cluster version 3, INVALID_ARGUMENT.
package struct SecretsKeysRequest: WireMessage {
    /// With SECRETS_KEYS_ADD: the keys to add, 64 bytes each. The member passes them on to its
    /// peers.
    package var keys: [[UInt8]]

    package init() { self.init(keys: []) }

    package init(keys: [[UInt8]] = []) {
        self.keys = keys
    }
}

extension SecretsKeysRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SecretsKeysRequest: @unsafe Packed {
    package static var name: StaticString { "SecretsKeysRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__SecretsKeysRequest>) {
        unsafe martlet__upkeep__secrets_keys_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__SecretsKeysRequest) {
        self.init()
        keys = unsafe Array(unpacking: raw.keys, raw.n_keys)
    }

    package func pack(into raw: inout Martlet__Upkeep__SecretsKeysRequest, _ arena: MessageArena) {
        unsafe raw.n_keys = keys.count
        unsafe raw.keys = arena.copy(keys)
    }
}

package struct SecretsKeysResponse: WireMessage {
    /// With SECRETS_KEYS_GET: all of the member's keys.
    package var keys: [[UInt8]]

    package init() { self.init(keys: []) }

    package init(keys: [[UInt8]] = []) {
        self.keys = keys
    }
}

extension SecretsKeysResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SecretsKeysResponse: @unsafe Packed {
    package static var name: StaticString { "SecretsKeysResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__SecretsKeysResponse>) {
        unsafe martlet__upkeep__secrets_keys_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__SecretsKeysResponse) {
        self.init()
        keys = unsafe Array(unpacking: raw.keys, raw.n_keys)
    }

    package func pack(into raw: inout Martlet__Upkeep__SecretsKeysResponse, _ arena: MessageArena) {
        unsafe raw.n_keys = keys.count
        unsafe raw.keys = arena.copy(keys)
    }
}

/// Reads what the responding member knows about the secrets keys, without the keys. Needs the role
/// "root". Errors: VERSION_TOO_LOW before cluster version 3.
package struct SecretsKeysStatusRequest: WireMessage {

    package init() {}
}

extension SecretsKeysStatusRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SecretsKeysStatusRequest: @unsafe Packed {
    package static var name: StaticString { "SecretsKeysStatusRequest" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Upkeep__SecretsKeysStatusRequest>
    ) {
        unsafe martlet__upkeep__secrets_keys_status_request__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__SecretsKeysStatusRequest) {
        self.init()
    }

    package func pack(
        into raw: inout Martlet__Upkeep__SecretsKeysStatusRequest, _ arena: MessageArena
    ) {
    }
}

package struct MemberSecretsKeys: WireMessage {
    package var name: String
    package var isVoter: Bool
    /// The responding member has a connection to it, or is it.
    package var reachable: Bool
    /// It has reported its keys since the responding member started. If not, the rest is unknown.
    package var reported: Bool
    /// Its release can rotate keys.
    package var rotates: Bool
    /// The ids of the keys in its key file.
    package var held: [Int64]

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        isVoter: Bool = false,
        reachable: Bool = false,
        reported: Bool = false,
        rotates: Bool = false,
        held: [Int64] = []
    ) {
        self.name = name
        self.isVoter = isVoter
        self.reachable = reachable
        self.reported = reported
        self.rotates = rotates
        self.held = held
    }
}

extension MemberSecretsKeys {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MemberSecretsKeys: @unsafe Packed {
    package static var name: StaticString { "MemberSecretsKeys" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Upkeep__MemberSecretsKeys>) {
        unsafe martlet__upkeep__member_secrets_keys__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__MemberSecretsKeys) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        isVoter = unsafe raw.is_voter != 0
        reachable = unsafe raw.reachable != 0
        reported = unsafe raw.reported != 0
        rotates = unsafe raw.rotates != 0
        held = unsafe Array(unpacking: raw.held, raw.n_held)
    }

    package func pack(into raw: inout Martlet__Upkeep__MemberSecretsKeys, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.is_voter = isVoter ? 1 : 0
        unsafe raw.reachable = reachable ? 1 : 0
        unsafe raw.reported = reported ? 1 : 0
        unsafe raw.rotates = rotates ? 1 : 0
        unsafe raw.n_held = held.count
        unsafe raw.held = arena.copy(held)
    }
}

package struct SecretsKeysStatusResponse: WireMessage {
    package var members: [MemberSecretsKeys]
    /// The value of "\0keyring" (raft.proto, ROTATION), and its revision; empty and 0 if there is
    /// none.
    package var rotation: [UInt8]
    package var rotationRevision: Int64
    /// The number of encrypted secrets.
    package var secrets: UInt32
    /// How many of them have yet to be encrypted with the active key, and the names of the first
    /// few.
    package var pending: UInt32
    package var pendingNames: [[UInt8]]
    /// How many have a key that the responding member lacks. They are not counted as pending.
    package var unreadable: UInt32
    /// The store's revision.
    package var revision: Int64

    package init() { self.init(members: []) }

    package init(
        members: [MemberSecretsKeys] = [],
        rotation: [UInt8] = [],
        rotationRevision: Int64 = 0,
        secrets: UInt32 = 0,
        pending: UInt32 = 0,
        pendingNames: [[UInt8]] = [],
        unreadable: UInt32 = 0,
        revision: Int64 = 0
    ) {
        self.members = members
        self.rotation = rotation
        self.rotationRevision = rotationRevision
        self.secrets = secrets
        self.pending = pending
        self.pendingNames = pendingNames
        self.unreadable = unreadable
        self.revision = revision
    }
}

extension SecretsKeysStatusResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SecretsKeysStatusResponse: @unsafe Packed {
    package static var name: StaticString { "SecretsKeysStatusResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Upkeep__SecretsKeysStatusResponse>
    ) {
        unsafe martlet__upkeep__secrets_keys_status_response__init(raw)
    }

    package init(unpacking raw: Martlet__Upkeep__SecretsKeysStatusResponse) {
        self.init()
        members = unsafe Array(unpacking: raw.members, raw.n_members)
        rotation = unsafe [UInt8](unpacking: raw.rotation)
        rotationRevision = unsafe raw.rotation_revision
        secrets = unsafe raw.secrets
        pending = unsafe raw.pending
        pendingNames = unsafe Array(unpacking: raw.pending_names, raw.n_pending_names)
        unreadable = unsafe raw.unreadable
        revision = unsafe raw.revision
    }

    package func pack(
        into raw: inout Martlet__Upkeep__SecretsKeysStatusResponse, _ arena: MessageArena
    ) {
        unsafe raw.n_members = members.count
        unsafe raw.members = arena.copy(members)
        unsafe raw.rotation = arena.copy(rotation)
        unsafe raw.rotation_revision = rotationRevision
        unsafe raw.secrets = secrets
        unsafe raw.pending = pending
        unsafe raw.n_pending_names = pendingNames.count
        unsafe raw.pending_names = arena.copy(pendingNames)
        unsafe raw.unreadable = unreadable
        unsafe raw.revision = revision
    }
}
