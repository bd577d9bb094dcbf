import CLinux
import Daemon
import Glibc

/// Hears from the kernel that a link, an address, a route or a rule of nftables has changed.
struct KernelChanges {
    private let sockets: [FileDescriptor]

    /// Nil if the kernel refuses.
    init?() {
        sockets = [false, true].map(martlet_network_changes).filter { $0 >= 0 }.map(
            FileDescriptor.init(owning:))
        guard sockets.count == 2 else { return nil }
    }

    /// Whether there was a change since the last call. A socket that has overflowed has had one.
    func take() -> Bool {
        var hasChanged = false
        for socket in sockets {
            while recv(socket.raw, nil, 0, 0) >= 0 || errno == ENOBUFS { hasChanged = true }
        }
        return hasChanged
    }
}
