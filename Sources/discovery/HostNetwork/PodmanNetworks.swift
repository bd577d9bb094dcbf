internal import NetworkModel

/// podman's network files, in which the name `podman` keeps meaning the default network.
///
/// podman has no aliases, but takes the beginning of a network's ID for its name. A second network
/// on the same bridge would not do: it would hand out the same addresses again.
///
/// A network keeps its ID while it has containers, because their nftables chains are named after it.
package struct PodmanNetworks {
    package struct Change: Equatable, Sendable {
        package let file: String
        /// Nil removes the file.
        package let text: String?
    }

    package static let folder = "/etc/containers/networks"
    private static let alias = "podman"
    private static let builtInFile = "podman.json"

    /// podman forgets its built-in network when another is the default, and then cannot remove the
    /// published ports of the containers that are still on it.
    private static let builtIn = """
        {
          "name": "podman",
          "id": "2f259bab93aaaaa2542ba43ef33eb990d0999ee1b9924b557b7be53c0b7a1bb9",
          "driver": "bridge",
          "network_interface": "podman0",
          "subnets": [{"subnet": "10.88.0.0/16", "gateway": "10.88.0.1"}],
          "ipam_options": {"driver": "host-local"}
        }

        """

    private let files: [String: String]
    private let facts: HostFacts

    /// `files` has the text of each file of `folder`, by name.
    package init(files: [String: String], _ facts: HostFacts) {
        (self.files, self.facts) = (files, facts)
    }

    /// In this order, no two networks have the alias at any moment.
    package func changes(for tunnel: WireGuardLink) -> [Change] {
        let own = tunnel.subnet
        let former = files.keys.sorted().compactMap(PodmanNetworks.subnet).filter {
            $0 != own && hasAlias($0)
        }
        let takesAlias = isInUse(own) ? hasAlias(own) : !former.contains(where: isInUse)
        let current = Change(
            file: own.podmanFile,
            text: tunnel.podmanNetwork(id: PodmanNetworks.id(of: own, withAlias: takesAlias)))
        var changes = former.filter { !isInUse($0) }.map(withoutAlias)
        changes.append(current)
        if let builtInChange { changes.append(builtInChange) }
        return changes.filter { $0.text != files[$0.file] }
    }

    /// Nil if somebody else has written that file.
    private var builtInChange: Change? {
        let (file, text) = (PodmanNetworks.builtInFile, PodmanNetworks.builtIn)
        guard (files[file] ?? text) == text else { return nil }
        return Change(file: file, text: facts.hasBuiltInBridge ? text : nil)
    }

    private func withoutAlias(_ subnet: AddressRange) -> Change {
        let text = files[subnet.podmanFile]?.replacing(
            PodmanNetworks.id(of: subnet, withAlias: true),
            with: PodmanNetworks.id(of: subnet, withAlias: false))
        return Change(file: subnet.podmanFile, text: text)
    }

    private func isInUse(_ subnet: AddressRange) -> Bool { facts.bridgeSubnets.contains(subnet) }

    private func hasAlias(_ subnet: AddressRange) -> Bool {
        files[subnet.podmanFile]?.contains(PodmanNetworks.id(of: subnet, withAlias: true)) == true
    }

    private static func id(of subnet: AddressRange, withAlias: Bool) -> String {
        let digits = String(repeating: String(subnet.first.number, radix: 16), count: 10)
        return String(((withAlias ? alias : "") + digits).prefix(64))
    }

    private static func subnet(ofFile name: String) -> AddressRange? {
        let address = name.drop { !$0.isNumber }.dropLast(".json".count)
        return AddressRange("\(address)/24").flatMap { $0.podmanFile == name ? $0 : nil }
    }
}

extension AddressRange {
    fileprivate var podmanFile: String { podmanNetwork + ".json" }
}
