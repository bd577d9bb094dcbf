import Compat
import Containers
import Daemon
import UnitFiles

/// Turns the ConfigMaps and Secrets among a unit's credentials into variables and volumes.
enum SecretFiles {
    private static func credential(_ name: String) throws(Failure) -> [UInt8] {
        let path = "\(ThisProcess.variable("CREDENTIALS_DIRECTORY") ?? "")/\(name)"
        return try ThisProcess.files("read the secret '\(name)'") {
            try SmallFile.read(path, limit: 1 << 20)
        }
    }

    private static func secret(_ name: String) throws(Failure) -> KeyedSecret {
        KeyedSecret(parsing: try credential(name))
    }

    static func values() throws(Failure) -> SecretValues {
        SecretValues(parsing: try credential(SecretVariable.credential))
    }

    /// Writes the values of `SecretEnvironment=` for podman.
    static func writeModule(_ path: String, _ words: [String]) throws(Failure) {
        let values = try values()
        let text: String
        do throws(UnitFault) {
            text = try values.module(for: words.compactMap(SecretVariable.init(word:)))
        } catch {
            throw Failure("cannot set the container's variables: \(error.message)")
        }
        try ThisProcess.files("write '\(path)'") {
            try SmallFile.replace(path, Array(text.utf8), mode: 0o600)
        }
    }

    private static func value(_ key: String, in secret: KeyedSecret, _ name: String) throws(Failure)
        -> [UInt8]
    {
        guard let value = secret[key] else {
            throw Failure(
                "the secret '\(name)' has no key '\(key)'; it needs a line '\(key)=VALUE'")
        }
        return value
    }

    /// Writes an `EnvironmentFile=`.
    static func writeEnvironment(_ path: String, _ assignments: [String]) throws(Failure) {
        var text: [UInt8] = []
        for assignment in assignments {
            let (variable, source) = assignment.halves(at: "=")
            let (name, key) = (source ?? "").halves(at: "/")
            let quoted = try value(key ?? "", in: secret(name), name).flatMap { byte -> [UInt8] in
                "\"\\$`".utf8.contains(byte) ? [0x5C, byte] : [byte]
            }
            text += Array("\(variable)=\"".utf8) + quoted + Array("\"\n".utf8)
        }
        try ThisProcess.files("write '\(path)'") { try SmallFile.replace(path, text, mode: 0o600) }
    }

    /// An item is `KEY=PATH`, `KEY=PATH:MODE`, or `:MODE` for all that follow. Without a key, every key
    /// becomes a file.
    static func writeVolume(_ folder: String, _ name: String, _ items: [String]) throws(Failure) {
        let secret = try secret(name)
        var usual: UInt32 = 0o644
        let hasKeys = items.contains { !$0.hasPrefix(":") }
        try ThisProcess.files("create '\(folder)'") { try SmallFile.makeFolder(folder) }
        for item in items + (hasKeys ? [] : secret.keys.map { "\($0)=\($0)" }) {
            let (assignment, digits) = item.halves(at: ":")
            let mode = digits.flatMap { UInt32($0, radix: 8) } ?? usual
            let (key, relative) = assignment.halves(at: "=")
            guard let relative else {
                usual = mode
                continue
            }
            let (path, bytes) = ("\(folder)/\(relative)", try value(key, in: secret, name))
            try ThisProcess.files("write '\(path)'") {
                try SmallFile.makeFolder(String(path[..<path.lastIndex(of: "/")!]))
                try SmallFile.replace(path, bytes, mode: mode & 0o777)
            }
        }
    }
}
