package import Base
package import UnitFiles
internal import Volumes
package import Wire

/// Orders one machine's tasks: one job at a time for each volume, and none on a volume in use.
package struct VolumeWorker: Equatable, Sendable {
    package enum Effect: Equatable, Sendable {
        /// Completed by `finished`, even if it is stopped.
        case start(VolumeTask)
        /// Ends the task's job, and the calls that it has admitted.
        case stop(String)
    }

    private var tasks: [VolumeTask] = []
    private var running: [VolumeTask] = []
    private var stopped: Set<String> = []
    private var results: [String: VolumeTaskReport] = [:]
    private var retries: [String: Instant] = [:]

    package init() {}

    /// What to publish; nil for nothing.
    package var reports: VolumeTaskReports? {
        guard !tasks.isEmpty else { return nil }
        return VolumeTaskReports(
            reports: tasks.map { results[$0.name] ?? VolumeTaskReport(name: $0.name) })
    }

    package var due: Instant { retries.values.min() ?? .never }

    /// The task that admits a sender's calls.
    package func receiver(named name: String) -> VolumeTask? {
        tasks.first { $0.name == name && $0.action == .receive && results[name]?.done == true }
    }

    /// A job that renames directories is left to finish.
    package mutating func set(_ list: VolumeTasks?, cluster: UInt64?) -> [Effect] {
        let wanted = list?.cluster == cluster ? list?.tasks ?? [] : []
        let gone = tasks.filter { old in !wanted.contains { $0.name == old.name } }
        tasks = wanted
        for task in gone { (results[task.name], retries[task.name]) = (nil, nil) }
        stopped.formUnion(gone.map(\.name).filter { name in running.contains { $0.name == name } })
        return gone.filter { [.receive, .send, .sendFrozen, .sendStopped].contains($0.action) }
            .map { .stop($0.name) }
    }

    package mutating func progress(of name: String, _ progress: VolumeProgress) {
        guard !stopped.contains(name) else { return }
        results[name] = VolumeTaskReport(name: name, progress: progress)
    }

    package mutating func finished(_ report: VolumeTaskReport, at now: Instant) {
        running.removeAll { $0.name == report.name }
        guard stopped.remove(report.name) == nil,
            let task = tasks.first(where: { $0.name == report.name })
        else { return }
        results[task.name] = report
        if !report.done, [.retire, .uninstall, .discard].contains(task.action) {
            retries[task.name] = now + Limits.upkeepRetry
        }
    }

    /// `user` returns a unit of this machine that names the volume.
    package mutating func plan(at now: Instant, user: (UnitVolume) -> String?) -> [Effect] {
        var effects: [Effect] = []
        for task in tasks where results[task.name] == nil || retries[task.name] ?? .never <= now {
            let data = task.data ?? VolumeSet()
            guard
                !running.contains(where: { $0.name == task.name || $0.data?.overlaps(data) == true }
                )
            else {
                retries[task.name]? = now + Limits.upkeepRetry
                continue
            }
            retries[task.name] = nil
            let needsRest = [.sendStopped, .install, .retire].contains(task.action)
            if needsRest, let unit = data.volumes.compactMap({ user($0.volume) }).first {
                let failure = "the unit '\(unit)' uses a volume of this name"
                finished(
                    VolumeTaskReport(name: task.name, failure: failure, permanent: true), at: now)
            } else {
                running.append(task)
                effects.append(.start(task))
            }
        }
        return effects
    }
}
