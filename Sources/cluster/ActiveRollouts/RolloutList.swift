package import Base
package import ClusterModel
package import Plans
internal import Projects
internal import UnitFiles
internal import Wire

/// The rollouts that are under way, as far as a user may read them.
package struct RolloutList: Equatable {
    /// What to read. A role may lack any of them.
    package static let records =
        RecordKind.scheduling + RecordKind.progress + [.projects, .services, .updates, .reboots]

    /// Those of the machines, then projects and units by name.
    package private(set) var rollouts: [ActiveRollout] = []
    /// The kinds that the user may not read.
    package let denied: [ActiveRollout.Kind]
    /// The namespace whose projects and units were read; nil for all.
    private let scope: String?

    /// `view` has the `records` of `scope`, except the `unread` ones. `time` counts from 1970.
    package init(_ view: ClusterView, unread: [RecordKind], scope: String?, at time: Instant) {
        self.scope = scope
        denied = ActiveRollout.Kind.allCases.filter { $0.records.contains(where: unread.contains) }
        let seesUnits = !unread.contains(.units) && !unread.contains(.reports)
        rollouts = [RolloutKind.release, .config].compactMap(view.active).map {
            ActiveRollout($0, in: view, at: time)
        }
        let deployments = view.projects.filter(\.value.isActive)
        rollouts += deployments.sorted { $0.key < $1.key }.map {
            ActiveRollout(project: $0.key, $0.value, in: view, seesUnits: seesUnits)
        }
        // A deployment stands for the updates of its services, unless one must be resumed.
        let deployed = Set(deployments.values.flatMap(\.services).map(\.unit))
        for name in view.rollingUpdates.keys.sorted() {
            guard let record = view.unfinishedUpdate(of: name), let unit = UnitName(exactly: name),
                view.desiredStates[name]?.target == .launched
            else { continue }
            let update = ActiveRollout(unit: unit, record, in: view, seesUnits: seesUnits)
            if !deployed.contains(name) || update.state == .paused { rollouts.append(update) }
        }
    }

    /// The namespace that has the project or unit of this name, for a role that may read no other.
    package static func scope(of word: String, in namespace: String?) -> String? {
        guard RolloutKind(name: word) == nil else { return namespace }
        if let project = project(in: word) { return project }
        if let colon = word.firstIndex(of: ":") { return String(word[..<colon]) }
        return namespace ?? word
    }

    private static func project(in word: String) -> String? {
        word.hasPrefix("project/") ? String(word.trimmingPrefix("project/")) : nil
    }

    /// The rollout of this name or, without one, the only one. `verb` is for the refusal, and
    /// `namespace` is that of unit names that have none.
    package func choose(_ word: String?, in namespace: String?, to verb: String)
        throws(PlanRefusal) -> ActiveRollout
    {
        let found = word.map { matches($0, in: namespace) } ?? rollouts
        if found.count == 1 { return found[0] }
        guard found.isEmpty else {
            throw .usage("several rollouts are under way; name the one to \(verb): \(names(found))")
        }
        let others = rollouts.isEmpty ? absence : "under way: \(names(rollouts))"
        let text = word.map { "found no rollout of '\($0)'; \(others)" }
        throw .failed((text ?? "cannot \(verb): \(absence)") + (gap.map { "; \($0)" } ?? ""))
    }

    /// A full name comes before a unit's short one.
    private func matches(_ word: String, in namespace: String?) -> [ActiveRollout] {
        let exact = rollouts.filter { $0.name == word || "\($0.kind)/\($0.name)" == word }
        guard exact.isEmpty, RolloutKind(name: word) == nil else { return exact }
        let units = [word, word + "@"].compactMap { try? UnitName($0, of: namespace).description }
        return rollouts.filter { $0.kind == .unit && units.contains($0.name) }
    }

    private func names(_ rollouts: [ActiveRollout]) -> String {
        rollouts.map { "'\($0.name)'" }.joined(separator: ", ")
    }

    /// What to say if the list is empty.
    package var absence: String {
        let limit = scope.map { " (of the projects and units, only those in '\($0)' were read)" }
        return "nothing \(denied.isEmpty ? "" : "that this user may read ")is rolling out"
            + (limit ?? "")
    }

    /// Says what the list may lack; nil if it is complete.
    package var gap: String? {
        guard !denied.isEmpty else { return nil }
        return "this user may not read the rollouts of: "
            + denied.map(\.rawValue).joined(separator: ", ")
            + (mayGainFromScope ? ". For a role of one namespace, add --namespace" : "")
    }

    package var mayGainFromScope: Bool {
        scope == nil && (denied.contains(.project) || denied.contains(.unit))
    }

    package var isUnreadable: Bool { denied == ActiveRollout.Kind.allCases }
}

extension ActiveRollout.Kind {
    /// Without any of these, it is not known whether there is such a rollout.
    fileprivate var records: [RecordKind] {
        switch self {
        case .os, .cloudConfig: [.updates]
        case .project: [.projects]
        case .unit: [.units, .rollingUpdates]
        }
    }
}
