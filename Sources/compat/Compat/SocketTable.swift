/// The TCP sockets of a network namespace, as `/proc/PID/net/tcp` and `tcp6` list them.
package enum SocketTable {
    /// The established connections to these ports that come from another address.
    package static func clients(of ports: [UInt16], in table: String) -> Int {
        table.split(separator: "\n").count { line in
            let fields = line.split(maxSplits: 6) { $0 == " " || $0 == ":" }
            guard fields.count > 5, let port = UInt16(fields[2], radix: 16) else { return false }
            return ports.contains(port) && fields[1] != fields[3] && fields[5] == "01"
        }
    }
}
