/// What a template can read of the machine that renders it.
package struct HostData: Equatable, Sendable {
    /// A question that needs IO. `Template.evaluate` returns those that have no answer yet.
    package enum Query: Hashable, Sendable {
        case addresses(String)
        case services(String)
        case fileExists(String)
    }

    package enum Answer: Equatable, Sendable {
        case addresses([String])
        case services([ServiceRecord])
        case fileExists(Bool)
    }

    /// A DNS SRV record.
    package struct ServiceRecord: Equatable, Sendable {
        var target: String
        var port: UInt16
        var priority: UInt16
        var weight: UInt16

        package init(target: String, port: UInt16, priority: UInt16, weight: UInt16) {
            (self.target, self.port, self.priority, self.weight) = (target, port, priority, weight)
        }
    }

    package var environment: [[UInt8]: [UInt8]] = [:]
    package var time = LocalTime(nanoseconds: 0)
    package var answers: [Query: Answer] = [:]

    package init() {}
}

/// A point in time, with the time zone in which it is printed.
package struct LocalTime: Equatable, Sendable {
    /// Since 1970.
    var nanoseconds: UInt64
    /// Seconds east of UTC.
    var offset: Int
    var zone: String

    package init(nanoseconds: UInt64, offset: Int = 0, zone: String = "UTC") {
        (self.nanoseconds, self.offset, self.zone) = (nanoseconds, offset, zone)
    }
}
