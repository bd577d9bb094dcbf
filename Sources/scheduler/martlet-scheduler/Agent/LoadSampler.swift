import Base
import Daemon
import EventLoop
import Placement
import SystemdBus

/// Samples this machine's load: the usage of its units from their cgroups, and pressure stall
/// information from /proc/pressure.
final class LoadSampler {
    private let loop: Loop
    private let onChange: (Machine.Load) -> Void
    private var tracker: LoadTracker
    private var timer: Timer?
    /// The cgroup of each unit that is up.
    private var groups: [String: String] = [:]
    private var ticks = 0

    /// Pressure is read at every interval, because memory runs out quickly. Unit usage is read at
    /// every `unitSampleInterval`-th interval.
    private static let interval = Instant.Span.seconds(2)
    private static let unitSampleInterval = 5

    init(on loop: Loop, cpu: Int, memory: Int, onNews: @escaping (Machine.Load) -> Void) {
        self.loop = loop
        self.onChange = onNews
        tracker = LoadTracker(cpu: cpu, memory: memory)
        timer = Timer(on: loop) { [weak self] _ in self?.read() }
        timer?.start(every: LoadSampler.interval)
    }

    private static let tree =
        FileStamp(of: "/sys/fs/cgroup/cgroup.controllers") == nil
        ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup"

    /// Sets the cgroup of a unit that is up; nil stops sampling it.
    func track(_ unit: String, group: String?) { groups[unit] = group }

    private func read() {
        if ticks % LoadSampler.unitSampleInterval == 0 { tracker.read(units(), at: loop.now) }
        ticks += 1
        tracker.updatePressure(
            cpu: LoadSampler.text("/proc/pressure/cpu"),
            memory: LoadSampler.text("/proc/pressure/memory"),
            disk: LoadSampler.text("/proc/pressure/io"))
        if let news = tracker.takeUpdate() { onChange(news) }
    }

    private func units() -> [LoadTracker.Reading] {
        groups.map { unit, group in
            let folder = LoadSampler.tree + group
            let time = LoadSampler.text(folder + "/cpu.stat").prefix { $0 != "\n" }.split(
                separator: " ")
            let memory = LoadSampler.text(folder + "/memory.current").prefix { $0 != "\n" }
            return LoadTracker.Reading(
                unit: unit,
                cpu: Instant.Span(nanoseconds: (time.last.flatMap { UInt64($0) } ?? 0) * 1_000),
                memory: Int(memory) ?? 0)
        }
    }

    private static func text(_ path: String) -> String {
        String(decoding: (try? SmallFile.read(path, limit: 4096)) ?? [], as: UTF8.self)
    }

    func close() { timer?.close() }
}
