import Base
import Daemon
import EventLoop
import Prometheus
import Usage
import Wire

/// Reads what the units use: each minute for the ring, and whenever somebody asks.
final class UsageSampler {
    private let loop: Loop
    private let groups: UnitGroups
    private let path: String
    private var ring: UsageRing
    private var minutes = UsageMeter()
    private var requests = UsageMeter()
    private var waiting: [(request: UsageRequest, then: (MachineUsage) -> Void)] = []
    private var timers: (minute: Timer, request: Timer)?
    /// A slow disk must not hold up the leases.
    private let writer: Worker<Void>

    /// A request gets the rates since the last one, unless that is too old. Then it waits for `window`.
    private static let (window, staleness) = (Instant.Span.seconds(1), Instant.Span.seconds(20))
    /// A crash of the machine loses the points of so many minutes.
    private static let savingMinutes: UInt32 = 15

    /// The file's name begins with a dot, because the others in `directory` are assignments.
    init(on loop: Loop, _ groups: UnitGroups, directory: String) {
        (self.loop, self.groups, path) = (loop, groups, directory + "/.usage")
        let bytes = (try? SmallFile.read(path, limit: 16 << 20)) ?? []
        ring = UsageRing(saved: (try? MachineUsage(decoding: bytes.span)) ?? MachineUsage())
        writer = Worker(on: loop, name: "usage") {}
        timers = (
            Timer(on: loop) { [weak self] _ in self?.record() },
            Timer(on: loop) { [weak self] _ in self?.answer() }
        )
        // By then systemd has named the cgroups of the units that run already.
        timers?.minute.start(after: .seconds(5))
    }

    private var minute: UInt32 { UInt32(clamping: Loop.wallClock.nanoseconds / 60_000_000_000) }

    private func record() {
        let (counters, minute) = (groups.read(), minute)
        let points = minutes.read(counters, at: loop.now, minute: minute)
        if !points.isEmpty || counters.isEmpty { ring.add(points, counters, at: minute) }
        let rest = 60_000 - Loop.wallClock.nanoseconds / 1_000_000 % 60_000
        timers?.minute.start(after: .milliseconds(rest + 100))
        guard minute % UsageSampler.savingMinutes == 0, !points.isEmpty else { return }
        writer.perform { [ring, path] _ in
            UsageSampler.save(ring, to: path)
        } then: {
        }
    }

    /// A full disk costs only the history.
    private static func save(_ ring: UsageRing, to path: String) {
        try? SmallFile.replace(path, ring.saved.encoded, mode: 0o600)
    }

    func report(_ request: UsageRequest, then: @escaping (MachineUsage) -> Void) {
        waiting.append((request, then))
        guard waiting.count == 1 else { return }
        if requests.time.map({ loop.now.since($0) > UsageSampler.staleness }) ?? true {
            _ = requests.read(groups.read(), at: loop.now, minute: minute)
        }
        timers?.request.start(at: (requests.time ?? loop.now) + UsageSampler.window)
    }

    private func answer() {
        let (counters, minute) = (groups.read(), minute)
        let points = requests.read(counters, at: loop.now, minute: minute)
        for (request, then) in exchange(&waiting, with: []) {
            var earlier = Dictionary(
                uniqueKeysWithValues: ring.history(request, at: minute).map { ($0.unit, $0) })
            let present = groups.units.filter { $0.unit.hasPrefix(request.prefix) }.map { known in
                var (unit, past) = (known, earlier.removeValue(forKey: known.unit) ?? UnitUsage())
                unit.current = UsagePoint.encode(points[unit.unit].map { [$0] } ?? [])
                unit.history = exchange(&past.history, with: [])
                unit.hasNetwork = past.hasNetwork || counters[unit.unit]?.network != nil
                unit.hasDisk = past.hasDisk || counters[unit.unit]?.disk != nil
                return unit
            }
            then(MachineUsage(units: present + earlier.values.sorted { $0.unit < $1.unit }))
        }
    }

    func collectMetrics(into page: inout Exposition) {
        let counters = groups.read()
        UsageMetrics.collect(groups.units, counters, into: &page)
    }

    func close() {
        timers?.minute.close()
        timers.take()?.request.close()
        writer.close()
        if !ring.isEmpty { UsageSampler.save(ring, to: path) }
    }
}
