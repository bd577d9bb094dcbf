internal import Base
internal import ClusterModel
package import Plans
internal import Records
internal import UnitFiles
internal import Wire

/// The stored names of a project's secrets.
///
/// A new value gets a new name, such as "db_password.3". The units that use it change with it, and a
/// rollback finds the old value. The name says nothing about the value. The variables and files of one
/// service are one secret, such as "web.env.2".
package struct ProjectSecrets {
    /// By the names in the Compose file.
    package private(set) var names: [String: String] = [:]
    private(set) var added: [(name: String, value: [UInt8])] = []
    /// These two include `added`.
    private(set) var stored: [String: [UInt8]] = [:]
    private var owned: Set<String> = []
    /// The names of `stored`, by their stems.
    private var storedNames: [String: [String]] = [:]

    /// `stored` has the secrets of the project's namespace, and `owned` those that it has written.
    package init(
        _ wanted: [(name: String, value: [UInt8])], stored: [String: [UInt8]], owned: [String]
    ) {
        (self.stored, self.owned) = (stored, Set(owned))
        storedNames = ProjectSecrets.byStem(stored.keys.sorted())
        let ownedNames = ProjectSecrets.byStem(owned)
        for (name, value) in wanted {
            let stem = ProjectSecrets.stem(of: name)
            let versions = ownedNames[stem] ?? []
            if let same = versions.last(where: { stored[$0] == value }) {
                names[name] = same
                continue
            }
            let new = "\(stem)\(freeNumber(stem, after: versions))"
            names[name] = new
            add(new, value, stem: stem)
        }
    }

    package init() {}

    private static func byStem(_ names: [String]) -> [String: [String]] {
        Dictionary(grouping: names) { name in
            name.lastIndex(of: ".").map { String(name[...$0]) } ?? ""
        }
    }

    private mutating func add(_ name: String, _ value: [UInt8], stem: String) {
        added.append((name, value))
        stored[name] = value
        owned.insert(name)
        storedNames[stem, default: []].append(name)
    }

    private func freeNumber(_ stem: String, after versions: [String]) -> Int {
        var number =
            versions.compactMap { UInt32($0.dropFirst(stem.count)) }.max().map(Int.init) ?? 0
        repeat {
            number += 1
        } while stored["\(stem)\(number)"] != nil
        return number
    }

    private static func stem(of name: String) -> String {
        let valid = name.drop { !$0.isLetter && !$0.isNumber }.prefix(Limits.secretStem).map {
            $0.isASCII && ($0.isLetter || $0.isNumber || "_-.".contains($0)) ? $0 : "_"
        }
        return (valid.first == nil || valid.first == "_" ? "s" : "") + String(valid) + "."
    }

    /// Moves variables and files from the service's unit into a secret.
    package mutating func conceal(
        _ wanted: Concealment, in service: inout DeploymentRequest.Service
    )
        throws(PlanRefusal)
    {
        let unit = ServiceUnit(service.name, service.unit, text: service.text)
        var unstored = self
        let partly = try unstored.concealing(Concealment(outside: wanted.outside), in: unit)
        guard let text = try concealing(wanted, in: unit) else { return }
        service.openTexts = [unit.text] + [partly].compactMap { $0 }.filter { $0 != text }
        service.text = text
    }

    /// What the unit has in a secret already stays in one. Nil if there is nothing to conceal, or if a
    /// value is lost with a secret that was removed.
    mutating func concealing(_ wanted: Concealment, in unit: ServiceUnit) throws(PlanRefusal)
        -> String?
    {
        let stem = ProjectSecrets.stem(of: unit.service + ".env")
        let earlier = (storedNames[stem] ?? []).map {
            (name: $0, secret: SecretValues(parsing: stored[$0] ?? []))
        }
        let own = unit.spec.environmentSecret.flatMap { stored[$0] }.map(
            SecretValues.init(parsing:))
        let sources = own.map { [$0] } ?? earlier.map(\.secret)
        guard var content = unit.content(in: sources, besides: Set(wanted.values.keys)),
            case let open = unit.withEmptyVariables, open.spec.environmentSecret == nil
        else { return nil }
        content.add(wanted, of: open.text)
        guard !content.isEmpty else { return nil }
        if let same = earlier.last(where: {
            owned.contains($0.name) && content.isStored(as: $0.secret)
        }) {
            return same.secret.conceal(in: open.text, as: same.name)
        }
        let number = freeNumber(stem, after: earlier.map(\.name))
        let secret = try content.secret(
            of: unit.service, version: UInt32(clamping: number), after: earlier.map(\.secret))
        add("\(stem)\(number)", secret.bytes, stem: stem)
        return secret.conceal(in: open.text, as: "\(stem)\(number)")
    }

    /// Stores the new values that are `used`, and deletes the owned ones that are not.
    func writes(_ keys: ProjectKeys, used: Set<String>, owned: inout [String]) -> [GuardedWrite] {
        let (new, unused) = (
            added.filter { used.contains($0.name) }, owned.filter { !used.contains($0) }
        )
        owned = (owned.filter(used.contains) + new.map(\.name)).withoutRepeats
        return new.map {
            let key = keys.secret($0.name)
            return GuardedWrite(key: key, revision: 0, operation: .put(key, $0.value))
        } + unused.map { GuardedWrite(key: keys.secret($0), operation: .delete(keys.secret($0))) }
    }
}

extension ServiceUnit {
    /// What it takes from a secret, as found by name and version. Nil if something is in none of them.
    fileprivate func content(in secrets: [SecretValues], besides replaced: Set<String>)
        -> SecretContent?
    {
        var content = SecretContent()
        guard spec.environmentSecret != nil else { return content }
        let known = secrets.map { secret in
            let versions = secret.variables.map { ($0.name, $0.version) }
            return (Dictionary(versions) { $1 }, values: secret.values, literals: secret.literals)
        }
        for variable in file.secretVariables where !replaced.contains(variable.name) {
            guard let source = known.last(where: { $0.0[variable.name] == variable.version })
            else { return nil }
            content.variables[variable.name] = source.values[variable.name]
            if source.literals.contains(variable.name) { content.literals.insert(variable.name) }
        }
        for mount in (try? FileMount.all(in: file)) ?? [] where mount.secretVersion != nil {
            let all = secrets.compactMap { $0.files(at: mount.target) }
            guard let same = all.last(where: { $0.version == mount.secretVersion }) else {
                return nil
            }
            content.files[mount.target] = same.packed
        }
        return content
    }

    /// With a plain variable without a value in the place of each secret one, and without the secret.
    fileprivate var withEmptyVariables: ServiceUnit {
        var replacements: [Int: [String]] = [:]
        for setting in file.settings where setting.isSecretVariable {
            guard let name = SecretVariable(word: setting.value)?.name else { continue }
            let word = name.replacing("%", with: "%%").replacing("$", with: "$$") + "="
            replacements[setting.line] = ["Environment=" + UnitWords.quote(word)]
        }
        for setting in options("Secret") where setting.isValuesSecret {
            replacements[setting.line] = []
        }
        return replacing(replacements)
    }
}
