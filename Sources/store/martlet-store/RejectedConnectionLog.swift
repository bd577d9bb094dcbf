import Base
import Daemon
import EventLoop
import RPC
import TLS
import Wire

/// Logs rejected connections and the reason, at most once per second.
final class RejectedConnectionLog {
    private static let interval = Instant.Span.seconds(1)
    private let log: Daemon::Log
    private var suppressed = 0
    private var last: Instant?

    init(_ log: Daemon::Log) { self.log = log }

    func connectionClosed(
        _ connection: Connection, _ reason: Connection.CloseReason, at now: Instant
    ) {
        guard let words = RejectedConnectionLog.message(reason) else { return }
        if let last, now.since(last) < RejectedConnectionLog.interval {
            suppressed += 1
            return
        }
        let more = suppressed == 0 ? "" : "; \(suppressed) more rejected since the last message"
        suppressed = 0
        last = now
        log.warning("rejected connection from \(connection.peerName): \(words)\(more)")
    }

    /// Nil for closes that are not worth logging, such as load balancer probes and disconnects.
    private static func message(_ reason: Connection.CloseReason) -> String? {
        switch reason {
        case .insecure(.noCommonGround(let words)): "\(words); \(ForeignProtocol.advice)"
        case .insecure(let failure): failure.description
        case .fault(let failure):
            switch failure.code {
            case .badMagic, .memberMismatch, .clusterMismatch, .unauthenticated: failure.message
            default: nil
            }
        default: nil
        }
    }
}
