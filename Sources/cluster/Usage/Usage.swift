/// What units use of their machines. None of it is in the store.
///
/// - `UsageCounters` is one reading of a unit's cgroup, and `UsageMeter` turns readings into `UsagePoint`s.
/// - `MemoryKills` tells a unit that ran out of memory from one that was killed otherwise.
/// - `UnitSlices` limits what units use together, and `LimitWatch` says which limits they have reached.
/// - `UsageRing` is a machine's points of the last day.
/// - `UsageReport` joins the machines' answers into services and replicas, each with `UsageFigures`.
/// - `UsageMetrics` is the same for Prometheus.
///
/// Invariant: a figure that the kernel does not count is absent, and never 0.
///
/// Imports: `AccessLog`, `ClusterModel`, `Volumes`, `UnitFiles`, `Prometheus`, `Wire`, `Base`. Never:
/// files, clocks.

/// What a unit has used during a short time; proto/machine.proto has the units.
package struct UsagePoint: Equatable, Sendable {
    package var minute: UInt32 = 0
    package var cpu: UInt32 = 0
    package var memoryKiB: UInt32 = 0
    package var received: UInt32 = 0
    package var sent: UInt32 = 0
    package var read: UInt32 = 0
    package var written: UInt32 = 0

    private static let size = 28

    private var numbers: [UInt32] { [minute, cpu, memoryKiB, received, sent, read, written] }

    package init(_ numbers: [UInt32]) {
        (minute, cpu, memoryKiB) = (numbers[0], numbers[1], numbers[2])
        (received, sent, read, written) = (numbers[3], numbers[4], numbers[5], numbers[6])
    }

    /// The rates are summed and divided by `count`. Memory is summed only for points of the same time.
    init(
        at minute: UInt32, combining points: some Collection<UsagePoint>, over count: Int,
        sumsMemory: Bool
    ) {
        var sums = [UInt64](repeating: 0, count: 7)
        for point in points {
            for (index, number) in point.numbers.enumerated() { sums[index] += UInt64(number) }
        }
        self.init(sums.map { UInt32(clamping: $0 / UInt64(max(1, count))) })
        self.minute = minute
        memoryKiB = sumsMemory ? UInt32(clamping: sums[2]) : points.map(\.memoryKiB).max() ?? 0
    }

    package static func encode(_ points: some Sequence<UsagePoint>) -> [UInt8] {
        var bytes: [UInt8] = []
        for number in points.flatMap(\.numbers) {
            for shift in [0, 8, 16, 24] { bytes.append(UInt8(truncatingIfNeeded: number >> shift)) }
        }
        return bytes
    }

    /// An incomplete point at the end is left out.
    package static func decode(_ bytes: [UInt8]) -> [UsagePoint] {
        (0..<bytes.count / size).map { point in
            UsagePoint(
                (0..<7).map { field in
                    (0..<4).reduce(0) {
                        $0 | UInt32(bytes[point * size + field * 4 + $1]) << (8 * $1)
                    }
                })
        }
    }
}
