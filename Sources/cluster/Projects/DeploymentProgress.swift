internal import Base
package import ClusterModel
package import Wire

/// What a client that follows a deployment shows, and how it ends.
package struct DeploymentProgress: Equatable {
    package enum Outcome: Equatable {
        case succeeded
        /// With the last log lines of the service that has failed.
        case failed(String, log: [String])
    }

    package struct Line: Equatable {
        /// The CLI prints the raw values.
        package enum State: String {
            case waiting, pulling, starting, running, stopping, failing, failed
            case healthy, completed, scheduled, removed, stopped
        }

        package let service: String
        package let state: State
        package let detail: String

        package var isFailing: Bool { [.failing, .failed].contains(state) }
        package var isDone: Bool {
            [.healthy, .completed, .scheduled, .removed, .stopped].contains(state)
        }
        package var text: String { "\(service): \(state)" + (detail.isEmpty ? "" : " (\(detail))") }
    }

    /// One for each service that the deployment changes, and for the others while they are not healthy.
    package private(set) var lines: [Line] = []
    /// Why the project is being rolled back; nil if it is not.
    package private(set) var rollback: String?
    /// Why the leader cannot go on; nil if nothing says so.
    package private(set) var obstacle: String?
    /// Nil while it goes on.
    package private(set) var outcome: Outcome?

    /// `begun` is the record that the client has written or found.
    package init(of project: String, _ begun: ProjectRecord, _ view: ClusterView) {
        guard let record = view.projects[project], record.id == begun.id else {
            let isRemoved = view.projects[project].map { $0.phase == .removing } ?? true
            let cause = isRemoved ? "removed" : "deployed again"
            outcome =
                begun.phase == .removing
                ? .succeeded
                : .failed("project '\(project)' was \(cause) by another command", log: [])
            return
        }
        let isRolledBack = [.rollingBack, .rolledBack].contains(record.phase) && !record.isRefused
        rollback = isRolledBack ? record.cause : nil
        guard record.isActive else {
            outcome = DeploymentProgress.outcome(of: project, record)
            return
        }
        if !record.unhealthy.isEmpty {
            obstacle = "the store refuses the leading scheduler's write: \(record.unhealthy)"
        }
        let judge = ServiceJudge(view)
        let all = record.services.compactMap { DeploymentProgress.line($0, record, judge) }
        // A service has two entries while its unit gets another name.
        lines = all.map(\.service).withoutRepeats.compactMap { name in
            let own = all.filter { $0.service == name }
            return own.first { !$0.isDone } ?? own.first { $0.state != .removed } ?? own.first
        }
    }

    private static func outcome(of project: String, _ record: ProjectRecord) -> Outcome {
        guard record.phase == .rolledBack else {
            guard !record.unhealthy.isEmpty else { return .succeeded }
            return .failed(
                "project '\(project)' is deployed, but what was failing before still is: "
                    + record.unhealthy, log: [])
        }
        guard !record.isRefused else {
            return .failed(
                "cannot deploy '\(project)': \(record.cause). No service was changed", log: [])
        }
        let result =
            record.services.isEmpty
            ? "Its services were removed again, and its volumes are kept"
            : record.unhealthy.isEmpty
                ? "It is back at its previous version, and healthy"
                : "It is back at its previous version, but is not healthy: \(record.unhealthy)"
        return .failed(
            "cannot deploy '\(project)': \(record.cause). \(result)\(record.lastingEffects)",
            log: record.log)
    }

    private static func line(
        _ service: ProjectService, _ record: ProjectRecord, _ judge: ServiceJudge
    )
        -> Line?
    {
        let line = { Line(service: service.name, state: $0, detail: $1) }
        guard service.change != .ignore else { return nil }
        guard let status = judge.status(of: service, in: record) else {
            if record.phase == .rollingBack, service.step != .restored {
                let others = record.services.filter { $0.replaces.contains(service.unit) }
                guard others.isEmpty else { return line(.waiting, "for its successor to stop") }
                return service.change == .update ? line(.waiting, "for its turn") : nil
            }
            guard service.step == .notApplied else {
                return line(
                    judge.isGone(service.unit, isStrict: false) ? .removed : .stopping, "")
            }
            guard record.phase == .deploying, service.change != .remove else { return nil }
            let others = awaited(by: service, record, judge)
            return line(.waiting, others.isEmpty ? "" : "for " + others.joined(separator: ", "))
        }
        guard service.change != .keep || !status.isReady else { return nil }
        guard !status.stops else { return line(status.isReady ? .stopped : .stopping, "") }
        guard !status.isScheduled else { return line(.scheduled, "") }
        guard status.state != .completed || record.origin?.verb != .rollback else {
            return line(.completed, "not run again")
        }
        let word = service.change == .update && record.phase == .deploying ? "updated" : "healthy"
        let count = status.desired > 1 ? "\(status.healthy) of \(status.desired) \(word)" : ""
        let state: Line.State =
            switch status.state {
            case .completed: .completed
            case .healthy: .healthy
            case .busy: .running
            case .started, .starting: .starting
            case .pulling: .pulling
            case .failing: .failing
            case .failed: .failed
            }
        let detail = [count, status.detail].filter { !$0.isEmpty }.joined(separator: "; ")
        return line(state, detail)
    }

    /// Its dependencies and the members of its cluster that are on their way, and what it replaces.
    private static func awaited(
        by service: ProjectService, _ record: ProjectRecord, _ judge: ServiceJudge
    ) -> [String] {
        let others = record.services.filter { other in
            let isNeeded = service.dependencies.contains { $0.service == other.name }
            return (isNeeded || other.isPeer(of: service) && other.step == .applied)
                && ![.remove, .ignore].contains(other.change)
                && judge.status(of: other, in: record)?.isReady != true
        }
        return others.map(\.name) + (service.replaces.isEmpty ? [] : ["its predecessor to stop"])
    }
}
