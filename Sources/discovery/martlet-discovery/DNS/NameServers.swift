import Base
import DNS
import Daemon
import DiscoveryConfig
import EventLoop
import Names

/// The upstream servers: those of --dns-upstream, or else those of resolv.conf without this daemon.
struct NameServers {
    private static let files = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"]
    /// How often the files are checked for changes.
    private static let interval = Instant.Span.seconds(2)
    private static let maxFileSize = 64 << 10

    private let given: [SocketAddress]
    private let ownAddresses: [Address]
    private let log: Log
    /// Nil until the files have been read.
    private var found: [SocketAddress]?
    private var stamps: [FileStamp?] = []
    private var nextCheck = Instant.zero

    init(_ options: DNSOptions, _ log: Log) {
        (given, ownAddresses, self.log) = (options.upstreams, options.listen, log)
    }

    mutating func current(at now: Instant) -> [SocketAddress] {
        guard given.isEmpty else { return given }
        if now >= nextCheck {
            nextCheck = now + NameServers.interval
            reloadIfChanged()
        }
        return found ?? []
    }

    private mutating func reloadIfChanged() {
        let stamps = NameServers.files.map { FileStamp(of: $0) }
        guard stamps != self.stamps else { return }
        self.stamps = stamps
        let listed = NameServers.files.map(NameServers.servers)
        let usable = listed.map { $0.filter { !ownAddresses.contains($0.address) } }
        let servers = usable.first { !$0.isEmpty } ?? []
        defer { found = servers }
        guard servers.isEmpty, found != [] else { return }
        let reason = listed.joined().isEmpty ? "no name server" : "only this daemon"
        log.warning(
            "cannot resolve external names: there is no upstream DNS server, because "
                + "/etc/resolv.conf lists \(reason); add one there, or set --dns-upstream")
    }

    private static func servers(in file: String) -> [SocketAddress] {
        let text = (try? SmallFile.read(file, limit: maxFileSize)) ?? []
        return NameResolver.servers(in: text).compactMap {
            SocketAddress(literal: "\($0)", port: DNSOptions.port)
        }
    }
}
