package import Base
package import Wire

extension ReleaseRollout {
    package func isDone(_ record: UpdateRecord) -> Bool {
        rollingBack ? record.version != version : record.version == version && record.confirmed
    }

    /// After a halt, the machine that failed tries again. `time` counts from 1970.
    package mutating func resume(skipping skipped: [String], at time: Instant) {
        if phase == .halted { attempt = max(attempt + 1, time.nanoseconds) }
        (phase, halt, since) = (.running, "", time.nanoseconds / 1_000_000_000)
        machines.removeAll { skipped.contains($0.name) }
        if skipped.contains(current) { current = "" }
    }

    /// The machines that have yet to reboot, in their order.
    package func remaining(in cluster: ClusterView) -> [String] {
        let names = machines.map(\.name).filter { cluster.updateRecords[$0].map(isDone) == false }
        return rollingBack ? names.reversed() : names
    }

    /// One line for people, to follow "rollout of version V: ".
    package func summary(in cluster: ClusterView) -> String {
        let left = remaining(in: cluster)
        let count =
            rollingBack
            ? "\(counted(left.count, "machine")) left to roll back"
            : "\(machines.count - left.count) of \(counted(machines.count, "machine")) updated"
        switch phase {
        case .finished: return rollingBack ? "rolled back" : "complete"
        case .aborted: return "aborted"
        case .halted: return "halted: \(halt)"
        case .paused: return "paused; \(count)"
        case .running, .unrecognized:
            let awaited =
                current.isEmpty ? left : cluster.rebootLocks[current] == nil ? [current] : []
            let waits = !awaited.isEmpty && !awaited.contains(where: cluster.isAvailable)
            return (rollingBack ? "rolling back; " : "") + count
                + (waits
                    ? "; waiting for \(awaited.map { "'\($0)'" }.joined(separator: ", ")) (offline or on hold)"
                    : "")
        }
    }
}

extension Instant.Span {
    /// Rounded up, for the fields of the records.
    package var wholeSeconds: UInt32 {
        UInt32(clamping: nanoseconds / 1_000_000_000 + (nanoseconds % 1_000_000_000 == 0 ? 0 : 1))
    }
}

extension ClusterView {
    package func describeLock(of machine: String) -> String {
        let lock = rebootLocks[machine] ?? RebootRecord()
        let since = UTC.text(seconds: max(lock.granted, lock.asked) / 1_000_000_000)
        let progress = updateRecords[machine].flatMap { $0.progress.isEmpty ? nil : $0.progress }
        let state =
            machines[machine] == nil
            ? "is offline. If it will not come back, use 'martlet update unlock \(machine)'"
            : "is \(progress ?? "online")"
        return "'\(machine)' has had the reboot lock since \(since), and \(state)"
    }

    package var rolloutJSON: JSON {
        guard let rollout = releaseRollout else { return .null }
        let machines = rollout.machines.map {
            JSON([
                "machine": .string($0.name), "previous": .string($0.previous),
                "version": .string(updateRecords[$0.name]?.version ?? ""),
                "progress": .string(updateRecords[$0.name]?.progress ?? ""),
            ])
        }
        let phase =
            switch rollout.phase {
            case .running, .unrecognized: "running"
            case .paused: "paused"
            case .halted: "halted"
            case .finished: "finished"
            case .aborted: "aborted"
            }
        return JSON([
            "version": .string(rollout.version), "phase": .string(phase),
            "rolling_back": .bool(rollout.rollingBack),
            "current": .string(rollout.current), "cause": .string(rollout.cause),
            "halt": .string(rollout.halt), "machines": .array(machines),
        ])
    }
}
