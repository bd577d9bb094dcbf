internal import Base
internal import Plans
internal import ServiceRegistration
internal import UnitFiles

/// Gives the units of an earlier version the present standby copies, backups, restrictions of domains
/// and secrets. What cannot be kept stays as that version had it, and the plan reports the loss.
struct KeptProtection {
    /// The earlier version's, in their order.
    private(set) var units: [ServiceUnit] = []
    /// It has the secrets for new combinations of variables.
    private(set) var secrets: ProjectSecrets
    /// What differs from the earlier version, such as "the variable 'PAYMENT_KEY'".
    private(set) var kept: [String] = []

    private let present: [String: ServiceUnit]
    /// The present secret for each earlier one that `up` has stored, by their names.
    private var successors: [String: String] = [:]
    /// The present value for each earlier one of a variable, by `SecretUse.digest`.
    private var newValues: [UInt64: [UInt8]] = [:]

    /// `values` are the namespace's secrets. Of those, `up` has stored `owned` for the present units,
    /// and `ownedEarlier` for the earlier ones.
    init(
        _ earlier: [ServiceUnit], present: [ServiceUnit], values: [String: [UInt8]],
        owned: [String], ownedEarlier: [String]
    ) throws(PlanRefusal) {
        self.present = Dictionary(present.map { ($0.service, $0) }) { first, _ in first }
        secrets = ProjectSecrets([], stored: values, owned: owned)
        let used = Set(present.flatMap { $0.file.neededSecrets(of: $0.name) })
        findSuccessors(of: ownedEarlier, among: owned.filter(used.contains))
        for unit in earlier { findNewValues(of: unit) }
        let policies = VolumePolicies(present)
        let access = (present: DomainAccess(present), earlier: DomainAccess(earlier))
        for var unit in earlier {
            keep(policies.options(for: unit, among: earlier), in: &unit)
            keepAccess(access.present, in: &unit, of: access.earlier)
            keepSecrets(in: &unit)
            try keepVariables(in: &unit)
            units.append(unit)
        }
        kept = kept.withoutRepeats
    }

    // MARK: Volumes

    private mutating func keep(
        _ options: [(key: String, values: [String])], in unit: inout ServiceUnit
    ) {
        for (key, values) in options where unit.options(key).map(\.value) != values {
            let next = unit.setting(key, to: values)
            // The earlier version may have an option that rules this one out.
            guard next.text != unit.text, next.faultCount <= unit.faultCount else { continue }
            unit = next
            kept.append("the \(key.lowercased()) of '\(unit.service)'")
        }
    }

    // MARK: Domains

    private mutating func keepAccess(
        _ access: DomainAccess, in unit: inout ServiceUnit, of earlier: DomainAccess
    ) {
        var replacements: [Int: [String]] = [:]
        for setting in unit.file.settings where setting.namesIngress {
            let words = IngressWords(setting.value)
            guard let own = try? DomainOptions(words.options, among: DomainOptions.Name.allCases),
                unit.file.value(setting.section, "Protocol") != "udp"
            else { continue }
            let lines = words.names.flatMap { name in
                entries(for: name, own, of: unit.service, access, earlier)
            }
            let changed = lines.filter { $0.options != own || !words.names.contains($0.name) }
            guard !changed.isEmpty else { continue }
            kept += changed.map { "who may reach '\($0.name)'" }
            replacements[setting.line] = lines.map {
                "\(setting.key)=" + ([$0.name] + $0.options.words).joined(separator: " ")
            }
        }
        unit = unit.replacing(replacements)
    }

    /// The domain or port with its present restrictions, and the restricted paths that it would take over.
    private func entries(
        for name: String, _ own: DomainOptions, of service: String, _ access: DomainAccess,
        _ earlier: DomainAccess
    ) -> [(name: String, options: DomainOptions)] {
        let port = UInt16(name).map { ServiceDomain(port: PortRange($0)) }
        guard let domain = port ?? (try? ServiceDomain(name)) else { return [(name, own)] }
        let password = own.password.flatMap { successors[$0] }
        let options = own.restricted(allowed: [], password: password)
            .restricted(like: access.restriction(of: domain, wanted: own, for: service))
        // The service would get other paths from a longer prefix.
        guard own.redirect == nil, !own.isOn(.stripPrefix) else { return [(name, options)] }
        let paths = access.paths(fallingTo: domain, in: earlier).map {
            (name: $0.domain.description, options: options.restricted(like: $0.options))
        }
        return [(name, options)] + paths.filter { $0.options != options }
    }

    // MARK: Secrets

    /// A later name in `current` is of a later value.
    private mutating func findSuccessors(of earlier: [String], among current: [String]) {
        let newest = Dictionary(current.map { (SecretUse.stem(of: $0), $0) }) { $1 }
        for name in earlier {
            successors[name] = SecretUse.stem(of: name).flatMap { newest[$0] }
        }
    }

    /// The secret that the service now has at a path stays there, whatever its name.
    private mutating func keepSecrets(in unit: inout ServiceUnit) {
        let mounts = present[unit.service]?.spec.secretMounts ?? []
        var names: [String: String] = [:]
        for mount in unit.spec.secretMounts where mount.target != SecretVariable.credential {
            let next = mounts.first { $0.target == mount.target }?.name ?? successors[mount.name]
            guard let next, next != mount.name else { continue }
            names[mount.name] = next
            kept.append("the " + SecretUse.title(ofSecret: next))
        }
        guard !names.isEmpty else { return }
        let lines = unit.options("Secret").map { setting in
            let words = setting.value.split(separator: " ", omittingEmptySubsequences: false)
                .map { KeptProtection.renaming($0, names) }
            return (setting.line, ["Secret=" + words.joined(separator: " ")])
        }
        unit = unit.replacing(Dictionary(uniqueKeysWithValues: lines))
    }

    /// `word` is NAME[:TARGET], and may begin with a quote.
    private static func renaming(_ word: Substring, _ names: [String: String]) -> String {
        let quote = String(word.prefix { $0 == "\"" })
        let name = String(word.dropFirst(quote.count).prefix { $0 != ":" && $0 != "\"" })
        guard let next = names[name] else { return String(word) }
        let rest = String(word.dropFirst(quote.count + name.count))
        return quote + next + (rest.hasPrefix(":") ? rest : ":\(name)\(rest)")
    }

    // MARK: Variables

    private static func digest(_ name: String, _ value: [UInt8]) -> UInt64 {
        SecretUse.digest(SecretUse.title(ofVariable: name), value)
    }

    /// A service that comes back gets the new value of a variable that it has shared with another.
    private mutating func findNewValues(of unit: ServiceUnit) {
        let now = present[unit.service]?.variables(secrets.stored) ?? [:]
        for (name, old) in unit.variables(secrets.stored).sorted(by: { $0.key < $1.key }) {
            guard let new = now[name], new != old else { continue }
            newValues[KeptProtection.digest(name, old)] = new
        }
    }

    /// A variable that comes from outside now keeps its value, also where the earlier file had one.
    private mutating func keepVariables(in unit: inout ServiceUnit) throws(PlanRefusal) {
        let now = present[unit.service]?.variables(secrets.stored) ?? [:]
        let (old, plain) = (unit.variables(secrets.stored), unit.literals(secrets.stored))
        let names = Set(unit.file.secretVariables.map(\.name)).union(plain.keys)
        var change = Concealment()
        change.values = old.reduce(into: now.filter { names.contains($0.key) }) { values, entry in
            values[entry.key] =
                now[entry.key] ?? newValues[KeptProtection.digest(entry.key, entry.value)]
                ?? entry.value
        }
        let wanted = change.values
        // Without a text, its secret was removed, which the rollback reports.
        guard wanted != old || wanted == now, !names.isEmpty || unit.spec.hasSecretFiles,
            let text = try secrets.concealing(change, in: unit)
        else { return }
        unit = ServiceUnit(unit.service, unit.name, text: text)
        kept += wanted.filter { $0.value != old[$0.key] ?? plain[$0.key] }.keys.sorted().map {
            "the " + SecretUse.title(ofVariable: $0)
        }
    }
}

extension DomainOptions {
    /// A restriction that `other` lacks stays, because the earlier program may rely on it.
    fileprivate func restricted(like other: DomainOptions?) -> DomainOptions {
        restricted(allowed: other?.allowed ?? [], password: other?.password)
    }

    fileprivate func restricted(allowed: [String], password: String?) -> DomainOptions {
        let words = allowed.map { "allow=\($0)" } + (password.map { ["password=\($0)"] } ?? [])
        return (try? DomainOptions(words, among: Name.allCases))?.completed(by: self) ?? self
    }
}
