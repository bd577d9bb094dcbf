import Base
import Daemon
import EventLoop
import HTTP

/// Explains to gRPC and TLS clients of the etcd ports, and in the log, why they are refused.
final class ForeignProtocolLog {
    /// The minimum time between two lines about one protocol.
    private static let interval = Instant.Span.seconds(60)
    private static let advice =
        "use 'martlet store', etcdctl with ETCDCTL_API=2, or the JSON gateway under /v3"

    private var nextLine: [ForeignProtocol: Instant] = [:]

    static func attach(to server: Server, on loop: Loop, _ log: Log) {
        let state = ForeignProtocolLog()
        server.grpcRefusal = "martlet-discovery does not serve gRPC; \(advice)"
        server.onForeignProtocol = { state.report($0, at: loop.now, log) }
    }

    private func report(_ foreign: ForeignProtocol, at now: Instant, _ log: Log) {
        guard now >= nextLine[foreign] ?? .zero else { return }
        nextLine[foreign] = now + ForeignProtocolLog.interval
        let reason =
            switch foreign {
            case .http2:
                "refused a gRPC or HTTP/2 client, such as etcdctl with API version 3: the etcd API "
                    + "is served only over HTTP/1.1; \(ForeignProtocolLog.advice)"
            case .tls:
                "refused a TLS client: the etcd API is served without TLS and without gRPC; use an "
                    + "http:// endpoint"
            }
        log.warning("\(reason) (logged at most once a minute)")
    }
}
