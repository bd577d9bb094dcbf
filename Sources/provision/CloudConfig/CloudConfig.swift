/// Reads a cloud-config and plans its effect on a machine.
///
/// The stages are `UserData` (bytes to YAML), `Reading` (YAML to a `CloudConfig` and diagnostics),
/// and `Plan` (a `CloudConfig` and `MachineFacts` to files, a host name and unit requests).
/// `Provisioner` performs the plan.
///
/// Invariants:
/// - A text with an error yields no `CloudConfig`. All diagnostics are reported together.
/// - Every key is either used or named in a diagnostic.
/// - No diagnostic contains a token, a private key, the content of a file or a control character.
/// - Every path is absolute and has no `.` or `..` component.
///
/// Imports: `CZlib`, `YAML`, `Base`. Never: files, processes, clocks, the network.
package struct CloudConfig: Equatable, Sendable {
    package var hostName: String?
    /// The keys of the user `core`. Nil leaves them as they are; an empty list removes ours.
    package var sshKeys: [String]?
    package var sshKeysLine = 0
    package var files: [File] = []
    package var units: [Unit] = []
    package var cluster: Cluster?

    package init() {}

    /// An item of `write_files`.
    package struct File: Equatable, Sendable {
        package var path: String
        package var content: [UInt8]
        package var mode: UInt32
        /// As for chown(1): `USER`, `USER:GROUP`, `USER:` or `:GROUP`.
        package var owner: String?
        package var line: Int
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
        package var line: Int
    }

    /// `[NAME=]ADDRESS`
    package struct Member: Equatable, Sendable, CustomStringConvertible {
        package var name: String?
        package var address: String

        package var description: String { name.map { "\($0)=\(address)" } ?? address }
    }

    package struct PEM: Equatable, Sendable {
        package var bytes: [UInt8]
        package var line: Int
    }
}
