/// The services of a Compose file, which are deployed and rolled back together (proto/project.proto).
///
/// - `DeploymentPlan` compares the wanted services with the cluster, and begins a deployment.
/// - `DeploymentStart` has the writes with which it does, and the limits of a project's record.
/// - `ProjectImages` says which image each service runs, and when it is pulled.
/// - `ImageUpdates` follows the services' tags, and deploys new images for those that ask for it.
/// - `Outage` is a service that a plan interrupts, and `LogExcerpt` what a failed one has logged.
/// - `ProjectSecrets` gives each value of a secret a name of its own, so that it can be rolled back.
///   It moves `PlainVariables` there too, and `HistoryConcealment` does that for earlier versions.
/// - `ProjectController` runs in the leading scheduler. It writes the units in the order of their
///   dependencies, and restores all of them if one does not become healthy.
/// - `ServiceJudge` says how far a service is, for the controller and for `DeploymentProgress`.
/// - `ServiceSwitch` starts, stops and restarts services, and `OneOffRun` runs one more container.
/// - `DeploymentHistory` keeps the last deployments. `Rollback` returns to one, and `ServiceScaling`
///   changes a number of replicas, both without the Compose file.
/// - `VolumePolicies`, `DomainAccess`, `ReplacedSecrets` and `RunningCommit` find what a plan would
///   take away, and `KeptProtection` spares a rollback that.
/// - `ConfinementRollout` restarts them to enter or to leave a confinement.
/// - `ForwardTarget` is the container that a forwarded port leads to.
/// - `ProjectRemoval` takes a project down, and `ProjectVolumes` deletes its volumes on request.
///
/// Invariants:
/// - A deployment succeeds only when all of its services are healthy at the same time.
/// - A rollback returns to the last deployment that ended, also if others were begun since.
/// - A deployment enters the history in the transaction that ends it.
/// - Every transaction is within `StoreLimits`, whatever the size of the project.
/// - A deployment that wants a domain or a public port of another namespace writes no unit.
/// - A rollback starts no job, and no service that had ended.
/// - A unit never runs beside the one whose ports it takes over. The same holds for volumes, unless
///   the service's own containers share them.
/// - Of the healthy members of a database cluster, one is updated or restored at a time.
/// - An automatic update changes only `Image=`, and only of the services that ask for it.
/// - The controller writes nothing outside the project's namespace, and never deletes a volume.
///
/// Imports: `Problems`, `Plans`, `Placement`, `Readiness`, `Records`, `ClusterModel`, `Volumes`,
/// `VolumeControl`, `ImageCatalog`, `IngressModel`, `Containers`, `Logs`, `ServiceRegistration`,
/// `NetworkModel`, `UnitFiles`, `Wire`, `Base`.
/// Never: the store, files, clocks.
internal import Base
package import ClusterModel
internal import Records
package import UnitFiles
package import Wire

/// The keys of one project.
struct ProjectKeys {
    let project: String

    var record: [UInt8] { SystemKeys.projects + Array("\(project):".utf8) }

    func texts(of unit: UnitName) -> [UInt8] { SystemKeys.projects + Array(unit.description.utf8) }

    func secret(_ name: String) -> [UInt8] { SystemKeys.secrets + Array("\(project):\(name)".utf8) }

    /// Nil unless the service's unit is in the project's namespace.
    func unit(of service: ProjectService) -> UnitName? {
        UnitName(exactly: service.unit).flatMap { $0.namespace == project[...] ? $0 : nil }
    }

    /// Replaces the record that the view has with one in which only the leader's reports differ.
    func report(_ next: ProjectRecord, after view: ClusterView) -> TxnRequest {
        var next = next
        let revision = view.projectRevisions[project] ?? 0
        if next.changedRevision == 0 { next.changedRevision = revision }
        return TxnRequest(
            compare: [Compare(target: .mod, key: record, number: revision)],
            success: [.put(record, next.encoded)])
    }

    /// Deletes every `ProjectUnit`.
    var deletionOfTexts: Operation {
        let request = DeleteRangeRequest(key: record + [0], rangeEnd: SystemKeys.end(of: record))
        return Operation(operation: .deleteRange(request))
    }
}

extension ProjectRecord {
    /// Whether the controller has work to do.
    package var isActive: Bool { isChangingUnits || phase == .removing }

    /// The record with which the next change begins. It has nothing of this one's outcome.
    func successor(_ phase: ProjectPhase, _ services: [ProjectService], id: UInt64, at now: Instant)
        -> ProjectRecord
    {
        ProjectRecord(
            version: version + 1, phase: phase, services: services, since: now.nanoseconds,
            secrets: secrets, id: id, volumes: volumes, pendingImages: pendingImages,
            tags: phase == .removing ? [] : tags, source: source)
    }

    /// The phase as `--json` has it.
    package var phaseName: String {
        phase == .rollingBack ? "rolling-back" : phase == .rolledBack ? "rolled-back" : "\(phase)"
    }

    /// A further sentence on what a rollback has not undone; empty if there is nothing.
    var lastingEffects: String {
        guard !completed.isEmpty else { return "" }
        return ". '\(completed.joined(separator: "', '"))' had run, and the effects stay"
    }

    /// One line on the latest deployment.
    package var summary: String {
        switch phase {
        case .deploying: "version \(version) is being deployed"
        case .deployed: services.isEmpty ? "it is down" : "version \(version) is deployed"
        case .rollingBack: "version \(version) is being rolled back: \(cause)"
        case .rolledBack where isRefused: "version \(version) was refused: \(cause)"
        case .rolledBack: "version \(version) was rolled back: \(cause)\(lastingEffects)"
        case .removing: "it is being removed"
        case .unrecognized: "a later release is changing it"
        }
    }
}

extension ProjectService {
    /// Whether the two are members of one database cluster.
    func isPeer(of other: ProjectService) -> Bool {
        peers.contains(other.name) || other.peers.contains(name)
    }
}

extension [ProjectService] {
    /// The named services and all that they depend on.
    func closure(of names: [String]) -> Set<String> {
        let dependencies = Dictionary(map { ($0.name, $0.dependencies) }, uniquingKeysWith: +)
        var (found, open) = (Set(names), names)
        while let name = open.popLast() {
            open += (dependencies[name] ?? []).map(\.service).filter { found.insert($0).inserted }
        }
        return found
    }
}

extension ProjectUnitState {
    init(_ spec: DesiredUnitRecord) {
        self.init(
            text: spec.text, count: spec.count, target: spec.target.rawValue,
            restarts: spec.restarts)
    }

    /// The stored spec with this state.
    func applied(to stored: DesiredUnitRecord?) -> DesiredUnitRecord {
        var spec = stored ?? DesiredUnitRecord()
        (spec.text, spec.count, spec.restarts) = (text, count, restarts)
        spec.target = UnitTarget(rawValue: target)
        return spec
    }

    /// A restart does not count as a difference.
    func isSame(as other: ProjectUnitState?) -> Bool {
        text == other?.text && count == other?.count && target == other?.target
    }
}

extension ClusterView {
    /// What a project's commands must read, in addition to `RecordKind.scheduling`.
    package static let projectKinds = RecordKind.progress + [.projects]

    /// The service's instances that are active, in the order of their numbers.
    package func runningInstances(of service: ProjectService) -> [(unit: UnitName, machine: String)]
    {
        let units = UnitName(exactly: service.unit).map(placedUnits) ?? []
        return units.sorted { ($0.utf8.count, $0) < ($1.utf8.count, $1) }.flatMap { unit in
            currentLocations(unit).filter { $0.report?.active == "active" }.compactMap { place in
                UnitName(exactly: unit).map { (unit: $0, machine: place.machine) }
            }
        }
    }

    /// Why the service is not healthy; nil if it is, or if that is not known.
    package func trouble(of service: ProjectService) -> String? {
        let detail = ServiceJudge(self).status(of: service).detail
        return detail.isEmpty ? nil : detail
    }

    /// What "healthy" does not say of a job or a one-off: that it is still running or, if the
    /// operator has named it, how it has ended.
    package func runNote(on service: ProjectService, isNamed: Bool) -> String? {
        guard let name = UnitName(exactly: service.unit), let desired = desiredStates[service.unit],
            desired.target == .launched
        else { return nil }
        let spec = UnitSpec(desired.text, of: name)
        guard jobState(of: service.unit) != nil else {
            return spec.lifecycle.ending == .onExit
                ? "'\(service.name)' is still running; 'martlet compose ps' shows how it ends" : nil
        }
        guard isNamed, spec.schedule == nil, let code = jobResults(of: service.unit).first?.exitCode
        else { return nil }
        return "'\(service.name)' exited with code \(code). For its output, run "
            + "'martlet compose logs \(service.name)'"
    }

    /// The project's units that have data, unless they are scaled to 0.
    package func unitsWithData(inProject project: String) -> Set<UnitName> {
        let units = (projects[project]?.services ?? []).compactMap { UnitName(exactly: $0.unit) }
        return Set(
            units.filter { name in
                guard let desired = desiredStates[name.description] else { return false }
                let spec = UnitSpec(desired.text, of: name)
                return (spec.keepsData || !spec.volumes.isEmpty) && desired.instanceCount(spec) != 0
            })
    }

    /// The machines that have an instance of the service, online or not.
    package func machines(of service: ProjectService) -> [String] {
        let units = UnitName(exactly: service.unit).map(placedUnits) ?? []
        return Set(units.flatMap(currentLocations).map(\.machine)).sorted()
    }

    /// Those of the services' machines that cannot confirm a stop.
    package func offlineMachines(of services: [ProjectService]) -> [String] {
        Set(services.flatMap(machines(of:))).filter { machines[$0] == nil }.sorted()
    }

    func state(ofUnit unit: String) -> ProjectUnitState? {
        desiredStates[unit].map(ProjectUnitState.init)
    }
}
