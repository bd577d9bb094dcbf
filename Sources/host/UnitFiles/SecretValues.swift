internal import Base
internal import Containers

/// The content of the secret behind a unit's `SecretVariable`s and attached files, and how podman gets
/// the variables.
///
/// podman has no flag for this. `--env` shows the value on a command line, `--env-file` takes no
/// line break, and `--env NAME` would put a variable such as LD_PRELOAD into podman's own environment.
/// So a module of containers.conf(5) defines a numbered variable for each `NAME=VALUE`, `--env-merge`
/// expands that to the assignment, and `--unsetenv` drops the numbered one. The result is part of
/// the container's configuration, which its health checks and `podman exec` use too.
package struct SecretValues: Equatable, Sendable {
    private var secret = KeyedSecret()

    // No variable has a key that begins like these.
    private static let (versionPrefix, filePrefix, literalsKey) = (
        ".version-", ".file-", ".literals"
    )

    package init() {}

    package init(parsing bytes: [UInt8]) { secret = KeyedSecret(parsing: bytes) }

    package var bytes: [UInt8] { secret.bytes }

    package var variables: [SecretVariable] {
        secret.keys.compactMap { SecretVariable(word: "\($0):\(version(of: $0))") }
    }

    private func version(of key: String) -> UInt32 {
        UInt32(String(decoding: secret[SecretValues.versionPrefix + key] ?? [], as: UTF8.self)) ?? 0
    }

    /// The variables whose values the Compose file itself has. They belong to its version, as its
    /// other settings do.
    package var literals: Set<String> {
        get {
            let keys = (secret[SecretValues.literalsKey] ?? []).split(separator: 0x20)
            return Set(
                keys.compactMap { SecretVariable(word: String(decoding: $0, as: UTF8.self))?.name })
        }
        set {
            let keys = newValue.map { SecretVariable($0).key }.sorted()
            guard !keys.isEmpty else { return }
            secret.set(SecretValues.literalsKey, Array(keys.joined(separator: " ").utf8))
        }
    }

    /// The `FileMount.packed` of the mount with this target.
    package func files(at target: String) -> (version: UInt32, packed: [UInt8])? {
        let key = SecretValues.filePrefix + FileMount.copyName(of: target)
        return secret[key].map { (version(of: key), $0) }
    }

    package var fileCount: Int { secret.keys.count { $0.hasPrefix(SecretValues.filePrefix) } }

    /// The content of each file of all mounts.
    package var fileContents: [[UInt8]] {
        secret.keys.filter { $0.hasPrefix(SecretValues.filePrefix) }.flatMap {
            FileMount.unpack(secret[$0] ?? []) ?? []
        }
    }

    package mutating func setFiles(_ packed: [UInt8], at target: String, version: UInt32) {
        let key = SecretValues.filePrefix + FileMount.copyName(of: target)
        secret.set(key, packed)
        secret.set(SecretValues.versionPrefix + key, Array("\(version)".utf8))
    }

    /// By name.
    package var values: [String: [UInt8]] {
        variables.reduce(into: [:]) { $0[$1.name] = secret[$1.key] }
    }

    package mutating func set(_ variable: SecretVariable, _ value: [UInt8]) {
        secret.set(variable.key, value)
        secret.set(SecretValues.versionPrefix + variable.key, Array("\(variable.version)".utf8))
    }

    private static func carrier(_ index: Int) -> String { "MARTLET_SECRET_VARIABLE_\(index)" }

    /// podman's arguments for the variable at this position, in the syntax of a unit file.
    static func arguments(at index: Int) -> String {
        "--env-merge=$${\(carrier(index))} --unsetenv=\(carrier(index))"
    }

    /// The module for these variables. podman runs as root, so no text may end its TOML string.
    package func module(for wanted: [SecretVariable]) throws(UnitFault) -> String {
        var text = "[containers]\nenv = [\n"
        for (index, variable) in wanted.enumerated() {
            guard let bytes = secret[variable.key] else {
                throw UnitFault("the secret has no line '\(variable.key)=VALUE'")
            }
            guard !bytes.contains(0), let value = String(validating: bytes, as: UTF8.self) else {
                throw UnitFault("the value of '\(variable.key)' has a NUL byte, or is not UTF-8")
            }
            let escaped = "\(variable.name)=\(value)".unicodeScalars.map { scalar in
                (" "..."~").contains(scalar) && scalar != "\"" && scalar != "\\"
                    ? String(scalar) : "\\U" + Hex.id(UInt64(scalar.value)).suffix(8)
            }
            text += "\"\(SecretValues.carrier(index))=\(escaped.joined())\",\n"
        }
        return text + "{append = true}]\n"
    }
}
