internal import Base
internal import UnitFiles

/// The value that one service has for a variable from outside its Compose file, or for a secret that `up` has stored.
struct SecretUse {
    let service: String
    /// Such as "variable 'PAYMENT_KEY'" or "secret 'db_password'".
    let title: String
    /// A hash of the title and the value.
    let digest: UInt64

    init(service: String, title: String, value: [UInt8]) {
        self.service = service
        self.title = title
        digest = SecretUse.digest(title, value)
    }

    static func digest(_ title: String, _ value: [UInt8]) -> UInt64 {
        Hash64.of(Array(title.utf8) + [0] + value)
    }

    /// A hash of the service and the title.
    var place: UInt64 { Hash64.of(Array("\(service) \(title)".utf8)) }

    static func title(ofVariable name: String) -> String { "variable '\(name)'" }
    static func title(ofSecret name: String) -> String { "secret '\(stem(of: name) ?? name)'" }

    /// "db_password" for "db_password.3"; nil for a name without a number.
    static func stem(of name: String) -> String? {
        guard let dot = name.lastIndex(of: "."), UInt32(name[dot...].dropFirst()) != nil else {
            return nil
        }
        return String(name[..<dot])
    }

    /// The variables whose values the Compose file has. `values` are the namespace's secrets.
    static func literals(of units: [ServiceUnit], _ values: [String: [UInt8]]) -> [SecretUse] {
        units.flatMap { unit in
            unit.literals(values).sorted { $0.key < $1.key }.map {
                SecretUse(service: unit.service, title: title(ofVariable: $0.key), value: $0.value)
            }
        }
    }

    /// `values` are the namespace's secrets.
    static func all(of units: [ServiceUnit], _ values: [String: [UInt8]]) -> [SecretUse] {
        units.flatMap { unit -> [SecretUse] in
            let variables = unit.variables(values).sorted { $0.key < $1.key }.map {
                SecretUse(service: unit.service, title: title(ofVariable: $0.key), value: $0.value)
            }
            let names = unit.file.neededSecrets(of: unit.name).filter {
                $0 != unit.spec.environmentSecret && stem(of: $0) != nil
            }
            return variables
                + names.compactMap { name in
                    values[name].map {
                        SecretUse(service: unit.service, title: title(ofSecret: name), value: $0)
                    }
                }
        }
    }
}

extension [SecretUse] {
    /// A phrase for each variable or secret among them.
    var returnPhrases: [String] {
        let services = Dictionary(grouping: self, by: \.title)
        return map(\.title).withoutRepeats.map { title in
            let names = (services[title] ?? []).map { "'\($0.service)'" }.withoutRepeats
            return "returns the \(title) of \(names.abridged) to an earlier value"
        }
    }
}

extension [String] {
    /// The first few, for a message.
    var abridged: String {
        prefix(8).joined(separator: ", ") + (count > 8 ? " and \(count - 8) more" : "")
    }
}

extension ServiceUnit {
    /// Its variables from outside the Compose file, as far as the namespace's `secrets` have them.
    func variables(_ secrets: [String: [UInt8]]) -> [String: [UInt8]] {
        concealed(secrets, areLiteral: false)
    }

    /// Its other variables.
    func literals(_ secrets: [String: [UInt8]]) -> [String: [UInt8]] {
        concealed(secrets, areLiteral: true).merging(PlainVariables(text).values) { own, _ in own }
    }

    private func concealed(_ secrets: [String: [UInt8]], areLiteral: Bool) -> [String: [UInt8]] {
        guard let bytes = spec.environmentSecret.flatMap({ secrets[$0] }) else { return [:] }
        let (secret, names) = (SecretValues(parsing: bytes), Set(file.secretVariables.map(\.name)))
        let literals = secret.literals
        return secret.values.filter {
            names.contains($0.key) && literals.contains($0.key) == areLiteral
        }
    }
}
