/// Reads a cloud-config and plans its effect on a machine.
///
/// The stages are `UserData` (bytes to YAML and scripts), `Reading` (those to a `CloudConfig` and
/// diagnostics), and `Plan` (a `CloudConfig` and `MachineFacts` to files, a host name and unit
/// requests). Most keys, such as `runcmd` or `coreos.fleet`, are read as further files and units.
/// `Inventory` decides what a later cloud-config removes. `BootSequence`, `ProvisionRun` and
/// `ConfigTrial` decide the steps of a boot, a run and a trial. `Provisioner` performs them.
///
/// Invariants:
/// - A text with an error yields no `CloudConfig`. All diagnostics are reported together.
/// - Every key is either used or named in a diagnostic.
/// - No diagnostic contains a token, a private key, the content of a file or a control character.
/// - Every path is absolute and has no `.` or `..` component.
///
/// Imports: `NetworkModel`, `UnitFiles`, `BootSlots`, `CZlib`, `YAML`, `Base`.
/// Never: files, processes, clocks, the network.
package struct CloudConfig: Equatable, Sendable {
    package var hostName: String?
    /// The keys of the user `core`. Nil leaves them as they are; an empty list removes ours.
    package var sshKeys: [String]?
    package var sshKeysLine = 0
    package var files: [File] = []
    package var units: [Unit] = []
    package var users: [User] = []
    /// `/etc/hosts` maps the host name to the loopback address.
    package var managesHosts = false
    package var timeZone: Located<String>?
    package var cluster: Cluster?
    /// Their lines of network.conf: none if the feature is off, and nil if it is not mentioned.
    var network: [String]?
    var firewall: [String]?
    /// Nil when there is a `cluster`.
    package var etcdCluster: EtcdCluster?
    /// `name` of `coreos.etcd2`: the host name of a new machine, if no other is given.
    package var etcdName: String?
    /// The text has settings of etcd or fleet, or starts their units.
    package var usesLegacyDaemons = false

    package init() {}

    /// An item of `write_files`.
    package struct File: Equatable, Sendable {
        package var path: String
        package var content: [UInt8]
        package var mode: UInt32
        /// As for chown(1): `USER`, `USER:GROUP`, `USER:` or `:GROUP`.
        package var owner: String?
        package var line: Int
        /// The content is added to the file, unless the file already contains it.
        package var appends = false
        /// The daemon that reads it, and is restarted when it changes.
        package var daemon: String?
        /// For a generated file: the line of the cloud-config that each of its lines comes from.
        package var contentLines: [Int] = []
    }

    /// An item of `coreos.units`.
    package struct Unit: Equatable, Sendable {
        package var name: String
        package var content: String?
        package var dropIns: [DropIn] = []
        package var command: UnitCommand?
        package var isEnabled = false
        package var isRuntime = false
        /// Nil when the text does not say.
        package var isMasked: Bool?
        package var line: Int
        /// The script that a generated unit runs. A new one runs the command again.
        var script: [UInt8] = []

        /// A file of systemd-networkd or udev, which takes no commands.
        package var isNetwork: Bool { Names.networkTypes.contains(Names.type(ofUnit: name)) }
    }

    package struct DropIn: Equatable, Sendable {
        package var name: String
        package var content: String
    }

    /// The raw values are verbs of systemctl(1).
    package enum UnitCommand: String, CaseIterable, Sendable {
        case start, stop, restart, reload
        case tryRestart = "try-restart"
        case reloadOrRestart = "reload-or-restart"
        case tryReloadOrRestart = "try-reload-or-restart"
    }

    /// The section `martlet.cluster`.
    package struct Cluster: Equatable, Sendable {
        package enum Role: String, Sendable { case member, worker }

        package var role: Role
        package var members: [Member]
        package var token: String
        package var caCertificate: PEM?
        package var caKey: PEM?
        /// Each is `KEY=VALUE`.
        package var storeOptions: [String]
        /// The line of each of `storeOptions`.
        package var storeOptionLines: [Int]
        package var line: Int
    }

    /// `[NAME=]ADDRESS`
    package struct Member: Equatable, Sendable, CustomStringConvertible {
        package var name: String?
        package var address: String

        package init(name: String?, address: String) { (self.name, self.address) = (name, address) }

        package var description: String { name.map { "\($0)=\(address)" } ?? address }
    }

    /// An item of `users`.
    package struct User: Equatable, Sendable {
        package var name: String
        package var line: Int
        /// Options of useradd(8). They matter only when the user is created.
        var options: [String] = []
        var home: String?
        var createsHome = true
        var primaryGroup: String?
        var groups: [String] = []
        var passwordHash: String?
        var sshKeys: [String]?
        /// Each returns authorized_keys lines, or a JSON list of objects with a `key`.
        package var keyURLs: [String] = []
    }

    /// A cluster without TLS, from `coreos.etcd`, `coreos.etcd2` or `coreos.fleet`.
    package struct EtcdCluster: Equatable, Sendable {
        /// Host names or addresses.
        package var members: [String] = []
        package var discoveryURL: String?
        /// This machine, as the other members reach it.
        package var address: String?
        package var isProxy = false
    }

    package struct Located<Value: Equatable & Sendable>: Equatable, Sendable {
        package var value: Value
        package var line: Int
    }

    package struct PEM: Equatable, Sendable {
        package var bytes: [UInt8]
        package var line: Int
    }
}

extension CloudConfig.Cluster {
    /// A cluster of one, with its CA.
    package init(of member: CloudConfig.Member, token: String, certificate: [UInt8], key: [UInt8]) {
        self.init(
            role: .member, members: [member], token: token,
            caCertificate: .init(bytes: certificate, line: 0),
            caKey: .init(bytes: key, line: 0), storeOptions: [], storeOptionLines: [], line: 0)
    }
}
