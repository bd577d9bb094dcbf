import Base
import Daemon
import EventLoop
import Placement
import SystemdBus

/// Samples this machine's load: the usage of its units from their cgroups, and pressure stall
/// information from /proc/pressure.
final class Meter {
    private let loop: Loop
    private let onNews: (Machine.Load) -> Void
    private var gauge: Gauge
    private var timer: Timer?
    /// The cgroup of each unit that is up.
    private var groups: [String: String] = [:]
    private var beats = 0

    /// Pressure is read at every interval, because memory runs out quickly. Unit usage is read at
    /// every `sweep`-th interval.
    private static let beat = Instant.Span.seconds(2)
    private static let sweep = 5

    init(on loop: Loop, cpu: Int, memory: Int, onNews: @escaping (Machine.Load) -> Void) {
        self.loop = loop
        self.onNews = onNews
        gauge = Gauge(cpu: cpu, memory: memory)
        timer = Timer(on: loop) { [weak self] _ in self?.read() }
        timer?.start(every: Meter.beat)
    }

    private static let tree =
        FileMark(of: "/sys/fs/cgroup/cgroup.controllers") == nil
        ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup"

    /// Sets the cgroup of a unit that is up; nil stops sampling it.
    func note(_ unit: String, group: String?) { groups[unit] = group }

    private func read() {
        if beats % Meter.sweep == 0 { gauge.read(units(), at: loop.now) }
        beats += 1
        gauge.press(
            cpu: Meter.text("/proc/pressure/cpu"), memory: Meter.text("/proc/pressure/memory"),
            disk: Meter.text("/proc/pressure/io"))
        if let news = gauge.news() { onNews(news) }
    }

    private func units() -> [Gauge.Reading] {
        groups.map { unit, group in
            let folder = Meter.tree + group
            let time = Meter.text(folder + "/cpu.stat").prefix { $0 != "\n" }.split(separator: " ")
            let memory = Meter.text(folder + "/memory.current").prefix { $0 != "\n" }
            return Gauge.Reading(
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
