import Daemon
import EventLoop
import RPC

/// Finds the listeners that other machines can reach without TLS, including activated sockets.
enum PlaintextListeners {
    /// Logs a warning if there are any, and returns their addresses.
    static func report(_ servers: [Server], to log: Daemon::Log) -> [String] {
        let addresses = servers.filter { $0.security == nil }.flatMap(\.listeners).map(\.address)
            .filter { !$0.isLoopback }.map(\.description)
        guard !addresses.isEmpty else { return [] }
        log.warning(
            "listening on \(addresses.joined(separator: ", ")) without TLS: anyone on the network "
                + "can read and write, read all secrets and run code as root on every machine; "
                + "create certificates with 'martlet cert' and set --cert-file and "
                + "--peer-cert-file")
        return addresses
    }
}
