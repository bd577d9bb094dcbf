internal import Base

/// The addresses that `$private_ipv4` and its three siblings stand for.
package struct Variables: Equatable, Sendable {
    package enum Name: String, CaseIterable, Sendable {
        case privateIPv4 = "private_ipv4"
        case publicIPv4 = "public_ipv4"
        case privateIPv6 = "private_ipv6"
        case publicIPv6 = "public_ipv6"

        /// The environment variable that overrides it.
        package var environment: String { "COREOS_" + rawValue.uppercased() }
        var isIPv4: Bool { self == .privateIPv4 || self == .publicIPv4 }
        var isPrivate: Bool { self == .privateIPv4 || self == .privateIPv6 }
    }

    package private(set) var values: [Name: String] = [:]
    /// The variables for which the platform has no address, so that they have the other kind.
    private var borrowed: [Name] = []

    /// Addresses for documentation, with which a text is validated away from its machine.
    package static let examples = Variables(addresses: ["192.0.2.1", "2001:db8::1"])

    /// `environment` comes first, then the platform's `metadata`, then the interfaces: a private
    /// variable is the first private address of its family and a public one the first other address.
    /// Where a machine has only one kind, both variables have that address.
    package init(
        addresses: [String], environment: [String: String] = [:], metadata: [Name: String] = [:]
    ) {
        for name in Name.allCases {
            if let given = environment[name.environment], !given.isEmpty {
                values[name] = Names.isAddress(given) ? given : nil
                continue
            }
            // Behind a platform's NAT, the interfaces do not tell which address is public.
            if let known = Name.allCases.first(where: {
                $0.isIPv4 == name.isIPv4 && metadata[$0] != nil
            }) {
                values[name] = metadata[name] ?? metadata[known]
                if metadata[name] == nil { borrowed.append(name) }
                continue
            }
            let family = addresses.filter {
                $0.contains(":") != name.isIPv4 && !$0.hasPrefix("169.254.")
            }
            values[name] =
                family.first { (Names.address($0)?.isPrivate == true) == name.isPrivate }
                ?? family.first
        }
    }

    package func warnings(about used: [Name]) -> [Diagnostic] {
        used.filter(borrowed.contains).map { name in
            let other = name.isPrivate ? "public" : "private"
            return Diagnostic(
                .warning,
                "the platform has no address for '$\(name.rawValue)', so the \(other) one is used")
        }
    }

    /// By their environment names.
    package var environment: [String: String] {
        Dictionary(uniqueKeysWithValues: values.map { ($0.environment, $1) })
    }

    /// `text` with its variables replaced, and their names. One without a value stays as it is.
    /// `\$private_ipv4` yields `$private_ipv4`; `${name}` and longer names are not touched.
    func substitute(in text: String) -> (text: String, used: [Name]) {
        let dollar = UInt8(ascii: "$")
        guard text.utf8.contains(dollar) else { return (text, []) }
        let pieces = Array(text.utf8).split(separator: dollar, omittingEmptySubsequences: false)
        var result = Array(pieces[0])
        var used: [Name] = []
        for piece in pieces.dropFirst() {
            let word = piece.prefix { Names.isAlphanumeric($0) || $0 == UInt8(ascii: "_") }
            guard let name = Name(rawValue: String(decoding: word, as: UTF8.self)) else {
                result += [dollar] + piece
                continue
            }
            if result.last == UInt8(ascii: "\\") {
                result.removeLast()
                result += [dollar] + piece
                continue
            }
            if !used.contains(name) { used.append(name) }
            result += (values[name] ?? "$" + name.rawValue).utf8
            result += piece[word.endIndex...]
        }
        return (String(decoding: result, as: UTF8.self), used)
    }
}
