internal import Base
internal import CloudConfig

/// A network card that the machine has.
package struct NetworkCard: Equatable, Sendable {
    package var name: String
    /// The permanent one.
    package var macAddress: String

    package init(name: String, macAddress: String) {
        (self.name, self.macAddress) = (name, macAddress)
    }

    /// An address by RFC 3927 that depends on the MAC address, so that neighbours rarely share one.
    package var linkLocalAddress: String {
        let number = macAddress.utf8.reduce(0) { ($0 * 31 + Int($1)) % (254 * 256) }
        return "169.254.\(number / 256 + 1).\(number % 256)/16"
    }
}

extension NetworkSettings {
    /// udev gives cards names such as `ens3`, but settings often say `eth0` for the first one.
    mutating func resolveNames(among cards: [NetworkCard]) {
        for (index, link) in links.enumerated() where link.kind == .card {
            guard let name = link.match.name else { continue }
            let number = name.hasPrefix("eth") ? UInt8(name.dropFirst(3)) : nil
            let numbered = number.flatMap { cards.dropFirst(Int($0)).first }
            guard let card = cards.first(where: { $0.name == name }) ?? numbered else { continue }
            self[index].match.name = nil
            self[index].match.macAddress = link.match.macAddress ?? card.macAddress
        }
    }

    /// The errors for cards that the machine lacks. Their files are written, because they may be added later.
    func missingCards(among cards: [NetworkCard]) -> [Diagnostic] {
        let present = cards.map { "\($0.name) (\($0.macAddress))" }.joined(separator: ", ")
        return links.filter {
            $0.kind == .card && !$0.isOptional && !cards.contains(where: $0.match.admits)
        }.prefix(Limits.warnings).map { link in
            let wanted = link.match.macAddress ?? link.match.name ?? link.name
            return Diagnostic(
                .error,
                "\(source): no network card matches \(quoted(wanted)); this machine has \(present), "
                    + "and a card without settings uses DHCP")
        }
    }
}

extension Link.Match {
    fileprivate func admits(_ card: NetworkCard) -> Bool {
        let bytes = Array(card.name.utf8)
        guard [nil, card.macAddress].contains(macAddress) else { return false }
        guard let name, let pattern = try? Glob(Array(name.utf8)) else { return true }
        return pattern.matches(bytes.span)
    }
}
