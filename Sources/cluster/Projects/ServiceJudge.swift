internal import Base
internal import ClusterModel
internal import Plans
internal import Problems
internal import UnitFiles
internal import Volumes
internal import Wire

/// How far a service is on its way to its stored unit file.
struct ServiceStatus: Equatable, Sendable {
    /// The worst state of its instances counts. They are sorted from the best to the worst.
    enum State: Int, Comparable, Sendable {
        /// It has exited with 0, is a job that has succeeded or is scheduled, or has no instances.
        case completed
        case healthy
        /// It runs, and does not pass its checks.
        case started
        /// A job runs, or an update waits for the operator. That may take any time.
        case busy
        case starting
        case pulling
        /// It is down, and is retried.
        case failing
        /// Waiting longer would not help.
        case failed

        static func < (left: State, right: State) -> Bool { left.rawValue < right.rawValue }
    }

    var state: State
    /// A sentence on the instance that has this state; empty if it is ready.
    var detail = ""
    /// Where its logs are.
    var unit = ""
    var machine = ""
    /// That instance, if it runs and does not pass its checks.
    var unready: String?
    var healthy = 0
    var desired = 0
    var isScheduled = false
    /// The deployment stops it.
    var stops = false
    /// The automatic restarts of the instances that have the stored file.
    var restarts: UInt64 = 0
    /// The rule of health still lists a crash loop of one of its instances.
    var wasCrashing = false

    var isReady: Bool { state <= .healthy }
}

/// Judges the services of projects by the conditions of `Problems`.
struct ServiceJudge {
    private let view: ClusterView
    private let conditions: UnitConditions
    /// "UNIT/MACHINE" for each instance that gets traffic; nil if that is unknown.
    private let registered: Set<String>?

    /// A client's role may not read services, so only the leader takes their absence as a fact.
    init(_ view: ClusterView, isLeader: Bool = false) {
        self.view = view
        conditions = UnitConditions(view)
        registered =
            !isLeader && view.instances.isEmpty
            ? nil
            : Set(
                view.instances.lazy.filter { $0.value.condition == .healthy }
                    .map { "\($0.key.unit)/\($0.key.machine)" })
    }

    /// Nil if the deployment has not written the service's unit yet, or has removed it.
    func status(of service: ProjectService, in record: ProjectRecord) -> ServiceStatus? {
        guard service.change != .keep else { return status(of: service) }
        return view.expectedState(of: service, in: record).map {
            status(of: service, expecting: $0)
        }
    }

    /// `expected` is what the deployment has written, if anything.
    func status(of service: ProjectService, expecting expected: ProjectUnitState? = nil)
        -> ServiceStatus
    {
        var status = unitStatus(of: service, expecting: expected)
        status.detail = ServiceWording(service, view).translate(status.detail)
        return status
    }

    /// Its detail speaks of units, as do the scheduler's reasons in it.
    private func unitStatus(of service: ProjectService, expecting expected: ProjectUnitState?)
        -> ServiceStatus
    {
        guard let name = UnitName(exactly: service.unit),
            let desired = view.desiredStates[service.unit]
        else { return ServiceStatus(state: .failing, detail: "'\(service.unit)' does not exist") }
        if let expected,
            !expected.isSame(as: ProjectUnitState(desired)) || desired.restarts < expected.restarts
        {
            let detail = "'\(name)' is not stored as it was deployed"
            return ServiceStatus(state: .failing, detail: detail)
        }
        let spec = UnitSpec(desired.text, of: name)
        let count = name.isTemplate ? desired.instanceCount(spec) ?? 0 : 1
        if expected != nil, desired.target == .loaded {
            let goal = UnitGoal(UnitChange(name: name, old: nil, new: desired), .stopped)
            return goal.isReached(in: view)
                ? ServiceStatus(state: .completed, stops: true)
                : ServiceStatus(state: .busy, detail: "'\(name)' is stopping", stops: true)
        }
        guard desired.target == .launched else {
            guard count > 0, expected == nil else {
                return view.runningInstances(of: service).first.map {
                    ServiceStatus(state: .starting, detail: "'\($0.unit)' is stopping")
                } ?? ServiceStatus(state: .completed)
            }
            return ServiceStatus(state: .failing, detail: "'\(name)' is stopped", desired: count)
        }
        let units = name.isTemplate ? (0..<count).map { name.instance($0 + 1) } : [name]
        guard !spec.isJob else { return status(ofJob: name, units, spec) }
        let own = units.flatMap { statuses(of: $0.description, desired, spec) }
        let all = own + additional(of: name, besides: units, desired, spec)
        // An instance that waits for its turn has no detail, and does not hide one that has.
        var status =
            all.filter { !$0.detail.isEmpty }.max { $0.state < $1.state }
            ?? ServiceStatus(state: .completed)
        status.unready = status.state == .started ? "\(status.unit)/\(status.machine)" : nil
        status.state = all.map(\.state).max() ?? .completed
        (status.healthy, status.desired) = (own.count(where: \.isReady), own.count)
        status.restarts = units.reduce(0) { $0 + restarts(of: $1.description, desired, spec) }
        status.wasCrashing = units.contains { view.openCrashLoop(of: $0.description) != nil }
        addUpdate(of: name, service, to: &status)
        return status
    }

    /// Whether its name takes connections. Without a check, that is before it counts as healthy.
    func isServing(_ service: ProjectService) -> Bool {
        view.runningInstances(of: service).contains { place in
            let unit = place.unit.description
            let own = view.instances.filter {
                $0.key.unit == unit && $0.key.machine == place.machine
            }
            return !own.isEmpty && own.values.allSatisfy { $0.condition == .healthy }
        }
    }

    /// Of two copies the better counts, because the other may be the trial of a bad release.
    private func restarts(of unit: String, _ desired: DesiredUnitRecord, _ spec: UnitSpec) -> UInt64
    {
        let reports = view.currentLocations(unit).compactMap(\.report).filter {
            $0.hash == desired.hash
        }
        let counts = reports.map { UInt64($0.automaticRestarts) }
        return spec.isGlobal ? counts.reduce(0, +) : counts.min() ?? 0
    }

    /// Whether the unit is deleted and has stopped. `isStrict` also waits for offline machines.
    func isGone(_ unit: String, isStrict: Bool) -> Bool {
        guard let name = UnitName(exactly: unit) else { return true }
        let goal = UnitGoal(UnitChange(name: name, old: nil, new: nil), .destroyed)
        return view.desiredStates[unit] == nil && goal.isReached(in: view)
            && (!isStrict || goal.offlineMachines(in: view).isEmpty)
    }

    /// One status for an instance, or one for each machine of a global unit.
    private func statuses(of unit: String, _ desired: DesiredUnitRecord, _ spec: UnitSpec)
        -> [ServiceStatus]
    {
        if let state = view.endState(of: unit) { return [status(of: unit, after: state)] }
        let places = view.currentLocations(unit).filter {
            $0.report != nil || view.machines[$0.machine] != nil
        }
        let all = places.map { status(of: unit, $0, desired, spec) }
        if spec.isGlobal, !all.isEmpty { return all }
        // A unit that moves has two places.
        let best = all.min { $0.state < $1.state }
        if let reason = view.verdicts[unit]?.reason, best == nil || best?.state == .starting {
            return [status(of: unit, pending: reason)]
        }
        return [best ?? ServiceStatus(state: .starting, detail: "'\(unit)' waits for a machine")]
    }

    private func status(
        of unit: String, _ place: ClusterView.UnitLocation, _ desired: DesiredUnitRecord,
        _ spec: UnitSpec
    ) -> ServiceStatus {
        func status(_ state: ServiceStatus.State, _ words: String, _ more: String = "")
            -> ServiceStatus
        {
            let detail = "'\(unit)' on '\(place.machine)' \(words)"
            return ServiceStatus(
                state: state, detail: more.isEmpty ? detail : "\(detail): \(more)", unit: unit,
                machine: place.machine)
        }
        guard let report = place.report else { return status(.starting, "is starting") }
        guard report.pulling.isEmpty else {
            return status(.pulling, "is pulling \(report.pulling)")
        }
        guard report.hash == desired.hash, report.restarts == desired.restarts else {
            return ServiceStatus(state: .starting)
        }
        let detail = conditions.detail(of: unit, place)
        switch conditions.condition(of: unit, place) {
        // The end of a service counts once it is in the store.
        case .exited where report.remainsAfterExit: return status(.starting, "has exited")
        case .exited where spec.lifecycle.ending != .never: return status(.failing, "was stopped")
        case .exited: return ServiceStatus(state: .completed)
        case .healthy:
            return !spec.usesServiceChecks
                || registered?.contains("\(unit)/\(place.machine)") != false
                ? ServiceStatus(state: .healthy) : status(.started, "is not registered yet")
        case .crashLoop where report.isActive && [.well, .unchecked].contains(report.health):
            return status(.started, "is recovering", detail)
        case .crashLoop, .failed:
            return status(.failing, "keeps failing", detail.isEmpty ? report.lastExit : detail)
        // The previous container still runs if the new one's image cannot be pulled.
        case .unhealthy where !report.trouble.isEmpty:
            return status(.failing, "keeps failing", detail)
        case .unchecked, .unhealthy: return status(.started, "is not healthy", detail)
        case .pulling, .starting, .stopped, .unknown: return status(.starting, "is starting")
        }
    }

    /// A unit that waits for its own stop, or for the move of its data, has not failed.
    private func status(of unit: String, pending reason: String) -> ServiceStatus {
        let isMoving =
            view.isStopping(unit)
            || view.volumes?.contains { $0.unit == unit && (!$0.movingTo.isEmpty || $0.resumes) }
                == true
        return ServiceStatus(
            state: isMoving ? .starting : .failing, detail: "'\(unit)' is pending: \(reason)")
    }

    private func status(of unit: String, after end: ClusterView.JobState) -> ServiceStatus {
        guard end == .failed else { return ServiceStatus(state: .completed) }
        let result = view.jobResults(of: unit).first
        return ServiceStatus(
            state: .failed, detail: "'\(unit)' \(result?.summary ?? "failed")", unit: unit,
            machine: result?.machine ?? "")
    }

    /// Instances beyond the count: those of an update's `surge`, and those that it has left behind.
    private func additional(
        of name: UnitName, besides units: [UnitName], _ desired: DesiredUnitRecord, _ spec: UnitSpec
    ) -> [ServiceStatus] {
        let counted = Set(units.map(\.description))
        return view.placedUnits(of: name).filter { !counted.contains($0) }.flatMap { unit in
            view.currentLocations(unit).compactMap { place -> ServiceStatus? in
                guard let report = place.report else { return nil }
                guard report.hash == desired.hash || !report.pulling.isEmpty else {
                    let verb = place.assignment?.target == .running ? "starting" : "stopping"
                    return ServiceStatus(state: .starting, detail: "'\(unit)' is \(verb)")
                }
                let status = status(of: unit, place, desired, spec)
                let counts = [.started, .pulling, .failing].contains(status.state)
                return counts && place.assignment?.target != .gone ? status : nil
            }
        }
    }

    /// A rolling update that has stopped is a failure, and one that is held has no deadline.
    private func addUpdate(
        of name: UnitName, _ service: ProjectService, to status: inout ServiceStatus
    ) {
        guard let record = view.unfinishedUpdate(of: service.unit),
            record.since != service.earlierUpdate
        else { return }
        switch view.rollingUpdateState(of: name, record.hash) {
        case .failed:
            if status.state != .failing {
                status.detail = record.reason + (status.detail.isEmpty ? "" : "; \(status.detail)")
            }
            status.state = .failed
        case .held(let advice) where status.state < .failing:
            (status.state, status.detail) = (.busy, advice)
        case .held, .running, .unknown, .done: break
        }
    }

    private func status(ofJob name: UnitName, _ units: [UnitName], _ spec: UnitSpec)
        -> ServiceStatus
    {
        guard spec.schedule == nil else {
            return ServiceStatus(state: .completed, isScheduled: true)
        }
        switch view.jobState(of: name.description) {
        case .succeeded?, .scheduled?: return ServiceStatus(state: .completed)
        case .failed?:
            let result = view.jobResults(of: name.description).first
            return ServiceStatus(
                state: .failed,
                detail: "'\(name)' \(view.jobSummary(of: name.description) ?? "failed")",
                unit: result?.unit ?? "", machine: result?.machine ?? "")
        case nil: break
        }
        for unit in units.map(\.description) {
            if let reason = view.verdicts[unit]?.reason {
                return status(of: unit, pending: reason)
            }
            guard let place = view.currentLocations(unit).first(where: { $0.report != nil }) else {
                continue
            }
            let detail = conditions.detail(of: unit, place)
            return ServiceStatus(
                state: .busy,
                detail: "'\(unit)' is running on '\(place.machine)'"
                    + (detail.isEmpty ? "" : ": \(detail)"))
        }
        return ServiceStatus(state: .starting, detail: "'\(name)' waits for a machine")
    }
}
