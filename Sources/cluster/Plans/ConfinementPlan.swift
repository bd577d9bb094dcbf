internal import Base
package import ClusterModel
internal import IngressModel
internal import NetworkModel
internal import ServiceRegistration
internal import UnitFiles
internal import Volumes
package import Wire

/// What root changes in a project's confinement. A limit that is nil stays, and zero removes it.
package struct ConfinementRequest: Equatable, Sendable {
    package var memory: UInt64?
    package var cpu: UInt32?
    package var disk: UInt64?
    package var processes: UInt32?
    package var containers: UInt32?
    package var domains: [String] = []
    package var grants: [String] = []
    /// Grants and domains.
    package var revoked: [String] = []

    package init() {}
}

/// Confines a project, or changes its confinement. It never takes away what the project's units need.
package struct ConfinementPlan {
    package static let kinds: [RecordKind] = [.confinements, .volumes, .network, .projects]

    package let record: Confinement
    /// The number of units that restart, to enter their user namespaces.
    package let restarts: Int
    package let warnings: [String]

    private static let defaultProcesses: UInt32 = 4_096
    private static let defaultContainers = 100

    package init(_ request: ConfinementRequest, of project: String, _ view: ClusterView)
        throws(PlanRefusal)
    {
        let (old, units) = (view.confinements[project], ConfinedProjects(view).units(of: project))
        if old == nil { try ConfinementPlan.requireSupport(for: project, view) }
        try ConfinementPlan.requireRest(of: project, view)
        record = try request.applied(to: old ?? ConfinementPlan.defaults(for: project, units, view))
        // A deployer must not be able to block a change by storing what is refused anyway.
        let admitted = units.filter { old?.refusal(of: [$0: $1], in: project) == nil }
        if old?.refusal(of: admitted, in: project) == nil {
            try ConfinementPlan.requireRoom(in: record, for: admitted, of: project)
        }
        restarts = old == nil ? units.values.count { $0.target == .launched } : 0
        let risky = record.grants.filter { (try? Grant($0))?.mayGiveRoot == true }
        let open =
            "this cluster does not isolate networks, so the containers of '\(project)' still reach "
            + "every other, and the machines' ports. Try 'martlet isolation on'"
        warnings =
            risky.filter { old?.grants.contains($0) != true }.map {
                "the grant '\($0)' reaches the machines. Make sure that it cannot make a deployer root"
            } + (view.network.isolates(project) ? [] : [open])
    }

    /// A confinement changes only between deployments.
    package static func requireRest(of project: String, _ view: ClusterView) throws(PlanRefusal) {
        guard view.projects[project]?.isChangingUnits != true,
            view.confinements[project]?.change == nil
        else {
            throw .failed("project '\(project)' is being deployed. Try again when that has ended")
        }
    }

    private static func requireSupport(for project: String, _ view: ClusterView) throws(PlanRefusal)
    {
        guard AllowedKeys.canConfine(project) else {
            throw .usage("invalid project name '\(project)': use letters, digits and '-'")
        }
        if let machine = view.machines.filter({ !$0.value.confinesUnits }).keys.min() {
            throw .failed(
                "machine '\(machine)' runs an earlier release, which confines nothing. Update it first"
            )
        }
    }

    /// Half of the smallest machine, and a quarter of its free disk beside the data that the project
    /// has. It keeps the domains that it serves.
    private static func defaults(
        for project: String, _ units: [String: DesiredUnitRecord], _ view: ClusterView
    ) -> Confinement {
        let machines = view.machines.values
        let demand = units.reduce(ProjectDemand()) { sum, unit in
            sum + (UnitName(exactly: unit.key).map { ProjectDemand(unit.value, of: $0) } ?? .init())
        }
        let free = machines.flatMap { $0.health?.disks ?? [] }.filter(\.holdsUnits).map(\.freeBytes)
        let names = Set((view.volumes ?? []).filter { $0.namespace == project }.map(\.name))
        let data = machines.map { machine in
            (machine.inventory?.volumes ?? []).filter { names.contains($0.name) }.map(\.size)
                .reduce(0, &+)
        }
        let rounded = { (bytes: UInt64) in (bytes >> 20) << 20 }
        return Confinement(
            memory: max(rounded((machines.map(\.memory).min() ?? 0) / 2), UInt64(demand.memory)),
            cpu: max((machines.map(\.cpu).min() ?? 0) / 2, UInt32(clamping: demand.cpu)),
            disk: rounded((free.min() ?? 0) / 4 &+ (data.max() ?? 0)), processes: defaultProcesses,
            domains: Set(units.flatMap { DomainClaim.all(of: $0, $1) }.map(\.domain.host)).sorted(),
            containers: UInt32(clamping: max(defaultContainers, demand.containers)))
    }

    private static func requireRoom(
        in record: Confinement, for units: [String: DesiredUnitRecord], of project: String
    ) throws(PlanRefusal) {
        guard let refusal = record.refusal(of: units, in: project) else { return }
        let allowed = record.allowedKeys(of: project)
        var all: [AllowedKeys.Refusal] = []
        for (name, desired) in units.sorted(by: { $0.key < $1.key }) {
            guard let unit = UnitName(exactly: name) else { continue }
            all += allowed.refusals(in: UnitFile(desired.text), of: unit)
        }
        let needs = Set(all.compactMap(\.need)).sorted { $0.flag < $1.flag }
        guard !needs.isEmpty, all.allSatisfy({ $0.need != nil }) else {
            throw .failed("nothing was changed, because of \(refusal)")
        }
        throw .failed(
            "nothing was changed, because the units of '\(project)' need "
                + needs.map(\.flag).joined(separator: " ")
                + ". Deploy the project without these first, or allow them with: "
                + allowed.command(meeting: needs))
    }
}

extension ConfinementRequest {
    fileprivate func applied(to old: Confinement) throws(PlanRefusal) -> Confinement {
        for (flag, size) in [("--memory", memory), ("--disk", disk)]
        where (1..<16 << 20).contains(size ?? 0) {
            throw .usage("\(flag) is less than 16M, in which no container starts. Add a unit")
        }
        var record = old
        (record.memory, record.cpu) = (memory ?? old.memory, cpu ?? old.cpu)
        (record.disk, record.processes) = (disk ?? old.disk, processes ?? old.processes)
        record.containers = containers ?? old.containers
        for text in revoked {
            let name = (try? Grant(text))?.description ?? text.lowercased()
            guard (old.grants + old.domains).contains(name) else {
                throw .failed("the project has no grant and no domain '\(text)'")
            }
            record.grants.removeAll { $0 == name }
            record.domains.removeAll { $0 == name }
        }
        for text in grants { record.grants.append(try ConfinementRequest.grant(text)) }
        for text in domains { record.domains.append(try ConfinementRequest.host(text)) }
        (record.grants, record.domains) = (
            Set(record.grants).sorted(), Set(record.domains).sorted()
        )
        return record
    }

    private static func grant(_ text: String) throws(PlanRefusal) -> String {
        do {
            return try Grant(text).description
        } catch {
            throw .usage(error.message)
        }
    }

    private static func host(_ text: String) throws(PlanRefusal) -> String {
        let domain: ServiceDomain
        do {
            domain = try ServiceDomain(text)
        } catch {
            throw .usage("invalid domain '\(text)': \(error)")
        }
        guard domain.path.isEmpty else {
            throw .usage("invalid domain '\(text)': leave out the path")
        }
        return domain.host
    }
}
