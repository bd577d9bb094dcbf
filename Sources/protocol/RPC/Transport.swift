package import Base
package import EventLoop
package import TLS

/// Why a transport has no stream to an address.
package struct TransportFailure: Error, Equatable, Sendable {
    /// Human-readable, with the address.
    package var message: String
    package var obstacle: ConnectObstacle?

    package init(_ message: String, _ obstacle: ConnectObstacle? = nil) {
        (self.message, self.obstacle) = (message, obstacle)
    }
}

/// The causes of a failed connection attempt that callers react to.
package enum ConnectObstacle: Equatable, Sendable {
    /// The host is up, and nothing listens at the address.
    case refused
    case notPermitted
    /// The caller has spoken plain text to a TLS listener.
    case requiresTLS
    /// One side does not accept the other's certificate.
    case untrusted

    init?(_ failure: LoopFailure) {
        switch failure.reason {
        case .refused: self = .refused
        case .notPermitted: self = .notPermitted
        default: return nil
        }
    }
}

/// Opens the byte streams on which a caller speaks TLS and the protocol.
package protocol Transport {
    /// Calls `then` once, in a later turn. The returned function cancels the attempt.
    func connect(
        on loop: Loop, to address: Address, limit: Instant.Span,
        then: @escaping (Result<EventLoop.Stream, TransportFailure>) -> Void
    ) -> () -> Void

    /// The identity that the server at `host` must prove.
    func expectedPeer(at host: String) -> ExpectedPeer
}

/// Connects to the address itself, which must be in the server's certificate.
package struct DirectTransport: Transport {
    package init() {}

    package func connect(
        on loop: Loop, to address: Address, limit: Instant.Span,
        then: @escaping (Result<EventLoop.Stream, TransportFailure>) -> Void
    ) -> () -> Void {
        let attempt = Connect.start(on: loop, to: address, limit: limit) { outcome in
            then(outcome.mapError { TransportFailure($0.description, ConnectObstacle($0)) })
        }
        return { attempt.cancel() }
    }

    package func expectedPeer(at host: String) -> ExpectedPeer { .host(host) }
}
