internal import EventLoop
internal import Glibc

/// The few things that are done to bare sockets.
enum Socket {
    /// A new one for `address` that never waits; a negative errno.
    static func make(for address: SocketAddress, _ kind: __socket_type) -> Int32 {
        let family = address.octets.count == 4 ? AF_INET : AF_INET6
        let flags = kind.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let socket = Glibc.socket(family, Int32(flags), 0)
        guard socket >= 0 else { return -errno }
        if kind == SOCK_STREAM { sendAtOnce(socket) }
        return socket
    }

    /// 0 when it is connected, else a negative errno. To be asked again while it is under way.
    static func connect(_ socket: Int32, to address: SocketAddress) -> Int32 {
        let status = unsafe withPointer(address) { unsafe Glibc.connect(socket, $0, $1) }
        return status == 0 || errno == EISCONN ? 0 : -errno
    }

    static func bind(_ socket: Int32, to address: SocketAddress) -> Int32 {
        unsafe withPointer(address) { unsafe Glibc.bind(socket, $0, $1) } == 0 ? 0 : -errno
    }

    static func withPointer<Result>(
        _ address: SocketAddress, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
    ) -> Result {
        unsafe address.bytes.withUnsafeBytes { bytes in
            unsafe body(
                bytes.baseAddress!.assumingMemoryBound(to: sockaddr.self),
                socklen_t(bytes.count))
        }
    }

    static func sendAtOnce(_ socket: Int32) {
        var yes: Int32 = 1
        unsafe _ = setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, 4)
    }

    static func neverWaits(_ socket: Int32) {
        _ = fcntl(socket, F_SETFL, fcntl(socket, F_GETFL) | O_NONBLOCK)
    }

    /// Closes it so that the other side takes it for broken, not for finished.
    static func reset(_ socket: Int32) {
        guard socket >= 0 else { return }
        var atOnce = linger(l_onoff: 1, l_linger: 0)
        let size = socklen_t(MemoryLayout<linger>.size)
        unsafe _ = setsockopt(socket, SOL_SOCKET, SO_LINGER, &atOnce, size)
        _ = Glibc.close(socket)
    }

    static func peer(of socket: Int32) -> SocketAddress? {
        unsafe name { unsafe getpeername(socket, $0, $1) }
    }

    static func own(_ socket: Int32) -> SocketAddress? {
        unsafe name { unsafe getsockname(socket, $0, $1) }
    }

    /// An address that a call writes down.
    static func name(
        _ ask: (UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Int32
    ) -> SocketAddress? {
        var storage = sockaddr_in6()
        var size = socklen_t(MemoryLayout<sockaddr_in6>.size)
        return unsafe withUnsafeMutableBytes(of: &storage) { bytes in
            let plain = unsafe bytes.baseAddress!.assumingMemoryBound(to: sockaddr.self)
            guard unsafe ask(plain, &size) >= 0 else { return nil }
            return unsafe SocketAddress(bytes: Array(bytes.prefix(Int(size))))
        }
    }
}
