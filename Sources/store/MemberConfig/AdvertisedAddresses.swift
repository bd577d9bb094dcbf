internal import EventLoop
internal import Store

extension Options {
    /// The client addresses that a member in `--initial-cluster` announces without `--advertise`: its
    /// TCP listeners, unless its entry gives an address. The other founders cannot know them.
    var founderClientAddresses: [String]? {
        let entry = initialCluster?.split(separator: ",").first { $0.hasPrefix("\(name)=") }
        guard let listed = entry?.dropFirst(name.count + 1), !listed.contains("/"),
            let peer = try? Address(settings.peerAddress ?? String(listed)),
            case .host(let peerHost, _) = peer
        else { return nil }
        let addresses = listen.compactMap { address -> Address? in
            guard case .host(_, let port) = address, port != 0 else { return nil }
            if address.isWildcard { return .host(peerHost, port: port) }
            return address.isLoopback && !peer.isLoopback ? nil : address
        }
        return addresses.isEmpty ? nil : addresses.map(\.description)
    }
}
