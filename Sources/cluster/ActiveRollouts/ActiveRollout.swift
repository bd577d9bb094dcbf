package import Base
package import ClusterModel
internal import Projects
package import UnitFiles
package import Wire

/// One rollout that has not ended.
package struct ActiveRollout: Equatable {
    /// The raw value is shown to users.
    package enum Kind: String, CaseIterable, Sendable {
        case os
        case cloudConfig = "cloud-config"
        case project, unit
    }

    package enum Subject: Equatable {
        case machines(RolloutKind)
        case project(String, ProjectRecord)
        case unit(UnitName, RolloutRecord)
    }

    /// The raw value is shown to users.
    package enum State: String, Sendable {
        case running
        case rollingBack = "rolling-back"
        /// It goes on when an operator resumes it.
        case paused
        /// Something has failed, and it needs an operator's decision.
        case halted
    }

    package let subject: Subject
    /// What the user calls it. It is unique in a `RolloutList`.
    package let name: String
    /// Such as "version 2".
    package let what: String
    package private(set) var state = State.running
    /// Empty if the user may not read it.
    package private(set) var progress = ""
    package private(set) var waiting = ""
    /// Why it is paused, halted or rolling back; empty if there is no more to say.
    package private(set) var reason = ""
    /// False for a rolling update that has no earlier good file, or is itself the return to it.
    private(set) var canRollBack = true

    /// `time` counts from 1970.
    init(_ rollout: ReleaseRollout, in view: ClusterView, at time: Instant) {
        (subject, name, what) = (.machines(rollout.kind), rollout.kind.name, rollout.subject)
        progress = rollout.progress(in: view)
        let cause = rollout.rollingBack ? "it is rolling back: \(rollout.cause)" : ""
        guard rollout.phase != .paused, rollout.phase != .halted else {
            let reasons = [rollout.halt, cause].filter { !$0.isEmpty }
            hold(rollout.phase == .paused ? .paused : .halted, reasons.joined(separator: "; "))
            return
        }
        if rollout.rollingBack { (state, reason) = (.rollingBack, rollout.cause) }
        let wave = (rollout.waveMachines + [rollout.current]).filter { !$0.isEmpty }.withoutRepeats
        waiting = rollout.awaited(in: view) ?? listed(machines: wave)
        if let stall = rollout.stall(at: time) { (waiting, reason) = ("a scheduler", stall) }
    }

    init(project: String, _ record: ProjectRecord, in view: ClusterView, seesUnits: Bool) {
        let isReserved = RolloutKind.allCases.contains { $0.name == project }
        (subject, name) = (.project(project, record), isReserved ? "project/\(project)" : project)
        what =
            record.phase == .removing ? "Compose removal" : "Compose deployment \(record.version)"
        if record.phase == .rollingBack { (state, reason) = (.rollingBack, record.cause) }
        let deployment = DeploymentProgress(of: project, record, view)
        if let obstacle = deployment.obstacle { (waiting, reason) = ("the store", obstacle) }
        guard seesUnits else { return }
        let lines = deployment.lines
        let count = record.phase == .removing ? Set(record.services.map(\.name)).count : lines.count
        progress = "\(lines.count(where: \.isDone)) of \(counted(count, "service")) done"
        guard deployment.obstacle == nil else { return }
        let open = lines.filter { !$0.isDone }
        let begun = open.filter { $0.state != .waiting }
        waiting = (begun.isEmpty ? open : begun).map(\.text).joined(separator: ", ")
    }

    /// The unit's own record says whether it is paused, because the leader's follows it with a delay.
    init(unit: UnitName, _ record: RolloutRecord, in view: ClusterView, seesUnits: Bool) {
        (subject, name, what) = (.unit(unit, record), unit.description, "rolling update")
        canRollBack = view.canRevert(name) && !record.before.isEmpty
        let instances = RollingUpdateProgress(of: unit, record.hash, view)
        if seesUnits { progress = "\(instances.summary) updated" }
        let desired = view.desiredStates[name]
        if record.phase == .stopped {
            hold(.halted, record.reason)
        } else if desired?.paused == record.hash {
            hold(.paused, "")
        } else if record.phase == .asking, desired?.approved != record.hash {
            hold(.paused, "the canaries are healthy")
        } else {
            waiting = instances.unhealthy.map { "the health check of '\($0)'" } ?? record.reason
            if waiting.isEmpty { waiting = "its instances to restart" }
        }
    }

    private mutating func hold(_ held: State, _ why: String) {
        (state, waiting, reason) = (held, "an operator", why)
    }

    package var kind: Kind {
        switch subject {
        case .machines(let kind): kind == .release ? .os : .cloudConfig
        case .project: .project
        case .unit: .unit
        }
    }

    /// A line with the reason and the next command; nil if it simply runs.
    package var note: String? {
        guard state != .running || !reason.isEmpty else { return nil }
        let line = "'\(name)' is \(state == .rollingBack ? "rolling back" : state.rawValue)"
        return line + (reason.isEmpty ? "" : ": \(reason)") + (advice.map { ". \($0)" } ?? "")
    }

    package var json: JSON {
        JSON([
            "name": .string(name), "kind": .string(kind.rawValue), "what": .string(what),
            "state": .string(state.rawValue), "progress": .string(progress),
            "waiting": .string(waiting), "reason": .string(reason),
        ])
    }
}
