/// What planning needs to know about a machine or a directory tree.
package struct MachineFacts: Equatable, Sendable {
    package enum Installation: Sendable {
        case image
        /// The host has services and firewall rules of its own.
        case debianPackage
    }

    package var hostName = ""
    /// The name in a DHCP lease, which may not have reached the kernel yet.
    package var leasedHostName: String?
    package var machineID = ""
    package var addresses: [String] = []
    package var accounts = Accounts()
    /// What is at the `inspectedPaths` of the cloud-config.
    package var files: [String: Plan.Entry] = [:]
    package var variables = Variables(addresses: [])
    /// What the platform's metadata says.
    package var platformHostName: String?
    package var platformKeys: [String]?
    /// The keys at each user's `keyURLs`, if they could be fetched.
    package var importedKeys: [String: [String]] = [:]
    /// The users of the previous cloud-config.
    package var formerUsers: [String] = []
    /// The store members whose data is in `Paths.storeData`.
    package var stores: [String] = []
    /// What an earlier `martlet.cluster` configured.
    package var clusterRole: CloudConfig.Cluster.Role?
    /// It has become a member since, so its cloud-configs may still describe a worker.
    package var wasPromoted = false
    package var caCertificate: [UInt8]?
    package var rotatedCA: RotatedCA?
    /// An earlier `coreos.etcd2` configured a cluster.
    package var isInEtcdCluster = false
    /// The lines of network.conf, and in a rollback those that were in force with its generation.
    package var networkSettings: [String] = []
    package var restoredNetworkSettings: [String]?
    /// Joining has completed.
    package var hasJoined = false

    /// Nil for a tree without Martlet.
    package var installation: Installation?
    /// It has made its cluster's CA itself.
    package var isSelfFounded = false

    package init() {}

    /// It belongs to no cluster yet.
    var isNew: Bool { stores.isEmpty && !hasJoined }

    /// Whether the host name can identify the machine in a cluster.
    package var hasOwnHostName: Bool { MachineFacts.isOwn(hostName) }

    private static func isOwn(_ name: String) -> Bool {
        Names.isHostName(name) && !["localhost", "martlet"].contains(Names.short(name))
    }

    /// The name of a machine for which the cloud-config has none.
    var defaultHostName: String {
        [hostName, platformHostName ?? "", leasedHostName ?? ""].first(where: MachineFacts.isOwn)
            ?? (stores.contains(Names.short(hostName))
                ? hostName : "martlet-\(machineID.prefix(8))")
    }
}

/// The files that provisioning shares with the daemons.
package enum Paths {
    package static let hostName = "/etc/hostname"
    package static let hosts = "/etc/hosts"
    package static let environment = "/etc/environment"
    package static let proxy = "/etc/martlet/proxy.env"
    package static let timeZones = "/usr/share/zoneinfo"
    package static let trustedCertificates = "/usr/local/share/ca-certificates"
    package static let rootHome = "/root"
    package static let records = "/var/lib/martlet/provision"
    /// Exists once a cloud-config has been applied.
    package static let provisioningState = records + "/state.json"
    /// Lasts until the next boot.
    package static let runtimeRecords = "/run/martlet-cloud-config"
    package static let joinSettings = "/etc/martlet/provision.conf"
    package static let clusterSettings = "/etc/martlet/cluster.conf"
    /// Exists on a member that has joined as a worker. It is empty once the promotion has finished.
    package static let promotion = records + "/promotion"
    /// Exists on a worker whose last certificate was asked for from behind NAT.
    package static let behindNAT = records + "/behind-nat"
    /// Exists on a machine that has made its cluster's CA itself.
    package static let selfFounded = "/etc/martlet/self-founded"
    package static let caCertificate = "/etc/martlet/pki/ca.crt"
    package static let caKey = "/etc/martlet/pki/ca.key"
    package static let trust = "/etc/martlet/pki/trust.json"
    package static let storeData = "/var/lib/martlet/store"
}

extension CloudConfig {
    /// `hostname`, or else the name of the member that has one of `addresses`.
    package func hostName(for addresses: [String]) -> String? {
        hostName ?? cluster?.member(with: addresses)?.name
    }

    /// Whether the host name depends on the machine's address.
    package var namesByAddress: Bool {
        hostName == nil && cluster?.role == .member
            && cluster?.members.contains { $0.name != nil } == true
    }
}

extension CloudConfig.Cluster {
    package func member(with addresses: [String]) -> CloudConfig.Member? {
        guard role == .member else { return nil }
        return members.first { member in
            addresses.contains { Names.isSameAddress($0, member.address) }
        }
    }
}
