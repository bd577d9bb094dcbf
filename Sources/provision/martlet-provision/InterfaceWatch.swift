import Daemon
import EventLoop
import Glibc

/// Reports that an interface has gained or lost an address; see rtnetlink(7).
///
/// The daemons' connections die with the old address, and their leases may not outlast the time until
/// the next regular check.
final class InterfaceWatch {
    /// RTMGRP_IPV4_IFADDR and RTMGRP_IPV6_IFADDR.
    private static let groups: UInt32 = 0x10 | 0x100

    private let netlink: FileDescriptor
    private let delay: Timer
    private let readiness: Readiness?

    /// Nil if the kernel refuses the socket.
    init?(on loop: Loop, onChange: @escaping () -> Void) {
        let type = SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
        let raw = socket(AF_NETLINK, Int32(type), 0)
        guard raw >= 0 else { return nil }
        let netlink = FileDescriptor(owning: raw)
        // Glibc does not export `sockaddr_nl`: the family, padding, a port ID and the groups.
        let name = (sa_family_t(AF_NETLINK), UInt16(0), UInt32(0), InterfaceWatch.groups)
        let status = unsafe withUnsafeBytes(of: name) {
            unsafe bind(
                raw, $0.baseAddress!.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
        guard status == 0 else { return nil }
        let delay = Timer(on: loop) { _ in onChange() }
        (self.netlink, self.delay) = (netlink, delay)
        readiness = try? Readiness(on: loop, raw, .readable) {
            // Reading none of a message's bytes discards it.
            _ = recv(raw, nil, 0, 0)
            if !delay.isActive { delay.start(after: Limits.addressDelay) }
        }
    }

    func close() {
        readiness?.close()
        delay.close()
    }
}
