internal import Base
package import ClusterModel
package import Plans
internal import Records
internal import UnitFiles
internal import Wire

/// The stored names of a project's secrets.
///
/// A new value gets a new name, such as "db_password.3". The units that use it change with it, and a
/// rollback finds the old value. The name says nothing about the value. The secret variables of one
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

    /// Moves the values of these variables from the service's unit into a secret.
    package mutating func conceal(_ names: Set<String>, in service: inout DeploymentRequest.Service)
        throws(PlanRefusal)
    {
        guard let text = try concealing(names, in: service.text, of: service.name) else { return }
        (service.plainText, service.text) = (service.text, text)
    }

    /// Nil if the unit has none of the variables. One whose value is stored already keeps its version,
    /// so that a plan names only those that change. `values` replace those in the text.
    mutating func concealing(
        _ names: Set<String>, in text: String, of service: String,
        taking values: [String: [UInt8]] = [:]
    ) throws(PlanRefusal) -> String? {
        let plain = PlainVariables(text)
        let wanted = plain.values.filter { names.contains($0.key) }.merging(values) { $1 }
        guard !wanted.isEmpty else { return nil }
        let stem = ProjectSecrets.stem(of: service + ".env")
        let earlier = (storedNames[stem] ?? []).map {
            (name: $0, secret: SecretValues(parsing: stored[$0] ?? []))
        }
        if let same = earlier.last(where: { owned.contains($0.name) && $0.secret.values == wanted })
        {
            return plain.text(taking: same.secret, from: same.name)
        }
        let number = freeNumber(stem, after: earlier.map(\.name))
        let secret = try SecretValues(
            wanted, of: service, version: UInt32(clamping: number), after: earlier.map(\.secret))
        add("\(stem)\(number)", secret.bytes, stem: stem)
        return plain.text(taking: secret, from: "\(stem)\(number)")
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

extension SecretValues {
    init(
        _ values: [String: [UInt8]], of service: String, version: UInt32,
        after earlier: [SecretValues] = []
    ) throws(PlanRefusal) {
        self.init()
        let known = earlier.map { (variables: $0.variables, values: $0.values) }
        for (name, value) in values.sorted(by: { $0.key < $1.key }) {
            let same = known.last { $0.values[name] == value }?.variables.first { $0.name == name }
            set(same ?? SecretVariable(name, version: version), value)
        }
        guard bytes.count <= Limits.secret else {
            throw .failed(
                "the variables of service '\(service)' are larger than \(Limits.secret >> 10) KiB "
                    + "together. Put the large ones into 'secrets'")
        }
    }
}

extension ProjectSecrets {
    /// A machine because of whose release the project's variables stay in its units. A project that
    /// has secret ones keeps them while any machine can run it, because a value that was once written
    /// in plain text stays in the backups.
    package static func obstacle(toVariablesOf project: String, _ view: ClusterView) -> String? {
        let old = view.machines.filter { !$0.value.takesSecretVariables }.keys
        let hasSome = (view.projects[project]?.services ?? []).contains {
            !UnitFile(view.desiredStates[$0.unit]?.text ?? "").secretVariables.isEmpty
        }
        return hasSome && old.count < view.machines.count ? nil : old.min()
    }
}
