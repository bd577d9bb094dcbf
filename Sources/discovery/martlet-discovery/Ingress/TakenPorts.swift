import Base
import Daemon
import Ingress

/// Finds the ports on which another program listens. One of those in haproxy's configuration would
/// keep it from loading any change, and from starting.
struct TakenPorts {
    /// Those that haproxy has been given.
    private var given: Set<UInt16>

    init() {
        let text = (try? SmallFile.read(ProxyConfig.path, limit: 64 << 20)) ?? []
        given = ProxyConfig.ports(in: String(decoding: text, as: UTF8.self))
    }

    mutating func among(_ wanted: [UInt16]) -> Set<UInt16> {
        let listening = wanted.filter { ThisMachine.callers(at: $0) != nil }
        // haproxy makes this socket before it listens, so this order never takes it for another program.
        let isRunning = FileStamp(of: ProxyConfig.masterSocket) != nil
        let taken = Set(listening).subtracting(isRunning ? given : [])
        given = Set(wanted).subtracting(taken)
        return taken
    }
}
