import Glibc
import HostNetwork
import NetworkModel

/// Sends ICMP echo requests (RFC 792). The answers wait in the socket until the next round.
final class Pinger {
    let source: IPv4Address
    private let descriptor: Int32

    /// The identifier of its requests. The sequence number says whether one is large.
    private static let identifier: [UInt8] = [0x4D, 0x4E]
    private static let ipHeader = 20

    /// Fails without CAP_NET_RAW.
    init?(from source: IPv4Address) {
        self.source = source
        let type = SOCK_RAW.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        descriptor = socket(AF_INET, Int32(type), Int32(IPPROTO_ICMP))
        // There is room for an answer from each of a thousand machines.
        var size: Int32 = 4 << 20
        unsafe _ = setsockopt(descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &size, 4)
        let status = unsafe Pinger.withAddress(source) { unsafe Int(bind(descriptor, $0, $1)) }
        guard status == 0 else { return nil }
    }

    deinit { close(descriptor) }

    func send(_ probes: [PeerMonitor.Probe], mtu: UInt32) {
        for probe in probes {
            // The payload is zeros, which add nothing to the checksum.
            let sequence: UInt8 = probe.isLarge ? 1 : 0
            let checksum = [~(8 + Pinger.identifier[0]), ~(Pinger.identifier[1] + sequence)]
            var packet: [UInt8] = [8, 0] + checksum + Pinger.identifier + [0, sequence]
            packet += repeatElement(
                0, count: probe.isLarge ? Int(mtu) - Pinger.ipHeader - packet.count : 0)
            unsafe _ = Pinger.withAddress(probe.address) {
                unsafe sendto(descriptor, packet, packet.count, 0, $0, $1)
            }
        }
    }

    func answers() -> Set<PeerMonitor.Probe> {
        var found: Set<PeerMonitor.Probe> = []
        var head = [UInt8](repeating: 0, count: Pinger.ipHeader + 8)
        while unsafe recv(descriptor, &head, head.count, 0) == head.count {
            guard head[20] == 0, head[24...25].elementsEqual(Pinger.identifier) else { continue }
            let sender = head[12...15].reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
            found.insert(.init(IPv4Address(number: sender), isLarge: head[27] == 1))
        }
        return found
    }

    private static func withAddress(
        _ address: IPv4Address, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int
    ) -> Int {
        var socketAddress = sockaddr_in()
        socketAddress.sin_family = sa_family_t(AF_INET)
        socketAddress.sin_addr.s_addr = address.number.bigEndian
        return unsafe withUnsafeBytes(of: socketAddress) {
            unsafe body($0.baseAddress!.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
    }
}
