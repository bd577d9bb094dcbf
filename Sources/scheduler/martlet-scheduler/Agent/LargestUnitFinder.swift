import Base
import Daemon
import EventLoop
import UnitFiles
import VolumeFiles

/// Finds the unit that has the most on the disk, in its volumes and its container's own file system.
final class LargestUnitFinder {
    private(set) var largest: (unit: String, bytes: UInt64)?
    private let loop: Loop
    private let groups: UnitGroups
    private let volumes: VolumeSampler
    /// Nil while du runs.
    private var due: Instant? = .zero

    private static let pause = Instant.Span.seconds(20)

    init(on loop: Loop, _ groups: UnitGroups, _ volumes: VolumeSampler) {
        (self.loop, self.groups, self.volumes) = (loop, groups, volumes)
    }

    /// Measures only while `isNeeded`, and for at most a tenth of the time.
    func update(isNeeded: Bool) {
        guard isNeeded else {
            largest = nil
            return
        }
        guard let due, loop.now >= due else { return }
        var users: [String: String] = [:]
        for unit in groups.names.sorted(by: >) {
            for path in volumes.folders(of: unit) + groups.writableLayer(of: unit) {
                users[path] = unit
            }
        }
        guard !users.isEmpty else {
            largest = nil
            return
        }
        self.due = nil
        let words =
            SchedulerPrograms.transient("Find what fills the disk", ["SuccessExitStatus=1"])
            + ["--pipe", "du", "-sxD", "--block-size=1", "--"] + users.keys
        Subprocess.start(words, timeout: .seconds(1_800), on: loop) {
            [weak self, start = loop.now] in
            self?.finish($0.output, users, since: start)
        }
    }

    private func finish(_ output: String, _ users: [String: String], since start: Instant) {
        let rest = Instant.Span(nanoseconds: loop.now.since(start).nanoseconds * 9)
        due = loop.now + max(rest, LargestUnitFinder.pause)
        var sums: [String: UInt64] = [:]
        for fields in output.split(separator: "\n").map({ $0.split(separator: "\t", maxSplits: 1) })
        {
            guard fields.count == 2, let unit = users[String(fields[1])] else { continue }
            sums[unit, default: 0] += UInt64(fields[0]) ?? 0
        }
        largest = sums.max { ($0.value, $0.key) < ($1.value, $1.key) }.map { ($0.key, $0.value) }
    }
}
