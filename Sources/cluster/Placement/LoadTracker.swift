package import Base

/// Computes a machine's load from the usage of its units. The load is smoothed, and reported only
/// after a significant change.
package struct LoadTracker: Equatable, Sendable {
    /// One sample of a unit's usage.
    package struct Reading: Equatable, Sendable {
        package var unit: String
        /// Cumulative CPU time.
        package var cpu: Instant.Span
        /// Bytes.
        package var memory: Int

        package init(unit: String, cpu: Instant.Span, memory: Int) {
            self.unit = unit
            self.cpu = cpu
            self.memory = memory
        }
    }

    private let cpu: Int
    private let memory: Int
    private var last: [String: Instant.Span] = [:]
    private var read = Instant.never
    /// Millicores, as a moving average in which each sample has a weight of one third.
    private var cores: Double = 0
    private var load = Machine.Load()
    private var published = Machine.Load()

    /// - Parameters:
    ///   - cpu: the machine's capacity in millicores.
    ///   - memory: the machine's capacity in bytes.
    package init(cpu: Int, memory: Int) {
        self.cpu = max(1, cpu)
        self.memory = max(1, memory)
    }

    package mutating func read(_ units: [Reading], at now: Instant) {
        let elapsed = read == .never ? 0 : now.since(read).nanoseconds
        var used: UInt64 = 0
        var next: [String: Instant.Span] = [:]
        for unit in units {
            // The counter of a restarted unit starts again at zero.
            let before = last[unit.unit]?.nanoseconds ?? unit.cpu.nanoseconds
            used += unit.cpu.nanoseconds >= before ? unit.cpu.nanoseconds - before : 0
            next[unit.unit] = unit.cpu
        }
        last = next
        read = now
        if elapsed > 0 { cores += (Double(used) * 1_000 / Double(elapsed) - cores) / 3 }
        load.cpu = Int(cores)
        load.memory = units.reduce(0) { $0 + $1.memory }
    }

    /// Takes the contents of the files in /proc/pressure, and uses their 10-second averages.
    package mutating func updatePressure(cpu: String, memory: String, disk: String) {
        load.cpuPressure = LoadTracker.share(cpu, "some")
        load.memoryPressure = LoadTracker.share(memory, "some")
        load.memoryStall = LoadTracker.share(memory, "full")
        load.diskPressure = LoadTracker.share(disk, "some")
    }

    /// Parses thousandths: 12 for "some avg10=1.23 avg60=…".
    private static func share(_ text: String, _ kind: String) -> Int {
        for line in text.split(separator: "\n") where line.hasPrefix(kind + " avg10=") {
            let number = line.dropFirst(kind.utf8.count + 7).prefix { $0 != " " }
            return Int((Double(String(number)) ?? 0) * 10)
        }
        return 0
    }

    /// The load to publish; nil if it is close to the last one published.
    package mutating func takeUpdate() -> Machine.Load? {
        let isNew =
            abs(load.cpu - published.cpu) > cpu / Limits.notable
            || abs(load.memory - published.memory) > memory / Limits.notable
            || LoadTracker.differs(load.cpuPressure, published.cpuPressure)
            || LoadTracker.differs(load.memoryPressure, published.memoryPressure)
            || LoadTracker.differs(load.diskPressure, published.diskPressure)
            || LoadTracker.differs(load.memoryStall, published.memoryStall)
        guard isNew else { return nil }
        published = load
        return load
    }

    /// Whether pressure changed by more than `Limits.pressure`, or dropped to zero from a
    /// noticeable level.
    private static func differs(_ now: Int, _ then: Int) -> Bool {
        abs(now - then) > Limits.pressure || (now == 0 && then > Limits.pressure / 4)
    }
}
