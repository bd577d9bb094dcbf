import Base
import EventLoop
import Placement

/// Samples this machine's load: the usage of its units from their cgroups, and pressure stall
/// information from /proc/pressure.
final class LoadSampler {
    private let loop: Loop
    private let onChange: (Machine.Load) -> Void
    private var tracker: LoadTracker
    private var timer: Timer?
    private let groups: UnitGroups
    private var ticks = 0

    /// Pressure is read at every interval, because memory runs out quickly. Unit usage is read at
    /// every `unitSampleInterval`-th interval.
    private static let interval = Instant.Span.seconds(2)
    private static let unitSampleInterval = 5

    init(
        on loop: Loop, _ groups: UnitGroups, cpu: Int, memory: Int,
        onNews: @escaping (Machine.Load) -> Void
    ) {
        (self.loop, self.groups) = (loop, groups)
        self.onChange = onNews
        tracker = LoadTracker(cpu: cpu, memory: memory)
        timer = Timer(on: loop) { [weak self] _ in self?.read() }
        timer?.start(every: LoadSampler.interval)
    }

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
        groups.folders.map { unit, folder in
            let time = LoadSampler.text(folder + "/cpu.stat").prefix { $0 != "\n" }.split(
                separator: " ")
            let memory = LoadSampler.text(folder + "/memory.current").prefix { $0 != "\n" }
            return LoadTracker.Reading(
                unit: unit,
                cpu: Instant.Span(nanoseconds: (time.last.flatMap { UInt64($0) } ?? 0) * 1_000),
                memory: Int(memory) ?? 0)
        }
    }

    private static func text(_ path: String) -> String { UnitGroups.text(path) ?? "" }

    func close() { timer?.close() }
}
