internal import Base
internal import CDNS

/// What is told to somebody who asked.
package struct Answer: Equatable, Sendable {
    package var code: ResponseCode
    /// We are where the truth about this name is.
    package var isAuthoritative: Bool
    package var records: [Record]
    package var authority: [Record]
    /// What the asker would ask for next. Left out first.
    package var additional: [Record]

    package init(
        _ records: [Record] = [], code: ResponseCode = .noError, isAuthoritative: Bool = true,
        authority: [Record] = [], additional: [Record] = []
    ) {
        self.code = code
        self.isAuthoritative = isAuthoritative
        self.records = records
        self.authority = authority
        self.additional = additional
    }

    /// The same with another record first. Aliases stay in front of what they lead to.
    package func turned(by turn: Int) -> Answer {
        guard records.count > 1, !records.contains(where: { $0.content.type == .cname }) else {
            return self
        }
        var answer = self
        let turn = turn % records.count
        answer.records = Array(records[turn...] + records[..<turn])
        return answer
    }

    /// A CNAME chain followed by the answer for its last name, which decides the code (RFC 6604).
    package func continued(by rest: Answer) -> Answer {
        Answer(
            records + rest.records, code: rest.code, isAuthoritative: isAuthoritative,
            authority: rest.authority)
    }

    /// The message, of at most `limit` bytes. When records had to be left out it says so, and the asker
    /// comes again by TCP.
    package func encoded(to question: Question, limit: Int) -> [UInt8] {
        unsafe withUnsafeTemporaryAllocation(byteCount: limit, alignment: 8) { memory in
            let extras = question.extras.map { Answer.extras($0, code) } ?? []
            var pen = unsafe MessageEncoder(memory, reserve: extras.count)
            pen.put([UInt8](repeating: 0, count: Limits.head))
            pen.put(wire: question.wire, isShortened: true)
            pen.put(question.type.rawValue)
            pen.put(question.realm)
            let answers = pen.put(records)
            let authorities = pen.put(authority)
            let others = pen.put(additional)
            pen.put(last: extras)
            let isCut = answers < records.count || authorities < authority.count
            let marks: UInt16 =
                0x8080 | (isAuthoritative ? 0x0400 : 0) | (isCut ? 0x0200 : 0)
                | question.echoedFlags | code.rawValue & 15
            let counts = [answers, authorities, others + (extras.isEmpty ? 0 : 1)]
            pen.putHeader([question.id, marks, 1] + counts.map { UInt16(truncatingIfNeeded: $0) })
            return unsafe Array(memory[..<pen.count])
        }
    }

    /// Ours, in answer to the asker's: RFC 6891, 6.1.
    static func extras(
        _ asked: Question.Extras, _ code: ResponseCode, size: UInt16 = UInt16(Limits.datagram)
    ) -> [UInt8] {
        [0, 0, UInt8(RecordType.opt.rawValue), UInt8(size >> 8), UInt8(size & 255)]
            + [UInt8(code.rawValue >> 4), 0, asked.wantsSignatures ? 0x80 : 0, 0, 0, 0]
    }
}

/// Encodes a DNS message into a buffer that the caller owns.
@safe private struct MessageEncoder {
    private let memory: UnsafeMutableRawBufferPointer
    private var raw = unsafe cdns_pen()
    /// Set when a write did not fit.
    private var isFull = false

    init(_ memory: UnsafeMutableRawBufferPointer, reserve: Int) {
        unsafe self.memory = memory
        unsafe cdns_begin(
            &raw, memory.baseAddress!.assumingMemoryBound(to: UInt8.self), memory.count - reserve)
    }

    var count: Int { unsafe raw.count }

    mutating func put(_ bytes: [UInt8]) {
        if unsafe cdns_put(&raw, bytes, bytes.count) != 0 { isFull = true }
    }

    mutating func put(_ word: UInt16) { put([UInt8(word >> 8), UInt8(word & 255)]) }

    mutating func put(long word: UInt32) {
        put(UInt16(word >> 16))
        put(UInt16(word & 0xFFFF))
    }

    mutating func put(wire: [UInt8], isShortened: Bool) {
        if unsafe cdns_put_name(&raw, wire, isShortened ? 1 : 0) != 0 { isFull = true }
    }

    mutating func put(_ name: DomainName, isShortened: Bool = true) {
        put(wire: name.wire, isShortened: isShortened)
    }

    /// Writes records until one does not fit, and returns how many were written.
    mutating func put(_ records: [Record]) -> Int {
        for (place, record) in records.enumerated() {
            let start = count
            put(record)
            guard isFull else { continue }
            unsafe cdns_take_back(&raw, start)
            isFull = false
            return place
        }
        return records.count
    }

    private mutating func put(_ record: Record) {
        put(record.name)
        put(record.content.type.rawValue)
        put(UInt16(ns_c_in.rawValue))
        put(long: record.timeToLive)
        let length = count
        put(0)
        put(record.content)
        guard !isFull else { return }
        let size = count - length - 2
        unsafe memory[length] = UInt8(truncatingIfNeeded: size >> 8)
        unsafe memory[length + 1] = UInt8(truncatingIfNeeded: size)
    }

    private mutating func put(_ content: Record.Content) {
        switch content {
        case .address(let address): put(address.bytes)
        case .alias(let name), .pointer(let name), .nameServer(let name): put(name)
        case .service(let priority, let weight, let port, let target):
            for word in [priority, weight, port] { put(word) }
            put(target, isShortened: false)
        case .mail(let preference, let exchange):
            put(preference)
            put(exchange)
        case .text(let strings):
            for string in strings.isEmpty ? [""] : strings {
                let bytes = string.utf8.prefix(255)
                put([UInt8(bytes.count)] + bytes)
            }
        case .authority(let it):
            put(it.server)
            put(it.mailbox)
            for word in [it.serial, it.refresh, it.retry, it.expire, it.negative] {
                put(long: word)
            }
        case .other(_, let bytes): put(bytes)
        }
    }

    /// Writes into the space that `init` reserved.
    mutating func put(last bytes: [UInt8]) {
        unsafe raw.limit = memory.count
        put(bytes)
    }

    mutating func putHeader(_ words: [UInt16]) {
        for (place, word) in words.enumerated() {
            unsafe memory[2 * place] = UInt8(word >> 8)
            unsafe memory[2 * place + 1] = UInt8(word & 255)
        }
    }
}
