/// A TCP and UDP proxy between local clients and backends. Small messages are copied; a connection
/// that fills the copy buffer switches to splice(2).
///
/// - `TCPProxy` and `UDPProxy` listen on an address and get backends from `ProxyOptions.choose`.
/// - `TCPSession` is one connection. Each direction can be shut down separately.
/// - `ProxyPoller` holds the epoll set, buffer and pipes that all connections share.
/// - `PacketFilter` runs nftables commands, for routes that bypass the proxy.
///
/// Invariants:
/// - Another backend is tried only while no byte has been sent.
/// - An established connection depends only on its two sockets.
/// - All proxied sockets are in one edge-triggered epoll set, so a message costs one `recv` and one
///   `send`.
///
/// Imports: `CLinux`, `CNFT`, `EventLoop`, `Base`, the C library. Never: services, policies.
internal import EventLoop
