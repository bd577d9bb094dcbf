/// Lets a workstation that reaches one member use every machine of the cluster.
///
/// The member's scheduler relays bytes; see MACHINE_TUNNEL in proto/machine.proto.
///
/// - `RelayTransport` connects directly if it can, and otherwise through a `Tunnel`.
/// - `RouteRace` decides when each route is tried, and which failure is reported.
/// - `TunnelTargets` has the addresses to which a member relays.
///
/// Invariants:
/// - TLS runs between the client and the target, so a tunnel grants no permission there.
/// - Only at a configured host may a member's certificate lack the dialled address.
/// - The cluster's own machines never use a relay, so it hides no partition from them.
///
/// Imports: `Client`, `RPC`, `EventLoop`, `TLS`, `Wire`, `Base`. Never: store calls, files.
package import TLS

extension Certificate {
    /// Whether it belongs to a user, and not to one of the cluster's machines.
    package var mayUseRelay: Bool { memberName == nil && !isForUnitsOnly }
}
