package import Base
internal import CDNS

/// How it went: RFC 1035, 4.1.1.
package enum ResponseCode: UInt16, Sendable {
    case noError = 0
    case malformed = 1
    case failed = 2
    case noSuchName = 3
    case notImplemented = 4
    case refused = 5
    case badVersion = 16
}

/// What somebody wants to know.
package struct Question: Equatable, Sendable {
    package var id: UInt16
    package var name: DomainName
    package var type: RecordType
    /// The class; 1 is the internet's.
    var realm: UInt16 = 1
    /// The header flags that the client sets: whether it wants recursion, and how to treat signatures.
    var marks: UInt16
    /// What the asker can do beyond RFC 1035; nil when that is nothing.
    package var extras: Extras?
    /// The name in the letters in which it was asked.
    var wire: [UInt8]

    /// EDNS0, RFC 6891.
    package struct Extras: Equatable, Sendable {
        /// Bytes of a datagram that the asker takes.
        package var datagram: UInt16
        package var version: UInt8
        package var wantsSignatures: Bool
    }

    package enum Fault: Error, Equatable {
        /// An answer itself, or too short to be told anything.
        case mute
        case refused(ResponseCode)
    }

    /// One of our own.
    package init(_ name: DomainName, _ type: RecordType, id: UInt16) {
        self.id = id
        self.name = name
        self.type = type
        marks = Question.recursion
        extras = Extras(datagram: UInt16(Limits.datagram), version: 0, wantsSignatures: false)
        wire = name.wire
    }

    package init(reading bytes: Bytes) throws(Fault) {
        guard bytes.count >= Limits.head, bytes[2] & 0x80 == 0 else { throw .mute }
        guard bytes[2] & 0x78 == 0 else { throw .refused(.notImplemented) }
        guard let question = unsafe bytes.withUnsafeBytes({ unsafe Question(parsing: $0) }) else {
            throw .refused(.malformed)
        }
        self = question
    }

    private init?(parsing bytes: UnsafeRawBufferPointer) {
        guard var message = unsafe Parsed(bytes), unsafe message.count(ns_s_qd) == 1,
            let asked = unsafe message.record(ns_s_qd, 0),
            let (wire, _) = unsafe message.name(at: message.base + Limits.head)
        else { return nil }
        id = unsafe UInt16(bytes[0]) << 8 | UInt16(bytes[1])
        realm = unsafe asked.class
        type = unsafe RecordType(rawValue: asked.type)
        marks = unsafe (UInt16(bytes[2]) << 8 | UInt16(bytes[3])) & (Question.recursion | 0x30)
        self.wire = wire
        name = unsafe wire.withUnsafeBytes { unsafe DomainName($0) }
        for place in 0..<(unsafe message.count(ns_s_ar)) {
            guard let record = unsafe message.record(ns_s_ar, place) else { return nil }
            guard unsafe record.type == RecordType.opt.rawValue else { continue }
            guard extras == nil, unsafe record.name.0 == 0 else { return nil }
            extras = unsafe Extras(
                datagram: record.class, version: UInt8(truncatingIfNeeded: record.ttl >> 16),
                wantsSignatures: record.ttl & 0x8000 != 0)
        }
    }

    private static let recursion: UInt16 = 0x0100

    package var isInternet: Bool { realm == 1 }
    package var wantsRecursion: Bool { marks & Question.recursion != 0 }
    /// RD and CD, which a response repeats.
    var echoedFlags: UInt16 { marks & (Question.recursion | 0x10) }

    package func wants(_ type: RecordType) -> Bool { self.type == type || self.type == .any }

    /// The query for an upstream server. It has our own OPT record, with only the client's DO bit.
    package var forwarded: Question {
        var question = self
        question.extras = Extras(
            datagram: UInt16(Limits.upstreamDatagram), version: 0,
            wantsSignatures: extras?.wantsSignatures ?? false)
        return question
    }

    /// Equal for questions that have the same answer.
    package var essence: [UInt8] {
        let signatures: UInt8 = extras?.wantsSignatures == true ? 1 : 0
        return asked + [UInt8(marks >> 8), UInt8(marks & 255), signatures]
    }

    /// Name, type and class.
    private var asked: [UInt8] {
        wire.map(Question.lower) + [UInt8(type.rawValue >> 8), UInt8(type.rawValue & 255)]
            + [UInt8(realm >> 8), UInt8(realm & 255)]
    }

    static func lower(_ byte: UInt8) -> UInt8 { 65...90 ~= byte ? byte + 32 : byte }

    /// Whether this is what `response` says it answers.
    package func isAnswered(by response: Response) -> Bool {
        response.id == id && response.question.map(Question.lower) == asked.map(Question.lower)
    }

    /// Whether `message` starts with this one question. The rest of it may be cut off.
    func isRepeated(in message: [UInt8]) -> Bool {
        let section = message.dropFirst(Limits.head).prefix(wire.count + 4)
        return message[4] == 0 && message[5] == 1
            && section.dropLast(4).map(Question.lower) + section.suffix(4) == asked
    }

    /// The most that an answer by datagram may have.
    package var datagram: Int {
        min(max(Int(extras?.datagram ?? 0), Limits.plainDatagram), Limits.datagram)
    }

    /// The question as it is sent.
    package var encoded: [UInt8] {
        var head: [UInt8] = [
            UInt8(id >> 8), UInt8(id & 255), UInt8(marks >> 8), UInt8(marks & 255),
        ]
        head += [0, 1, 0, 0, 0, 0, 0, extras == nil ? 0 : 1]
        return head + wire + [UInt8(type.rawValue >> 8), UInt8(type.rawValue & 255), 0, 1]
            + (extras.map { Answer.extras($0, .noError, size: $0.datagram) } ?? [])
    }

    /// What is said to a message that is no good question: its head alone, with `code`.
    package static func refusal(of message: Bytes, _ code: ResponseCode) -> [UInt8] {
        [message[0], message[1], message[2] & 0x79 | 0x80, UInt8(code.rawValue & 15)]
            + [UInt8](repeating: 0, count: 8)
    }
}

/// A message that the C library has gone through, and that lies where it was.
@unsafe struct Parsed {
    let base: UnsafePointer<UInt8>
    private var message = unsafe ns_msg()

    init?(_ bytes: UnsafeRawBufferPointer) {
        guard let base = unsafe bytes.baseAddress?.assumingMemoryBound(to: UInt8.self),
            bytes.count <= Limits.message,
            unsafe ns_initparse(base, Int32(bytes.count), &message) == 0
        else { return nil }
        unsafe self.base = base
    }

    mutating func count(_ section: ns_sect) -> Int { unsafe Int(cdns_count(&message, section)) }

    /// Quick when asked for in order.
    mutating func record(_ section: ns_sect, _ place: Int) -> cdns_record? {
        var record = unsafe cdns_record()
        let status = unsafe cdns_read_record(&message, section, Int32(place), &record)
        return status == 0 ? unsafe record : nil
    }

    /// In the wire's form, uncompressed, and how many bytes it takes where it stands.
    mutating func name(at start: UnsafePointer<UInt8>) -> (wire: [UInt8], count: Int)? {
        var wire = [UInt8](repeating: 0, count: 256)
        let count = unsafe Int(cdns_name(&message, start, &wire))
        guard count >= 0 else { return nil }
        var end = 0
        while wire[end] > 0 { end += Int(wire[end]) + 1 }
        return (Array(wire[...end]), count)
    }
}
