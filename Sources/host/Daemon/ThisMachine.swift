internal import CLinux
internal import EventLoop
internal import Glibc

/// How this machine is known to others.
package enum ThisMachine {
    /// Its name, without a domain.
    package static var name: String {
        var bytes = [CChar](repeating: 0, count: 256)
        guard unsafe gethostname(&bytes, bytes.count - 1) == 0 else { return "" }
        return text(bytes, until: ".")
    }

    /// As systemd made it when the machine was installed; machine-id(5).
    package static var id: String { word("/etc/machine-id") }

    /// Another one after each start of the machine.
    package static var boot: String { word("/proc/sys/kernel/random/boot_id") }

    package static var cores: Int { max(1, Int(sysconf(Int32(_SC_NPROCESSORS_ONLN)))) }

    /// Bytes of memory in all.
    package static var memory: Int {
        Int(sysconf(Int32(_SC_PHYS_PAGES))) * Int(sysconf(Int32(_SC_PAGESIZE)))
    }

    private static func word(_ path: String) -> String {
        let bytes = (try? SmallFile.read(path, limit: 4096)) ?? []
        return String(decoding: bytes.prefix { $0 > 0x20 }, as: UTF8.self)
    }

    /// The addresses at which other machines may reach it, IPv4 first.
    package static var addresses: [String] { interfaces.map(\.address) }

    package static var addressRule: AddressRule {
        let setting = word(AddressRule.settingFile)
        return AddressRule(setting: setting.isEmpty ? nil : setting, interfaces: interfaces)
    }

    /// Nil unless martlet-provision runs and has chosen an address.
    package static var chosenAddress: String? {
        let address = word(AddressRule.choiceFile)
        return address.isEmpty ? nil : address
    }

    /// The source address of its route to an IP address. Connecting a UDP socket sends nothing.
    package static func source(towards host: String) -> String? {
        guard let target = SocketAddress(literal: host, port: 9) else { return nil }
        let family = target.octets.count == 4 ? AF_INET : AF_INET6
        let descriptor = socket(family, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        let status = unsafe target.bytes.withUnsafeBytes { bytes in
            unsafe connect(
                descriptor, bytes.baseAddress!.assumingMemoryBound(to: sockaddr.self),
                socklen_t(bytes.count))
        }
        guard status == 0, case .host(let source, _)? = SocketAddress(boundTo: descriptor)?.address
        else { return nil }
        return source
    }

    private static var interfaces: [InterfaceAddress] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard unsafe getifaddrs(&list) == 0 else { return [] }
        defer { unsafe freeifaddrs(list) }
        var found: [InterfaceAddress] = []
        var next = unsafe list
        while let entry = unsafe next {
            unsafe next = entry.pointee.ifa_next
            let link = unsafe String(cString: entry.pointee.ifa_name)
            let isLoopback = unsafe entry.pointee.ifa_flags & UInt32(IFF_LOOPBACK) != 0
            guard !isLoopback, let address = unsafe literal(entry.pointee.ifa_addr) else {
                continue
            }
            let candidate = InterfaceAddress(interface: link, address: address)
            if candidate.isMachineAddress { found.append(candidate) }
        }
        return found.filter { !$0.address.contains(":") }
            + found.filter { $0.address.contains(":") }
    }

    /// How many are connected to a TCP port of it; nil when nobody listens there, as when a container does,
    /// or it cannot be known.
    package static func callers(at port: UInt16) -> Int? {
        var isHeard: Int32 = 0
        let count = unsafe martlet_connections(port, &isHeard)
        return isHeard == 1 && count >= 0 ? Int(count) : nil
    }

    private static func literal(_ address: UnsafeMutablePointer<sockaddr>?) -> String? {
        guard let address = unsafe address else { return nil }
        let size: Int
        switch Int32(unsafe UnsafeRawPointer(address).load(as: sa_family_t.self)) {
        case AF_INET: size = MemoryLayout<sockaddr_in>.size
        case AF_INET6: size = MemoryLayout<sockaddr_in6>.size
        default: return nil
        }
        var bytes = [CChar](repeating: 0, count: 64)
        let status = unsafe getnameinfo(
            address, socklen_t(size), &bytes, socklen_t(bytes.count), nil, 0, NI_NUMERICHOST)
        return status == 0 ? text(bytes, until: "%") : nil
    }

    private static func text(_ bytes: [CChar], until end: Character) -> String {
        let whole = bytes.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
        return String(String(decoding: whole, as: UTF8.self).prefix { $0 != end })
    }
}
