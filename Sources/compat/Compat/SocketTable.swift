/// The TCP sockets of a network namespace, as `/proc/PID/net/tcp` and `tcp6` list them.
package struct SocketTable {
    private let sockets: [(address: Substring, port: UInt16, peer: Substring, state: Substring)]

    private static let (established, listening) = ("01", "0A")
    /// 127.0.0.1, ::1 and ::ffff:127.0.0.1 on a little-endian machine.
    private static let loopback: [Substring] = [
        "0100007F", "00000000000000000000000001000000", "0000000000000000FFFF00000100007F",
    ]

    package init(_ text: String) {
        sockets = text.split(separator: "\n").compactMap { line in
            let fields = line.split(maxSplits: 6) { $0 == " " || $0 == ":" }
            guard fields.count > 5, let port = UInt16(fields[2], radix: 16) else { return nil }
            return (fields[1], port, fields[3], fields[5])
        }
    }

    /// The established connections to these ports that come from another address.
    package func clients(of ports: [UInt16]) -> Int {
        sockets.count {
            ports.contains($0.port) && $0.address != $0.peer && $0.state == SocketTable.established
        }
    }

    /// Why no other machine can connect to the port; nil if one can.
    package func obstacle(at port: UInt16) -> String? {
        let listeners = sockets.filter { $0.port == port && $0.state == SocketTable.listening }
        guard !listeners.isEmpty else { return "nothing listens on the domain's port \(port)" }
        guard listeners.allSatisfy({ SocketTable.loopback.contains($0.address) }) else {
            return nil
        }
        return "the domain's port \(port) is open only on the loopback; listen on 0.0.0.0"
    }
}
