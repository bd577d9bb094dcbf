internal import Base
internal import CommandBase
internal import Secrets

/// The secrets of a data directory that was just created, and whether its member has their keys.
struct RestoredSecrets {
    private let file: SecretsKeyFile
    private let count: Int
    /// The key ID of each secret whose key is not in the file.
    private let missing: [UInt64]

    /// Adds `keys` to the default key file of the directory.
    init(
        _ keyIDs: [UInt64], in dataDirectory: String, adding keys: SecretsKeyring
    ) throws(CommandError) {
        file = SecretsKeyFile(dataDirectory: dataDirectory)
        count = keyIDs.count
        do throws(SecretsKeyFile.Failure) {
            if !keys.isEmpty { try file.add(keys) }
        } catch {
            throw .failed(
                "'\(dataDirectory)' is ready, but its secrets key was not installed: \(error). "
                    + "Start the cluster and run 'martlet secret load-key FILE'")
        }
        let present = (try? file.read()) ?? SecretsKeyring()
        missing = keyIDs.filter { present[$0] == nil }
    }

    var json: [(String, JSON)] {
        [
            ("secrets", .integer(Int64(count))),
            ("secrets_without_key", .integer(Int64(missing.count))),
        ]
    }

    func warnIfKeyIsMissing(_ session: CommandContext) {
        guard let id = missing.first else { return }
        session.note(
            "\(Formatting.count(missing.count, "secret")) cannot be read without the secrets key "
                + "\(Hex.id(id)), which is not in '\(file.path)'; all else is usable. Unless "
                + "another member has the key, start the cluster and run 'martlet secret load-key "
                + "FILE' with the file from 'martlet secret save-key' or an old member's key "
                + "file. If the key is lost, store the secrets again with 'martlet secret put'")
    }
}

extension SecretsKeyring {
    /// The keys in a file that the user named; none without a path.
    static func read(_ path: String?) throws(CommandError) -> SecretsKeyring {
        guard let path else { return SecretsKeyring() }
        let bytes = try Descriptor.readAll(path: path)
        let keys: SecretsKeyring
        do throws(SecretsKeyring.Fault) { keys = try SecretsKeyring(file: bytes) } catch {
            throw .failed(
                "cannot use '\(path)' as a secrets key: \(error). Use a file from 'martlet secret "
                    + "save-key'")
        }
        guard !keys.isEmpty else {
            throw .failed("cannot use '\(path)' as a secrets key: the file has no key")
        }
        return keys
    }
}
