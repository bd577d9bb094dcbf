import ArgumentParser
import Base
import Client
import Daemon
import DaemonMain
import EventLoop
import Join
import TLS

/// Opens a store client as the other daemons of this machine do.
enum StoreConnection {
    /// Changes when the client has to be opened again.
    static var stamps: [FileStamp?] {
        [StoreSettings.clusterFile, MachineFiles.certificate].map { FileStamp(of: $0) }
    }

    /// Nil while the machine has not joined its cluster, or cannot load its certificate.
    /// With `only`, the client uses no other endpoint.
    static func open(on loop: Loop, only endpoint: Address? = nil) -> Client? {
        guard
            FileStamp(of: StoreSettings.clusterFile) != nil
                || FileStamp(of: MachineFiles.settings) == nil,
            let settings = try? StoreFlags.parse([]).settings()
        else { return nil }
        var keyring: Keyring?
        if let files = settings.certificates {
            var loaded = files.paths.map { FileStamp(of: $0) }
            guard let context = try? files.load(.client, at: Loop.wallClock) else { return nil }
            keyring = Keyring(context)
            keyring?.refresh = { [weak keyring] in
                let stamps = files.paths.map { FileStamp(of: $0) }
                guard stamps != loaded, let current = try? files.load(.client, at: Loop.wallClock)
                else { return }
                loaded = stamps
                keyring?.context = current
            }
        }
        return Client(
            on: loop, endpoint.map { [$0] } ?? settings.endpoints,
            software: "martlet-provision/\(DaemonMain.version)",
            keyring: keyring)
    }
}
