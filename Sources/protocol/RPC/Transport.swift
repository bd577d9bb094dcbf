package import Base
package import EventLoop
package import TLS

/// Why a transport has no stream to an address.
package struct TransportFailure: Error, Equatable, Sendable {
    /// Human-readable, with the address.
    package var message: String

    package init(_ message: String) { self.message = message }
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
            then(outcome.mapError { TransportFailure($0.description) })
        }
        return { attempt.cancel() }
    }

    package func expectedPeer(at host: String) -> ExpectedPeer { .host(host) }
}
