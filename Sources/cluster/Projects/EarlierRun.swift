internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// What a service had run before a deployment, so that a rollback does not run it again.
struct EarlierRun {
    private let service: ProjectService
    private let name: UnitName
    private let view: ClusterView
    private let before: ProjectUnitState?
    /// The stored unit is no longer the one from before the deployment.
    private let isReplaced: Bool

    init(of service: ProjectService, _ name: UnitName, in view: ClusterView) {
        (self.service, self.name, self.view) = (service, name, view)
        before = view.projectUnits[service.unit]?.before
        let stored = view.state(ofUnit: service.unit)
        isReplaced = stored?.text != before?.text || stored?.restarts != before?.restarts
    }

    /// The record of that run, from the scheduler or from the deployment's copy.
    var known: JobRecord? {
        if !isReplaced, let run = view.currentRun(of: service.unit) {
            return run.isScheduled ? nil : run.record
        }
        let version = before.map { UnitReport.version($0.applied(to: nil).hash, $0.restarts) }
        let displaced = service.displacedRun.isEmpty ? nil : JobRecord(stored: service.displacedRun)
        return [kept, displaced, view.desiredStates[service.unit]?.earlierRun].compactMap { $0 }
            .first {
                $0.version == version
            }
    }

    /// The run in the project's record, whose file is not the stored one.
    var kept: JobRecord? {
        service.earlierRun.isEmpty ? nil : JobRecord(stored: service.earlierRun)
    }

    /// The run that a rollback keeps, so that the next try does not repeat a service that has ended.
    /// A job does run again, because others wait for what it does.
    var undone: JobRecord? {
        guard isReplaced else { return kept?.isService == true ? kept : nil }
        let run = view.jobState(of: service.unit) == .succeeded ? view.jobs[service.unit] : nil
        return run?.isService == true ? run : nil
    }

    /// Whether the deployment's own version of a job or a one-off has run, in whole or in part.
    var hasLastingEffects: Bool {
        guard isReplaced, let desired = view.desiredStates[service.unit] else { return false }
        let spec = UnitSpec(desired.text, of: name)
        guard spec.schedule == nil else { return false }
        return view.jobState(of: service.unit) == .succeeded
            || view.jobResults(of: service.unit).contains { $0.exitCode != nil }
            || isRunning && (spec.isJob || spec.lifecycle.ending == .onExit)
    }

    /// Whether the deployment's own version of a job has begun and not ended.
    var isUnfinishedJob: Bool {
        let spec = UnitSpec(view.desiredStates[service.unit]?.text ?? "", of: name)
        return isReplaced && spec.isJob && spec.schedule == nil && isRunning
    }

    private var isRunning: Bool {
        let hash = view.desiredStates[service.unit]?.hash
        return view.jobState(of: service.unit) == nil
            && view.placedUnits(of: name).flatMap(view.currentLocations).contains {
                $0.report?.hash == hash && $0.report?.trouble == ""
            }
    }

    /// The record with which the unit is restored. A job that the deployment has interrupted counts
    /// as failed, so that the next `up` runs it. `time` counts from 1970.
    func restored(at time: Instant) -> JobRecord? {
        guard let desired = before?.applied(to: nil) else { return nil }
        let spec = UnitSpec(desired.text, of: name)
        guard isReplaced, spec.isJob, spec.schedule == nil, known?.ended ?? 0 == 0 else {
            return known
        }
        return JobRecord(
            version: UnitReport.version(desired.hash, desired.restarts),
            through: UInt32(clamping: desired.instanceCount(spec) ?? 1),
            failed: service.wasFailing ? [1] : [], ended: time.nanoseconds)
    }
}
