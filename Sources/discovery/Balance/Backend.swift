package import Wire

/// An instance as somebody to connect to.
package struct Backend: Equatable, Sendable {
    /// An IP address, without brackets.
    package var address: String
    package var port: UInt16
    package var weight: Int
    package var priority: UInt32
    package var zone: String
    /// When it came to its condition. One that began anew is not blamed for what was.
    package var since: UInt64

    package init(
        address: String, port: UInt16, weight: Int = Limits.weight, priority: UInt32 = 0,
        zone: String = "", since: UInt64 = 0
    ) {
        self.address = address
        self.port = port
        self.weight = weight
        self.priority = priority
        self.zone = zone
        self.since = since
    }

    package init(_ instance: Instance) {
        self.init(
            address: instance.address, port: UInt16(truncatingIfNeeded: instance.port),
            weight: instance.weight == 0
                ? Limits.weight : Int(min(instance.weight, UInt32(Limits.heaviest))),
            priority: instance.priority, zone: instance.zone, since: instance.since)
    }

    /// Where it is; no two of a service are at one place.
    package var place: String { "\(address) \(port)" }
}
