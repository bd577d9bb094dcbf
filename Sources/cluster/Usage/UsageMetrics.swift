internal import Base
package import Prometheus
internal import UnitFiles
package import Wire

/// The usage of a machine's units, for its scheduler's metrics.
package enum UsageMetrics {
    /// `units` has the limits and the kills, and `counters` the units that run.
    package static func collect(
        _ units: [UnitUsage], _ counters: [String: UsageCounters], into page: inout Exposition
    ) {
        func family(
            _ name: String, _ kind: Exposition.Kind, _ help: String,
            _ value: (UnitUsage, UsageCounters?) -> Exposition.Number?
        ) {
            page.family("martlet_unit_\(name)", kind, help)
            for unit in units {
                guard let number = value(unit, counters[unit.unit]) else { continue }
                let parts = UsageReport.service(of: unit.unit).split(separator: ":", maxSplits: 1)
                page.sample(
                    number, ("project", parts.count == 2 ? String(parts[0]) : ""),
                    ("service", String(parts.last ?? "")), ("unit", unit.unit))
            }
        }
        let seconds = { (microseconds: UInt64) in
            Exposition.Number(seconds: Instant.Span(nanoseconds: microseconds &* 1_000))
        }
        family("cpu_seconds_total", .counter, "CPU time of the unit.") {
            $1.map { seconds($0.cpuMicroseconds) }
        }
        family("cpu_limit_cores", .gauge, "The cores that the unit may use.") { unit, _ in
            unit.cpuLimit == 0 ? nil : seconds(unit.cpuLimit)
        }
        family("memory_bytes", .gauge, "Memory of the unit, without inactive cache.") {
            $1?.memory.map { .init($0) }
        }
        family("memory_limit_bytes", .gauge, "The memory that the unit may use.") { unit, _ in
            unit.memoryLimit == 0 ? nil : .init(unit.memoryLimit)
        }
        family("network_receive_bytes_total", .counter, "Bytes that the container has received.") {
            $1?.network.map { .init($0.incoming) }
        }
        family("network_transmit_bytes_total", .counter, "Bytes that the container has sent.") {
            $1?.network.map { .init($0.outgoing) }
        }
        family("disk_read_bytes_total", .counter, "Bytes that the unit has read from a disk.") {
            $1?.disk.map { .init($0.incoming) }
        }
        family("disk_written_bytes_total", .counter, "Bytes that the unit has written to a disk.") {
            $1?.disk.map { .init($0.outgoing) }
        }
        family(
            "oom_kills_total", .counter,
            "Processes of the unit that were killed for lack of memory."
        ) { unit, _ in
            .init(UInt64(unit.oomKills))
        }
    }
}
