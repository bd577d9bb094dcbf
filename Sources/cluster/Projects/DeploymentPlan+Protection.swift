internal import Base
internal import ClusterModel
internal import Records
internal import UnitFiles
internal import Wire

/// What a deployment means for standby copies, backups, the access to domains, and secrets.
extension DeploymentPlan {
    /// A phrase for each protection that the project loses, such as "deletes the standby copy of the
    /// volume 'shop_data'". That takes the operator's confirmation.
    package var losses: [String] {
        guard !writes.isEmpty else { return [] }
        let (old, new, replaced) = (presentUnits, units(\.wanted), replacedSecrets)
        return VolumePolicies(old).losses(to: VolumePolicies(new), existing: existing)
            + DomainAccess(old).losses(to: DomainAccess(new))
            + replaced.returning(uses(new), after: uses(old), others: digestsOfHistory(old, new))
            .returnPhrases + plainValues(in: new, after: old, replaced)
    }

    /// A checkout without the `.env` has a variable's default, which may be the key that was replaced.
    /// A service with a new name has no secret variable to compare with, so there the value decides.
    private func plainValues(
        in new: [ServiceUnit], after old: [ServiceUnit], _ replaced: ReplacedSecrets
    ) -> [String] {
        let present = Dictionary(old.map { ($0.service, $0) }) { first, _ in first }
        var (phrases, added) = ([String](), [ServiceUnit]())
        for unit in new {
            let literals = unit.literals(secrets.stored).keys.sorted()
            let outside = present[unit.service].map { $0.variables(secrets.stored) }
            let names =
                outside.map { values in literals.filter { values[$0] != nil } }
                ?? replaced.formerSecrets(of: unit.service, among: literals)
            if !names.isEmpty {
                let list = names.map { "'\($0)'" }.abridged
                phrases.append(
                    "replaces the secret value of \(list) in '\(unit.service)' with a plain one")
            } else if present[unit.service] == nil {
                added.append(unit)
            }
        }
        guard !added.isEmpty else { return phrases }
        let inUse = uses(old) + SecretUse.literals(of: old, secrets.stored)
        return phrases
            + replaced.returning(
                SecretUse.literals(of: added, secrets.stored), after: inUse, others: []
            ).returnPhrases
    }

    /// The same for the new restrictions and secrets that go again if the deployment fails. They may be
    /// why it has failed, so all of it is undone.
    package var lossesByFailure: [String] {
        let (new, old) = (units(\.wanted), units(\.before))
        return DomainAccess(new).losses(to: DomainAccess(old))
            + ReplacedSecrets.replaced(uses(new), by: uses(old)).returnPhrases
    }

    /// Remembers the values that this deployment replaces. Nil if there are none.
    var replacedSecretsWrite: GuardedWrite? {
        guard !secrets.stored.isEmpty, record.origin?.verb != .rollback else { return nil }
        var next = replacedSecrets
        let (old, wanted) = (presentUnits, uses(units(\.wanted)))
        // A default counts once a secret value has replaced it.
        let places = Set(wanted.map(\.place))
        let defaults = SecretUse.literals(of: old, secrets.stored).filter {
            places.contains($0.place)
        }
        next.add(ReplacedSecrets.replaced(uses(old) + defaults, by: wanted))
        guard next != replacedSecrets else { return nil }
        let key = keys.secret(ReplacedSecrets.name)
        return GuardedWrite(key: key, operation: .put(key, next.encoded))
    }

    func units(_ state: (Entry) -> ProjectUnitState?) -> [ServiceUnit] {
        entries.compactMap { entry in
            state(entry).map { ServiceUnit(entry.service.name, entry.name, text: $0.text) }
        }
    }

    /// What a failed deployment has written is on its way out.
    var presentUnits: [ServiceUnit] {
        units { previous.phase == .rollingBack ? $0.before : $0.stored }
    }

    private var replacedSecrets: ReplacedSecrets {
        ReplacedSecrets(stored: secrets.stored[ReplacedSecrets.name])
    }

    private func uses(_ units: [ServiceUnit]) -> [SecretUse] {
        SecretUse.all(of: units, secrets.stored)
    }

    /// Of the values that only the history needs. An earlier release has recorded no others.
    private func digestsOfHistory(_ old: [ServiceUnit], _ new: [ServiceUnit]) -> [UInt64] {
        let needed = { (units: [ServiceUnit]) in
            units.flatMap { $0.file.neededSecrets(of: $0.name) }
        }
        let current = Set(needed(old + new) + previous.secrets + secrets.added.map(\.name))
        let stems = Set(needed(old).compactMap(SecretUse.stem))
        let ofVariables = Set(old.compactMap(\.spec.environmentSecret).compactMap(SecretUse.stem))
        return secrets.stored.sorted { $0.key < $1.key }.flatMap { name, value -> [UInt64] in
            guard !current.contains(name), let stem = SecretUse.stem(of: name), stems.contains(stem)
            else { return [] }
            guard ofVariables.contains(stem) else {
                return [SecretUse.digest(SecretUse.title(ofSecret: name), value)]
            }
            let secret = SecretValues(parsing: value)
            let literals = secret.literals
            return secret.values.filter { !literals.contains($0.key) }.sorted { $0.key < $1.key }
                .map {
                    SecretUse.digest(SecretUse.title(ofVariable: $0.key), $0.value)
                }
        }
    }
}
