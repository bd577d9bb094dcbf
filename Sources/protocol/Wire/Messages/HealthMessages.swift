// Made by proto/generate from proto/health.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

/// A second machine wants the name or the machine ID of one that is in the cluster.
package struct NameConflict: WireMessage {
    /// Of the machine that was refused.
    package var address: String
    /// Human-readable.
    package var reason: String

    package init() { self.init(address: "") }

    package init(address: String = "", reason: String = "") {
        self.address = address
        self.reason = reason
    }
}

extension NameConflict {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension NameConflict: @unsafe Packed {
    package static var name: StaticString { "NameConflict" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Health__NameConflict>) {
        unsafe martlet__health__name_conflict__init(raw)
    }

    package init(unpacking raw: Martlet__Health__NameConflict) {
        self.init()
        address = unsafe String(unpacking: raw.address)
        reason = unsafe String(unpacking: raw.reason)
    }

    package func pack(into raw: inout Martlet__Health__NameConflict, _ arena: MessageArena) {
        unsafe raw.address = arena.copy(address)
        unsafe raw.reason = arena.copy(reason)
    }
}

/// The machines that a unit is kept from for a time, because it failed there repeatedly.
package struct BanRecord: WireMessage {
    package var machines: [String]

    package init() { self.init(machines: []) }

    package init(machines: [String] = []) {
        self.machines = machines
    }
}

extension BanRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension BanRecord: @unsafe Packed {
    package static var name: StaticString { "BanRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Health__BanRecord>) {
        unsafe martlet__health__ban_record__init(raw)
    }

    package init(unpacking raw: Martlet__Health__BanRecord) {
        self.init()
        machines = unsafe Array(unpacking: raw.machines, raw.n_machines)
    }

    package func pack(into raw: inout Martlet__Health__BanRecord, _ arena: MessageArena) {
        unsafe raw.n_machines = machines.count
        unsafe raw.machines = arena.copy(machines)
    }
}

/// A problem that has begun. It is deleted when the webhook has been told of its end.
package struct ProblemRecord: WireMessage {
    package var kind: String
    /// False for a warning.
    package var isError: Bool
    package var subjectKind: String
    package var subject: String
    package var cause: String
    package var command: String
    package var since: UInt64
    /// 0 while it lasts.
    package var ended: UInt64
    /// The hash of the URL that has been told of its beginning; 0 if none has.
    package var announcedTo: UInt64
    /// The hashes of the last causes that the webhook has been told of.
    package var announcedCauses: [Int64]
    /// Since when it has been absent, if it is kept open because it keeps returning; otherwise 0.
    package var absentSince: UInt64

    package init() { self.init(kind: "") }

    package init(
        kind: String = "",
        isError: Bool = false,
        subjectKind: String = "",
        subject: String = "",
        cause: String = "",
        command: String = "",
        since: UInt64 = 0,
        ended: UInt64 = 0,
        announcedTo: UInt64 = 0,
        announcedCauses: [Int64] = [],
        absentSince: UInt64 = 0
    ) {
        self.kind = kind
        self.isError = isError
        self.subjectKind = subjectKind
        self.subject = subject
        self.cause = cause
        self.command = command
        self.since = since
        self.ended = ended
        self.announcedTo = announcedTo
        self.announcedCauses = announcedCauses
        self.absentSince = absentSince
    }
}

extension ProblemRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProblemRecord: @unsafe Packed {
    package static var name: StaticString { "ProblemRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Health__ProblemRecord>) {
        unsafe martlet__health__problem_record__init(raw)
    }

    package init(unpacking raw: Martlet__Health__ProblemRecord) {
        self.init()
        kind = unsafe String(unpacking: raw.kind)
        isError = unsafe raw.is_error != 0
        subjectKind = unsafe String(unpacking: raw.subject_kind)
        subject = unsafe String(unpacking: raw.subject)
        cause = unsafe String(unpacking: raw.cause)
        command = unsafe String(unpacking: raw.command)
        since = unsafe raw.since
        ended = unsafe raw.ended
        announcedTo = unsafe raw.announced_to
        announcedCauses = unsafe Array(unpacking: raw.announced_causes, raw.n_announced_causes)
        absentSince = unsafe raw.absent_since
    }

    package func pack(into raw: inout Martlet__Health__ProblemRecord, _ arena: MessageArena) {
        unsafe raw.kind = arena.copy(kind)
        unsafe raw.is_error = isError ? 1 : 0
        unsafe raw.subject_kind = arena.copy(subjectKind)
        unsafe raw.subject = arena.copy(subject)
        unsafe raw.cause = arena.copy(cause)
        unsafe raw.command = arena.copy(command)
        unsafe raw.since = since
        unsafe raw.ended = ended
        unsafe raw.announced_to = announcedTo
        unsafe raw.n_announced_causes = announcedCauses.count
        unsafe raw.announced_causes = arena.copy(announcedCauses)
        unsafe raw.absent_since = absentSince
    }
}

/// The recent times that a machine went offline without a drain or a coordinated reboot.
package struct OutageRecord: WireMessage {
    /// The oldest comes first.
    package var beginnings: [Int64]
    /// The last outage has not ended.
    package var isOffline: Bool

    package init() { self.init(beginnings: []) }

    package init(beginnings: [Int64] = [], isOffline: Bool = false) {
        self.beginnings = beginnings
        self.isOffline = isOffline
    }
}

extension OutageRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OutageRecord: @unsafe Packed {
    package static var name: StaticString { "OutageRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Health__OutageRecord>) {
        unsafe martlet__health__outage_record__init(raw)
    }

    package init(unpacking raw: Martlet__Health__OutageRecord) {
        self.init()
        beginnings = unsafe Array(unpacking: raw.beginnings, raw.n_beginnings)
        isOffline = unsafe raw.is_offline != 0
    }

    package func pack(into raw: inout Martlet__Health__OutageRecord, _ arena: MessageArena) {
        unsafe raw.n_beginnings = beginnings.count
        unsafe raw.beginnings = arena.copy(beginnings)
        unsafe raw.is_offline = isOffline ? 1 : 0
    }
}

/// The result of the last request to the webhook, or to the heartbeat's URL.
package struct WebhookStatus: WireMessage {
    /// The hash of the URL.
    package var urlHash: UInt64
    /// Human-readable; empty if the request succeeded.
    package var failure: String
    /// When the requests began to fail.
    package var since: UInt64

    package init() { self.init(urlHash: 0) }

    package init(urlHash: UInt64 = 0, failure: String = "", since: UInt64 = 0) {
        self.urlHash = urlHash
        self.failure = failure
        self.since = since
    }
}

extension WebhookStatus {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension WebhookStatus: @unsafe Packed {
    package static var name: StaticString { "WebhookStatus" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Health__WebhookStatus>) {
        unsafe martlet__health__webhook_status__init(raw)
    }

    package init(unpacking raw: Martlet__Health__WebhookStatus) {
        self.init()
        urlHash = unsafe raw.url_hash
        failure = unsafe String(unpacking: raw.failure)
        since = unsafe raw.since
    }

    package func pack(into raw: inout Martlet__Health__WebhookStatus, _ arena: MessageArena) {
        unsafe raw.url_hash = urlHash
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.since = since
    }
}
