internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// A bundle of commands of one origin: the payload of one log entry. Layout in proto/raft.proto.
struct Batch: Equatable {
    static let headerSize = 32

    private(set) var bytes = [UInt8](repeating: 0, count: headerSize)
    private(set) var count: UInt32 = 0

    mutating func append(_ method: UInt32, _ body: Bytes) {
        checkInvariants()
        precondition(bytes.count >= Batch.headerSize, "a batch begins with its header")
        bytes.append(addingCapacity: 8 + body.count) { out in
            out.append(little: UInt32(body.count))
            out.append(little: method)
            out.append(body)
        }
        count += 1
        precondition(bytes.count >= Batch.headerSize + 8 * Int(count), "every command has its head")
        checkInvariants()
    }

    /// What holds between any two commands.
    private func checkInvariants() {
        precondition(bytes.count >= Batch.headerSize + 8 * Int(count), "every command has its head")
        precondition(
            (count == 0) == (bytes.count == Batch.headerSize), "commands follow the header")
    }

    /// The finished payload; the next batch begins. The leader stamps the cluster time later.
    mutating func close(origin: UInt64, first: UInt64) -> [UInt8] {
        checkInvariants()
        precondition(count > 0, "no batch is empty")
        bytes.set(little: origin, at: 0)
        bytes.set(little: first, at: 8)
        bytes.set(little: count, at: 24)
        precondition(bytes.count > Batch.headerSize, "commands follow the header")
        // A copy of just its size: the memory that it grew in is warm, and serves the next.
        let payload = bytes.span.array
        bytes.removeLast(bytes.count - Batch.headerSize)
        count = 0
        precondition(
            bytes.span.little(UInt64.self, at: 16) == 0, "the next batch begins without a stamp")
        return payload
    }
}

/// What the header of a payload says.
struct BatchHeader: Equatable {
    var origin: UInt64
    var first: UInt64
    var clusterTime: Instant
    var count: UInt32
    /// Seconds since 1970 on the leader's wall clock; 0 when it did not look. The state does not
    /// depend on it: it tells people when an entry was.
    var wallSeconds: UInt32

    /// Nil when the payload is no batch.
    init?(_ payload: Bytes) {
        guard payload.count >= Batch.headerSize else { return nil }
        origin = payload.little(at: 0)
        first = payload.little(at: 8)
        clusterTime = Instant(nanoseconds: payload.little(at: 16))
        count = payload.little(at: 24)
        wallSeconds = payload.little(at: 28)
    }

    /// Writes what only the leader knows: cluster time, and the seconds on its wall clock.
    static func stamp(_ payload: inout [UInt8], _ time: Instant, wallClock: UInt64) {
        precondition(payload.count >= Batch.headerSize, "only a batch is stamped")
        payload.set(little: time.nanoseconds, at: 16)
        payload.set(little: UInt32(truncatingIfNeeded: wallClock / 1_000_000_000), at: 28)
    }
}

/// Walks the commands of a payload.
struct BatchCursor {
    private var offset = Batch.headerSize

    /// The next command's method and where its body lies; nil at the end.
    mutating func next(in payload: Bytes) -> (method: UInt32, body: Range<Int>)? {
        precondition(offset >= Batch.headerSize, "commands follow the header")
        guard payload.count - offset >= 8 else { return nil }
        let length = Int(payload.little(UInt32.self, at: offset))
        let start = offset + 8
        guard length <= payload.count - start else { return nil }
        offset = start + length
        precondition(offset <= payload.count, "a command lies in its batch")
        return (payload.little(at: start - 4), start..<offset)
    }
}

extension [UInt8] {
    mutating func set<Word: FixedWidthInteger & BitwiseCopyable>(little word: Word, at offset: Int)
    {
        precondition(
            offset >= 0 && offset + MemoryLayout<Word>.size <= count,
            "a number is written over bytes that are there")
        var rest = word
        for position in offset..<(offset + MemoryLayout<Word>.size) {
            self[position] = UInt8(truncatingIfNeeded: rest)
            rest >>= 8
        }
    }
}

/// Commands that no client can send: the leader's own.
enum InternalMethod {
    /// Body: 8 bytes for each lease that is to end.
    static let expireLeases: UInt32 = 0x1000
    /// The least of them: what is below comes from clients.
    static let first: UInt32 = 0x1000
    /// Body: 8 bytes for each lease that is kept alive.
    static let renewLeases: UInt32 = 0x1001
    /// A client's command with the user who gave it: see `OnBehalf`.
    static let onBehalf: UInt32 = 0x1002
    /// Body: 8 bytes for each session that is to end.
    static let expireSessions: UInt32 = 0x1003
    /// No body: nodes of the tree end by the time of the batch.
    static let expireTree: UInt32 = 0x1004
    /// Body: 4 bytes, the version that all members know.
    static let clusterVersion: UInt32 = 0x1005
    /// No body: every member notes its digest here. See `Digests`.
    static let digestMark: UInt32 = 0x1006
    /// Raises or clears an alarm: see `AlarmRecord`.
    static let alarm: UInt32 = 0x1007
    /// The same while rights are asked for, with the users who asked: see `Renewal`.
    static let renewNamedLeases: UInt32 = 0x1008
    /// Body: 8 bytes a member, 8 bytes its birth.
    static let birth: UInt32 = 0x1009
    /// Body: 8 bytes, the new member of the replacement that is done.
    static let endReplacement: UInt32 = 0x100A
    /// Body: a KeyValue with a secret's encrypted value and the mod revision of its plain one; or
    /// nothing, to finish the migration if no plain secret is left. See `SecretsMigration`.
    static let encryptSecret: UInt32 = 0x100B
    /// Those of cluster version 2.
    static let known: ClosedRange<UInt32> = 0x1000...0x100A

    /// The name for logs; nil for a client's method.
    static func name(of method: UInt32) -> String? {
        switch method {
        case expireLeases: "expire_leases"
        case renewLeases, renewNamedLeases: "renew_leases"
        case expireSessions: "expire_sessions"
        case expireTree: "expire_tree"
        case clusterVersion: "raise_cluster_version"
        case digestMark: "digest_mark"
        case alarm: "change_alarm"
        case birth: "record_birth"
        case endReplacement: "end_replacement"
        case encryptSecret: "encrypt_secret"
        default: nil
        }
    }
}
