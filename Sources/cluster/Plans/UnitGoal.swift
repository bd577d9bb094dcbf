internal import Base
package import ClusterModel
internal import Readiness
internal import Records
package import UnitFiles
internal import Wire

/// The state that a command has requested for a unit or template, and waits for.
package struct UnitGoal {
    package enum Kind: Sendable {
        case started
        case restarted
        case loaded
        case stopped
        case unloaded
        case destroyed
    }

    enum Progress: Equatable {
        /// `next` has not arrived. `done` grows with each instance or machine that does.
        case waiting(done: Int, next: String)
        /// With the line to print.
        case reached(String)
        case failed(String)
    }

    package let name: UnitName
    package let kind: Kind
    private let desired: DesiredUnitRecord
    private let spec: UnitSpec
    private let hash: UInt64
    /// The unit was running, and gets another file by a rolling update.
    private var isUpdate: Bool
    /// The unit itself, or the instances that a template's count creates.
    private let units: [String]

    /// The goal of an earlier command that gave the unit its file; nil if that update has finished.
    package init?(unfinishedUpdateOf name: UnitName, in view: ClusterView) {
        guard view.unfinishedUpdate(of: name.description) != nil,
            let desired = view.desiredStates[name.description], desired.target == .launched
        else { return nil }
        self.init(UnitChange(name: name, old: nil, new: desired), .started)
        isUpdate = !spec.isJob
    }

    package init(_ change: UnitChange, _ kind: Kind) {
        let (name, old) = (change.name, change.old?.spec)
        self.name = name
        self.kind = kind
        desired = change.new ?? DesiredUnitRecord()
        spec = UnitSpec(desired.text, of: name)
        hash = desired.hash
        isUpdate =
            kind == .started && old?.target == .launched && old?.text != desired.text && !spec.isJob
        units =
            name.isTemplate
            ? (0..<(desired.instanceCount(spec) ?? 0)).map { name.instance($0 + 1).description }
            : [name.description]
    }

    /// How long the goal may make no progress.
    var idleLimit: Instant.Span {
        let pause = isUpdate ? spec.update.deadline : spec.update.healthy
        let isRolling = isUpdate || kind == .restarted
        return Instant.Span(
            nanoseconds: Limits.units.nanoseconds + (isRolling ? pause.nanoseconds : 0))
    }

    var terms: ReadinessTerms { .command(restarts: kind == .restarted && !spec.isJob) }

    func progress(in view: ClusterView) -> Progress {
        switch kind {
        case .stopped, .unloaded, .destroyed: return departure(view)
        case .loaded: return arrival(view)
        case .started, .restarted:
            return spec.isJob ? job(view) : isUpdate ? update(view) : arrival(view)
        }
    }

    package func isReached(in view: ClusterView) -> Bool {
        if case .reached = progress(in: view) { true } else { false }
    }

    // MARK: systemd's jobs

    /// Whether systemd is stopping or starting one of the goal's units, or may have queued its job
    /// behind the stop of another unit.
    func hasSystemdJob(in state: ClusterView) -> Bool {
        let places = places(in: state)
        if places.contains(where: { $0.report?.isInTransition == true }) { return true }
        let queued = Set(places.filter(isYetToStop).map(\.machine))
        return !queued.isEmpty
            && state.locations.values.joined().contains {
                queued.contains($0.machine) && $0.report?.active == "deactivating"
            }
    }

    /// Whether systemd is about to restart one of the units, which has exited since this change.
    func isCrashing(in state: ClusterView) -> Bool {
        !isDeparture
            && places(in: state).compactMap(\.report).contains { isCurrent($0) && $0.awaitsRestart }
    }

    /// The download that one of the goal's units waits for.
    func pull(in view: ClusterView) -> ImagePull? { isDeparture ? nil : ImagePull(of: name, view) }

    private var isDeparture: Bool { [.stopped, .unloaded, .destroyed].contains(kind) }

    private func places(in state: ClusterView) -> [ClusterView.UnitLocation] {
        state.placedUnits(of: name).flatMap { state.locations[$0] ?? [] }
    }

    /// Whether the unit still runs, although its machine has been told to stop or restart it.
    private func isYetToStop(_ place: ClusterView.UnitLocation) -> Bool {
        guard let report = place.report, report.active == "active" else { return false }
        if isDeparture { return place.assignment?.target != .running }
        return !isCurrent(report)
            && (place.assignment?.restarts ?? desired.restarts) == desired.restarts
    }

    // MARK: Stopping

    private func departure(_ view: ClusterView) -> Progress {
        let open = view.placedUnits(of: name).filter { unit in
            !(view.locations[unit] ?? []).allSatisfy { hasLeft($0, view) }
        }
        guard let next = open.first else { return .reached("\(name) \(kind)") }
        return .waiting(done: -open.count, next: next)
    }

    /// An offline machine has no reports, and is not waited for.
    private func hasLeft(_ place: ClusterView.UnitLocation, _ view: ClusterView) -> Bool {
        let target = place.assignment?.target ?? .gone
        guard let report = place.report else {
            return target == .gone || view.machines[place.machine] == nil
        }
        return kind == .stopped && target != .running && !report.ended
            && ["inactive", "failed"].contains(report.active)
    }

    // MARK: Starting

    private func arrival(_ view: ClusterView) -> Progress {
        guard name.isTemplate else { return arrival(of: name.description, view) }
        var (done, next) = (0, String?.none)
        for unit in units where view.desiredStates[unit] == nil {
            switch arrival(of: unit, view) {
            case .failed(let message): return .failed(message)
            case .reached: done += 1
            case .waiting: next = next ?? unit
            }
        }
        return next.map { .waiting(done: done, next: $0) }
            ?? .reached("\(name) has \(instances(done)) \(kind)")
    }

    /// Such as "1,200 instances". A template has at most 10,000.
    private func instances(_ count: Int) -> String {
        count < 1_000
            ? counted(count, "instance") : "\(count / 1_000),\(String(count).suffix(3)) instances"
    }

    /// A global unit must arrive on all of its machines, and any other on one.
    private func arrival(of unit: String, _ view: ClusterView) -> Progress {
        if let state = view.endState(of: unit),
            view.jobs[name.description]?.version == UnitReport.version(hash, desired.restarts)
        {
            let summary = view.jobSummary(of: unit) ?? state.rawValue
            return state == .failed
                ? jobFailure("'\(unit)' \(summary)") : .reached("\(unit) finished")
        }
        let places = view.currentLocations(unit).filter {
            $0.report != nil || view.machines[$0.machine] != nil
        }
        let arrived = places.filter { $0.report.map(hasArrived) ?? false }
        if let first = arrived.first, !spec.isGlobal || arrived.count == places.count {
            let machines = spec.isGlobal ? arrived.map(\.machine) : [first.machine]
            let state = first.report?.ended == true ? "finished" : "\(kind)"
            return .reached("\(unit) \(state) on \(machines.joined(separator: ", "))")
        }
        if let message = places.lazy.compactMap({ failure(of: unit, $0, view) }).first {
            return .failed(message)
        }
        let hasFile = places.contains {
            $0.report?.hash == hash || $0.assignment?.text == desired.text
        }
        if let reason = view.verdicts[unit]?.reason, !hasFile, !view.isStopping(unit) {
            return .failed("'\(unit)' is pending: \(reason)")
        }
        return .waiting(done: arrived.count, next: unit)
    }

    private func isCurrent(_ report: UnitReport) -> Bool {
        report.hash == hash && report.restarts == desired.restarts
    }

    /// A unit in a crash loop is active for a moment after each restart, and has not started.
    private func isInCrashLoop(_ report: UnitReport) -> Bool {
        kind != .loaded && report.crashLoopSince != 0
    }

    private func hasArrived(_ report: UnitReport) -> Bool {
        guard isCurrent(report), !report.hopeless, report.trouble.isEmpty else { return false }
        if isInCrashLoop(report) { return false }
        if kind == .loaded || report.ended { return true }
        // The leader is about to record how it has ended.
        if report.remainsAfterExit, report.exitCode != 0, spec.lifecycle.ending != .never {
            return false
        }
        return isUpdate ? report.passesChecks : report.active == "active"
    }

    private func failure(of unit: String, _ place: ClusterView.UnitLocation, _ view: ClusterView)
        -> String?
    {
        guard let report = place.report, isCurrent(report) else { return nil }
        // A rolling update in progress has its own deadline, and may end in a rollback.
        let keepsCrashing =
            isInCrashLoop(report)
            && !(isUpdate && view.rollingUpdateState(of: name, hash) == .running)
        if report.hopeless || !report.trouble.isEmpty || keepsCrashing {
            let why = report.trouble.isEmpty ? "it keeps failing" : report.trouble
            let restarts = isInCrashLoop(report) ? report.restartSummary : nil
            return "'\(unit)' on '\(place.machine)': \(why)" + (restarts.map { " (\($0))" } ?? "")
        }
        guard report.active == "failed" || (kind == .restarted && report.awaitsRestart) else {
            return nil
        }
        return "'\(unit)' failed on '\(place.machine)' and will be retried. "
            + "See 'martlet unit status \(unit)'"
    }

    private func update(_ view: ClusterView) -> Progress {
        switch (view.rollingUpdateState(of: name, hash), arrival(view)) {
        case (.failed(let message), _): .failed(message)
        case (.held(let advice), _): .reached("\(name) is partly updated; \(advice)")
        case (.running, .reached): .waiting(done: .max, next: name.description)
        case (_, let progress): progress
        }
    }

    /// A job has started once one of its instances runs. A short one may have ended by then.
    private func job(_ view: ClusterView) -> Progress {
        guard spec.schedule == nil else { return .reached("\(name) scheduled") }
        switch view.jobState(of: name.description) {
        case .failed?:
            let summary = view.jobSummary(of: name.description) ?? "failed"
            return jobFailure("the job '\(name)' \(summary)")
        case .succeeded?: return .reached("\(name) succeeded")
        case .scheduled?, nil: break
        }
        for unit in units {
            let progress = arrival(of: unit, view)
            // The machine reports the last attempt before the leader records it.
            let isFinal = view.currentLocations(unit).compactMap(\.report).contains {
                $0.hopeless && isCurrent($0)
            }
            if isFinal, case .failed(let message) = progress { return jobFailure(message) }
            guard case .waiting = progress else { return progress }
        }
        return .waiting(done: 0, next: name.description)
    }

    private func jobFailure(_ message: String) -> Progress {
        .failed(
            "\(message). See 'martlet unit status \(name)'. "
                + JobResult.retryAdvice(name.description))
    }
}

/// What a request has not reached, although its goal is met.
extension UnitGoal {
    /// The instances of the template that were started by name, and do not follow it.
    package func independentInstances(in view: ClusterView) -> [String] {
        view.desiredStates.filter {
            $1.target == .launched && (try? UnitName($0))?.template == name
        }.keys.sorted()
    }

    /// The machines that have the unit and cannot be told.
    package func offlineMachines(in view: ClusterView) -> [String] {
        Set(places(in: view).map(\.machine)).filter { view.machines[$0] == nil }.sorted()
    }
}

extension UnitReport {
    /// systemd is running its commands to start or to stop.
    fileprivate var isInTransition: Bool {
        ["activating", "deactivating"].contains(active) && !awaitsRestart
    }
}
