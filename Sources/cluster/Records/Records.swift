/// Converts between the store's records (`proto/scheduler.proto`) and the values of `Placement`.
///
/// - `StoreLimits` says what one transaction may hold, and how a larger one is divided.
/// - `Batch` splits the decisions of a plan into transactions.
/// - `PlacementQueries` tells clients what the scheduler would do with the stored records.
/// - `UnitExplanation` and `PlacementExplainer` tell them why a unit is where it is.
///
/// Invariants:
/// - Two assignments have the same revision only if their contents are equal.
/// - An enum value that this version does not know never stops a unit.
///
/// Imports: `Placement`, `ClusterModel`, `UnitFiles`, `Volumes`, `Wire`, `Base`. Never: store connections, systemd.
internal import Base
internal import ClusterModel
package import Placement
package import UnitFiles
internal import Volumes
package import Wire

extension Assignment {
    /// Of all that it says, so that another text, target or restart is another assignment.
    package var revision: UInt64 { Assignment.revision(text, target, restarts) }

    package static func revision(_ text: String, _ target: AssignmentTarget, _ restarts: UInt64)
        -> UInt64
    {
        Hash64.of(Array("\(target.rawValue) \(restarts) \(text)".utf8))
    }

    package var assigned: Placement.Assigned {
        Placement.Assigned(target: Placement.Target(target), revision: revision)
    }

    package var desiredUnit: Reconciler.DesiredUnit {
        var desired = Reconciler.DesiredUnit(
            text: text, target: Placement.Target(target), restarts: restarts)
        desired.isStarted = started
        desired.exitCode = ended ? exitCode : nil
        return desired
    }

    package init(_ desired: Reconciler.DesiredUnit, _ confinement: Confinement? = nil) {
        self.init(
            text: desired.text, target: AssignmentTarget(desired.target),
            restarts: desired.restarts,
            started: desired.isStarted, ended: desired.exitCode != nil,
            exitCode: desired.exitCode ?? 0, confinement: confinement)
    }
}

extension Placement.Target {
    /// A number that this version has no name for stops nothing.
    package init?(_ target: AssignmentTarget) {
        switch target {
        case .gone: return nil
        case .held: self = .held
        case .running, .unrecognized: self = .running
        }
    }
}

extension AssignmentTarget {
    package init(_ target: Placement.Target?) {
        switch target {
        case nil: self = .gone
        case .held: self = .held
        case .running: self = .running
        }
    }
}

extension DesiredUnitRecord {
    /// Nil: it is kept, and nowhere.
    package var assignmentTarget: AssignmentTarget? {
        switch target {
        case .inactive: nil
        case .loaded: .held
        case .launched, .unrecognized: .running
        }
    }

    package func placementState(_ unitSpec: UnitSpec) -> Placement.DesiredState {
        var unitSpec = unitSpec
        unitSpec.count = instanceCount(unitSpec)
        guard let target = assignmentTarget else {
            return Placement.DesiredState(unitSpec: unitSpec, target: nil, revision: 0)
        }
        return Placement.DesiredState(
            unitSpec: unitSpec, target: Placement.Target(target),
            revision: Assignment.revision(text, target, restarts),
            version: UnitReport.version(Hash64.of(Array(text.utf8)), restarts))
    }
}

extension UnitReport {
    package var condition: Placement.Condition {
        if hopeless { return .hopeless }
        if ended { return .ended }
        return passesChecks ? .up : isActive ? .unwell : .down
    }

    /// Nil unless its process has exited, and is not started again on this machine.
    package var exit: ProcessExit? {
        remainsAfterExit || hopeless
            ? ProcessExit(code: exitCode, time: since / 1_000_000_000) : nil
    }

    package init(_ report: Reconciler.Report, since: UInt64) {
        self.init(
            active: report.state.active, sub: report.state.sub, hash: report.hash, since: since,
            trouble: report.trouble.isEmpty ? report.health.complaint : report.trouble,
            hopeless: report.isHopeless, restarts: report.restarts,
            health: UnitHealth(report.health), ended: report.hasEnded, failure: report.failure,
            exitCode: report.exitCode)
    }
}

extension Reconciler.Health {
    fileprivate var complaint: String {
        if case .unwell(let why) = self { "health check failed: \(why)" } else { "" }
    }
}

extension UnitHealth {
    init(_ health: Reconciler.Health) {
        switch health {
        case .unchecked: self = .unchecked
        case .unproven: self = .unproven
        case .well: self = .well
        case .unwell: self = .unwell
        }
    }
}

extension MachineLoad {
    package init(_ load: Machine.Load) {
        self.init(
            cpu: UInt32(clamping: load.cpu), memory: UInt64(clamping: load.memory),
            cpuPressure: UInt32(clamping: load.cpuPressure),
            memoryPressure: UInt32(clamping: load.memoryPressure),
            diskPressure: UInt32(clamping: load.diskPressure),
            memoryStall: UInt32(clamping: load.memoryStall))
    }
}

extension Machine.Load {
    package init(_ load: MachineLoad) {
        self.init()
        cpu = Int(load.cpu)
        memory = Int(clamping: load.memory)
        cpuPressure = Int(load.cpuPressure)
        memoryPressure = Int(load.memoryPressure)
        diskPressure = Int(load.diskPressure)
        memoryStall = Int(load.memoryStall)
    }
}

extension Machine {
    /// As it says of itself, and as people say of it.
    package init(_ record: MachineRecord, _ mark: MachineMark?, name: String) {
        self.init(
            name: name, id: record.id,
            labels: record.labels(marked: mark).map { .init($0.name, $0.value) },
            cpu: Int(record.cpu), memory: Int(clamping: record.memory))
        hasNetwork = record.hasNetwork
        takesSecretVariables = record.takesSecretVariables
        takesSecretFiles = record.takesSecretFiles
        hasFullDisk = record.health?.disks.contains { $0.isFull && $0.holdsUnits } ?? false
        isCordoned = mark?.cordoned ?? false
        isDraining = mark?.draining ?? false
        load = record.load.map { Load($0) }
        volumes = (record.inventory?.volumes ?? []).compactMap { usage in
            usage.volume.map { Volume($0, modified: usage.modified) }
        }
        listsAllVolumes = record.inventory?.truncated == false
    }
}
