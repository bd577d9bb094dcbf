package import Base

/// What a record is about, by its number: RFC 1035, 3.2.2, and IANA's list.
package struct RecordType: RawRepresentable, Hashable, Sendable {
    package let rawValue: UInt16
    package init(rawValue: UInt16) { self.rawValue = rawValue }
    private init(_ number: UInt16) { rawValue = number }

    package static let a = RecordType(1)
    package static let ns = RecordType(2)
    package static let cname = RecordType(5)
    package static let soa = RecordType(6)
    package static let ptr = RecordType(12)
    package static let mx = RecordType(15)
    package static let txt = RecordType(16)
    package static let aaaa = RecordType(28)
    package static let srv = RecordType(33)
    package static let opt = RecordType(41)
    package static let any = RecordType(255)

    private static let names: [(String, RecordType)] = [
        ("A", .a), ("AAAA", .aaaa), ("SRV", .srv), ("TXT", .txt), ("PTR", .ptr), ("CNAME", .cname),
        ("MX", .mx), ("NS", .ns), ("SOA", .soa), ("ANY", .any),
    ]
}

extension RecordType: CustomStringConvertible {
    /// "A", "srv", or "TYPE65" for those without a name here (RFC 3597).
    package init?(_ word: String) {
        let word = word.uppercased()
        if let known = RecordType.names.first(where: { $0.0 == word }) {
            self = known.1
        } else {
            guard word.hasPrefix("TYPE"), let number = UInt16(word.dropFirst(4)) else { return nil }
            self.init(number)
        }
    }

    package var description: String {
        RecordType.names.first { $0.1 == self }?.0 ?? "TYPE\(rawValue)"
    }
}

package struct Record: Hashable, Sendable {
    package var name: DomainName
    /// Seconds for which it may be kept.
    package var timeToLive: UInt32
    package var content: Content

    package init(_ name: DomainName, _ timeToLive: UInt32, _ content: Content) {
        self.name = name
        self.timeToLive = timeToLive
        self.content = content
    }

    package enum Content: Hashable, Sendable {
        case address(IPAddress)
        case alias(DomainName)
        case pointer(DomainName)
        case nameServer(DomainName)
        /// RFC 2782.
        case service(priority: UInt16, weight: UInt16, port: UInt16, target: DomainName)
        case mail(preference: UInt16, exchange: DomainName)
        /// Each string has at most 255 bytes; of a longer one those are written.
        case text([String])
        case authority(Authority)
        /// Not looked into.
        case other(RecordType, [UInt8])

        package var type: RecordType {
            switch self {
            case .address(let address): address.bytes.count == 4 ? .a : .aaaa
            case .alias: .cname
            case .pointer: .ptr
            case .nameServer: .ns
            case .service: .srv
            case .mail: .mx
            case .text: .txt
            case .authority: .soa
            case .other(let type, _): type
            }
        }
    }
}

/// Where a domain's truth is, and how long it may be believed that a name is not there (RFC 2308).
package struct Authority: Hashable, Sendable {
    package var server: DomainName
    package var mailbox: DomainName
    package var serial: UInt32
    package var refresh: UInt32 = 3600
    package var retry: UInt32 = 600
    package var expire: UInt32 = 86_400
    package var negative: UInt32

    package init(server: DomainName, mailbox: DomainName, serial: UInt32, negative: UInt32) {
        self.server = server
        self.mailbox = mailbox
        self.serial = serial
        self.negative = negative
    }
}

extension Record.Content: CustomStringConvertible {
    /// As in a zone file.
    package var description: String {
        switch self {
        case .address(let address): return "\(address)"
        case .alias(let name), .pointer(let name), .nameServer(let name): return "\(name)"
        case .service(let priority, let weight, let port, let target):
            return "\(priority) \(weight) \(port) \(target)"
        case .mail(let preference, let exchange): return "\(preference) \(exchange)"
        case .text(let strings): return strings.map { "\"\($0)\"" }.joined(separator: " ")
        case .authority(let it):
            let times = "\(it.refresh) \(it.retry) \(it.expire) \(it.negative)"
            return "\(it.server) \(it.mailbox) \(it.serial) \(times)"
        case .other(_, let bytes):
            return "\\# \(bytes.count) "
                + bytes.map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
        }
    }
}
