package import Base
package import Wire

extension RolloutStage {
    /// The machine is in the wave, and its change has not ended.
    package var isChanging: Bool {
        [.changing, .trying, .confirmed, .reverted, .rebooting].contains(self)
    }
    package var isInWave: Bool { isChanging || self == .verifying }
}

/// The record of a rollout, as operators and the controller change it.
extension ReleaseRollout {
    package var kind: RolloutKind { config == nil ? .release : .config }
    package var hasEnded: Bool { phase == .finished || phase == .aborted }
    /// It is automatic, and has not told any machine to install the release yet.
    package var isPlanning: Bool { automatic?.hasBegun == false && !rollingBack }
    /// What a machine's record has if its source has offered it this release.
    package var offer: UpdateOffer { UpdateOffer(version: version, content: content) }

    /// As in `RebootRecord`. The rollout's timeout outranks the machine's.
    package func drainSeconds(of machine: String, in cluster: ClusterView) -> UInt32 {
        drainSeconds > 0 ? drainSeconds : cluster.updateRecords[machine]?.drainSeconds ?? 0
    }

    /// What the operator is told when a restored store has a rollout that has not ended.
    package static let pauseNotice =
        "A rollout was under way. It stays paused until you resume or abort it; see 'martlet rollout'."

    package static func isUnderWay(_ record: [UInt8]) -> Bool {
        (try? ReleaseRollout(decoding: record.span))?.hasEnded == false
    }

    /// The machines of the present wave.
    package var waveMachines: [String] { machines.filter(\.stage.isInWave).map(\.name) }
    /// As `RebootRecord.wave` has it.
    package var waveID: UInt64 { (id &+ UInt64(wave)) << 1 | (config == nil ? 0 : 1) }

    package func includes(_ machine: String) -> Bool { machines.contains { $0.name == machine } }

    package func isChanging(_ name: String) -> Bool {
        current == name || machines.contains { $0.stage.isChanging && $0.name == name }
    }

    /// What is rolled out, to follow "rollout of".
    package var subject: String {
        guard let config else { return "version \(version)" }
        return config.rollback ? "the previous cloud-config" : "the cloud-config"
    }

    /// Whether the machine has what is rolled out.
    package func hasChanged(_ machine: RolloutMachine, in cluster: ClusterView) -> Bool {
        config == nil ? cluster.updateRecords[machine.name]?.version == version : machine.changed
    }

    /// After a halt, the machine that failed tries again. `time` counts from 1970.
    package mutating func resume(skipping names: [String], at time: Instant) {
        if phase == .halted { (attempt, hasBaseline) = (max(attempt + 1, time.nanoseconds), false) }
        (phase, halt, since) = (.running, "", time.nanoseconds / 1_000_000_000)
        (waiting, deadline, failingSince) = ("", 0, 0)
        machines.removeAll { names.contains($0.name) }
        trials.removeAll { names.contains($0.machine) }
        if !rollingBack { suspect = nil }
        skipped += names
        automatic?.excluded += names
        if names.contains(current) { current = "" }
    }

    /// Ends the wave. A machine that is trying a cloud-config stays in it until it has reported.
    package mutating func turnBack(because reason: String) {
        (rollingBack, cause, current, trials) = (true, reason, "", [])
        (healthySince, failingSince, stepSince) = (0, 0, 0)
        for index in machines.indices
        where [.changing, .verifying].contains(machines[index].stage) {
            let undone: RolloutStage = machines[index].changed ? .done : .pending
            machines[index].stage = config == nil ? .preparing : undone
        }
    }

    /// The machines that have yet to change or, in a rollback, to change back.
    package func remaining(in cluster: ClusterView) -> [String] {
        let left = machines.filter { machine in
            if rollingBack { return hasChanged(machine, in: cluster) }
            guard config == nil else { return ![.verifying, .done].contains(machine.stage) }
            return cluster.updateRecords[machine.name].map {
                $0.version != version || !$0.confirmed
            } ?? false
        }
        return rollingBack ? left.reversed().map(\.name) : left.map(\.name)
    }

    package func progress(in cluster: ClusterView) -> String {
        let left = remaining(in: cluster).count
        return rollingBack
            ? "\(counted(left, "machine")) left to roll back"
            : "\(machines.count - left) of \(counted(machines.count, "machine")) updated"
    }

    /// One line for people, to follow "rollout of SUBJECT: ".
    package func summary(in cluster: ClusterView) -> String {
        let count = progress(in: cluster)
        switch phase {
        case .finished: return rollingBack ? "rolled back" : "complete"
        case .aborted: return machines.isEmpty ? "aborted: no machine is left in it" : "aborted"
        case .halted: return "halted: \(halt)"
        case .paused: return "paused\(halt.isEmpty ? "" : ", because \(halt)"); \(count)"
        case .running, .unrecognized:
            return (rollingBack ? "rolling back; " : "") + count
                + (awaited(in: cluster).map { "; waiting for \($0)" } ?? "")
        }
    }

    /// Says so if no scheduler has acted on the running rollout in time. `time` counts from 1970.
    package func stall(at time: Instant) -> String? {
        let isUntouched = stepSince == 0 && current.isEmpty && parallel > 0
        let due = isUntouched ? since : deadline
        guard phase == .running, due != 0, time > .zero + .seconds(due) + Limits.rolloutStall else {
            return nil
        }
        return "no scheduler is moving the rollout on. See 'martlet health'"
    }

    /// To follow "waiting for".
    package func awaited(in cluster: ClusterView) -> String? {
        guard waiting.isEmpty else {
            let end = deadline == 0 ? "" : " (deadline \(UTC.text(seconds: deadline)))"
            return waiting + end
        }
        // A member of an earlier release moves the rollout on without a word.
        let awaited = current.isEmpty ? remaining(in: cluster) : [current]
        let isStuck = awaited.allSatisfy {
            cluster.machines[$0] == nil && cluster.rebootLocks[$0] == nil
                || cluster.updateRecords[$0]?.hold.isEmpty == false
        }
        return awaited.isEmpty || !isStuck
            ? nil : "\(listed(machines: awaited)) (offline or on hold)"
    }

    package func json(in cluster: ClusterView) -> JSON {
        let rows = machines.map {
            JSON([
                "machine": .string($0.name), "previous": .string($0.previous),
                "version": .string(cluster.updateRecords[$0.name]?.version ?? ""),
                "progress": .string(cluster.updateRecords[$0.name]?.progress ?? ""),
                "changed": .bool(hasChanged($0, in: cluster)),
                "in_wave": .bool($0.stage.isInWave || $0.name == current),
            ])
        }
        let phase =
            switch phase {
            case .running, .unrecognized: "running"
            case .paused: "paused"
            case .halted: "halted"
            case .finished: "finished"
            case .aborted: "aborted"
            }
        return JSON([
            "version": .string(version), "phase": .string(phase),
            "rolling_back": .bool(rollingBack), "current": .string(current),
            "cause": .string(cause), "halt": .string(halt), "wave": .count(wave),
            "waiting": .string(waiting), "automatic": .bool(automatic != nil),
            "deadline": deadline == 0 ? .null : .string(UTC.text(seconds: deadline)),
            "machines": .array(rows),
        ])
    }
}

/// Such as "'a', 'b', 'c' and 4 more".
package func listed(machines names: [String]) -> String {
    let more = names.count - Limits.listedMachines
    return names.prefix(Limits.listedMachines).map { "'\($0)'" }.joined(separator: ", ")
        + (more > 0 ? " and \(more) more" : "")
}

extension Instant.Span {
    /// Rounded up, for the fields of the records.
    package var wholeSeconds: UInt32 {
        UInt32(clamping: nanoseconds / 1_000_000_000 + (nanoseconds % 1_000_000_000 == 0 ? 0 : 1))
    }
}
