/// The flags of martlet-update and their parser, as a library so that the CLI can check a file.
///
/// Imports: `UpdateEngine`, `Omaha`, `DaemonMain`, `Daemon`, `EventLoop`, `Base`, the argument parser.
/// Never: the files of this machine, the network.
internal import ArgumentParser
package import Base
package import Daemon
internal import DaemonMain
package import EventLoop
package import UpdateEngine

package struct UpdateConfig {
    /// Where automatic updates come from.
    package struct Source: Sendable {
        package enum Kind: Sendable {
            case omaha(appID: String, group: String)
            /// The URL of a bundle, whose deltas are beside it as URL.from-VERSION.
            case bundle
        }

        package var kind: Kind
        package var url: String
    }

    package static let port: UInt16 = 2387
    package static let socket = "/run/martlet-update/update.sock"

    /// Nil for the usual port on all addresses.
    package var listen: Address?
    package var policy: UpdatePolicy
    package var timeZone: String?
    package var source: Source?
    /// In bytes per second.
    package var downloadRate: Int?
    package var downloadTimeout: Instant.Span
    package var proxy: String?
    package var sourceCAFile: String?

    package init(_ flags: Flags, isTimeZone: (String) -> Bool) throws {
        let automatic = flags.automatic
        policy = try automatic.policy()
        policy.bootDeadline = try UpdateFlags.span(flags.bootDeadline, "boot-deadline")
        downloadRate = try automatic.rate()
        downloadTimeout = try UpdateFlags.span(automatic.downloadTimeout, "download-timeout")
        source = try automatic.releaseSource()
        listen = try flags.listen.map { try Address(flag: $0, defaultPort: UpdateConfig.port) }
        proxy = automatic.proxy
        sourceCAFile = automatic.sourceCaFile
        timeZone = automatic.timeZone
        if let timeZone, !isTimeZone(timeZone) {
            throw ValidationError(
                "--time-zone '\(timeZone)': no such zone; see 'timedatectl list-timezones'")
        }
    }

    /// What would keep the daemon from working with this config file, on any machine.
    package static func faults(in text: [UInt8]) -> [ConfigFile.Fault] {
        ConfigCheck.faults(in: text, flags: Flags.self) { flags in
            _ = try flags.store.givenSettings()
            _ = try UpdateConfig(flags, isTimeZone: TimeZoneNames.contains)
        }
    }
}
