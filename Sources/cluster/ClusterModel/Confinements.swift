internal import Base
package import UnitFiles
package import Wire

/// What the units of a project take from the whole cluster, whether or not they use it.
package struct ProjectDemand: Equatable, Sendable {
    package var containers = 0
    /// Reservations, in millicores and in bytes.
    package var cpu = 0
    package var memory = 0

    package init() {}

    package init(_ desired: DesiredUnitRecord, of name: UnitName) {
        guard desired.target != .inactive else { return }
        let spec = UnitSpec(desired.text, of: name)
        let count = name.isTemplate && !spec.isGlobal ? desired.instanceCount(spec) ?? 0 : 1
        // The instance's number may be part of a reservation, and the last one has the highest.
        let last = name.isTemplate ? spec.resolved(for: name.instance(max(count, 1))) : spec
        // One more instance during an update is the default, and is not counted.
        containers = count + max(0, last.update.surge - 1)
        (cpu, memory) = (last.cpu * count, last.memory * count)
    }

    package static func + (left: ProjectDemand, right: ProjectDemand) -> ProjectDemand {
        var sum = left
        sum.containers += right.containers
        // A sum that overflows is beyond any limit.
        let add = { (one: Int, other: Int) in one > .max - other ? .max : one + other }
        (sum.cpu, sum.memory) = (add(left.cpu, right.cpu), add(left.memory, right.memory))
        return sum
    }
}

extension Confinement {
    package static func key(of project: String) -> [UInt8] {
        SystemKeys.confinements + "\(project):".utf8
    }

    package func allowedKeys(of project: String) -> AllowedKeys {
        AllowedKeys(project: project, grants: grants, domains: domains)
    }

    /// What an assignment of this version of the unit has. During a change, only the restart of a
    /// service brings it in or out, so that its replicas take turns.
    package func assigned(to unit: UnitName, version: UInt64) -> Confinement? {
        guard let change else { return self }
        let own = UnitVersion(unit: (unit.template ?? unit).description, version: version)
        guard change.earlier.contains(own) == change.isLeaving else { return nil }
        var record = self
        record.change?.earlier = []
        return record
    }

    /// Why the unit must not run; nil if it may.
    package func fault(in text: String, of unit: UnitName) -> UnitFault? {
        allowedKeys(of: String(unit.namespace ?? "")).fault(in: text, of: unit)
    }

    /// Which limit the project would exceed. Its reservations keep others off the machines, so all of
    /// them together must fit into what it may use on one.
    package func excess(_ demand: ProjectDemand, of project: String) -> String? {
        let mebibytes = ((demand.memory - 1) >> 20) + 1
        let limits = [
            (
                UInt64(containers), demand.containers, "containers",
                "--containers \(demand.containers)"
            ),
            (UInt64(cpu), demand.cpu, "reserved CPU", "--cpus \((demand.cpu - 1) / 1_000 + 1)"),
            (memory, demand.memory, "reserved memory", "--memory \(mebibytes)M"),
        ]
        return limits.first { $0.0 > 0 && $0.1 > $0.0 }.map { _, _, what, flag in
            "the confined project '\(project)' would exceed its limit of \(what). Root can raise it "
                + "with: martlet compose confine \(project) \(flag)"
        }
    }

    /// Why a project cannot have these units, which are all of its own; nil if it can.
    package func refusal(of units: [String: DesiredUnitRecord], in project: String) -> String? {
        var demand = ProjectDemand()
        for (text, desired) in units.sorted(by: { $0.key < $1.key }) {
            guard let name = UnitName(exactly: text) else { continue }
            if let fault = fault(in: desired.text, of: name) { return "'\(name)': \(fault)" }
            demand = demand + ProjectDemand(desired, of: name)
        }
        return excess(demand, of: project)
    }
}

/// What a view says about confined projects.
package struct ConfinedProjects {
    private let view: ClusterView

    package init(_ view: ClusterView) { self.view = view }

    package func units(of project: String) -> [String: DesiredUnitRecord] {
        view.desiredStates.filter { $0.key.utf8.starts(with: "\(project):".utf8) }
    }

    /// Why the leader does not place the unit; nil if its confinement is not the reason.
    package func refusal(of unit: String) -> String? {
        guard let name = UnitName(exactly: unit), let project = name.namespace.map(String.init),
            let record = view.confinements[project], let desired = view.desiredState(of: unit)
        else { return nil }
        return record.fault(in: desired.text, of: name)?.description
            ?? record.refusal(of: units(of: project), in: project)
    }

    /// A confined project has no claim to a host that root has not given it.
    package func permits(host: String, in project: String) -> Bool {
        view.confinements[project]?.allowedKeys(of: project).permits(host: host) ?? true
    }

    package func permits(port: PortRange, in project: String) -> Bool {
        view.confinements[project]?.allowedKeys(of: project).permits(port: port) ?? true
    }

    /// Why a deployment that has written no unit yet cannot have its units, by project.
    package var deploymentRefusals: [String: String] {
        var refusals: [String: String] = [:]
        for (project, confinement) in view.confinements {
            guard let record = view.projects[project], record.phase == .deploying,
                record.services.allSatisfy({ $0.step == .notApplied })
            else { continue }
            var units = units(of: project)
            for service in record.services {
                guard let change = view.projectUnits[service.unit] else { continue }
                units[service.unit] = change.wanted.map {
                    DesiredUnitRecord(text: $0.text, target: .launched, count: $0.count)
                }
            }
            refusals[project] = confinement.refusal(of: units, in: project)
        }
        return refusals
    }
}
