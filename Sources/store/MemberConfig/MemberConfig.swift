/// The flags and the config file of martlet-store, as a library so that the CLI can check a file.
///
/// `Flags` declares the settings, and `Options` holds their parsed values.
///
/// Imports: `Store`, `Raft`, `RPC`, `DaemonMain`, `Daemon`, `EventLoop`, `Wire`, `Base`, the argument
/// parser, the C library. Never: the data directory.
internal import ArgumentParser
package import Daemon
internal import DaemonMain

package enum MemberConfig {
    /// What would keep the store from starting with this config file.
    package static func faults(in text: [UInt8]) -> [ConfigFile.Fault] {
        ConfigCheck.faults(in: text, keys: Options.keys) {
            _ = try Options(try Flags.parse([]), file: $0)
        }
    }
}
