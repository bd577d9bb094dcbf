/// Multiplexed RPC: many concurrent calls on one connection, as specified in proto/wire.proto.
///
/// STREAM frames are flow-controlled by credit, while responses need none and are never blocked
/// behind a stream. An idle connection is pinged, and closed if the ping times out. GOAWAY names
/// the last call that was processed, so that later ones can be retried elsewhere.
///
/// - `ProtocolState` is the protocol state machine, without I/O. `Connection` runs it on a stream.
/// - `Server` accepts connections. Its `HandshakeLimiter` puts them behind those that are there.
/// - `Dialer` keeps one outgoing connection open, and `Channel` makes calls on it.
/// - `TLSLayer` adds TLS between the stream and the connection.
///
/// Invariants:
/// - HELLO is the first frame sent, and must precede any call received.
/// - With TLS, no frame is sent before the handshake completes, except a plaintext error to a
///   client that does not use TLS.
/// - A call ends once: with RESPONSE, with ERROR, or with its connection.
/// - A sender never exceeds its credit, and credit is returned only for consumed data.
/// - Output to a slow reader is bounded: above `pauseOutput` a server stops reading from it,
///   and above `maximumOutput` the connection is closed.
/// - Idle connections need no timers of their own: one periodic sweep checks all of a server's.
/// - A slow peer causes no further handshakes: one that has begun outlives the calls that waited
///   for it, and none is answered whose client has left.
/// - A failed call reports whether the peer may have executed it.
///
/// Imports: `EventLoop`, `TLS`, `Wire`, `Base`. Never: the meaning of a message, the disk,
/// `CUV`.
