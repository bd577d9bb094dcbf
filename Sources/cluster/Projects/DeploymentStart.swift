internal import Base
internal import ClusterModel
internal import Plans
internal import Records
internal import UnitFiles
internal import Wire

/// The writes with which a client begins a deployment of any size.
///
/// Unit texts and secrets have no effect until the record names them, so those that do not fit into
/// its transaction go before it. If the client stops there, the next deployment or `down` deletes them.
struct DeploymentStart {
    let keys: ProjectKeys
    let view: ClusterView

    private var previous: ProjectRecord {
        view.projects[keys.project] ?? ProjectRecord(phase: .deployed)
    }

    /// `texts` has each unit that the deployment changes.
    func writes(
        _ record: ProjectRecord, texts: [(name: UnitName, unit: ProjectUnit)],
        secrets: [GuardedWrite] = []
    ) throws(PlanRefusal) -> [GuardedWrite] {
        try check(record)
        let named = Set(texts.map(\.name))
        let stale = keys.units(withTextsIn: view).filter { !named.contains($0) }.map(keys.texts)
        let new = texts.filter { view.projectUnits[$0.name.description] != $0.unit }.map {
            Operation.put(keys.texts(of: $0.name), $0.unit.encoded)
        }
        var own = view.write(record, keys)
        own.interimValue = interim(before: record).encoded
        let changes = stale.map(Operation.delete) + new
        let writes = secrets + changes.map { GuardedWrite(key: $0.key, operation: $0) } + [own]
        let isDivided = GuardedWrite.transactions(writes).count > 1
        if isDivided || record.secrets.count > Limits.earlierSecrets,
            let old = view.machines.filter({ !$1.dividesWrites }).keys.min()
        {
            throw .failed(
                "cannot deploy '\(keys.project)': machine '\(old)' runs an earlier release, which "
                    + "cannot deploy more than 1.4 MB of units and secrets at once, or keep more than "
                    + "\(Limits.earlierSecrets) secrets. Update it first")
        }
        guard !previous.isActive || !isDivided else {
            throw .failed(
                "cannot replace the deployment of '\(keys.project)' that is under way: the units "
                    + "that differ and the new secrets are larger than 1.4 MB together. Wait for its "
                    + "end with 'martlet rollout follow project/\(keys.project)'")
        }
        return writes
    }

    /// The stored record, which owns the new secrets already.
    private func interim(before record: ProjectRecord) -> ProjectRecord {
        var interim = previous
        interim.secrets = (previous.secrets + record.secrets).withoutRepeats
        if interim.changedRevision == 0 {
            interim.changedRevision = view.projectRevisions[keys.project] ?? 0
        }
        return interim
    }

    /// What the leader would not read of the record would never be removed.
    private func check(_ record: ProjectRecord) throws(PlanRefusal) {
        let (start, advice) = (
            "cannot deploy '\(keys.project)': ", ". Run 'martlet compose up --remove-orphans' with "
        )
        guard record.services.count <= ProjectRecord.serviceCount else {
            throw .failed(
                "\(start)with those that the file no longer has, there would be more than "
                    + "\(ProjectRecord.serviceCount) services\(advice)the last file first")
        }
        guard record.secrets.count <= ProjectRecord.secretCount else {
            throw .failed(
                "\(start)with those of services that the file no longer has, there would be more "
                    + "than \(ProjectRecord.secretCount) secrets\(advice)the last file first")
        }
        let size = record.outlineBytes
        guard size <= Limits.outlineBytes || size <= previous.outlineBytes else {
            throw .failed(
                "\(start)the names of its services, their dependencies and its volumes are larger "
                    + "than \(Limits.outlineBytes >> 10) KiB together. Split the project")
        }
    }
}

extension ProjectRecord {
    fileprivate var outlineBytes: Int {
        ProjectRecord(services: services.map(\.outline), volumes: volumes).encoded.count
    }
}

extension ProjectService {
    /// Without anything of a deployment.
    var outline: ProjectService {
        ProjectService(name: name, unit: unit, dependencies: dependencies, peers: peers)
    }
}

extension ProjectKeys {
    /// Those that have a `ProjectUnit`, sorted.
    func units(withTextsIn view: ClusterView) -> [UnitName] {
        view.projectUnits.keys.filter { $0.hasPrefix(project + ":") }.sorted()
            .compactMap(UnitName.init(exactly:))
    }
}
