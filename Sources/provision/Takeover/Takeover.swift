/// Turns running Debian and Ubuntu machines into machines of a cluster: the decisions of
/// `martlet cluster create` and `martlet machine add`. services/takeover/host.sh is their other half.
///
/// - `HostReport` is what that script says about a machine, and `Kit` what the release can run on.
/// - `HostCheck` decides whether a machine can be taken, and `DiskChoice` which disk is erased.
/// - `KeptNetwork` describes its network to the new system, and `KeptFiles` has all that it is given.
/// - `Layout` chooses the machines' names, addresses and roles.
/// - `Installation` orders the steps of all machines.
/// - `KnownMachines` is the record in the operator's folder.
///
/// Invariants:
/// - No disk is written until every machine runs Martlet, from memory or from its disk.
/// - What has been done is known from the machine's next report, so a second run is like the first.
///
/// Imports: `Join`, `Installer`, `ClusterModel`, `NetworkModel`, `EventLoop` for addresses, `Base`. Never: files,
/// sockets, clocks, the store.
package struct Refusal: Error, Equatable, Sendable {
    /// Each is a whole message.
    package let reasons: [String]

    package init(_ reasons: [String]) { self.reasons = reasons }
    package init(_ reason: String) { reasons = [reason] }
}
