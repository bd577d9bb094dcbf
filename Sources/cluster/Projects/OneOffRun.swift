internal import Base
package import ClusterModel
package import Plans
package import Records
package import UnitFiles
internal import Volumes
package import Wire

/// One container of `martlet compose run`.
///
/// It is a job beside the service, so it is placed with its volumes and held by their moves like any
/// other unit. The unit and its secrets are on the client's lease, and go away with the client.
package struct OneOffRun {
    package enum Stage: Equatable {
        /// With `isAdvancing`, it waits for a download or a move, which may take any time.
        case waiting(String, isAdvancing: Bool)
        /// The machine waits for the client to attach.
        case ready(machine: String)
        case failed(String)
    }

    /// The project's secrets, under names that no deployment uses or deletes.
    package struct Secrets {
        /// By the names in the Compose file.
        package private(set) var names: [String: String] = [:]
        fileprivate var values: [String: [UInt8]] = [:]
        fileprivate let lease: Int64

        package init(_ secrets: [(name: String, value: [UInt8])], lease: Int64) {
            self.lease = lease
            for (index, secret) in secrets.enumerated() {
                let stored = "run-\(Hex.id(lease))-\(index)"
                (names[secret.name], values[stored]) = (stored, secret.value)
            }
        }

        /// Moves variables and files from the run's unit into a secret.
        package mutating func conceal(
            _ wanted: Concealment, in service: inout DeploymentRequest.Service
        ) throws(PlanRefusal) {
            var content = SecretContent()
            content.add(wanted, of: service.text)
            guard !content.isEmpty else { return }
            let secret = try content.secret(of: service.name, version: 1)
            let stored = "run-\(Hex.id(lease))-env"
            service.text = secret.conceal(in: service.text, as: stored)
            values[stored] = secret.bytes
        }
    }

    package let unit: UnitName
    /// One transaction.
    package private(set) var writes: [GuardedWrite] = []
    private let desired: DesiredUnitRecord
    private let spec: UnitSpec

    /// `service` has the text for this run. With `isDeployed`, its volumes have their owners already.
    package init(
        _ service: DeploymentRequest.Service, of project: String, _ secrets: Secrets,
        _ view: ClusterView, isDeployed: Bool = false
    ) throws(PlanRefusal) {
        try view.requireOneOffSupport(in: project)
        unit = try OneOffRun.freeName(beside: service.unit, view)
        // With the lease, the file differs from that of every earlier run of this name.
        let text =
            service.text + "\n[Container]\nPodmanArgs=\(OneOff.marker)\n"
            + "\n[X-Run]\nLease=\(Hex.id(secrets.lease))\n"
            + (OneOffRun.home(of: service.unit, view).map { "\n[X-Martlet]\nMachineID=\($0)\n" }
                ?? "")
        (desired, spec) = (
            DesiredUnitRecord(text: text, target: .launched), UnitSpec(text, of: unit)
        )
        let keys = ProjectKeys(project: project)
        for name in Set(spec.secrets).sorted() {
            if let value = secrets.values[name] { add(keys.secret(name), value, secrets.lease) }
        }
        add(SystemKeys.units + unit.description.utf8, desired.encoded, secrets.lease)
        guard !isDeployed else { return }
        // The project owns the volumes that the run creates, so that `down --volumes` finds them.
        var record = view.projects[project] ?? ProjectRecord(phase: .deployed)
        let known = record.volumes
        record.volumes = DeploymentRequest(project, [service]).volumes(after: known)
        if record.volumes != known { writes.append(view.write(record, keys)) }
    }

    private mutating func add(_ key: [UInt8], _ value: [UInt8], _ lease: Int64) {
        let put = PutRequest(key: key, value: value, lease: lease)
        writes.append(
            GuardedWrite(key: key, revision: 0, operation: Operation(operation: .put(put))))
    }

    /// Names are used again, because machines remember the units of each volume.
    private static func freeName(beside unit: UnitName, _ view: ClusterView) throws(PlanRefusal)
        -> UnitName
    {
        for name in (1...Limits.oneOffs).lazy.compactMap({ OneOff.name($0, beside: unit) })
        where view.desiredStates[name.description] == nil && view.locations[name.description] == nil
        {
            return name
        }
        throw .failed("\(Limits.oneOffs) runs of this service have not ended. Try 'martlet ps'")
    }

    /// The machine that a service with `Sticky=yes` keeps its data on.
    private static func home(of unit: UnitName, _ view: ClusterView) -> String? {
        let own = [unit.description, "\(unit.stem)@1.service"]
        return view.volumes?.first {
            $0.kind == .stickyUnit && !$0.abandoned && own.contains($0.unit)
        }?.machine
    }

    package func stage(in view: ClusterView) -> Stage {
        let name = unit.description
        guard view.desiredStates[name]?.text == desired.text else {
            return .failed("its unit '\(name)' was removed")
        }
        if let state = view.jobState(of: name) {
            let reason = view.jobResults(of: name).first?.reason ?? ""
            return .failed(state == .failed && !reason.isEmpty ? reason : "its unit was stopped")
        }
        for place in view.currentLocations(name) {
            guard let report = place.report else { continue }
            if report.hash == desired.hash, report.sub == "start" {
                return .ready(machine: place.machine)
            }
            if !report.pulling.isEmpty {
                return .waiting("pulling \(report.pulling)", isAdvancing: true)
            }
            if !report.trouble.isEmpty { return .waiting(report.trouble, isAdvancing: false) }
        }
        let isMoving = (view.volumes ?? []).contains {
            !$0.movingTo.isEmpty && $0.volume.map(spec.withLatentVolumes.volumes.contains) == true
        }
        return .waiting(view.verdicts[name]?.reason ?? "", isAdvancing: isMoving)
    }

    /// Whether the unit has left every machine that is online.
    package func isGone(in view: ClusterView) -> Bool {
        view.desiredStates[unit.description].map { $0.text != desired.text }
            ?? ServiceJudge(view).isGone(unit.description, isStrict: false)
    }
}

extension ClusterView {
    /// Removes the runs that a restored store does not know. Machines leave such units alone, but
    /// these have lost their lease, and would hold their volumes for ever.
    package var removalsOfStrayRuns: [TxnRequest] {
        locations.keys.filter { desiredStates[$0] == nil && OneOff.isName($0) }.sorted()
            .compactMap(UnitName.init(exactly:)).flatMap { removals(ofUnassigned: $0) }
            .map { key, value in
                TxnRequest(
                    compare: [Compare(target: .mod, key: key, number: 0)],
                    success: [.put(key, value)])
            }
    }

    /// Any machine may get the unit.
    package func requireOneOffSupport(in project: String) throws(PlanRefusal) {
        guard projects[project]?.phase != .removing else {
            throw .failed("project '\(project)' is being removed. Wait for 'martlet compose down'")
        }
        for machine in machines.keys.sorted() { try requireContainerCalls(on: machine, for: "run") }
    }

    package func requireContainerCalls(on machine: String, for feature: String) throws(PlanRefusal)
    {
        guard machines[machine]?.takesContainerCalls == false else { return }
        throw .failed(
            "machine '\(machine)' runs an earlier release, which has no 'martlet compose \(feature)'. "
                + "Update it first")
    }

    /// Those of a run's dependencies that it has to deploy. The others stay as they are, so that a run
    /// releases nothing.
    package func unready(_ names: [String], ofProject project: String) -> [String] {
        let judge = ServiceJudge(self)
        return names.filter { name in
            let service = projects[project]?.services.first { $0.name == name }
            return service.map { !judge.status(of: $0).isReady } ?? true
        }
    }
}
