internal import Base
internal import Daemon
internal import EventLoop

extension StoreSettings {
    /// This machine's address: the one that martlet-provision has chosen. Where that daemon has joined
    /// no cluster, the same rule is applied to the endpoints.
    package var machineAddress: String? {
        ThisMachine.chosenAddress
            ?? ThisMachine.addressRule.choose(members: remoteHosts, source: ThisMachine.source)
    }

    /// The host to listen on for other machines. A TCP listener on "::" also accepts IPv4.
    package var wildcard: String {
        (remoteHosts + [machineAddress ?? ""]).contains { $0.contains(":") } ? "::" : "0.0.0.0"
    }

    private var remoteHosts: [String] {
        endpoints.compactMap { endpoint in
            guard case .host(let host, _) = endpoint, !endpoint.isLoopback else { return nil }
            return host
        }
    }
}

/// Notices when the machine's address changes. A machine that has no address keeps its last one.
final class AddressFollower {
    private let settings: StoreSettings
    private let onChange: (String) -> Void
    private var address: String
    /// The source of the route to `address`, which changes when the machine loses that address.
    private var source: String?
    private var stamp: FileStamp?
    private var lastLookup = Instant.zero

    init(_ settings: StoreSettings, from address: String, onChange: @escaping (String) -> Void) {
        self.settings = settings
        self.address = address
        self.onChange = onChange
        source = ThisMachine.source(towards: address)
    }

    /// True once after the machine has lost or regained its address. A member is told its next address
    /// only after its store has restarted, and a lock may not outlast dead connections for so long.
    func hasRouteChanged() -> Bool {
        let previous = source
        source = ThisMachine.source(towards: address)
        return source != previous
    }

    /// Listing the interfaces costs far more than a look at the file, so it is done less often.
    func check(at now: Instant) {
        let current = FileStamp(of: AddressRule.choiceFile)
        let isDue = current == nil && now.since(lastLookup) >= Limits.addressLookup
        guard current != stamp || isDue else { return }
        (stamp, lastLookup) = (current, now)
        guard let found = settings.machineAddress, found != address else { return }
        (address, source) = (found, ThisMachine.source(towards: found))
        onChange(found)
    }
}
