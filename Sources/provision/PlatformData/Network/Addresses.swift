internal import Base
internal import CloudConfig

/// An address with its platform's spelling, which the generated files keep.
struct AddressLiteral: Equatable, Sendable {
    let text: String
    private let value: IPAddress

    init?(_ text: String) {
        guard let value = Names.address(text) else { return nil }
        (self.text, self.value) = (text.lowercased(), value)
    }

    var bits: [Bool] { value.bytes.flatMap { octet in (0..<8).map { (octet << $0) & 0x80 != 0 } } }
    var isIPv4: Bool { value.isIPv4 }
    var isZero: Bool { value.bytes.allSatisfy { $0 == 0 } }
}

/// An address with the length of its network's prefix.
struct IPPrefix: Equatable, Sendable {
    let address: AddressLiteral
    let length: Int

    /// `mask` is a length or a netmask. One after a slash in `text` takes precedence.
    init?(_ text: String, mask: String? = nil) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let address = AddressLiteral(String(parts[0])) else { return nil }
        let size = address.bits.count
        let mask = parts.count == 2 ? String(parts[1]) : mask ?? "\(size)"
        guard let length = Int(mask) ?? IPPrefix.length(ofNetmask: mask, size: size),
            (0...size).contains(length)
        else { return nil }
        (self.address, self.length) = (address, length)
    }

    private static func length(ofNetmask text: String, size: Int) -> Int? {
        guard let bits = AddressLiteral(text)?.bits, bits.count == size else { return nil }
        let length = bits.prefix { $0 }.count
        return bits[length...].contains(true) ? nil : length
    }

    var text: String { "\(address.text)/\(length)" }

    func contains(_ other: AddressLiteral) -> Bool {
        other.isIPv4 == address.isIPv4 && other.bits.starts(with: address.bits.prefix(length))
    }
}

/// The values of network settings.
extension Field {
    func address() throws(Diagnostic) -> AddressLiteral {
        try parse("an IP address", AddressLiteral.init)
    }

    /// Platforms write an address of zeros for "none".
    func gateway() throws(Diagnostic) -> AddressLiteral? {
        let address = try parse("an IP address") { IPPrefix($0)?.address }
        return address.isZero ? nil : address
    }

    func prefix(mask: Field? = nil) throws(Diagnostic) -> IPPrefix {
        let prefix = try parse("an IP address, such as 192.0.2.10/24") { IPPrefix($0) }
        guard let mask, let text else { return prefix }
        return try mask.parse("a netmask or a prefix length") { IPPrefix(text, mask: $0) }
    }

    func macAddress() throws(Diagnostic) -> String {
        try parse("a MAC address") { text in
            let pairs = text.lowercased().split { $0 == ":" || $0 == "-" }
            let isHex = pairs.allSatisfy { $0.utf8.count == 2 && $0.allSatisfy(\.isHexDigit) }
            return pairs.count == 6 && isHex ? pairs.joined(separator: ":") : nil
        }
    }

    func mtu() throws(Diagnostic) -> Int { try number(in: 68...65535) }

    func vlanID() throws(Diagnostic) -> Int { try number(in: 0...4094) }

    /// A name in which `*`, `?` and `[…]` are wildcards.
    func pattern() throws(Diagnostic) -> String {
        try parse("a name, or a pattern such as 'en*'") {
            !$0.isEmpty && Names.consists($0, ofAlphanumericsAnd: "-_.*?[]") ? $0 : nil
        }
    }

    /// The words of the strings under `key`; some platforms put several into one.
    func words<Value>(_ key: String, _ wanted: String, _ convert: (String) -> Value?)
        throws(Diagnostic) -> [Value]
    {
        var values: [Value] = []
        for item in try list(key) {
            values += try item.parse(wanted) { text -> [Value]? in
                let words = text.split { $0 == " " || $0 == "," }
                let converted = words.prefix(Limits.items).compactMap { convert(String($0)) }
                return converted.count == words.count ? converted : nil
            }
        }
        return values
    }
}
