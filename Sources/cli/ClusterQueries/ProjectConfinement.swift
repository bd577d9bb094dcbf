package import Base
internal import ClusterModel
package import CommandBase
package import Plans
internal import Records
internal import UnitFiles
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

    /// `isAgreed` stands for the user's consent to restart the project's units.
    package func change(_ request: ConfinementRequest, isAgreed: Bool) throws(CommandError)
        -> Confinement
    {
        let revision = try stored()?.modRevision ?? 0
        let view = try session.clusterSnapshot(of: nil, with: ConfinementPlan.kinds)
        let plan = try planned { () throws(PlanRefusal) in
            try ConfinementPlan(request, of: project, view)
        }
        if plan.restarts > 0 {
            try session.confirm(
                isAgreed, "confine '\(project)', and restart all of its containers at once")
        }
        try write(.put(key, plan.record.encoded), at: revision)
        for warning in plan.warnings { session.note("warning: \(warning)") }
        return plan.record
    }

    package func remove(isAgreed: Bool) throws(CommandError) {
        guard let pair = try stored() else { throw .failed("project '\(project)' is not confined") }
        try session.confirm(
            isAgreed,
            "make the deployers of '\(project)' root on the machines, and restart its containers")
        try write(.delete(key), at: pair.modRevision)
    }

    private func write(_ operation: Operation, at revision: Int64) throws(CommandError) {
        let write = GuardedWrite(key: key, revision: revision, operation: operation)
        guard try session.commit("change the confinement of '\(project)'", [write]) else {
            throw .failed("somebody else has changed the confinement of '\(project)'. Try again")
        }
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
