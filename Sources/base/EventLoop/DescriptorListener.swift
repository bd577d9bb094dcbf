internal import CUV
internal import Glibc

/// A listener that hands over accepted connections as raw descriptors, which the receiver then
/// owns. `Listener` yields streams instead.
package final class DescriptorListener {
    /// The bound address, with the actual port if 0 was requested.
    package private(set) var address: Address
    private let loop: Loop
    private let descriptor: Int32
    private var readiness: Readiness?
    private var pause: Timer?
    private let onConnection: (Int32) -> Void

    /// Listens on `address`; for a host name, on its first address. A stale unix socket
    /// is replaced. Only this user may connect to a unix socket, unless `access` is
    /// given.
    package static func open(
        on loop: Loop, _ address: Address, for access: Listener.Access? = nil,
        onConnection onVisitor: @escaping (Int32) -> Void
    ) throws(LoopFailure) -> DescriptorListener {
        let door = try DescriptorListener(on: loop, bound(address), address, onVisitor)
        if let access, case .unix(let path) = address { try UnixSocket.restrict(path, access) }
        return door
    }

    private static func bound(_ address: Address) throws(LoopFailure) -> Int32 {
        switch address {
        case .host(let host, let port):
            try Lookup.now(host, port: port)[0].bind(.connections, address)
        case .unix(let path): try UnixSocket.bind(path)
        }
    }

    /// Returns a listening socket for `adopt`, in this or another process. The caller owns it.
    package static func reserve(_ address: Address) throws(LoopFailure) -> Int32 {
        let descriptor = try bound(address)
        // Connections wait in the backlog until the socket is adopted.
        guard Glibc.listen(descriptor, Limits.backlog) == 0 else {
            let code = errno
            Glibc.close(descriptor)
            throw LoopFailure(status: -code, "listen on", "\(address)")
        }
        return descriptor
    }

    /// Listens on a socket that is already bound, such as by socket activation or in another
    /// network namespace.
    package static func adopt(
        on loop: Loop, descriptor: Int32, onConnection onVisitor: @escaping (Int32) -> Void
    ) throws(LoopFailure) -> DescriptorListener {
        try DescriptorListener(
            on: loop, descriptor, .host("descriptor \(descriptor)", port: 0), onVisitor)
    }

    private init(
        on loop: Loop, _ descriptor: Int32, _ address: Address,
        _ onVisitor: @escaping (Int32) -> Void
    ) throws(LoopFailure) {
        self.loop = loop
        self.descriptor = descriptor
        self.address = address
        self.onConnection = onVisitor
        guard Glibc.listen(descriptor, Limits.backlog) == 0,
            fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK) == 0
        else {
            let code = errno
            Glibc.close(descriptor)
            throw LoopFailure(status: -code, "listen on", "\(address)")
        }
        if let name = SocketAddress(boundTo: descriptor) { self.address = name.address }
        try wait()
    }

    private func wait() throws(LoopFailure) {
        readiness = try Readiness(on: loop, descriptor, .readable) { [weak self] in
            self?.acceptPending()
        }
    }

    private func acceptPending() {
        for _ in 0..<Limits.acceptsPerTurn {
            let visitor = accept(descriptor, nil, nil)
            if visitor >= 0 {
                _ = fcntl(visitor, F_SETFD, FD_CLOEXEC)
                onConnection(visitor)
                continue
            }
            if errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM {
                pauseAccepting()
            }
            return
        }
    }

    /// Out of descriptors: leaves connections in the backlog for a moment.
    private func pauseAccepting() {
        readiness?.close()
        readiness = nil
        let pause = pause ?? Timer(on: loop) { [weak self] _ in try? self?.wait() }
        self.pause = pause
        pause.start(after: Limits.acceptPause)
    }

    package func close() {
        guard readiness != nil || pause != nil else { return }
        readiness?.close()
        pause?.close()
        readiness = nil
        pause = nil
        Glibc.close(descriptor)
        if case .unix(let path) = address { unsafe _ = unlink(path) }
    }
}
