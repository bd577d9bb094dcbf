internal import EventLoop

/// An entry of the member list: `[NAME=]ADDRESS`.
package struct ClusterMember: Equatable, Sendable, CustomStringConvertible {
    package var name: String?
    /// An IP address, as the kernel writes it.
    package var address: String

    package init(name: String?, address: String) { (self.name, self.address) = (name, address) }

    package var description: String { name.map { "\($0)=\(address)" } ?? address }

    package static func list(_ entries: [String]) throws(JoinFailure) -> [ClusterMember] {
        guard (1...Limits.members).contains(entries.count) else {
            throw .refused("list 1 to \(Limits.members) members, not \(entries.count)")
        }
        var members: [ClusterMember] = []
        for entry in entries {
            let member = try ClusterMember(entry)
            let isRepeated = members.contains {
                $0.address == member.address || ($0.name != nil && $0.name == member.name)
            }
            guard !isRepeated else {
                throw .refused("member '\(entry)': its name or address is listed twice")
            }
            members.append(member)
        }
        return members
    }

    private init(_ entry: String) throws(JoinFailure) {
        let parts = entry.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        name = parts.count == 2 ? String(parts[0]) : nil
        if let name, let fault = Join.fault(inName: name) {
            throw .refused("member '\(entry)': \(fault)")
        }
        guard let address = Join.unicastAddress(String(parts[parts.count - 1])) else {
            throw .refused(
                "member '\(entry)': write [NAME=]ADDRESS, with an IP address that other machines "
                    + "can reach and no port")
        }
        self.address = address
    }
}

extension Join {
    /// The canonical form of an IP address; nil for other text, the loopback and the wildcard.
    package static func unicastAddress(_ text: String) -> String? {
        guard !text.utf8.contains(where: { $0 == 0 || $0 == UInt8(ascii: "%") }),
            let address = SocketAddress(literal: text, port: 0)?.address,
            case .host(let host, _) = address
        else { return nil }
        let mapped = "::ffff:"
        if host.hasPrefix(mapped), host.contains(".") {
            return unicastAddress(String(host.dropFirst(mapped.count)))
        }
        return address.isLoopback || address.isWildcard ? nil : host
    }

    /// "10.0.0.1:2390", "[fd00::1]:2390".
    package static func endpoint(_ host: String, _ port: UInt16) -> String {
        Address.host(host, port: port).description
    }

    /// The host of an endpoint.
    package static func host(of endpoint: String) -> String? {
        guard case .host(let host, _)? = try? Address(endpoint) else { return nil }
        return host
    }

    /// What to listen on to be reached at `address`.
    package static func wildcard(for address: String) -> String {
        address.contains(":") ? "::" : "0.0.0.0"
    }
}
