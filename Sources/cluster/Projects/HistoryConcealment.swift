package import ClusterModel
internal import Records
internal import UnitFiles
package import Wire

/// Moves into secrets the values that earlier deployments have left in a project's history.
///
/// Those versions stay able to run. Which of their variables came from outside the Compose file is
/// not recorded, so it takes those that are secret now. From a version without any secret variable
/// it also takes those that the service no longer has.
package struct HistoryConcealment {
    private let history: DeploymentHistory
    /// The present units, by service.
    private let files: [String: UnitFile]

    /// Nil unless the project has secret variables and a history.
    package init?(of project: String, _ view: ClusterView) {
        history = DeploymentHistory(of: project, view)
        files = (view.projects[project]?.services ?? []).reduce(into: [:]) {
            $0[$1.name] = UnitFile(view.desiredStates[$1.unit]?.text ?? "")
        }
        guard history.entries.count > 1,
            files.values.contains(where: { !$0.secretVariables.isEmpty })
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
        for (index, unit) in old.units.enumerated() where isPlain[index] {
            let (service, text) = (unit.service?.name ?? "", unit.state?.text ?? "")
            let names = exposed(in: text, of: service, takesRemoved: !isPlain.contains(false))
            if let text = try? secrets.concealing(names, in: text, of: service) {
                units.units[index].state?.text = text
            }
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

    private func exposed(in text: String, of service: String, takesRemoved: Bool) -> Set<String> {
        let secret = Set((files[service]?.secretVariables ?? []).map(\.name))
        guard takesRemoved else { return secret }
        let plain = PlainVariables(UnitFile.text(of: files[service]?.settings ?? [])).values
        return secret.union(PlainVariables(text).values.keys.filter { plain[$0] == nil })
    }
}
