package import Base
package import ClusterModel
internal import Records
internal import UnitFiles
package import Wire

/// The last deployments of one project, and what keeps them able to run again.
package struct DeploymentHistory {
    /// The newest comes first.
    package let entries: [DeploymentRecord]
    let keys: ProjectKeys
    let view: ClusterView

    /// The view needs the kind `history`.
    package init(of project: String, _ view: ClusterView) {
        (keys, self.view) = (ProjectKeys(project: project), view)
        entries = (view.history[project] ?? [:]).sorted { $0.key > $1.key }.map(\.value)
    }

    /// The deployment whose units are stored now.
    package var current: DeploymentRecord? {
        let fingerprint = units(of: view.projects[keys.project]?.services ?? []).fingerprint
        return entries.first { $0.fingerprint == fingerprint }
    }

    package var json: JSON {
        let current = current?.version
        return .array(entries.map { $0.json(isCurrent: $0.version == current) })
    }

    /// Whether the service is known to do its work and end.
    func ends(_ service: ProjectService) -> Bool {
        view.jobState(of: service.unit) == .succeeded
            || JobRecord(stored: service.earlierRun)?.hasSucceeded == true
            || entries.contains { $0.phase == .deployed && $0.jobs.contains(service.name) }
    }

    /// The stored units of these services.
    func units(of services: [ProjectService]) -> DeployedUnits {
        let automatic = (view.projects[keys.project]?.tags ?? []).filter(\.isAutomatic)
        return DeployedUnits(
            units: services.compactMap { service in
                view.state(ofUnit: service.unit).map { state in
                    DeployedUnit(
                        service: service.outline,
                        state: ProjectUnitState(text: state.text, count: state.count),
                        isAutoUpdated: automatic.contains { $0.service == service.name })
                }
            })
    }

    // MARK: Recording

    /// Adds the deployment that has just ended, and moves secrets between the record and the history.
    /// `planned` are its services as they were before that end. The last operation writes the entry, and
    /// those before it have no effect without it.
    func add(_ record: inout ProjectRecord, planned: [ProjectService], at time: Instant)
        -> [Operation]
    {
        let units = units(of: record.services)
        let (used, kept) = (Set(units.secrets), Set(entries.flatMap(\.secrets)))
        record.secrets = record.secrets.filter { used.contains($0) || !kept.contains($0) }
        record.secrets += used.intersection(kept).subtracting(record.secrets).sorted()
        guard ![.start, .stop, .restart].contains(record.origin?.verb) else { return [] }
        var entry = DeploymentRecord(
            version: record.version, time: time.nanoseconds, origin: record.origin,
            phase: record.phase, isRefused: record.isRefused, cause: record.cause,
            services: planned.map(\.name).withoutRepeats.compactMap { name in
                summary(of: planned.filter { $0.name == name })
            }, jobs: record.phase == .deployed ? jobs(among: planned, record) : record.completed)
        var writes = [Operation.delete(keys.units(record.version))]
        if record.phase == .deployed {
            (entry.fingerprint, entry.images) = (units.fingerprint, units.images)
            entry.secrets = record.secrets.filter(used.contains)
            let encoded = units.encoded
            writes =
                encoded.count <= StoreLimits.value
                ? [.put(keys.units(record.version), encoded)]
                : keys.writes(ofParts: units, version: record.version)
        }
        if entry.encoded.count > Limits.historyEntryBytes {
            for index in entry.services.indices { entry.services[index].changes = [] }
        }
        return writes + [.put(keys.history(record.version), entry.encoded)]
    }

    /// The units of a version as one pair, from the pairs that have its key as their prefix, in order.
    package static func joined(_ pairs: [KeyValue]) -> KeyValue? {
        guard var first = pairs.first else { return nil }
        first.value = parts(among: pairs).flatMap(\.value)
        return first
    }

    /// A version that has one key has no parts; they are left over from another of its number.
    static func parts(among pairs: [KeyValue]) -> [KeyValue] {
        pairs.count > 1 && pairs[1].key.starts(with: pairs[0].key) ? [pairs[0]] : pairs
    }

    /// A service has two entries while its unit gets another name.
    private func summary(of services: [ProjectService]) -> DeployedService? {
        guard let service = services.first(where: { $0.change != .remove }) ?? services.first,
            let name = keys.unit(of: service)
        else { return nil }
        let stored = view.state(ofUnit: service.unit)
        let wanted = view.projectUnits[service.unit].map(\.wanted) ?? stored
        let before = services.lazy.compactMap { [view] in view.projectUnits[$0.unit]?.before }.first
        let change = DeploymentPlan.Entry(
            service, name, from: view.projectUnits[service.unit] == nil ? stored : before,
            to: wanted)
        let file = UnitFile(wanted?.text ?? "")
        return DeployedService(
            name: service.name, image: file.value("Container", "Image") ?? "",
            replicas: wanted.map {
                UInt32(clamping: $0.applied(to: nil).instanceCount(UnitSpec(file, of: name)) ?? 1)
            } ?? 0, action: change.action?.rawValue ?? "",
            changes: change.action == .add
                ? [] : Array(change.details.prefix(Limits.historyChanges)))
    }

    /// A service with `restart: "no"` counts only once it is known to end, because it may be a server.
    func jobs(among services: [ProjectService], _ record: ProjectRecord) -> [String] {
        guard record.origin?.verb != .rollback else { return record.completed }
        let own = services.filter { service in
            guard service.step == .applied, let name = keys.unit(of: service) else { return false }
            let runs = EarlierRun(of: service, name, in: view)
            return runs.hasLastingEffects
                && (view.jobState(of: service.unit) == .succeeded
                    || runs.kept?.hasSucceeded == true || runs.isUnfinishedJob)
        }
        return (record.completed + own.map(\.name)).withoutRepeats
    }

    // MARK: Forgetting

    /// Deletes the oldest of these entries, with the secrets that only it needs. The entry goes last.
    /// The units since the entry before it go too: a replaced deployment may have left parts.
    private func deletion(of surplus: [DeploymentRecord]) -> [Operation] {
        guard let oldest = surplus.last else { return [] }
        let others = entries.filter { $0.version != oldest.version }.flatMap(\.secrets)
        let own = view.projects[keys.project]?.secrets ?? []
        let unused = Set(oldest.secrets).subtracting(others + own)
            .subtracting(keys.secrets(usedIn: view))
        let first = entries.first { $0.version < oldest.version }.map { $0.version + 1 } ?? 0
        return unused.sorted().map { .delete(keys.secret($0)) } + [
            .delete(from: keys.units(first), through: keys.units(oldest.version)),
            .delete(keys.history(oldest.version)),
        ]
    }

    /// A run of failures does not push out the running version, nor the one before it.
    private func surplus(_ record: ProjectRecord?) -> [DeploymentRecord] {
        guard let record, record.phase != .deployed || !record.services.isEmpty else {
            return entries
        }
        let valid = entries.filter { $0.version <= record.version }
        let kept = valid.prefix(Limits.history) + valid.filter { $0.fingerprint != 0 }.prefix(2)
        return entries.filter { entry in !kept.contains { $0.version == entry.version } }
    }

    /// The writes that trim the histories, and that begin one for a project of an earlier release. Each
    /// may be divided before its last operation.
    package static func upkeep(_ view: ClusterView) -> [(project: String, transaction: TxnRequest)]
    {
        Set(view.projects.keys).union(view.history.keys).sorted().compactMap { project in
            guard view.projects[project]?.isActive != true else { return nil }
            return DeploymentHistory(of: project, view).upkeep.map { (project, $0) }
        }
    }

    private var upkeep: TxnRequest? {
        let revision = view.projectRevisions[keys.project] ?? 0
        var conditions = [Compare(target: .mod, key: keys.record, number: revision)]
        var operations = deletion(of: surplus(view.projects[keys.project]))
        if entries.isEmpty, var record = view.projects[keys.project], record.phase == .deployed,
            !record.services.isEmpty
        {
            record.origin = nil
            conditions.append(Compare(target: .mod, key: keys.history(record.version), number: 0))
            operations = add(
                &record, planned: record.services, at: Instant(nanoseconds: record.since))
        }
        return operations.isEmpty ? nil : TxnRequest(compare: conditions, success: operations)
    }
}

extension ProjectKeys {
    func history(_ version: UInt64) -> [UInt8] { SystemKeys.history + name(version) }
    func units(_ version: UInt64) -> [UInt8] { SystemKeys.historyUnits + name(version) }

    var deletionOfHistory: [Operation] {
        [SystemKeys.history, SystemKeys.historyUnits].map { $0 + "\(project):".utf8 }.map {
            .delete(from: $0, through: $0)
        }
    }

    /// Replaces a version's units by parts, for those that are too large for one key.
    func writes(ofParts all: DeployedUnits, version: UInt64) -> [Operation] {
        var parts: [[UInt8]] = []
        for unit in all.units.map({ DeployedUnits(units: [$0]).encoded }) {
            if let last = parts.last, last.count + unit.count <= Limits.historyPartBytes {
                parts[parts.count - 1] += unit
            } else {
                parts.append(unit)
            }
        }
        let key = units(version)
        return [.delete(from: key, through: key)]
            + parts.enumerated().map { .put(key + "/\(Hex.id(UInt64($0)))".utf8, $1) }
    }

    /// Those that the namespace's stored units name.
    func secrets(usedIn view: ClusterView) -> [String] {
        view.desiredStates.flatMap { unit, spec -> [String] in
            guard let name = UnitName(exactly: unit), name.namespace == project[...] else {
                return []
            }
            return UnitFile(spec.text).neededSecrets(of: name)
        }
    }

    private func name(_ version: UInt64) -> [UInt8] { Array("\(project):\(Hex.id(version))".utf8) }
}

extension Operation {
    /// Deletes from one key up to the last that has the other as its prefix.
    fileprivate static func delete(from first: [UInt8], through prefix: [UInt8]) -> Operation {
        let range = DeleteRangeRequest(key: first, rangeEnd: SystemKeys.end(of: prefix))
        return Operation(operation: .deleteRange(range))
    }
}

extension DeployedUnits {
    private var files: [(name: UnitName, text: String)] {
        units.compactMap { unit in
            UnitName(exactly: unit.service?.unit ?? "").map { ($0, unit.state?.text ?? "") }
        }
    }

    /// It is never 0, and does not depend on the order of the services.
    var fingerprint: UInt64 {
        let parts = units.map {
            "\($0.service?.unit ?? "") \($0.state?.count ?? 0) \($0.state?.text ?? "")"
        }
        return Hash64.of(Array(parts.sorted().joined(separator: "\0").utf8)) | 1
    }

    var secrets: [String] { files.flatMap { UnitFile($1).neededSecrets(of: $0) }.withoutRepeats }

    var images: [String] {
        files.flatMap { name, text in
            let file = UnitFile(text)
            return UnitImage.all(UnitSpec(file, of: name), file, text: text, of: name).map(
                \.reference)
        }.withoutRepeats
    }
}

extension JobRecord {
    fileprivate var hasSucceeded: Bool { ended != 0 && failed.isEmpty }
}
