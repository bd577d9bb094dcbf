package import Base
internal import CDNS

/// What somebody else answered.
package struct Response: Equatable, Sendable {
    package var id: UInt16
    /// The number of a `ResponseCode`, or another.
    package var code: UInt16
    package var isAuthoritative: Bool
    /// There is more, by TCP.
    package var isCut: Bool
    package var records: [Record] = []
    package var authority: [Record] = []
    package var additional: [Record] = []
    /// Where in the message the times to live stand.
    package var times: [Int] = []
    /// The offsets of the additional section, and of the OPT record in it.
    private(set) var additionalStart = 0
    private(set) var optStart: Int?
    /// The offset after the last record that was read.
    private var end = 0
    /// The name that was asked for in its own letters, its type and its class.
    package var question: [UInt8]

    /// Nil when it is broken, or no answer.
    package init?(reading bytes: Bytes) {
        guard bytes.count >= Limits.head, bytes[2] & 0x80 != 0 else { return nil }
        guard let response = unsafe bytes.withUnsafeBytes({ unsafe Response(parsing: $0) }) else {
            return nil
        }
        self = response
    }

    private init?(parsing bytes: UnsafeRawBufferPointer) {
        guard var message = unsafe Parsed(bytes), unsafe message.count(ns_s_qd) == 1,
            let asked = unsafe message.record(ns_s_qd, 0),
            let (wire, nameLength) = unsafe message.name(at: message.base + Limits.head)
        else { return nil }
        id = unsafe UInt16(bytes[0]) << 8 | UInt16(bytes[1])
        code = unsafe UInt16(bytes[3] & 15)
        isAuthoritative = unsafe bytes[2] & 4 != 0
        isCut = unsafe bytes[2] & 2 != 0
        question =
            unsafe wire + [asked.type, asked.class].flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] }
        end = Limits.head + nameLength + 4
        guard nameLength == wire.count, let records = unsafe take(ns_s_an, of: &message),
            let authority = unsafe take(ns_s_ns, of: &message), optStart == nil
        else { return nil }
        additionalStart = end
        guard let additional = unsafe take(ns_s_ar, of: &message) else { return nil }
        self.records = records
        self.authority = authority
        self.additional = additional
    }

    private mutating func take(_ section: ns_sect, of message: inout Parsed) -> [Record]? {
        var taken: [Record] = []
        for place in 0..<(unsafe message.count(section)) {
            guard let record = unsafe message.record(section, place) else { return nil }
            defer { end = unsafe record.data - message.base + Int(record.count) }
            guard unsafe record.type != RecordType.opt.rawValue else {
                guard optStart == nil else { return nil }
                optStart = end
                code |= unsafe UInt16(record.ttl >> 24) << 4
                continue
            }
            guard let content = unsafe Record.Content(record, in: &message) else { return nil }
            let name = unsafe withUnsafeBytes(of: record.name) { unsafe DomainName($0) }
            // Before the data stand their length, in two bytes, and the time to live, in four.
            unsafe times.append(record.data - message.base - 6)
            taken.append(unsafe Record(name, record.ttl, content))
        }
        return taken
    }
}

extension Record.Content {
    /// Nil when the data are not what the type says.
    @unsafe fileprivate init?(_ record: cdns_record, in message: inout Parsed) {
        let type = unsafe RecordType(rawValue: record.type)
        let data = unsafe Array(UnsafeBufferPointer(start: record.data, count: Int(record.count)))
        func word(_ place: Int) -> UInt16 { UInt16(data[place]) << 8 | UInt16(data[place + 1]) }
        func name(at place: Int, _ message: inout Parsed) -> DomainName? {
            guard place < data.count, let (wire, _) = unsafe message.name(at: record.data + place)
            else {
                return nil
            }
            return unsafe wire.withUnsafeBytes { unsafe DomainName($0) }
        }
        switch type {
        case .a, .aaaa:
            guard let address = IPAddress(bytes: data), (data.count == 4) == (type == .a) else {
                return nil
            }
            self = .address(address)
        case .cname, .ptr, .ns:
            guard let name = unsafe name(at: 0, &message) else { return nil }
            self = type == .cname ? .alias(name) : type == .ptr ? .pointer(name) : .nameServer(name)
        case .srv:
            guard let target = unsafe name(at: 6, &message) else { return nil }
            self = .service(priority: word(0), weight: word(2), port: word(4), target: target)
        case .mx:
            guard let exchange = unsafe name(at: 2, &message) else { return nil }
            self = .mail(preference: word(0), exchange: exchange)
        case .txt: self = .text(Record.Content.strings(data))
        case .soa:
            guard let authority = unsafe Authority(record, data, in: &message) else { return nil }
            self = .authority(authority)
        default: self = .other(type, data)
        }
    }

    private static func strings(_ data: [UInt8]) -> [String] {
        var strings: [String] = []
        var place = 0
        while place < data.count {
            let end = min(place + 1 + Int(data[place]), data.count)
            strings.append(String(decoding: data[place + 1..<end], as: UTF8.self))
            place = end
        }
        return strings
    }
}

extension Authority {
    @unsafe fileprivate init?(
        _ record: cdns_record, _ data: [UInt8], in message: inout Parsed
    ) {
        // Behind two names stand five numbers of four bytes.
        guard data.count >= 22, let server = unsafe message.name(at: record.data),
            server.count < data.count,
            let mailbox = unsafe message.name(at: record.data + server.count)
        else { return nil }
        func word(_ place: Int) -> UInt32 {
            data[(data.count - 20 + 4 * place)...].prefix(4).reduce(0) { $0 << 8 | UInt32($1) }
        }
        self = unsafe Authority(
            server: server.wire.withUnsafeBytes { unsafe DomainName($0) },
            mailbox: mailbox.wire.withUnsafeBytes { unsafe DomainName($0) }, serial: word(0),
            negative: word(4))
        refresh = word(1)
        retry = word(2)
        expire = word(3)
    }
}
