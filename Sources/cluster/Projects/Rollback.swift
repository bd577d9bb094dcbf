package import Base
package import ClusterModel
internal import ImageCatalog
internal import NetworkModel
package import Plans
package import Records
internal import UnitFiles
package import Wire

/// The deployment that brings back the units of an earlier one. It builds nothing, runs no job, and
/// leaves the volumes, their copies and backups, the secrets and the access to domains as they are.
package struct Rollback {
    package let target: DeploymentRecord
    package let plan: DeploymentPlan
    /// The jobs and one-offs that have run since the target.
    package let jobsSince: [String]
    /// The pulled images that were waiting for the next `up`, and no longer do.
    private let droppedPulls: [String]
    /// What stays as it is now, although the target had it otherwise.
    private let kept: [String]
    /// What takes the operator's confirmation.
    package private(set) var warnings: [String] = []
    package private(set) var writes: [GuardedWrite] = []

    /// What the view must have besides the project and its volumes.
    package static let kinds = ProjectImages.kinds + [.history]

    /// Without a version, it is the last one that differs from what runs.
    package static func target(_ version: UInt64?, in history: DeploymentHistory)
        throws(PlanRefusal)
        -> (entry: DeploymentRecord, unitsKey: [UInt8])
    {
        let (project, current) = (history.keys.project, history.current)
        let isActive = history.view.projects[project]?.isActive == true
        let found = history.entries.first { entry in
            version.map { $0 == entry.version }
                ?? (entry.fingerprint != 0
                    && (isActive || entry.fingerprint != current?.fingerprint))
        }
        guard let found else {
            throw .failed(
                "project '\(project)' has no "
                    + (version.map { "version \($0) in its history" }
                        ?? "earlier version to return to")
                    + ". Try 'martlet compose history'")
        }
        guard found.fingerprint != 0 else {
            throw .failed(
                "cannot return to version \(found.version) of '\(project)': "
                    + (found.phase == .deployed
                        ? "its units were larger than 1 MiB together, and were not kept"
                        : "it failed, because \(found.cause)"))
        }
        return (found, history.keys.units(found.version))
    }

    /// `units` is `joined` from the target's `unitsKey`, and `secrets` are the namespace's, unless the user
    /// may not read them. `id` is random, and `now` counts from 1970.
    package init(
        to version: UInt64?, in history: DeploymentHistory, units: KeyValue?,
        secrets: [String: [UInt8]]?, by user: String, id: UInt64, at now: Instant
    ) throws(PlanRefusal) {
        let (project, view) = (history.keys.project, history.view)
        target = try Rollback.target(version, in: history).entry
        guard let units, let stored = DeployedUnits(stored: units.value),
            stored.fingerprint == target.fingerprint
        else {
            throw .failed("version \(target.version) of '\(project)' has just left the history")
        }
        var request = DeploymentRequest(
            project, stored.units.compactMap { .init($0, history.keys) })
        let protection = try KeptProtection(
            request.services.map { ServiceUnit($0.name, $0.unit, text: $0.text) },
            present: Rollback.presentUnits(history), values: secrets ?? [:],
            owned: view.projects[project]?.secrets ?? [], ownedEarlier: target.secrets)
        for (index, unit) in protection.units.enumerated() {
            request.services[index].text = unit.text
        }
        request.secrets = protection.secrets
        kept = protection.kept
        request.removesOrphans = true
        request.origin = DeploymentOrigin(
            verb: .rollback, user: user, commit: target.origin?.commit ?? "", target: target.version
        )
        plan = try DeploymentPlan(request, view, id: id, at: now)
        let replaced = view.projects[project]?.isActive == true ? plan.record.completed : []
        jobsSince = Set(Rollback.jobs(since: target, history) + replaced).sorted()
        let waiting = plan.record.pendingImages
        droppedPulls =
            plan.writes.isEmpty
            ? [] : view.projects[project]?.pendingImages.filter { !waiting.contains($0) } ?? []
        if secrets != nil { try checkSecrets(of: protection, project) }
        try checkImages(stored, project, view)
        if view.ingress.settings.selector.isEmpty,
            let held = UnitChange.heldPortRefusal(in: plan.unitChanges)
        {
            throw .failed("\(failure(project)): \(held)")
        }
        warnings = (plan.losses + (secrets == nil ? unreadVariables : [])).map { "this \($0)" }
        warnings += plan.startsWithoutData.map {
            "this starts \($0). The data stays on its machine, unused"
        }
        warnings += plan.startsEmpty(view, of: project).map {
            "this starts \($0), which was removed since"
        }
        warnings += plan.unkeptWrites.map { [$0] } ?? []
        let active = view.projects[project].flatMap { $0.isActive ? $0.services : nil } ?? []
        warnings += active.filter { service in
            guard service.step == .applied, plan.changedServices.contains(service.name),
                let name = history.keys.unit(of: service)
            else { return false }
            return EarlierRun(of: service, name, in: view).isUnfinishedJob
        }.map { "this stops the job '\($0.name)' before it has finished" }
        if version == nil, view.projects[project]?.isActive == false,
            let record = history.entries.first, record.phase == .rolledBack
        {
            warnings.append(
                "the failed version \(record.version) was rolled back already. This goes further back, "
                    + "to version \(target.version)")
        }
        if plan.changedServices.isEmpty, !plan.previous.isActive, !kept.isEmpty,
            history.current?.origin?.target != target.version
        {
            throw .failed(
                "\(failure(project)): it differs only in \(kept.abridged), which a rollback keeps. "
                    + "Change that in the project's files, and run 'martlet compose up'")
        }
        guard !plan.writes.isEmpty else { return }
        writes = plan.writes + [GuardedWrite(key: units.key, revision: units.modRevision)]
    }

    /// Those of the last deployment that ended. What one under way brings may be why it hangs.
    private static func presentUnits(_ history: DeploymentHistory) -> [ServiceUnit] {
        let (view, record) = (history.view, history.view.projects[history.keys.project])
        return (record?.services ?? []).compactMap { service in
            let texts = record?.isActive == true ? view.projectUnits[service.unit] : nil
            guard let name = history.keys.unit(of: service),
                let state = texts == nil ? view.state(ofUnit: service.unit) : texts?.before
            else { return nil }
            return ServiceUnit(service.name, name, text: state.text)
        }
    }

    /// A role that may not read the secrets cannot keep the variables, but their versions show a change.
    private var unreadVariables: [String] {
        plan.entries.flatMap { entry -> [SecretUse] in
            let now = UnitFile(entry.stored?.text ?? "").secretVariables
            return UnitFile(entry.wanted?.text ?? "").secretVariables.filter { variable in
                now.contains { $0.name == variable.name && $0.version != variable.version }
            }.map {
                SecretUse(
                    service: entry.service.name, title: SecretUse.title(ofVariable: $0.name),
                    value: [])
            }
        }.returnPhrases
    }

    private func failure(_ project: String) -> String {
        "cannot return to version \(target.version) of '\(project)'"
    }

    private func checkSecrets(of protection: KeptProtection, _ project: String) throws(PlanRefusal)
    {
        let known = protection.secrets.stored
        let needed = protection.units.flatMap { $0.file.neededSecrets(of: $0.name) }
        guard let missing = needed.first(where: { known[$0] == nil }) else { return }
        throw .failed("\(failure(project)): its secret '\(project):\(missing)' was removed")
    }

    private func checkImages(_ units: DeployedUnits, _ project: String, _ view: ClusterView)
        throws(PlanRefusal)
    {
        let start = failure(project)
        let changed = DeployedUnits(
            units: units.units.filter { plan.changedServices.contains($0.service?.name ?? "") })
        // No registry has a pushed image.
        for reference in changed.images where reference.hasPrefix("localhost/") {
            let name = ImageName(reference)
            guard name.digest != nil, view.pushedImages.find(name, in: project) == nil else {
                continue
            }
            throw .failed("\(start): its image '\(ServiceImage.shortened(reference))' was removed")
        }
    }

    /// The scheduler's records also have the runs of a schedule, and those of `martlet compose start`.
    private static func jobs(since target: DeploymentRecord, _ history: DeploymentHistory)
        -> [String]
    {
        let (view, later) = (history.view, history.entries.filter { $0.version > target.version })
        let recorded = (view.projects[history.keys.project]?.services ?? []).filter { service in
            view.jobs[service.unit].map { $0.ended > target.time && !$0.attempts.isEmpty } == true
        }
        return later.flatMap(\.jobs) + recorded.map(\.name)
    }

    /// What the rollback does not undo, and what it forgets, as sentences.
    package var notes: [String] {
        let names = jobsSince.map { "'\($0)'" }.joined(separator: ", ")
        let jobs =
            jobsSince.isEmpty
            ? "no job has run since version \(target.version), and the rollback runs none"
            : "\(names) \(jobsSince.count == 1 ? "has" : "have") run since version \(target.version), "
                + "and the effects stay; the rollback runs no job"
        return [jobs, "the volumes stay as they are"]
            + (kept.isEmpty ? [] : ["the rollback keeps what is set now: \(kept.abridged)"])
            + droppedPulls.map {
                "the next 'up' does not deploy '\(ServiceImage.shortened($0))' unless you pull it again"
            }
    }

    package var json: JSON {
        let changes = plan.entries.compactMap { entry in
            entry.action.map {
                JSON([
                    "service": .string(entry.service.name), "action": .string($0.rawValue),
                    "changes": .strings(entry.details),
                    "values": .array(plan.values(of: entry).map(\.json)),
                ])
            }
        }
        return JSON([
            "version": .count(plan.record.version), "rollback_to": .count(target.version),
            "changes": .array(changes), "jobs_since": .strings(jobsSince), "notes": .strings(notes),
            "outages": .strings(plan.outages.map(\.text)), "warnings": .strings(warnings),
        ])
    }
}

extension DeploymentRequest.Service {
    init?(_ unit: DeployedUnit, _ keys: ProjectKeys) {
        guard let service = unit.service, let state = unit.state, let name = keys.unit(of: service)
        else { return nil }
        self.init(service.name, unit: name, text: state.text, dependencies: service.dependencies)
        (peers, count, isAutoUpdated) = (service.peers, state.count, unit.isAutoUpdated)
    }
}

extension DeploymentPlan.Entry {
    /// Gives a job or a one-off its earlier file as if that had run. A service with `restart: "no"` starts
    /// only if it is meant to run now, and has never ended with success.
    mutating func holdBackRun(_ history: DeploymentHistory, at now: Instant) {
        guard let next = wanted, next.target == UnitTarget.launched.rawValue else { return }
        let spec = UnitSpec(next.text, of: name)
        let ends =
            spec.lifecycle.ending != .never && history.ends(service)
            || spec.lifecycle.ending == .onExit && stored?.target != next.target
        guard spec.schedule == nil, spec.isJob || ends else { return }
        guard next.text != stored?.text else { return keepAsStored() }
        let desired = next.applied(to: nil)
        // `martlet compose ps` goes on showing the last real run.
        let last =
            history.view.jobState(of: service.unit) == .succeeded
            ? history.view.jobs[service.unit] : nil
        let run = JobRecord(
            version: UnitReport.version(desired.hash, desired.restarts),
            through: UInt32(clamping: desired.instanceCount(spec) ?? 1),
            ended: last?.ended ?? now.nanoseconds, attempts: last?.attempts ?? [],
            isService: !spec.isJob)
        count(run)
    }
}

extension [FollowedTag] {
    /// An automatic update must not bring back the image that a rollback has left. If an earlier
    /// rollback has left a newer one, the tag still names that.
    func rejecting(_ entries: [DeploymentPlan.Entry], version: UInt64) -> [FollowedTag] {
        map { tag in
            guard tag.isAutomatic,
                case (let left?, let restored)? = entries.first(where: {
                    $0.service.name == tag.service && $0.wanted != nil
                })?.imageChange
            else { return tag }
            var next = tag.about(restored)
            if ["", restored].contains(tag.rejected) {
                next.reject(left, "an operator has returned to version \(version)")
            } else {
                next.reject(tag.rejected, tag.rejection)
            }
            next.newest = next.rejected
            return next
        }
    }
}
