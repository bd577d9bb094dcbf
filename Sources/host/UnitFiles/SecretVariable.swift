internal import Base
internal import Containers

/// One `SecretEnvironment=NAME[:VERSION]` of `[Container]`: a variable whose value is in a secret.
///
/// The unit provides that secret with `Secret=SECRET:martlet-environment`, so it is of the unit's own
/// namespace, and every release knows who needs it. The podman of an earlier release refuses the key,
/// so the container never starts without its variables.
package struct SecretVariable: Equatable, Sendable {
    package static let setting = "SecretEnvironment"
    /// The target of the secret that has the values.
    package static let credential = "martlet-environment"

    package let name: String
    /// It changes with the value, and says nothing about it. Only plans read it.
    package let version: UInt32

    /// A name with other characters is written as this and its bytes in hex.
    private static let encoded = ".hex-"

    package init(_ name: String, version: UInt32 = 0) {
        (self.name, self.version) = (name, version)
    }

    package init?(word: String) {
        let parts = word.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, let version = parts.count == 1 ? 0 : UInt32(parts[1]) else {
            return nil
        }
        let digits = parts[0].utf8.dropFirst(SecretVariable.encoded.count).compactMap(Hex.value)
        let bytes = stride(from: 1, to: digits.count, by: 2).map {
            digits[$0 - 1] << 4 | digits[$0]
        }
        let isEncoded = parts[0].hasPrefix(SecretVariable.encoded)
        self.init(
            isEncoded ? String(decoding: bytes, as: UTF8.self) : String(parts[0]), version: version)
        guard key == parts[0], !name.isEmpty, name.utf8.allSatisfy({ $0 != 0 && $0 != 0x3D }) else {
            return nil
        }
    }

    /// The name as the unit and the secret have it. It needs no quotes anywhere.
    package var key: String {
        KeyedSecret.isKey(name) && !name.hasPrefix(".")
            ? name : SecretVariable.encoded + Hex.text(name.utf8)
    }

    package var line: String { "\(SecretVariable.setting)=\(key):\(version)" }

    /// Whether the name of a setting or variable says that its value is secret.
    package static func isSecret(name: some StringProtocol) -> Bool {
        let lower = name.lowercased()
        return !lower.hasSuffix("file") && secretNames.contains { lower.contains($0) }
    }

    private static let secretNames = [
        "password", "passwd", "passphrase", "secret", "token", "credential", "apikey", "api_key",
        "api-key", "access_key", "access-key", "private_key", "private-key", "authorization",
    ]
}

extension UnitFile.Setting {
    package var isSecretVariable: Bool { section == "Container" && key == SecretVariable.setting }

    /// Whether it names the secret that has the unit's variables and files.
    package var isValuesSecret: Bool {
        key == "Secret" && value.hasSuffix(":" + SecretVariable.credential)
    }
}

extension UnitFile {
    /// Those that are valid.
    package var secretVariables: [SecretVariable] {
        settings.filter(\.isSecretVariable).compactMap { SecretVariable(word: $0.value) }
    }

    func secretVariableFault(_ spec: UnitSpec) -> UnitFault? {
        let own = settings.filter(\.isSecretVariable)
        if let invalid = own.first(where: { SecretVariable(word: $0.value) == nil }) {
            return UnitFault(
                "invalid \(invalid.key)=: expected the name of one variable, without its value",
                line: invalid.line)
        }
        guard let first = own.first ?? settings.first(where: \.isSecretFile),
            spec.environmentSecret == nil
        else { return nil }
        return UnitFault(
            "\(first.key)= needs Secret=NAME:\(SecretVariable.credential) in [X-Martlet]",
            line: first.line)
    }
}

extension UnitSpec {
    /// The secret that has the values of `SecretEnvironment=`, and the contents of attached files.
    package var environmentSecret: String? {
        secretMounts.first { $0.target == SecretVariable.credential }?.name
    }

    /// What it needs of its machine's release.
    package var releaseRequirements: [Requirement] {
        (environmentSecret == nil ? [] : [.secretVariables])
            + (hasSecretFiles ? [.secretFiles] : [])
    }
}

extension UnitName {
    /// What `martlet run` calls the unit in the names of its secrets, which are short.
    package var runSecretOwner: String {
        let own = prefix.split(separator: ":").last ?? ""
        let fits = own.count <= 32 && own.first.map { $0.isLetter || $0.isNumber } == true
        return (fits ? String(own) : Hex.id(Hash64.of(Array(own.utf8)))) + ".run"
    }

    /// With the namespace.
    package var runSecretPrefix: String {
        (namespace.map { "\($0):" } ?? "") + runSecretOwner + ".env."
    }
}
