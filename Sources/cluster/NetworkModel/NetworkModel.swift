/// The container network and the firewall, as all programs see them; see proto/network.proto.
///
/// - `NetworkPlan` is what the members have allocated. It says where a machine reaches an instance.
/// - `AddressRange` is an IPv4 range, and divides the cluster's into service addresses and subnets.
/// - `ServiceID` is a service's name with its namespace.
/// - `FirewallOpening` is a port that the cloud-config opens.
/// - `LocalContainer` is a container of this machine, with its links and networks.
/// - `ContainerNetwork` has the names and paths through which a machine's daemons work together.
///
/// Invariants:
/// - Addresses and keys in records come from workers. They are parsed before any tool gets them.
/// - An instance is reached in the cluster's range only within the subnet of its own machine.
///
/// Imports: `UnitFiles`, `Wire`, `Base`. Never: sockets, files, the store.
package enum ContainerNetwork {
    package static let unit = "martlet-discovery@network.service"
    package static let link = "martlet0"
    /// The names of the bridges of the machine's subnets, as nftables matches them.
    package static let bridges = "podman-*"
    /// WireGuard's UDP port. The usual 51820 is left to the operator's own tunnels.
    package static let port: UInt16 = 2384
    /// The nftables tables, each with its family.
    package static let servicesTable = "ip martlet-network"
    package static let firewallTable = "inet martlet-firewall"
    package static let isolationTable = "inet martlet-isolation"
    package static let bridgeTable = "bridge martlet-isolation"

    /// The cgroup of `UnitSlices.all`.
    package static let unitsGroup = "system.slice/system-units.slice"
    /// The OCI hook, which the package and the image have.
    package static let hook = "/usr/lib/martlet/container-network"
    /// Only the image has it.
    package static let bootFirewall = "/usr/lib/martlet/boot-firewall"
    package static let configFile = "/etc/martlet/network.conf"
    /// It makes the machine's subnet podman's default network.
    package static let podmanSettings = "/etc/containers/containers.conf.d/60-martlet-network.conf"
    package static let stateFolder = "/var/lib/martlet/network"
    package static let keyFile = stateFolder + "/private-key"
    /// It exists until the daemon has removed all that it has set up.
    package static let markerFile = stateFolder + "/configured"
    /// It holds the machine's subnet for as long as containers can be started in it.
    package static let subnetFile = stateFolder + "/subnet"
    /// The same, but it stays while the network is off.
    package static let lastSubnetFile = stateFolder + "/last-subnet"
    /// The plan and all instances, as `SavedRecords`.
    package static let recordsFile = stateFolder + "/records"
    /// The firewall's last rules, which the image loads before the network comes up.
    package static let firewallFile = stateFolder + "/firewall.nft"
    /// It exists while the machine isolates its containers, which then wait for their rules.
    package static let isolatedFile = stateFolder + "/isolated"
    /// It exists while the network's daemon runs.
    package static let runtimeFolder = "/run/martlet-container-network"
    /// Discovery writes this machine's instances here, as `SavedRecords`.
    package static let localInstancesFile = "/run/martlet/instances"
    /// The network's daemon lists the services here to which most connections fail. Discovery publishes them.
    package static let unreachableFile = runtimeFolder + "/unreachable"
    /// The scheduler writes each unit's `PortOpening`s to a file with the unit's name.
    package static let publicPortsFolder = "/run/systemd/martlet/public"
    /// The same for the lines of its `UnitNetworks`, if it has that section.
    package static let networksFolder = "/run/systemd/martlet/networks"
    /// The OCI hook describes each container in a file that is named by its address.
    package static let containersFolder = "/run/martlet-containers/by-address"
}
