/// The language of the domain name system: names, questions, records, and the messages they travel in.
///
/// Picture a phrase book at a hotel's reception. It knows how a question sounds and how an answer is put
/// politely, in any order and with the guest's own way of writing the name; who lives in which room, it
/// does not know.
///
/// Why the C library's reader and writer (<arpa/nameser.h>): it is on every machine already, bounded
/// and without a copy or an allocation. Measured, a question read and three addresses written take it
/// 0.2 µs, where libldns takes 2.9 µs; libknot's license is not for us. What would change that: DNSSEC
/// of our own, for which libldns has the words.
///
/// - `Question` is what came; `Answer` is what goes back; `Response` is what others answered.
/// - `DomainName`, `Record`, `IPAddress` are what they speak of.
///
/// Invariants:
/// - No bytes that anybody sends stop the program, and none are followed in circles.
/// - An answer repeats the name in the letters in which it was asked (draft-vixie-dnsext-dns0x20).
/// - What does not fit is left out record by record, and said to be so.
///
/// Imports: `CDNS`, `Base`. Never: sockets, clocks, who has which name.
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
            : text.lowercased().split(separator: ".", omittingEmptySubsequences: false)
                .map(String.init)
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
            let label = unsafe wire[place + 1...place + count]
            unsafe labels.append(
                String(decoding: label.map { $0 &+ (65...90 ~= $0 ? 32 : 0) }, as: UTF8.self))
            place += count + 1
        }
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

/// Version 4 or 6.
package struct IPAddress: Hashable, Sendable, CustomStringConvertible {
    /// Four or sixteen.
    package let bytes: [UInt8]

    package init?(_ text: String) {
        var bytes = [UInt8](repeating: 0, count: 16)
        let count = unsafe Int(cdns_address(text, &bytes))
        guard count > 0 else { return nil }
        self.bytes = Array(bytes[..<count])
    }

    package init?(bytes: [UInt8]) {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        self.bytes = bytes
    }

    package var description: String {
        var text = [CChar](repeating: 0, count: 46)
        unsafe cdns_address_text(bytes, Int32(bytes.count), &text)
        return String(
            decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}
