/// DNS message encoding and decoding.
///
/// - `Question` is a query, `Answer` a response to send, and `Response` one received from a server.
/// - `UpstreamReply` and `RelayedAnswer` are what a forwarder makes of a response.
/// - `DomainName` and `Record` are their parts.
///
/// The codec is the C library's (<arpa/nameser.h>): it is already on every machine, checks bounds,
/// and neither copies nor allocates. Parsing a query and writing three addresses was measured at
/// 0.2 µs, against 2.9 µs with libldns; libknot's license is unsuitable. Signing with DNSSEC would
/// be a reason to switch to libldns.
///
/// Invariants:
/// - No input crashes the program or makes it follow a compression loop.
/// - A response repeats the queried name in its original case (draft-vixie-dnsext-dns0x20).
/// - Records that do not fit are omitted whole. Omitting answer or authority records sets the TC
///   flag.
///
/// Imports: `CDNS`, `Base`. Never: sockets, clocks, zone data.
package import Base
internal import CDNS

/// A name, from the host up to the root, whose labels are in lower case.
package struct DomainName: Hashable, Sendable {
    package var labels: [String]

    package init(_ labels: [String]) { self.labels = labels }

    /// Reads what a person wrote, with or without the last dot; nil when it cannot be a name.
    package init?(_ text: String) {
        let text = text.last == "." ? text.dropLast() : text[...]
        labels =
            text.isEmpty
            ? []
            : text.utf8.split(separator: 0x2E, omittingEmptySubsequences: false)
                .map(DomainName.label)
        guard isSound else { return nil }
    }

    /// Under which it is told whose `address` is: RFC 1035, 3.5, and RFC 3596, 2.5.
    package init(back address: IPAddress) {
        let bytes = address.bytes.reversed()
        labels =
            address.bytes.count == 4
            ? bytes.map { String($0) } + ["in-addr", "arpa"]
            : bytes.flatMap { [String($0 & 15, radix: 16), String($0 >> 4, radix: 16)] } + [
                "ip6", "arpa",
            ]
    }

    /// From the wire's form, uncompressed.
    init(_ wire: UnsafeRawBufferPointer) {
        labels = []
        var place = 0
        while place < wire.count, case let count = Int(unsafe wire[place]), count > 0,
            place + count < wire.count
        {
            unsafe labels.append(DomainName.label(Array(wire[place + 1...place + count])))
            place += count + 1
        }
    }

    /// In lower case. Only ASCII letters have a case in DNS (RFC 4343, 3).
    package static func label(_ bytes: some Sequence<UInt8>) -> String {
        String(decoding: bytes.map(Question.lower), as: UTF8.self)
    }

    /// It can be written: RFC 1035, 2.3.4.
    package var isSound: Bool {
        labels.allSatisfy { 1...63 ~= $0.utf8.count }
            && labels.reduce(1) { $0 + $1.utf8.count + 1 } <= 255
    }

    /// The labels before `domain`; nil when this is not below it, nor it itself.
    package func labels(below domain: DomainName) -> ArraySlice<String>? {
        let count = labels.count - domain.labels.count
        guard count >= 0, labels[count...].elementsEqual(domain.labels) else { return nil }
        return labels[..<count]
    }

    package static func + (labels: [String], domain: DomainName) -> DomainName {
        DomainName(labels + domain.labels)
    }

    var wire: [UInt8] {
        labels.reduce(into: []) { wire, label in
            wire.append(UInt8(truncatingIfNeeded: label.utf8.count))
            wire += label.utf8
        } + [0]
    }
}

extension DomainName: CustomStringConvertible {
    package var description: String { labels.joined(separator: ".") + "." }
}
