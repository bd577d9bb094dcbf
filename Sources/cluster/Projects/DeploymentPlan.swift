package import Base
package import ClusterModel
internal import ImageCatalog
package import Plans
package import Records
package import UnitFiles
package import Wire

/// The changes that bring a project to its request, and the writes that have the leader make them.
package struct DeploymentPlan {
    /// What a deployment does to a unit. The CLI prints the raw values, also in JSON.
    package enum Action: String, Sendable { case add, update, scale, start, restart, remove }

    package struct Entry {
        package fileprivate(set) var service: ProjectService
        package let name: UnitName
        /// What is stored now, what the deployment writes, and what a rollback writes.
        package let stored: ProjectUnitState?
        package fileprivate(set) var wanted: ProjectUnitState?
        let before: ProjectUnitState?

        /// For an update, the settings that differ, such as "Image". Their values may be secret.
        package var changes: [String] {
            guard let stored, let wanted, action == .update || action == .scale else { return [] }
            let counts = [stored, wanted].map {
                $0.applied(to: nil).instanceCount(UnitSpec($0.text, of: name)) ?? 1
            }
            let (old, new) = (Entry.settings(stored.text), Entry.settings(wanted.text))
            let keys = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.sorted()
            // The secret has another name also if only the origin of a value has changed.
            let secrets = [stored, wanted].map { UnitSpec($0.text, of: name).environmentSecret }
            return (keys.isEmpty && secrets[0] != secrets[1] ? ["Environment"] : keys)
                + (counts[0] == counts[1] ? [] : ["replicas \(counts[0]) to \(counts[1])"])
        }

        private static func settings(_ text: String) -> [String: [String]] {
            Dictionary(
                grouping: UnitFile(text).settings.filter {
                    $0.key != "Count" && !$0.isValuesSecret
                }, by: title
            )
            .mapValues { $0.map { "\($0.section) \($0.canonicalValue)" } }
        }

        private static func title(of setting: UnitFile.Setting) -> String {
            guard !setting.isSecretVariable else { return "Environment" }
            return [RelativeMount.section: "Volume", ServiceImage.section: "Image"][setting.section]
                ?? (setting.section.hasPrefix("X-File") ? "File" : setting.key)
        }

        /// Nil if the unit stays as it is.
        package var action: Action? {
            guard service.change != .ignore, wanted != stored else { return nil }
            guard let wanted else { return .remove }
            guard let stored else { return .add }
            if wanted.text != stored.text { return .update }
            if wanted.isSame(as: stored) { return .restart }
            let spec = UnitSpec(stored.text, of: name)
            let wasStopped = stored.target != UnitTarget.launched.rawValue
            return wasStopped && wanted.count == stored.count && spec.count != 0 ? .start : .scale
        }
    }

    package private(set) var entries: [Entry] = []
    /// The record to follow. Without writes, it is the stored one.
    package private(set) var record: ProjectRecord
    /// They take effect together. It is empty if there is nothing to do, or the same is being deployed already.
    package private(set) var writes: [GuardedWrite] = []
    /// The services that the file no longer has, and that keep running.
    package private(set) var orphans: [String] = []
    /// The services that have no running container for a while.
    package private(set) var outages: [Outage] = []

    let keys: ProjectKeys
    let previous: ProjectRecord
    let view: ClusterView
    let secrets: ProjectSecrets
    /// The project's volumes before this deployment.
    let existing: Set<UnitVolume>
    /// A machine that would give each start a fresh copy of a relative mount.
    let forgetfulMachine: String?

    /// `id` is random, and `now` counts from 1970.
    package init(_ request: DeploymentRequest, _ view: ClusterView, id: UInt64, at now: Instant)
        throws(PlanRefusal)
    {
        keys = ProjectKeys(project: request.project)
        previous = view.projects[request.project] ?? ProjectRecord(phase: .deployed)
        (self.view, record) = (view, previous)
        secrets = request.secrets
        existing = view.volumes(ofProject: request.project)
        forgetfulMachine = view.forgetfulMachine
        try checkCluster()
        let judge = ServiceJudge(view)
        entries = request.services.map {
            entry(for: $0, isNamed: request.named.contains($0.name), judge)
        }
        restartDependents(request)
        restartEdited(request)
        let history = DeploymentHistory(of: request.project, view)
        for (index, service) in request.services.enumerated()
        where request.origin.verb == .rollback || onlyConcealsEndedRun(service, request, judge) {
            entries[index].holdBackRun(history, at: now)
        }
        addOthers(request, judge)
        try findReplaced()
        try refuseForeignVolumes(in: request.project, view.volumes ?? [])
        try refuseMissingVolumes(of: request, view)
        for index in entries.indices { entries[index].classify() }
        outages = request.services.compactMap { outage(of: $0, view) }
        let pulled = entries.prefix(request.reusesUnits ? 0 : request.services.count).compactMap {
            $0.pulledImage(after: previous)
        }
        let tags = request.tags(after: previous.tags)
        guard
            !isSettled(judge) || !request.edited.isEmpty || !pulled.isEmpty || changesUpdates(tags)
        else { return }
        record = previous.successor(.deploying, entries.map(\.service), id: id, at: now)
        (record.tags, record.autoUpdated, record.origin) = (
            tags, request.autoUpdated, request.origin
        )
        record.source = request.source ?? previous.source
        if previous.isActive {
            record.completed = history.jobs(among: previous.services, previous)
        }
        if request.origin.verb == .rollback {
            record.tags = tags.rejecting(entries, version: request.origin.target)
            record.endWait(forTagsOf: entries.prefix(request.services.count))
        }
        if request.autoUpdated.isEmpty {
            record.volumes = request.volumes(after: view.volumeEntries(ofProject: request.project))
            record.setPending(pulled)
        } else {
            // Other services of the tag keep their image, but an earlier pull must not undo this update.
            record.setPending(
                pulled.filter { previous.pendingDigest(of: ImageName($0.tagged)) != nil })
        }
        try write(request.reusesUnits && secrets.added.isEmpty ? nil : secrets)
    }

    /// The services for which `auto_update` is turned on or off.
    package var switchedAutoUpdates: (on: [String], off: [String]) {
        let (old, new) = (
            previous.tags.filter(\.isAutomatic).map(\.service),
            record.tags.filter(\.isAutomatic).map(\.service)
        )
        return (new.filter { !old.contains($0) }, old.filter { !new.contains($0) })
    }

    /// An automatic update has only the record, so that must have the file's dependencies.
    private func changesUpdates(_ tags: [FollowedTag]) -> Bool {
        let names = [previous.tags, tags].map { $0.filter(\.isAutomatic).map(\.service) }
        return names[0] != names[1]
            || !names[1].isEmpty
                && previous.services.map(\.dependencies) != entries.map(\.service.dependencies)
    }

    package var changedServices: Set<String> {
        Set(entries.filter { $0.action != nil }.map(\.service.name))
    }

    /// For the checks that any change of units must pass.
    package var unitChanges: [UnitChange] {
        entries.filter { $0.action != nil }.map { entry in
            let stored = view.desiredStates[entry.service.unit]
            return UnitChange(
                name: entry.name, old: stored.map { StoredUnitSpec(spec: $0, revision: 0) },
                new: entry.wanted?.applied(to: stored))
        }
    }

    private func checkCluster() throws(PlanRefusal) {
        guard previous.phase != .removing else {
            throw .failed(
                "project '\(keys.project)' is being removed. Wait for 'martlet compose down'")
        }
        guard !view.machines.isEmpty else {
            throw .failed("no machine is online. Try 'martlet machine list'")
        }
        try view.requireProjectSupport()
    }

    // MARK: The services

    /// What the unit was when the last deployment ended.
    private func baseline(of unit: String) -> ProjectUnitState? {
        guard previous.isActive, let texts = view.projectUnits[unit] else {
            return view.state(ofUnit: unit)
        }
        return texts.before
    }

    /// A deployment of some services continues what the one that it replaces does to the others.
    private func goal(of unit: String) -> ProjectUnitState? {
        guard previous.phase == .deploying, let texts = view.projectUnits[unit] else {
            return baseline(of: unit)
        }
        return texts.wanted
    }

    private func entry(
        _ service: ProjectService, _ name: UnitName, wanted: ProjectUnitState?,
        _ judge: ServiceJudge
    ) -> Entry {
        var service = ProjectService(
            name: service.name, unit: service.unit, dependencies: service.dependencies)
        let earlier = previous.isActive ? previous.services.first { $0.unit == service.unit } : nil
        service.wasFailing = earlier?.wasFailing ?? !judge.status(of: service).isReady
        if let known = previous.services.first(where: { $0.unit == service.unit }) {
            (service.earlierRun, service.displacedRun) = (known.earlierRun, known.displacedRun)
            (service.changedIn, service.changedAt) = (known.changedIn, known.changedAt)
        }
        return Entry(
            service: service, name: name, stored: view.state(ofUnit: service.unit), wanted: wanted,
            before: baseline(of: service.unit))
    }

    private func entry(for request: DeploymentRequest.Service, isNamed: Bool, _ judge: ServiceJudge)
        -> Entry
    {
        let service = ProjectService(
            name: request.name, unit: request.unit.description, dependencies: request.dependencies)
        let stored = view.state(ofUnit: service.unit)
        let spec = UnitSpec(request.text, of: request.unit)
        let runs = !request.unit.isTemplate || request.count > 0 || spec.count ?? 0 > 0
        var wanted = ProjectUnitState(
            text: request.text, count: request.count,
            target: (runs ? UnitTarget.launched : .inactive).rawValue,
            restarts: stored?.restarts ?? 0)
        if let stored, stored.text != wanted.text, runs, mayKeep(stored, for: request, spec) {
            let count = request.count > 0 ? Int(request.count) : spec.count
            let isSameCount =
                stored.count == 0 && UnitSpec(stored.text, of: request.unit).count == count
            (wanted.text, wanted.count) = (stored.text, isSameCount ? 0 : UInt32(count ?? 0))
        }
        if wanted == stored, spec.schedule == nil,
            let run = view.currentRun(of: service.unit)?.record,
            run.ended != 0 || run.isService, isNamed || !run.failed.isEmpty
        {
            // It starts anyway, so it takes what was held back from it.
            let comparison = TextComparison(wanted.text, request.text, of: request.unit)
            if run.isService || !spec.latentVolumes.isEmpty || comparison.isFromEarlierRelease
                || comparison.onlyAddsNetworks
            {
                (wanted.text, wanted.count) = (request.text, 0)
            }
            wanted.restarts &+= 1
        }
        var entry = entry(service, request.unit, wanted: wanted, judge)
        entry.service.peers = request.peers
        if isNamed, !previous.isActive { entry.service.earlierRun = [] }
        return entry
    }

    /// Another number of instances alone restarts none. Nor does an `[X-Lifecycle]` or `[X-Mounts]`
    /// that changes nothing, or that would run again what has ended. The same goes for the settings
    /// that a later release adds.
    private func mayKeep(
        _ stored: ProjectUnitState, for request: DeploymentRequest.Service, _ spec: UnitSpec
    ) -> Bool {
        var kept = UnitSpec(stored.text, of: request.unit)
        kept.count = spec.count
        let hasEnded =
            view.jobState(of: request.unit.description) != nil && spec.lifecycle.ending != .never
        let mounts = [stored.text, request.text].map { RelativeMount.attached(in: UnitFile($0)) }
        let hasRun = spec.schedule == nil && view.jobState(of: request.unit.description) != nil
        let comparison = TextComparison(stored.text, request.text, of: request.unit)
        if hasRun, comparison.isFromEarlierRelease {
            let image = UnitImage(kept, text: stored.text, of: request.unit)
            return comparison.doesSameWork(pin: image.flatMap(view.pin))
        }
        return (comparison.runsAlike || hasRun && comparison.onlyAddsNetworks)
            && (mounts[0] == mounts[1] || hasRun)
            && (kept.lifecycle == spec.lifecycle || hasEnded)
    }

    /// A job or one-off that has succeeded does not run again only because its values become secret.
    private func onlyConcealsEndedRun(
        _ service: DeploymentRequest.Service, _ request: DeploymentRequest, _ judge: ServiceJudge
    ) -> Bool {
        guard view.jobState(of: service.unit.description) == .succeeded else { return false }
        return service.openTexts.contains { text in
            var open = service
            open.text = text
            return entry(for: open, isNamed: request.named.contains(service.name), judge).action
                == nil
        }
    }

    private mutating func restartDependents(_ request: DeploymentRequest) {
        let updated = Set(entries.filter { $0.action == .update }.map(\.service.name))
        for (index, service) in request.services.enumerated()
        where entries[index].action == nil
            && service.dependencies.contains(where: { $0.restarts && updated.contains($0.service) })
        {
            entries[index].wanted?.restarts &+= 1
        }
    }

    private mutating func restartEdited(_ request: DeploymentRequest) {
        for (index, service) in request.services.enumerated()
        where request.edited.contains(service.name)
            && [nil, .scale].contains(entries[index].action)
            && !UnitSpec(service.text, of: service.unit).isJob
            && view.jobState(of: service.unit.description) == nil
        {
            entries[index].wanted?.restarts &+= 1
        }
    }

    /// The project's units that the request does not name are removed, or stay as they were.
    private mutating func addOthers(_ request: DeploymentRequest, _ judge: ServiceJudge) {
        let (units, names) = (Set(entries.map(\.name)), Set(request.services.map(\.name)))
        for service in previous.services {
            guard let name = keys.unit(of: service), !units.contains(name) else { continue }
            let isOrphan =
                !names.contains(service.name) && !request.unselected.contains(service.name)
            let isRemoved = names.contains(service.name) || isOrphan && request.removesOrphans
            let kept = isOrphan ? baseline(of: service.unit) : goal(of: service.unit)
            var entry = entry(service, name, wanted: isRemoved ? nil : kept, judge)
            guard entry.stored ?? entry.before ?? entry.wanted != nil else { continue }
            entry.service.peers = service.peers
            if entry.wanted == entry.stored, entry.wanted == entry.before {
                entry.service.change = .ignore
            }
            if isOrphan, entry.wanted != nil { orphans.append(service.name) }
            entries.append(entry)
        }
    }

    private mutating func findReplaced() throws(PlanRefusal) {
        for old in entries where old.wanted == nil || orphans.contains(old.service.name) {
            let theirs = UnitSpec((old.stored ?? old.before)?.text ?? "", of: old.name).keeping(
                where: existing.contains)
            let ports = Set(theirs.ports).subtracting(theirs.optionalPorts)
            for (index, new) in entries.enumerated() where new.name != old.name && new.action != nil
            {
                guard let wanted = new.wanted else { continue }
                let ours = UnitSpec(wanted.text, of: new.name).keeping(where: existing.contains)
                let shared = ours.volumes.first(where: theirs.volumes.contains)
                let isSame = new.service.name == old.service.name
                let stopsFirst =
                    (isSame && !ours.lifecycle.overlaps || shared != nil)
                    && !(isSame && ours.mayJoin(theirs, as: new.name))
                if old.wanted == nil, stopsFirst || !ports.isDisjoint(with: ours.ports) {
                    entries[index].service.replaces.append(old.service.unit)
                } else if let shared, new.stored == nil, !isSame {
                    throw .failed(
                        "the new service '\(new.service.name)' has the \(shared) of "
                            + "'\(old.service.name)', which is no longer in the file but still runs. "
                            + "Replace that with --remove-orphans")
                }
            }
        }
    }

    /// Whether the request is met already, or is being deployed.
    private func isSettled(_ judge: ServiceJudge) -> Bool {
        let outline = { (services: [ProjectService]) in
            services.map { [$0.name, $0.unit] + $0.dependencies.map(\.service) }
        }
        guard outline(previous.services) == outline(entries.map(\.service)) else { return false }
        guard previous.phase != .deploying else {
            return entries.allSatisfy { entry in
                let planned = view.projectUnits[entry.service.unit].map(\.wanted) ?? entry.stored
                return entry.wanted?.isSame(as: planned) ?? (planned == nil)
            }
        }
        return previous.phase == .deployed
            && entries.allSatisfy {
                $0.service.change == .ignore
                    || $0.action == nil && judge.status(of: $0.service).isReady
            }
    }

    // MARK: The writes

    private mutating func write(_ secrets: ProjectSecrets?) throws(PlanRefusal) {
        let changed = entries.filter { [.add, .update, .remove].contains($0.service.change) }
        var values = secrets?.writes(keys, used: usedSecrets, owned: &record.secrets) ?? []
        if let write = replacedSecretsWrite {
            values.append(write)
            record.secrets = (record.secrets + [ReplacedSecrets.name]).withoutRepeats
        }
        writes = try DeploymentStart(keys: keys, view: view).writes(
            record,
            texts: changed.map { ($0.name, ProjectUnit(wanted: $0.wanted, before: $0.before)) },
            secrets: values)
    }

    /// Those of the namespace's units, of this deployment, and of its rollback.
    private var usedSecrets: Set<String> {
        let planned = entries.flatMap { entry in
            [entry.wanted, entry.before].compactMap { $0.map { (entry.name, $0.text) } }
        }
        return Set(
            keys.secrets(usedIn: view) + planned.flatMap { UnitFile($1).neededSecrets(of: $0) }
                + [ReplacedSecrets.name])
    }
}

extension DeploymentPlan.Entry {
    /// For comparing two states of a unit.
    init(
        _ service: ProjectService, _ name: UnitName, from old: ProjectUnitState?,
        to new: ProjectUnitState?
    ) {
        self.init(service: service, name: name, stored: old, wanted: new, before: old)
    }

    mutating func keepAsStored() { wanted = stored }

    /// The scheduler takes this run for that of the wanted file.
    mutating func count(_ run: JobRecord) {
        if service.displacedRun.isEmpty { service.displacedRun = service.earlierRun }
        service.earlierRun = run.encoded
    }

    fileprivate mutating func classify() {
        guard service.change != .ignore else { return }
        service.change =
            wanted == nil
            ? .remove
            : before == nil ? .add : wanted == stored && wanted == before ? .keep : .update
    }
}

extension UnitSpec {
    /// Whether this template may start beside the plain unit that its service has had. Its own
    /// containers share their volumes too, except those of which each has its own.
    fileprivate func mayJoin(_ old: UnitSpec, as name: UnitName) -> Bool {
        name.isTemplate && keepsData && !isExclusive && !isJob && lifecycle.surges
            && (count ?? 0 > 1 || surplus > 0)
            && volumes.allSatisfy { volume in
                let first = volume.resolved(for: name.instance(1))
                return first == volume || !old.volumes.contains(first)
            }
    }
}

extension ClusterView {
    /// A machine that neither keeps the writes to a relative mount nor mounts a `FileImage`.
    fileprivate var forgetfulMachine: String? {
        machines.filter { !$0.value.keepsMounts }.keys.min()
    }

    /// A project that has such a mount keeps it when a machine falls back to an earlier release,
    /// because a path that became a volume then would stay one.
    package func mountsImages(inProject project: String) -> Bool {
        forgetfulMachine == nil
            || (projects[project]?.services ?? []).contains {
                !FileImage.all(in: UnitFile(desiredStates[$0.unit]?.text ?? "")).isEmpty
            }
    }

    /// Replaces the project's record if it has not changed since it was read. Nil deletes it.
    func write(_ record: ProjectRecord?, _ keys: ProjectKeys) -> GuardedWrite {
        GuardedWrite(
            key: keys.record, revision: projectRevisions[keys.project] ?? 0,
            operation: record.map { .put(keys.record, $0.encoded) } ?? .delete(keys.record))
    }

    func requireProjectSupport() throws(PlanRefusal) {
        guard let old = machines.filter({ !$0.value.runsProjects }).keys.min() else { return }
        throw .failed(
            "machine '\(old)' runs an earlier release, which has no Compose projects. Update it first"
        )
    }
}
