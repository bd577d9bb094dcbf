internal import Base
internal import Containers

/// The content of the secret behind a unit's `SecretVariable`s, and how podman gets it.
///
/// podman has no flag for this. `--env` shows the value on a command line, `--env-file` takes no
/// line break, and `--env NAME` would put a variable such as LD_PRELOAD into podman's own environment.
/// So a module of containers.conf(5) defines a numbered variable for each `NAME=VALUE`, `--env-merge`
/// expands that to the assignment, and `--unsetenv` drops the numbered one. The result is part of
/// the container's configuration, which its health checks and `podman exec` use too.
package struct SecretValues: Equatable, Sendable {
    private var secret = KeyedSecret()

    private static let versionPrefix = ".version-"

    package init() {}

    package init(parsing bytes: [UInt8]) { secret = KeyedSecret(parsing: bytes) }

    package var bytes: [UInt8] { secret.bytes }

    package var variables: [SecretVariable] {
        secret.keys.compactMap { key in
            let digits = secret[SecretValues.versionPrefix + key] ?? Array("0".utf8)
            return SecretVariable(word: "\(key):\(String(decoding: digits, as: UTF8.self))")
        }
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
