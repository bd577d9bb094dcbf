package import Base
package import ClusterModel
package import Plans
package import Records
internal import UnitFiles
package import Wire

/// What `martlet compose start`, `stop` and `restart` write: a deployment that keeps the unit files.
///
/// The leader orders and judges it as any other. What has ended runs again only if it is named.
package struct ServiceSwitch {
    package enum Action: String, Sendable { case start, stop, restart }

    /// The record to follow. Without writes, it is the stored one.
    package private(set) var record: ProjectRecord
    package private(set) var writes: [GuardedWrite] = []
    package var changed: [ProjectService] { record.services.filter { $0.change == .update } }

    /// No `names` mean all services. `id` is random, and `now` counts from 1970.
    package init(
        _ action: Action, _ names: [String], of project: String, _ view: ClusterView,
        by user: String = "", id: UInt64, at now: Instant
    ) throws(PlanRefusal) {
        record = view.projects[project] ?? ProjectRecord(phase: .deployed)
        guard !record.isActive else {
            let other =
                action == .stop && record.phase != .removing
                ? ", or stop all services now with 'martlet compose down', which keeps the volumes"
                : ""
            throw .failed(
                "cannot \(action) services of '\(project)': \(record.summary). Wait for that\(other)"
            )
        }
        try view.requireProjectSupport()
        let (keys, judge) = (ProjectKeys(project: project), ServiceJudge(view))
        let selected = action == .start ? record.services.closure(of: names) : Set(names)
        var texts: [(name: UnitName, unit: ProjectUnit)] = []
        for (index, service) in record.services.enumerated() {
            record.services[index].change = .ignore
            guard names.isEmpty || selected.contains(service.name),
                let unit = keys.unit(of: service), let before = view.state(ofUnit: service.unit),
                let wanted = action.state(of: unit, before, names.contains(service.name), view)
            else { continue }
            record.services[index].change = .update
            record.services[index].wasFailing = !judge.status(of: service).isReady
            texts.append((unit, ProjectUnit(wanted: wanted, before: before)))
        }
        guard !texts.isEmpty else { return }
        record = record.successor(.deploying, record.services, id: id, at: now)
        record.origin = DeploymentOrigin(
            verb: action == .start ? .start : action == .stop ? .stop : .restart, user: user)
        try refuseCycles()
        writes = try DeploymentStart(keys: keys, view: view).writes(record, texts: texts)
    }

    private func refuseCycles() throws(PlanRefusal) {
        // Dependencies from different versions of the file may form a cycle.
        let cyclic = changed.first {
            record.services.closure(of: $0.dependencies.map(\.service)).contains($0.name)
        }
        if let cyclic {
            throw .failed(
                "the deployed '\(cyclic.name)' depends on itself. Run 'martlet compose up' first")
        }
    }
}

extension ServiceSwitch.Action {
    /// Nil if the unit stays as it is.
    fileprivate func state(
        of unit: UnitName, _ stored: ProjectUnitState, _ isNamed: Bool, _ view: ClusterView
    ) -> ProjectUnitState? {
        let spec = UnitSpec(stored.text, of: unit)
        guard !unit.isTemplate || stored.applied(to: nil).instanceCount(spec) ?? 0 > 0 else {
            return nil
        }
        let isStarted = stored.target == UnitTarget.launched.rawValue
        let hasEnded = spec.schedule == nil && view.jobState(of: unit.description) != nil
        var wanted = stored
        switch self {
        case .stop:
            guard isStarted, !hasEnded else { return nil }
            wanted.target = UnitTarget.loaded.rawValue
        case .start where !isStarted, .restart where !isStarted:
            wanted.target = UnitTarget.launched.rawValue
        case .start:
            guard isNamed, hasEnded else { return nil }
            wanted.restarts += 1
        case .restart:
            guard isNamed || !hasEnded && !spec.isJob else { return nil }
            wanted.restarts += 1
        }
        return wanted
    }
}
