package import ClusterModel
internal import Plans
internal import UnitFiles
internal import Wire

/// What moves from a unit's text into its secret.
package struct Concealment {
    /// The variables whose values come from `.env`, `env_file` or the shell.
    package var outside: Set<String>
    /// Those whose values the Compose file has.
    package var literals: Set<String>
    package var takesFiles: Bool
    /// These replace the unit's own values, and count as from outside.
    var values: [String: [UInt8]] = [:]

    package init(outside: Set<String> = [], literals: Set<String> = [], takesFiles: Bool = false) {
        self.outside = outside
        self.literals = literals
        self.takesFiles = takesFiles
    }
}

extension Concealment {
    package typealias Obstacles = (variables: String?, files: String?)

    package static func obstacles(forProject project: String, in view: ClusterView) -> Obstacles {
        obstacles(for: (view.projects[project]?.services ?? []).map(\.unit), in: view)
    }

    /// A machine because of whose release the variables, or the files, of these units stay in their
    /// texts. Units that have secret ones keep them while any machine can run them, because a value
    /// that was once written in plain text stays in the backups.
    package static func obstacles(for units: [String], in view: ClusterView) -> Obstacles {
        let settings = units.lazy.flatMap { UnitFile(view.desiredStates[$0]?.text ?? "").settings }
        let obstacle = { (takes: (MachineRecord) -> Bool, isSecret: (UnitFile.Setting) -> Bool) in
            let old = view.machines.filter { !takes($0.value) }.keys
            return !old.isEmpty && old.count < view.machines.count
                && settings.contains(where: isSecret)
                ? nil : old.min()
        }
        return (
            obstacle(\.takesSecretVariables, \.isSecretVariable),
            obstacle(\.takesSecretFiles, \.isSecretFile)
        )
    }
}

/// The variables and files that one unit has in its secret.
struct SecretContent: Equatable {
    var variables: [String: [UInt8]] = [:]
    /// Those of `variables` that are not from outside the Compose file.
    var literals: Set<String> = []
    /// Each mount's `packed`, by its target.
    var files: [String: [UInt8]] = [:]

    var isEmpty: Bool { variables.isEmpty && files.isEmpty }

    /// Adds what the unit has in plain text.
    mutating func add(_ wanted: Concealment, of text: String) {
        for (name, value) in PlainVariables(text).values where variables[name] == nil {
            guard wanted.outside.contains(name) || wanted.literals.contains(name) else { continue }
            variables[name] = value
            if !wanted.outside.contains(name) { literals.insert(name) }
        }
        variables.merge(wanted.values) { $1 }
        literals.subtract(wanted.values.keys)
        let mounts = wanted.takesFiles ? (try? FileMount.all(in: UnitFile(text))) ?? [] : []
        for mount in mounts where mount.secretVersion == nil && !mount.packed.isEmpty {
            files[mount.target] = mount.packed
        }
    }

    func isStored(as secret: SecretValues) -> Bool {
        secret.values == variables && secret.literals == literals
            && secret.fileCount == files.count
            && files.allSatisfy { secret.files(at: $0.key)?.packed == $0.value }
    }

    /// What an `earlier` secret has keeps its version, so that a plan names only what changes.
    func secret(of service: String, version: UInt32, after earlier: [SecretValues] = [])
        throws(PlanRefusal) -> SecretValues
    {
        var secret = SecretValues()
        let known = earlier.map { (variables: $0.variables, values: $0.values) }
        for (name, value) in variables.sorted(by: { $0.key < $1.key }) {
            let same = known.last { $0.values[name] == value }?.variables.first { $0.name == name }
            secret.set(same ?? SecretVariable(name, version: version), value)
        }
        secret.literals = literals
        guard secret.bytes.count <= Limits.secret else {
            throw .failed(
                "the variables of service '\(service)' are larger than \(Limits.secret >> 10) KiB "
                    + "together. Put the large ones into 'secrets'")
        }
        for (target, packed) in files.sorted(by: { $0.key < $1.key }) {
            let same = earlier.compactMap { $0.files(at: target) }.last { $0.packed == packed }
            secret.setFiles(packed, at: target, version: same?.version ?? version)
        }
        return secret
    }
}

extension SecretValues {
    /// The unit that takes these from the secret with this name.
    func conceal(in text: String, as name: String) -> String {
        FileMount.conceal(in: PlainVariables(text).text(taking: self, from: name), by: self)
    }
}
