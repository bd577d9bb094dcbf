import Base
import Client
import ClusterModel
import Daemon
import EventLoop
import Scheduling
import Wire

/// Tells the agent which other machines there are, and probes them.
final class PeerShell {
    private let loop: Loop
    private let machine: String
    private let port: UInt16?
    /// It has the addresses for a start without the store.
    private let path: String
    private let onPeers: ([String]) -> Void
    private var addresses: [String: String] = [:]
    private var saved: [String]
    private var replica: Replica?

    private static let timeout = Instant.Span.seconds(1)

    init(_ client: Client, _ options: Options, onPeers: @escaping ([String]) -> Void) {
        loop = client.loop
        machine = options.machine
        port = options.record.listen.split(separator: ":").last.flatMap { UInt16($0) }
        path = options.data + "/.peers"
        self.onPeers = onPeers
        saved = (UnitInstaller.text(at: path) ?? "").split(separator: "\n").map(String.init)
        onPeers(saved)
        replica = client.replica(SystemKeys.nodes, to: SystemKeys.end(of: SystemKeys.nodes)) {
            [weak self] in self?.apply($0)
        }
    }

    private func apply(_ notice: Replica.Notice) {
        notice.replay(
            reset: { addresses = [:] },
            apply: { pair, value in
                addresses[pair.name(after: SystemKeys.nodes)] =
                    NodeRecord(stored: value)?.addresses.first
            })
        let peers = addresses.filter { $0.key != machine }.values.sorted()
        guard !addresses.isEmpty, peers != saved else { return }
        saved = peers
        // Without the file, a start without the store only takes this machine to be alone.
        try? SmallFile.replace(path, Array(peers.map { $0 + "\n" }.joined().utf8))
        onPeers(peers)
    }

    /// A refusal is an answer too: the network works, and no scheduler there starts anything.
    func probe(_ peers: [String], then: @escaping (_ isAnswered: Bool) -> Void) {
        let targets = peers.compactMap { host in
            port.flatMap { try? Address(host.contains(":") ? "[\(host)]:\($0)" : "\(host):\($0)") }
        }
        var (open, isAnswered) = (targets.count, targets.isEmpty)
        guard open > 0 else { return then(true) }
        for target in targets {
            Connect.start(on: loop, to: target, limit: PeerShell.timeout) { result in
                switch result {
                case .success(let stream):
                    stream.close()
                    isAnswered = true
                case .failure(let failure): isAnswered = isAnswered || failure.reason == .refused
                }
                open -= 1
                if open == 0 { then(isAnswered) }
            }
        }
    }
}
