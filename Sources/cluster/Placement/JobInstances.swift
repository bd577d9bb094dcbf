internal import Base
internal import UnitFiles

/// The running instances of a job, which is a unit that runs to completion.
struct JobInstances: Equatable, Sendable {
    let name: UnitName
    let unitSpec: UnitSpec
    let edition: Controller.Edition
    /// The numbers of the running instances. A unit that is not a template has the number 1.
    var running: [Int] = []
    /// The run that `running` belongs to; see `Run.due`.
    var due: UInt64?
    /// When the next run is due, in seconds since 1970; nil: not computed yet.
    var next: UInt64?

    /// Nil: the job runs once.
    var schedule: Calendar? { unitSpec.schedule }

    var count: Int { name.isTemplate ? unitSpec.count ?? 0 : 1 }

    func unit(_ number: Int) -> UnitName { name.isTemplate ? name.instance(number) : name }

    /// A change of this value starts a new run. For a scheduled job it excludes the unit file, so a
    /// new file takes effect at the next scheduled run.
    var version: UInt64 {
        schedule == nil ? edition.version : Controller.Edition.version(0, edition.restarts)
    }
}

extension Controller {
    mutating func startJob(_ name: UnitName, _ desired: DesiredState, _ unitSpec: UnitSpec) {
        let id = name.description
        jobInstances[id] = JobInstances(name: name, unitSpec: unitSpec, edition: desired.edition)
        jobNames.append(id)
        place(name, Controller.desiredState(unitSpec, desired.edition, nil))
    }

    mutating func advanceJob(
        _ id: String, at now: Instant, clock: UInt64, _ decisions: inout [Decision]
    ) {
        guard var instances = jobInstances[id] else { return }
        let old = runs[id]
        var run = run(old, instances, clock: clock)
        if run != old { instances.next = nil }
        if run.ended == 0 { collectResults(instances, &run, clock: clock) }
        if run != old {
            runs[id] = run
            decisions.append(.noteRun(id, run))
        }
        let wanted =
            run.ended == 0 ? run.next(instances.unitSpec.update.parallel, of: instances.count) : []
        if wanted != instances.running || run.due != old?.due {
            runInstances(wanted, &instances, run)
        }
        if run.ended != 0, let schedule = instances.schedule {
            let next = instances.next ?? schedule.next(after: run.due) ?? .max
            instances.next = next
            if next != .max { wake(at: now + .seconds(next > clock ? next - clock : 0)) }
        }
        jobInstances[id] = instances
    }

    /// The run that is under way, or a new one when it is time. What was missed is made up for once.
    private func run(_ old: Run?, _ instances: JobInstances, clock: UInt64) -> Run {
        guard let schedule = instances.schedule else {
            return old?.version == instances.version
                ? old! : Run(due: 0, version: instances.version)
        }
        guard let old else {
            return Run(due: clock, version: instances.version, ended: max(1, clock))
        }
        guard old.version == instances.version else {
            return Run(due: clock, version: instances.version)
        }
        let next = instances.next ?? schedule.next(after: old.due) ?? .max
        guard old.ended != 0, next <= clock else { return old }
        return Run(due: clock, version: instances.version)
    }

    private func collectResults(_ instances: JobInstances, _ run: inout Run, clock: UInt64) {
        let version = Edition(instances.edition, again: run.due).version
        for number in run.next(instances.unitSpec.update.parallel, of: instances.count) {
            let unit = instances.unit(number)
            let assignments = placement.statuses(of: unit).filter { $0.version == version }
            let succeeded = assignments.first { $0.condition == .ended }
            guard let last = succeeded ?? assignments.first(where: { $0.condition == .hopeless })
            else {
                endIfLost(number, instances, &run)
                continue
            }
            let failure = failures["\(last.machine)/\(unit)"]
            run.end(
                Run.Attempt(
                    instance: number, machine: last.machine, reason: failure?.reason ?? "",
                    exitCode: failure?.exitCode ?? 0),
                isWell: succeeded != nil)
        }
        if run.through >= instances.count { run.ended = max(1, clock) }
    }

    /// Nobody knows how far it came, so a job that must not be repeated has failed.
    private func endIfLost(_ number: Int, _ instances: JobInstances, _ run: inout Run) {
        guard instances.unitSpec.retry.attempts == 0,
            instances.due == run.due || instances.due == nil,
            let lost = placement.statuses(of: instances.unit(number)).first(where: {
                !$0.isMachinePresent && $0.assigned?.target == .running
            })
        else { return }
        let reason = "its machine was lost, and it may have run in part"
        run.end(
            Run.Attempt(instance: number, machine: lost.machine, reason: reason, exitCode: 0),
            isWell: false)
    }

    private mutating func runInstances(_ wanted: [Int], _ instances: inout JobInstances, _ run: Run)
    {
        let kept = Set(wanted)
        for number in instances.running where !kept.contains(number) {
            stopInstance(number, instances)
        }
        let edition = Edition(instances.edition, again: run.due)
        let placed = instances.due == run.due ? Set(instances.running) : []
        instances.due = run.due
        for number in wanted where !placed.contains(number) {
            place(
                instances.unit(number),
                Controller.desiredState(instances.unitSpec, edition, .running))
        }
        instances.running = wanted
    }

    private mutating func stopInstance(_ number: Int, _ instances: JobInstances) {
        let unit = instances.unit(number)
        let idle = Controller.desiredState(instances.unitSpec, instances.edition, nil)
        place(unit, unit == instances.name ? idle : nil)
    }

    /// It is wanted no more, or otherwise.
    mutating func endJob(_ id: String) {
        guard let instances = jobInstances.removeValue(forKey: id) else { return }
        jobNames.removeAll { $0 == id }
        for number in instances.running { stopInstance(number, instances) }
    }
}
