/// The one rule of health: a pure function from a `ClusterView` to a list of problems.
///
/// - `ClusterView.problems(at:)` is that function. The files named `…Rules` hold its parts.
/// - `UnitConditions` and `Application` say how each unit and each application is doing.
/// - `MachineMonitor` decides what a machine publishes about itself, and `NeededDaemons` which
///   daemons it must run.
/// - `ProblemTracker` decides when a problem has begun and ended, and what the webhook is sent. Its
///   parts are `CauseChanges`, `OutageLog` and `Heartbeat`.
/// - `RefusedWrite` is the one problem that no other record shows.
/// - `HealthMetrics` writes all of it for Prometheus.
///
/// A rule yields a `Finding`, which becomes a problem once it has lasted for its delay. If no record
/// says when it began, the leading scheduler's tracker times it, and stores a `ProblemRecord`.
///
/// Invariants:
/// - A problem's ID depends only on its subject, so it survives a change of cause.
/// - A problem that has begun lasts for as long as its subject has any finding.
/// - Planned work begins no problem, unless it overruns.
///
/// Imports: `ClusterModel`, `ImageCatalog`, `IngressModel`, `Patches`, `Placement`, `Records`,
/// `Volumes`, `ServiceRegistration`, `UnitFiles`, `Prometheus`, `Wire`, `Base`. Never: the store,
/// files, clocks.
package import Base
package import ClusterModel
internal import IngressModel
internal import Wire

extension ClusterView {
    /// Errors come first, and then the order of `Problem.Kind`. `now` counts from 1970.
    package func problems(at now: Instant) -> [Problem] { assessment(at: now).problems }

    /// `transitions` is what is under way and not a problem yet, such as a unit that starts or a machine
    /// that reboots.
    package func assessment(at now: Instant) -> (problems: [Problem], transitions: [Problem]) {
        var (problems, transitions) = ([Problem](), [Problem]())
        for finding in findings(at: now) {
            if let problem = problem(for: finding, at: now) {
                problems.append(problem)
            } else if !Problem.Kind.lasting.contains(finding.problem.kind) {
                transitions.append(finding.problem)
            }
        }
        if store?.outage == nil { problems += RefusedWrite.problems(in: self) }
        return (problems.sorted(), transitions.sorted())
    }

    /// Without a quorum the other records are out of date, and nothing follows from them.
    func findings(at now: Instant) -> [Finding] {
        if let outage = store?.outage { return [outage] }
        let reboots = PlannedReboots(self, at: now)
        let webhooks = WebhookKind.allCases.compactMap { $0.finding(in: self) }
        let confinements = ConfinementRules(view: self).problems
        let refusing = confinements.filter { $0.kind == .unitRefused }.map(\.subject.name)
        var units = UnitRules(self, reboots, refusing: Set(refusing), at: now)
        let ofProjects =
            confinements.map { Finding($0) } + PortOwners.sharings(in: self).map(\.finding)
        let all =
            storeFindings(reboots, at: now) + machineFindings(reboots, at: now)
            + certificateFindings(at: now) + imageFindings(reboots) + units.findings()
            + ImageUpdateRules.findings(in: self, at: now)
            + jobFindings(at: now) + webhooks
            + updateFindings + backupFindings(at: now) + networkFindings(reboots)
            + ingressFindings(reboots, at: now) + volumeFindings(reboots, at: now)
        return all.map { namingRelease(in: $0, at: now) } + lossFindings + releaseFindings(at: now)
            + generationFindings + recoveryFindings + mountFindings
            + SpreadRules(view: self).findings(reboots)
            + ofProjects
            + RequestRules(view: self, others: all).findings(reboots)
            + PatchRules(self, at: now).findings
    }

    /// Nil while the finding is within its delay, unless the problem has begun before and has not been
    /// away since.
    func problem(for finding: Finding, at now: Instant) -> Problem? {
        let record = problemRecords[finding.problem.id].flatMap {
            $0.ended == 0 && $0.absentSince == 0 ? $0 : nil
        }
        guard
            finding.isDue(at: now)
                || record?.kind == finding.problem.kind.rawValue && finding.delay != nil
        else {
            let earlier = record.flatMap { Problem(finding.problem.id, $0) }
            return finding.problem.machine.flatMap { earlier?.on($0) } ?? earlier
        }
        var problem = finding.problem
        problem.since =
            record.map { Instant(nanoseconds: $0.since) }
            ?? min(finding.since ?? now, now)
        return problem
    }
}
