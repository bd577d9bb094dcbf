/// Connections between callers on this machine and whoever serves them.
///
/// Picture an exchange with cords. A lamp lights, the operator asks the head waiter (`Gate.choose`) for
/// a line, plugs the cord in, and from then on looks at it only when something is stuck. What is short
/// goes through his hands; whoever talks on and on gets a pipe through which it flows by itself.
///
/// - `Switchboard`: what all connections share.
/// - `Gate`: a TCP address where callers come in; `DatagramGate`: the same for UDP.
/// - `Flow`: one connection, in both directions. Each may end for itself.
/// - `PacketFilter`: tells the kernel of connections that need no operator.
///
/// Invariants:
/// - Another instance is asked only as long as not one byte was sent.
/// - A connection that stands depends on nothing but its two ends.
/// - All sockets are in one epoll set of their own, which tells each change once: a message costs one
///   `recv` and one `send`.
///
/// Imports: `CLinux`, `CNFT`, `EventLoop`, `Base`, the C library. Never: services, policies.
internal import EventLoop
