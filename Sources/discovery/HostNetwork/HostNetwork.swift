/// What one machine's tunnels, service addresses and firewall should be.
///
/// - `HostNetwork` combines the settings, the cluster's records and what the shell observes.
/// - `WireGuardLink` is the configuration of WireGuard and podman; `PeerMonitor` probes the peers.
/// - `PodmanNetworks` decides what podman's network files hold.
/// - `ServiceForwarding`, `Firewall` and `KernelRouteRules` each produce a `RuleTable`, which yields the
///   commands for nftables.
/// - `Isolation` produces the two tables that keep containers within their networks. `Destinations` says
///   what an address belongs to, and `Crossings` what isolation would refuse while it is off.
/// - `ChangeBatches` says when the kernel gets a change.
/// - `DatagramRoutes` says which UDP flows and TCP connections the kernel must forget.
/// - `ConnectionCounts` finds services that cannot be reached, and `NetworkTrace` the step that fails.
///
/// Invariants:
/// - All forwarding is done by the kernel, and goes on without this daemon.
/// - Missing records never take a working tunnel down. Only the settings do.
/// - No table but those of `ContainerNetwork` and that of kernel routes is changed.
///
/// Imports: `Catalog`, `Balance`, `NetworkModel`, `UnitFiles`, `Wire`, `Base`. Never: sockets, files,
/// clocks, the store.
internal import Base
package import NetworkModel
package import UnitFiles
package import Wire

/// The contents of network.conf.
package struct NetworkSettings: Equatable, Sendable {
    package var wantsNetwork = false
    /// Nil accepts the cluster's.
    package var range: AddressRange?
    package var wantsFirewall = false
    /// The firewall leaves the ports of the host's own services alone.
    package var guardsClusterOnly = false
    package var isMember = false
    package var openings: [FirewallOpening] = []

    package init() {}

    package var isOff: Bool { !wantsNetwork && !wantsFirewall }
}

package struct HostNetwork: Sendable {
    package let machine: String
    package let settings: NetworkSettings
    package var records: NetworkRecords
    package var monitor = PeerMonitor()
    package var facts = HostFacts()
    /// What each unit opens, in the order of their names.
    package var unitPorts: [(unit: String, opening: PortOpening)] = []
    /// The subnet in which containers are started at present.
    package var subnetInUse: AddressRange?
    /// The one from before the network was turned off. Containers may still run in it.
    package var lastSubnet: AddressRange?
    /// On a host with the package, the containers on any other bridge are the host's own.
    package var ownsAllBridges = true
    /// The ID of the cgroup of the cluster's units, while that exists.
    package var unitsGroup: UInt?
    /// All that the OCI hook has described; nil on a machine without that hook.
    package var containers: [LocalContainer]?
    /// Isolation was on when the daemon last ran, and the store has not been read since.
    package var wasIsolated = false
    package var crossings = Crossings()

    package init(machine: String, _ settings: NetworkSettings) {
        (self.machine, self.settings) = (machine, settings)
        records = NetworkRecords(machine: machine)
    }

    private var plan: NetworkPlan { records.plan }
    package var isInPlan: Bool { plan.peers[machine] != nil }

    /// Nil while the machine has no subnet, or cannot begin to use it.
    package var tunnel: WireGuardLink? {
        guard settings.wantsNetwork, let range = plan.range, let subnet = plan.subnet(of: machine),
            subnet == subnetInUse || overlap == nil
        else { return nil }
        // A wider range must not take over addresses of the machine's own networks.
        guard facts.overlap(with: range) == nil || facts.hasTunnelRoute(range) else { return nil }
        return WireGuardLink(
            of: machine, plan, range: range, subnet: subnet, mtu: mtu, avoiding: monitor.unreachable
        )
    }

    /// A machine with several addresses may connect to the others from one that is not its own in the plan.
    package mutating func findSources(_ source: (_ towards: String) -> String?) {
        let others = plan.peers.filter { $0.key != machine && !plan.isBehindNAT($0.key) }
        facts.sources = Set(others.map(\.value.address).compactMap(source)).sorted()
    }

    private var mtu: UInt32? {
        let uplink = plan.isBehindNAT(machine) ? facts.sources.first : plan.peers[machine]?.address
        return facts.mtus[uplink ?? ""].map {
            min(
                max($0, NetworkLimits.tunnelOverhead) - NetworkLimits.tunnelOverhead,
                NetworkLimits.mtu.upperBound)
        }
    }

    private var overlap: String? {
        [settings.range, plan.range].lazy.compactMap { $0.flatMap(facts.overlap) }.first
    }

    /// Its bridge takes the packets for the machine that has this subnet now.
    private var formerSubnet: String? {
        guard let range = plan.range, let own = plan.subnet(of: machine) else { return nil }
        return facts.bridgeSubnets.first { $0 != own && range.hasSubnet($0) }.map {
            "containers still run in its former subnet \($0); if that lasts, reboot this machine"
        }
    }

    /// Why the machine cannot be on the network, other than that a command has failed.
    package var obstacle: String? {
        guard settings.wantsNetwork else { return nil }
        guard facts.containersWithoutRules.isEmpty else {
            return "another program has deleted podman's nftables rules of "
                + "\(counted(facts.containersWithoutRules.count, "container")); restart this "
                + "machine's containers, or reboot it"
        }
        return overlap ?? formerSubnet
            ?? plan.peers[machine].flatMap { $0.refusal.isEmpty ? nil : $0.refusal }
    }

    package func serviceForwarding(_ tunnel: WireGuardLink) -> ServiceForwarding {
        ServiceForwarding(records, tunnel, facts, avoiding: Set(monitor.unreachable))
    }

    package var firewall: Firewall? {
        settings.wantsFirewall ? openings : nil
    }

    private var openings: Firewall {
        Firewall(
            settings, unitPorts: unitPorts,
            isIngress: plan.ingress?.machines.contains(machine) == true,
            ingressPorts: plan.ingress?.ports ?? [],
            hasPeersBehindNAT: plan.peers.keys.contains(where: plan.isBehindNAT),
            machines: plan.peers.values.flatMap { [$0.address] + $0.sources },
            range: tunnel?.range, unitsGroup: settings.guardsClusterOnly ? unitsGroup : nil,
            ownContainers: runningContainers.filter(\.isHostsOwn).flatMap(\.links).flatMap(
                \.addresses))
    }

    private var runningContainers: [LocalContainer] {
        (containers ?? []).filter { $0.links.contains { facts.containers.contains($0.index) } }
    }

    private var exposure: HostExposure {
        let unfixed = runningContainers.flatMap { container in
            container.links.flatMap(\.addresses).filter { text in
                guard let address = IPv4Address(text) else { return false }
                return subnetInUse?.contains(address) == true
                    && !NetworkLimits.fixedHosts.contains(address.number & 255)
            }.map {
                ContainerNetworks(
                    address: $0, unit: container.unit, networks: container.networks.names)
            }
        }
        // The addresses of a machine behind NAT mean other hosts elsewhere.
        return HostExposure(
            addresses: plan.isBehindNAT(machine) ? [] : facts.ownAddresses.sorted(),
            publicPorts: Set(openings.publicPorts.map(\.description)).sorted(), containers: unfixed)
    }

    private var destinations: Destinations? {
        guard settings.wantsNetwork, containers != nil, let range = plan.range ?? subnetInUse
        else { return nil }
        return Destinations(records, range: range, own: exposure)
    }

    /// Nil if the machine cannot isolate its containers.
    package var isolation: Isolation? {
        destinations.map {
            Isolation(
                runningContainers, $0, isOn: plan.isIsolated || wasIsolated,
                projects: plan.isolatedProjects.filter(plan.isolates),
                bridges: ownsAllBridges ? "podman*" : ContainerNetwork.bridges)
        }
    }

    /// Nil if the machine wants neither feature. `firewall` and `isolates` are what the kernel has.
    package func status(
        publicKey: String, firewall: Firewall?, isolates: Bool = false, failure: String?
    ) -> NetworkStatus? {
        guard !settings.isOff else { return nil }
        // A range that does not fit this machine is not proposed to the cluster.
        let isProposed = settings.range.flatMap(facts.overlap) == nil
        let noted = isolates || crossings.isEmpty ? nil : destinations
        return NetworkStatus(
            wantsNetwork: settings.wantsNetwork && (isProposed || subnetInUse != nil),
            range: isProposed ? settings.range?.description ?? "" : "", publicKey: publicKey,
            subnet: (subnetInUse ?? lastSubnet)?.description ?? "", mtu: mtu ?? 0,
            failure: failure ?? "",
            unreachable: monitor.unreachable, dropsLargePackets: monitor.dropsLargePackets,
            hasFirewall: firewall != nil, openPorts: firewall?.openPorts ?? [],
            sources: plan.isBehindNAT(machine) ? [] : facts.sources,
            exposure: settings.wantsNetwork ? exposure : nil,
            canIsolate: settings.wantsNetwork && containers != nil, isolates: isolates,
            crossings: noted.map { crossings.connections(containers ?? [], $0) } ?? [])
    }
}
