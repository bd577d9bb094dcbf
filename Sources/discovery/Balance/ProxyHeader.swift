/// The PROXY protocol, version 2: what an instance is told before the caller's first byte.
/// https://www.haproxy.org/download/2.8/doc/proxy-protocol.txt, section 2.2.
package enum ProxyHeader {
    private static let signature: [UInt8] = [
        0x0D, 0x0A, 0x0D, 0x0A, 0x00, 0x0D, 0x0A, 0x51, 0x55, 0x49, 0x54, 0x0A,
    ]

    /// Of a TCP connection. Addresses are 4 or 16 bytes, both of one family.
    package static func bytes(
        from source: (address: [UInt8], port: UInt16), to target: (address: [UInt8], port: UInt16)
    ) -> [UInt8] {
        let addresses = source.address + target.address
        let family: UInt8 = addresses.count == 8 ? 0x11 : 0x21
        let length = addresses.count + 4
        return signature + [0x21, family, UInt8(length >> 8), UInt8(length & 255)] + addresses
            + big(source.port) + big(target.port)
    }

    private static func big(_ port: UInt16) -> [UInt8] { [UInt8(port >> 8), UInt8(port & 255)] }
}
