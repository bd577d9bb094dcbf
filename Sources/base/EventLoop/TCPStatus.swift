internal import Glibc

/// What the kernel knows about the other end of a TCP connection (tcp(7), `TCP_INFO`).
package enum TCPStatus: Equatable, Sendable {
    /// The other machine acknowledges what is sent, whether or not its process reads it.
    case delivering
    /// Something was sent again twice, and is still not acknowledged.
    case retransmitting
    /// The other side has closed or reset the connection. Its last bytes may still be unread.
    case closed
}

extension Stream {
    /// Nil for a unix socket.
    package var tcpStatus: TCPStatus? {
        guard kind == .tcp, let descriptor else { return nil }
        var info = tcp_info()
        var size = socklen_t(MemoryLayout<tcp_info>.size)
        guard unsafe getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &info, &size) == 0 else {
            return nil
        }
        guard info.tcpi_state == UInt8(TCP_ESTABLISHED) else { return .closed }
        // What cannot even leave this machine, because the link is down, counts as probes.
        return max(info.tcpi_retransmits, info.tcpi_probes) < 2 ? .delivering : .retransmitting
    }
}
