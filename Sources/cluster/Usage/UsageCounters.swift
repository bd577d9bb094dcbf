package import Base

/// One reading of a unit. All but its memory rise for as long as it runs.
package struct UsageCounters: Equatable, Sendable {
    package struct Traffic: Equatable, Sendable {
        package var incoming: UInt64 = 0
        package var outgoing: UInt64 = 0
    }

    package private(set) var cpuMicroseconds: UInt64
    /// In bytes, without the cache that the kernel would drop first, as Docker counts.
    package var memory: UInt64?
    /// Nil for a unit on the machine's own network.
    package private(set) var network: Traffic?
    /// Nil where the kernel does not count it.
    package private(set) var disk: Traffic?

    /// `file` reads a file of the unit's cgroup, and `devices` is /proc/PID/net/dev. It fails for a cgroup
    /// that is gone.
    package init?(devices: String?, file: (String) -> String?) {
        guard let cpu = UsageCounters.number("usage_usec", in: file("cpu.stat")) else { return nil }
        cpuMicroseconds = cpu
        memory = file("memory.current").flatMap { UInt64($0.dropLast()) }.map {
            $0 - min($0, UsageCounters.number("inactive_file", in: file("memory.stat")) ?? 0)
        }
        disk = file("io.stat").map(UsageCounters.disk)
        network = devices.map(UsageCounters.network)
    }

    private static func rows(_ text: String) -> [[Substring]] {
        text.utf8.split(separator: 0x0A).map { $0.split(separator: 0x20).map(Substring.init) }
    }

    /// The value of a line `NAME NUMBER`.
    package static func number(_ name: String, in text: String?) -> UInt64? {
        let start = Array("\(name) ".utf8)
        return text?.utf8.split(separator: 0x0A).first { $0.starts(with: start) }.flatMap {
            UInt64(Substring($0.dropFirst(start.count)))
        }
    }

    /// A device of the device mapper or of md passes its requests on, so the busiest device counts.
    private static func disk(_ text: String) -> Traffic {
        let words = rows(text).joined()
        let most = { (name: String) in
            words.filter { $0.hasPrefix(name) }.compactMap { UInt64($0.dropFirst(name.count)) }
                .max() ?? 0
        }
        return Traffic(incoming: most("rbytes="), outgoing: most("wbytes="))
    }

    private static func network(_ text: String) -> Traffic {
        rows(text).filter { $0.count > 9 && $0[0].hasSuffix(":") && $0[0] != "lo:" }
            .reduce(into: Traffic()) {
                $0.incoming &+= UInt64($1[1]) ?? 0
                $0.outgoing &+= UInt64($1[9]) ?? 0
            }
    }
}

/// Turns two readings of all units into rates.
package struct UsageMeter: Sendable {
    private var last: [String: UsageCounters] = [:]
    package private(set) var time: Instant?

    package init() {}

    /// The first reading yields nothing. A unit that has started since the last one counts from zero.
    package mutating func read(_ units: [String: UsageCounters], at now: Instant, minute: UInt32)
        -> [String: UsagePoint]
    {
        defer { (last, time) = (units, now) }
        guard let time, now > time else { return [:] }
        let seconds = Double(now.since(time).nanoseconds) / 1e9
        return Dictionary(
            uniqueKeysWithValues: units.map { unit, new in
                let old = last[unit].flatMap {
                    $0.cpuMicroseconds <= new.cpuMicroseconds ? $0 : nil
                }
                let rate = { (counter: (UsageCounters) -> UInt64?) -> UInt32 in
                    let (now, before) = (counter(new) ?? 0, old.flatMap(counter) ?? 0)
                    return UInt32(
                        min(
                            Double(now >= before ? now - before : now) / seconds, Double(UInt32.max)
                        ))
                }
                let numbers = [
                    minute, rate(\.cpuMicroseconds), UInt32(clamping: (new.memory ?? 0) >> 10),
                    rate(\.network?.incoming), rate(\.network?.outgoing), rate(\.disk?.incoming),
                    rate(\.disk?.outgoing),
                ]
                return (unit, UsagePoint(numbers))
            })
    }
}
