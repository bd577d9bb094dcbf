import Base
import Daemon
import EventLoop
import RPC
import TLS
import Wire

/// Logs rejected connections and the reason, at most once per second.
final class Strangers {
    private static let pause = Instant.Span.seconds(1)
    private let log: Daemon::Log
    private var quiet = 0
    private var last: Instant?

    init(_ log: Daemon::Log) { self.log = log }

    func left(_ connection: Connection, _ reason: Connection.CloseReason, at now: Instant) {
        guard let words = Strangers.words(reason) else { return }
        if let last, now.since(last) < Strangers.pause {
            quiet += 1
            return
        }
        let more = quiet == 0 ? "" : "; \(quiet) more rejected since the last message"
        quiet = 0
        last = now
        log.warning("rejected connection from \(connection.peerName): \(words)\(more)")
    }

    /// Nil for closes that are not worth logging, such as load balancer probes and disconnects.
    private static func words(_ reason: Connection.CloseReason) -> String? {
        switch reason {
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
