internal import CUV
internal import Glibc

/// An address as the kernel knows it: no names left.
package struct SocketAddress: Hashable, Sendable {
    /// The bytes of `sockaddr_in` or `sockaddr_in6`, with nothing after them.
    package private(set) var bytes: [UInt8]

    /// From a literal; nil when `host` is a name.
    package init?(literal host: String, port: UInt16) {
        var four = sockaddr_in()
        var six = sockaddr_in6()
        if unsafe uv_ip4_addr(host, Int32(port), &four) == 0 {
            bytes = unsafe withUnsafeBytes(of: four) { unsafe Array($0) }
        } else if unsafe uv_ip6_addr(host, Int32(port), &six) == 0 {
            bytes = unsafe withUnsafeBytes(of: six) { unsafe Array($0) }
        } else {
            return nil
        }
    }

    /// A copy of what the kernel or the resolver gave; nil for families that we do not speak.
    init?(_ address: UnsafePointer<sockaddr>) {
        let size: Int
        switch Int32(unsafe address.pointee.sa_family) {
        case AF_INET: size = MemoryLayout<sockaddr_in>.size
        case AF_INET6: size = MemoryLayout<sockaddr_in6>.size
        default: return nil
        }
        bytes = unsafe Array(UnsafeRawBufferPointer(start: address, count: size))
    }

    /// From such bytes, as the kernel wrote them; nil for families that we do not speak.
    package init?(bytes: [UInt8]) {
        let size = bytes.count
        guard size >= MemoryLayout<sockaddr_in>.size else { return nil }
        let family = unsafe bytes.withUnsafeBytes { unsafe $0.load(as: sa_family_t.self) }
        switch Int32(family) {
        case AF_INET: self.bytes = Array(bytes.prefix(MemoryLayout<sockaddr_in>.size))
        case AF_INET6 where size >= MemoryLayout<sockaddr_in6>.size:
            self.bytes = Array(bytes.prefix(MemoryLayout<sockaddr_in6>.size))
        default: return nil
        }
    }

    func withPointer<Result>(_ body: (UnsafePointer<sockaddr>) -> Result) -> Result {
        unsafe bytes.withUnsafeBytes { bytes in
            unsafe body(bytes.baseAddress!.assumingMemoryBound(to: sockaddr.self))
        }
    }

    /// The same with another port.
    package func with(port: UInt16) -> SocketAddress {
        var copy = self
        copy.bytes[2] = UInt8(port >> 8)
        copy.bytes[3] = UInt8(truncatingIfNeeded: port)
        return copy
    }

    /// The address alone: 4 bytes or 16.
    package var octets: [UInt8] {
        Array(bytes.count == MemoryLayout<sockaddr_in>.size ? bytes[4..<8] : bytes[8..<24])
    }

    package var port: UInt16 { UInt16(bytes[2]) << 8 | UInt16(bytes[3]) }

    package var address: Address { .host(host, port: port) }

    private var host: String {
        var name = [CChar](repeating: 0, count: 64)
        unsafe withPointer { pointer in
            _ = unsafe uv_ip_name(pointer, &name, name.count)
        }
        return String(
            decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}

extension SocketAddress {
    enum Kind {
        case connections, datagrams

        fileprivate var raw: Int32 {
            Int32(self == .connections ? SOCK_STREAM.rawValue : SOCK_DGRAM.rawValue)
        }
    }

    var length: socklen_t { socklen_t(bytes.count) }

    private var family: Int32 { unsafe withPointer { unsafe Int32($0.pointee.sa_family) } }

    /// A new socket with this name. `address` is what people call it.
    func bind(_ kind: Kind, _ address: Address) throws(LoopFailure) -> Int32 {
        try socket(kind, "listen on", address) { descriptor in
            var yes: Int32 = 1
            let size = socklen_t(MemoryLayout<Int32>.size)
            if kind == .connections {
                unsafe _ = setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, size)
            }
            if family == AF_INET6 {
                unsafe _ = setsockopt(descriptor, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &yes, size)
            }
            return unsafe withPointer { unsafe Glibc.bind(descriptor, $0, length) }
        }
    }

    /// A new socket for datagrams to and from here alone.
    func connect() throws(LoopFailure) -> Int32 {
        try socket(.datagrams, "connect to", address) { descriptor in
            unsafe withPointer { unsafe Glibc.connect(descriptor, $0, length) }
        }
    }

    private func socket(
        _ kind: Kind, _ action: String, _ address: Address, _ prepare: (Int32) -> Int32
    ) throws(LoopFailure) -> Int32 {
        let descriptor = Glibc.socket(family, kind.raw | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else {
            throw LoopFailure(status: -errno, action, "\(address)")
        }
        guard prepare(descriptor) == 0 else {
            let code = errno
            Glibc.close(descriptor)
            throw LoopFailure(status: -code, action, "\(address)")
        }
        return descriptor
    }

    /// The name that a socket has.
    package init?(boundTo descriptor: Int32) {
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let found = unsafe withUnsafeMutableBytes(of: &storage) { bytes -> SocketAddress? in
            let address = unsafe bytes.baseAddress!.assumingMemoryBound(to: sockaddr.self)
            guard unsafe getsockname(descriptor, address, &length) == 0 else { return nil }
            return unsafe SocketAddress(address)
        }
        guard let found else { return nil }
        self = found
    }
}
