/// The flags of martlet-discovery and their parser, as a library so that the CLI can check a file.
///
/// `Flags` declares the settings, and `Options` holds their parsed values.
///
/// Imports: `Balance`, `DNS`, `ServiceRegistration`, `DaemonMain`, `Daemon`, `EventLoop`, `Base`,
/// the argument parser. Never: a socket.
package import Daemon
internal import DaemonMain

package enum DiscoveryConfig {
    /// What would keep discovery from starting with this config file, on any machine.
    package static func faults(in text: [UInt8]) -> [ConfigFile.Fault] {
        ConfigCheck.faults(in: text, flags: Flags.self) { flags in
            _ = try Options(
                flags, store: try flags.store.givenSettings(), hostName: "example", hostAddress: nil
            )
        }
    }
}
