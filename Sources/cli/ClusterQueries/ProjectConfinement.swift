package import Base
internal import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import EventLoop
package import Plans
internal import Projects
internal import Records
internal import UnitFiles
internal import UserOperations
package import Wire

/// Reads and changes the confinement of one project.
package struct ProjectConfinement {
    private let project: String
    private let session: CommandContext

    package init(of project: String, _ session: CommandContext) {
        (self.project, self.session) = (project, session)
    }

    private var key: [UInt8] { Confinement.key(of: project) }

    private func stored() throws(CommandError) -> KeyValue? {
        try session.readKey(key, "read the confinement of '\(project)'")
    }

    /// Nil if the project is not confined.
    package func read() throws(CommandError) -> Confinement? {
        try stored().map { Confinement(stored: $0.value) ?? Confinement() }
    }

    /// Like `read`, but it waits for a change that is rolling out, which may fail.
    package func settled() throws(CommandError) -> Confinement? {
        let record = try read()
        guard let change = record?.change else { return record }
        try follow(change)
        return try settled()
    }

    /// `isAgreed` stands for the user's consent to restart the project's units.
    package func change(_ request: ConfinementRequest, isAgreed: Bool) throws(CommandError)
        -> Confinement
    {
        let revision = try stored()?.modRevision ?? 0
        let view = try session.clusterSnapshot(of: nil, with: ConfinementRollout.kinds)
        let plan = try planned { () throws(PlanRefusal) in
            try ConfinementPlan(request, of: project, view)
        }
        let rollout = try rollout(to: plan.record, view)
        if plan.restarts > 0 {
            try session.confirm(isAgreed, "confine '\(project)', and \(rollout.effect)")
        }
        try perform(rollout, at: revision)
        for warning in plan.warnings { session.note("warning: \(warning)") }
        return plan.record
    }

    package func remove(isAgreed: Bool) throws(CommandError) {
        guard let pair = try stored() else { throw .failed("project '\(project)' is not confined") }
        let view = try session.clusterSnapshot(of: nil, with: ConfinementRollout.kinds)
        try planned { () throws(PlanRefusal) in try ConfinementPlan.requireRest(of: project, view) }
        let rollout = try rollout(to: nil, view)
        try session.confirm(
            isAgreed,
            "make the deployers of '\(project)' root on the machines, and \(rollout.effect)")
        try perform(rollout, at: pair.modRevision)
    }

    private func rollout(to wanted: Confinement?, _ view: ClusterView) throws(CommandError)
        -> ConfinementRollout
    {
        let user: String = try OperationRunner(session).run { $0.requester(then: $1) }
        return ConfinementRollout(of: project, to: wanted, view, by: user, id: Loop.seed())
    }

    private func perform(_ rollout: ConfinementRollout, at revision: Int64) throws(CommandError) {
        let operation: Operation = rollout.record.map { .put(key, $0.encoded) } ?? .delete(key)
        let write = GuardedWrite(key: key, revision: revision, operation: operation)
        guard try session.commit("change the confinement of '\(project)'", [write]) else {
            throw .failed("somebody else has changed the confinement of '\(project)'. Try again")
        }
        if let change = rollout.record?.change { try follow(change) }
    }

    /// Shows the restarts until the change has ended, and throws unless it has succeeded.
    private func follow(_ change: ConfinementChange) throws(CommandError) {
        let seesAll = try session.mayRead(SystemKeys.projects, "read project '\(project)'")
        let mirror = ClusterMirror(
            try session.client(),
            RecordKind.scheduling + ClusterView.projectKinds + [.confinements],
            optional: [.services], in: seesAll ? nil : project, needsQuorum: true)
        defer { mirror.close() }
        defer { session.terminal.eraseBar() }
        let display = DeploymentDisplay(session)
        var deployment = ProjectRecord()
        let span = session.globalOptions.timeout?.span
        let hasEnded = mirror.follow(
            "project '\(project)'", in: session, for: span, remind: display.remind
        ) {
            guard mirror.staleness == nil else { return false }
            if let record = mirror.view.projects[project], change.owns(record) {
                deployment = record
                display.show(DeploymentProgress(of: project, record, mirror.view))
            }
            return mirror.view.confinements[project]?.change?.id != change.id
        }
        guard hasEnded else {
            throw .failed(
                "timed out waiting for project '\(project)'. The cluster goes on; "
                    + "see 'martlet rollout'")
        }
        guard (mirror.view.confinements[project] == nil) != change.isLeaving else { return }
        display.show(log: deployment.log)
        let cause = deployment.cause.isEmpty ? "its restart was rolled back" : deployment.cause
        let outcome = change.isLeaving ? "is still confined" : "is not confined, and runs as before"
        throw .failed("project '\(project)' \(outcome): \(TerminalText.escape(cause))")
    }

    /// The machines check again. A role that may not read the confinement gets no early message.
    static func check(_ changes: [UnitChange], _ session: CommandContext) throws(CommandError) {
        let added = changes.filter { $0.new != nil && !$0.isNoOp }
        for project in added.compactMap({ $0.name.namespace.map(String.init) }).withoutRepeats {
            guard let record = try? ProjectConfinement(of: project, session).read() else {
                continue
            }
            var units: [String: DesiredUnitRecord] = [:]
            try session.scan(SystemKeys.units + "\(project):".utf8, "read the unit files") {
                let name = String(decoding: $0.key.dropFirst(SystemKeys.units.count), as: UTF8.self)
                units[name] = StoredUnitSpec($0).spec
            }
            for change in changes where change.name.namespace == project[...] {
                units[change.name.description] = change.new
            }
            if let refusal = record.refusal(of: units, in: project) { throw .failed(refusal) }
        }
    }
}

extension Confinement {
    package func json(of project: String) -> JSON {
        let limit = { (value: UInt64) in value == 0 ? JSON.null : .integer(Int64(clamping: value)) }
        return JSON([
            "project": .string(project), "confined": .bool(true), "memory": limit(memory),
            "millicores": limit(UInt64(cpu)), "disk": limit(disk),
            "processes": limit(UInt64(processes)), "containers": limit(UInt64(containers)),
            "domains": .array(domains.map(JSON.string)), "grants": .array(grants.map(JSON.string)),
        ])
    }

    package func text(of project: String) -> String {
        let size = { (bytes: UInt64) in Formatting.size(Int64(clamping: bytes)) }
        let cores = cpu.isMultiple(of: 1_000) ? "\(cpu / 1_000)" : "\(Double(cpu) / 1_000)"
        let rows = [
            ("memory", memory == 0 ? "" : "\(size(memory)) on each machine"),
            ("cpus", cpu == 0 ? "" : "\(cores) on each machine"),
            ("disk", disk == 0 ? "" : "\(size(disk)) on each machine"),
            ("processes", processes == 0 ? "" : "\(processes) on each machine"),
            ("containers", containers == 0 ? "" : "\(containers)"),
            ("domains", domains.isEmpty ? "none" : domains.joined(separator: " ")),
            ("grants", grants.isEmpty ? "none" : grants.joined(separator: ", ")),
        ]
        let lines = rows.map { name, value in
            "  \(name):\(String(repeating: " ", count: 12 - name.count))"
                + (value.isEmpty ? "no limit" : value.printable)
        }
        return (["project '\(project)' is confined"] + lines).joined(separator: "\n")
    }
}
