import Base
import Daemon
import EventLoop
import Glibc
import Scheduling
import VolumeFiles

/// Reads the cgroups of containers that have just started, for their `ContainerWatch`.
final class ContainerWatcher {
    private struct Entry {
        var watch: ContainerWatch
        /// The unit's cgroup, once systemd has named it.
        var group: String?
        let onPass: () -> Void
    }

    private let loop: Loop
    private var entries: [String: Entry] = [:]
    private var timer: Timer?

    init(on loop: Loop) {
        self.loop = loop
        timer = Timer(on: loop) { [weak self] _ in self?.sampleDue() }
    }

    func watch(_ unit: String, onPass: @escaping () -> Void) {
        entries[unit] = Entry(watch: ContainerWatch(sample(nil), at: loop.now), onPass: onPass)
        sampleDue()
    }

    func set(group: String, of unit: String) {
        guard entries[unit] != nil else { return }
        entries[unit]?.group = group
        entries[unit]?.watch = ContainerWatch(sample(group), at: loop.now)
    }

    func forget(_ unit: String) { entries[unit] = nil }

    private func sampleDue() {
        for (unit, entry) in entries where entry.watch.due <= loop.now {
            let sample = sample(entry.group)
            guard entries[unit]?.watch.passes(sample, at: loop.now) == true else { continue }
            entries[unit] = nil
            entry.onPass()
        }
        if let due = entries.values.map(\.watch.due).min() { timer?.start(at: due) }
    }

    /// Quadlet puts podman's monitor into the subgroup `runtime`, and the container beside it. With
    /// any other layout, systemd's state is all that is known.
    private func sample(_ group: String?) -> ContainerWatch.Sample {
        let folder = group.map { ControlGroup.root + $0 }
        guard let folder, let names = try? SmallFile.names(in: folder), names.contains("runtime")
        else { return .init(hasProcesses: true, stalled: .seconds(0)) }
        let payloads = names.filter { $0.hasPrefix("libpod-payload-") }.map { "\(folder)/\($0)" }
        let totals = payloads.flatMap { ["\($0)/cpu.pressure", "\($0)/io.pressure"] }.compactMap {
            lines(of: $0).first?.split(separator: "=").last.flatMap { UInt64($0) }
        }
        return .init(
            hasProcesses: payloads.contains {
                lines(of: "\($0)/cgroup.events").contains("populated 1")
            }, stalled: .milliseconds((totals.max() ?? 0) / 1_000))
    }

    private func lines(of path: String) -> [Substring] {
        String(decoding: ExecTarget.read(path, in: AT_FDCWD), as: UTF8.self).split(separator: "\n")
    }

    func close() { timer?.close() }
}
