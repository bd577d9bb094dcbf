package enum NetworkLimits {
    /// It has room for 2,032 machines, and avoids the default networks of podman and the clouds.
    package static let defaultRange = AddressRange("10.24.0.0/13")!
    package static let prefixLengths = 8...22
    /// The scheduler gives these addresses of a subnet to units, and podman the rest to other containers.
    package static let fixedHosts: ClosedRange<UInt32> = 2...127
    package static let dynamicHosts: ClosedRange<UInt32> = 128...254
    /// WireGuard's headers over IPv6.
    package static let tunnelOverhead: UInt32 = 80
    package static let mtu: ClosedRange<UInt32> = 1_000...8_920
    package static let defaultMTU: UInt32 = 1_420
    /// The number of a machine's source addresses that firewalls admit.
    package static let sources = 4
    /// The number of a machine's own addresses, and of its public ports, that other machines learn.
    package static let exposed = (addresses: 32, ports: 1_000)
    package static let savedBytes = 64 << 20
}
