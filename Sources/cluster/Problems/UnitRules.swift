internal import Base
package import ClusterModel
internal import UnitFiles
package import Wire

/// The findings about units that should run, and about their services.
struct UnitRules {
    private typealias Location = ClusterView.UnitLocation

    private let view: ClusterView
    private let reboots: PlannedReboots
    private let now: Instant
    private let conditions: UnitConditions
    /// Unit files are parsed only for units that do not look healthy.
    private var specs: SpecCache
    private var services: ServiceRules
    /// The projects with units that `ConfinementRules` reports as refused.
    private let refusing: Set<String>

    init(
        _ view: ClusterView, _ reboots: PlannedReboots, refusing: Set<String>, at now: Instant
    ) {
        self.refusing = refusing
        (self.view, self.reboots, self.now) = (view, reboots, now)
        conditions = UnitConditions(view)
        specs = SpecCache(view)
        services = ServiceRules(view)
    }

    mutating func findings() -> [Finding] {
        var all: [Finding] = []
        for unit in view.unsortedUnits {
            guard let desired = view.desiredStates[view.owner(of: unit)],
                desired.target == .launched, !view.hasEnded(unit)
            else { continue }
            let locations = (view.locations[unit] ?? []).filter { $0.assignment?.target != .gone }
            let found = findings(of: unit, locations)
            all += found
            let isOnItsWay =
                found.contains { view.problem(for: $0, at: now) == nil }
                || locations.contains { reboots.machines.contains($0.machine) }
            guard !locations.isEmpty || !found.isEmpty else { continue }
            services.add(unit, desired, isOnItsWay: isOnItsWay, since: found.first?.since)
        }
        return all + services.findings() + services.unreachable(reboots)
    }

    /// A unit has one finding at most, or one for each machine if it is global.
    private mutating func findings(of unit: String, _ locations: [Location]) -> [Finding] {
        let states = locations.map { conditions.condition(of: unit, $0) }
        let isPending = view.verdicts[unit] != nil
        if !isPending, !states.isEmpty, states.allSatisfy({ $0 == .healthy }) {
            return recovery(of: unit, locations).map { [$0] } ?? []
        }
        let isIdleJob =
            !isPending && states.isEmpty
            && view.currentRun(of: view.owner(of: unit)).map {
                !$0.isScheduled && !$0.record.isService
            } == true
        guard !isIdleJob, let spec = specs[unit]?.spec else { return [] }
        var found =
            spec.isJob
            ? []
            : zip(locations, states).compactMap {
                finding(
                    of: unit, $0, $1,
                    id: spec.isGlobal ? "unit/\(unit)/\($0.machine)" : "unit/\(unit)")
            }
        if isPending, let pending = pending(unit, locations, isRunning: states.contains(.healthy)) {
            found.append(pending)
        }
        if !isPending, view.locations[unit] == nil, !spec.isJob, !spec.isGlobal,
            !refusing.contains(String(unit.prefix { $0 != ":" }))
        {
            found.append(unscheduled(unit))
        }
        guard !spec.isGlobal else { return found }
        return (found.first { $0.isDue(at: now) } ?? found.first).map { [$0] } ?? []
    }

    /// A unit that is moved out of a crash loop looks healthy until it crashes on its new machine.
    private func recovery(of unit: String, _ locations: [Location]) -> Finding? {
        let since = Instant(nanoseconds: locations.first?.report?.since ?? 0)
        guard since <= now, now.since(since) < Limits.unitSteady,
            let record = view.openCrashLoop(of: unit), let machine = locations.first?.machine
        else { return nil }
        let sequel = "; it has only just started on "
        let past = record.cause.split(separator: sequel).first ?? ""
        let cause = "was \(past.drop { $0 != " " }.dropFirst())\(sequel)'\(machine)'"
        return Finding(problem(unit, .crashLoop, .error, cause, verb: "status"))
    }

    private func problem(
        _ unit: String, _ kind: Problem.Kind, _ severity: Problem.Severity,
        _ cause: String, verb: String
    ) -> Problem {
        Problem(
            "unit/\(unit)", kind, severity, .init(.unit, unit), cause,
            run: "martlet unit \(verb) \(unit.shellWord)")
    }

    private func finding(
        of unit: String, _ location: Location, _ condition: UnitCondition, id: String
    )
        -> Finding?
    {
        let report = location.report ?? UnitReport()
        let detail = conditions.detail(of: unit, location)
        func found(
            _ kind: Problem.Kind, _ severity: Problem.Severity, _ state: String, since: UInt64,
            after delay: Instant.Span?
        ) -> Finding {
            let cause = "\(state) on '\(location.machine)'" + (detail.isEmpty ? "" : ": \(detail)")
            let change =
                [.crashLoop, .unitFailed].contains(kind)
                ? RecentChange(of: unit, before: since, in: view) : nil
            let problem = Problem(
                id, kind, severity, .init(.unit, unit), cause + (change?.remark ?? ""),
                run: change?.command ?? "martlet unit status \(unit.shellWord)")
            return Finding(
                problem.on(location.machine), since: since,
                after: delay
            )
            .excused(if: kind != .crashLoop && reboots.machines.contains(location.machine))
        }
        switch condition {
        case .healthy, .stopped, .unknown: return nil
        case .crashLoop:
            return found(
                .crashLoop, .error, "is in a crash loop", since: report.crashLoopSince,
                after: .seconds(0))
        case .failed:
            let delay = report.hopeless ? .seconds(0) : Limits.unitDown
            return found(.unitFailed, .error, "has failed", since: report.since, after: delay)
        case .unhealthy:
            let since =
                conditions.unreadyInstance(of: unit, on: location.machine)?.since ?? report.since
            return found(
                .unitUnhealthy, .error, "is unhealthy", since: since, after: Limits.unitDown)
        case .unchecked:
            let isOverdue = now.since(Instant(nanoseconds: report.since)) >= Limits.neverHealthy
            return found(
                .unitNeverHealthy, isOverdue ? .error : .warning, "has not become healthy",
                since: report.since, after: isBeingUpdated(unit) ? nil : Limits.firstCheck)
        case .pulling:
            return found(.unitNeverHealthy, .warning, "has not started", since: 0, after: nil)
        case .starting where !conditions.runsToCompletion(unit):
            // The report may be about an earlier run, so it does not say when this start began.
            let since = report.active == "activating" ? report.since : 0
            return found(
                .unitNeverHealthy, .error, "has not started", since: since, after: Limits.unitStart)
        case .exited where !conditions.expectsExit(of: unit, report):
            return found(
                .unitExited, .warning, "has exited, and is not restarted", since: report.since,
                after: Limits.unitDown)
        case .starting, .exited: return nil
        }
    }

    /// The deadline of a rolling update judges its instances, and a missed one stops it.
    private func isBeingUpdated(_ unit: String) -> Bool {
        view.rollingUpdates[view.owner(of: unit)]?.phase == .spreading
    }

    /// A unit that still runs waits for another machine, as it is expected to during a drain.
    private func pending(_ unit: String, _ locations: [Location], isRunning: Bool) -> Finding? {
        guard let verdict = view.verdicts[unit] else { return nil }
        let isDraining = locations.contains { view.marks[$0.machine]?.draining == true }
        if isRunning, isDraining || reboots.isAnyUnderWay { return nil }
        let problem = problem(
            unit, .unitPending, isRunning ? .warning : .error,
            (isRunning ? "waits for another machine: " : "is pending: ") + verdict.reason,
            verb: "why")
        let delay = verdict.since == 0 ? .seconds(0) : isRunning ? Limits.reaction : Limits.unitDown
        // A unit that must not overlap is pending for as long as it takes to stop.
        return Finding(
            problem, since: verdict.since, after: view.isStopping(unit) ? Limits.unitStart : delay
        )
        .excused(
            if: reboots.isAnyUnderWay || isBeingUpdated(unit) || view.isMoving(unit, at: now))
    }

    private func unscheduled(_ unit: String) -> Finding {
        Finding(
            problem(
                unit, .unitPending, .error, "is pending: no scheduler has placed it", verb: "why"),
            after: view.machines.isEmpty ? .seconds(0) : Limits.reaction)
    }
}

extension ClusterView {
    /// The record of a unit's crash loop, unless that problem has ended.
    package func openCrashLoop(of unit: String) -> ProblemRecord? {
        problemRecords["unit/\(unit)"].flatMap {
            $0.ended == 0 && $0.absentSince == 0 && $0.kind == Problem.Kind.crashLoop.rawValue
                ? $0 : nil
        }
    }
}
