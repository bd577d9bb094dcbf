package import ClusterModel
internal import Records
internal import UnitFiles
package import Wire

/// Moves into secrets the values that earlier deployments have left in a project's history.
///
/// Those versions stay able to run. The earliest have no secret, and do not say which of their variables
/// came from outside the Compose file. Those count that do now, and those that the service no longer has.
package struct HistoryConcealment {
    private let history: DeploymentHistory
    /// The present units, by service.
    private let present: [String: ServiceUnit]
    /// `up` has concealed all values of the present units, and the machines can run them so.
    private let takesAll: Bool

    /// Nil unless the project has a history, and values in secrets.
    package init?(of project: String, _ view: ClusterView) {
        history = DeploymentHistory(of: project, view)
        guard history.entries.count > 1, let record = view.projects[project] else { return nil }
        present = record.services.reduce(into: [:]) { units, service in
            guard let name = UnitName(exactly: service.unit) else { return }
            let text = view.desiredStates[service.unit]?.text ?? ""
            units[service.name] = ServiceUnit(service.name, name, text: text)
        }
        takesAll =
            record.source != nil && !view.machines.isEmpty
            && view.machines.values.allSatisfy(\.takesSecretFiles)
        guard takesAll || present.values.contains(where: { !$0.file.secretVariables.isEmpty })
        else { return nil }
    }

    /// What `next` needs.
    package var prefixes: [[UInt8]] {
        [SystemKeys.historyUnits + "\(history.keys.project):".utf8, history.keys.secret("")]
    }

    /// The rewrite of one version, or of one of its parts; nil if none needs it.
    package func next(_ pairs: [KeyValue]) -> TxnRequest? {
        let (keys, prefix) = (history.keys, history.keys.secret(""))
        let stored = pairs.filter { $0.key.starts(with: prefix) }.reduce(into: [:]) {
            $0[String(decoding: $1.key.dropFirst(prefix.count), as: UTF8.self)] = $1.value
        }
        let kept = history.entries.flatMap(\.secrets)
        let secrets = ProjectSecrets([], stored: stored, owned: kept)
        for entry in history.entries {
            let own = pairs.filter { $0.key.starts(with: keys.units(entry.version)) }
            let parts = DeploymentHistory.parts(
                among: own.sorted { $0.key.lexicographicallyPrecedes($1.key) })
            for part in parts {
                if let request = rewrite(entry, part, of: parts, secrets) { return request }
            }
        }
        return nil
    }

    private func rewrite(
        _ entry: DeploymentRecord, _ pair: KeyValue, of parts: [KeyValue], _ secrets: ProjectSecrets
    ) -> TxnRequest? {
        guard let old = DeployedUnits(stored: pair.value) else { return nil }
        var (entry, units, secrets) = (entry, old, secrets)
        let isPlain = old.units.map { UnitFile($0.state?.text ?? "").secretVariables.isEmpty }
        for (index, stored) in old.units.enumerated() {
            guard let service = stored.service, let name = UnitName(exactly: service.unit) else {
                continue
            }
            let unit = ServiceUnit(service.name, name, text: stored.state?.text ?? "")
            guard let wanted = exposed(in: unit, secrets, takesRemoved: !isPlain.contains(false)),
                let text = try? secrets.concealing(wanted, in: unit)
            else { continue }
            units.units[index].state?.text = text
        }
        guard units != old else { return nil }
        let others = DeployedUnits(stored: parts.filter { $0.key != pair.key }.flatMap(\.value))
        entry.fingerprint = DeployedUnits(units: units.units + (others?.units ?? [])).fingerprint
        let earlier = Set(old.secrets)
        entry.secrets += units.secrets.filter { !earlier.contains($0) }
        let keys = history.keys
        let added = secrets.added.map { (key: keys.secret($0.name), value: $0.value) }
        let revision = history.view.projectRevisions[keys.project] ?? 0
        let unchanged = [
            Compare(target: .mod, key: keys.record, number: revision),
            Compare(target: .mod, key: pair.key, number: pair.modRevision),
        ]
        let request = TxnRequest(
            compare: unchanged + added.map { Compare(target: .mod, key: $0.key, number: 0) },
            success: added.map { .put($0.key, $0.value) }
                + [.put(pair.key, units.encoded), .put(keys.history(entry.version), entry.encoded)])
        guard request.refusal != nil, pair.key == keys.units(entry.version) else { return request }
        return TxnRequest(
            compare: unchanged, success: keys.writes(ofParts: old, version: entry.version))
    }

    /// Nil if it has nothing in plain text that the present unit would conceal.
    private func exposed(in unit: ServiceUnit, _ secrets: ProjectSecrets, takesRemoved: Bool)
        -> Concealment?
    {
        let now = present[unit.service]
        let names = Set(PlainVariables(unit.text).values.keys)
            .subtracting(PlainVariables(now?.text ?? "").values.keys)
        var wanted = Concealment(literals: takesAll ? names : [])
        if unit.file.secretVariables.isEmpty {
            let literals = now?.literals(secrets.stored) ?? [:]
            let outside = now?.variables(secrets.stored) ?? [:]
            wanted.outside = names.filter {
                outside[$0] != nil || takesRemoved && literals[$0] == nil
            }
        }
        let mounts = takesAll ? (try? FileMount.all(in: unit.file)) ?? [] : []
        wanted.takesFiles = mounts.contains { $0.secretVersion == nil && !$0.packed.isEmpty }
        return wanted.outside.isEmpty && wanted.literals.isEmpty && !wanted.takesFiles
            ? nil : wanted
    }
}
