package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import Secrets
internal import Wire

package struct SecretSaveKeyVerb: Verb {
    package static let examples = [
        Example("Save the key for a later restore", "martlet secret save-key secrets.key")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "save-key", "Save the key that secrets are encrypted with to a file.",
            more: """
                Backups contain secrets only in encrypted form, and this key only sealed for the \
                CA. Without a CA, save it after each rotation, and keep it apart from the backups. \
                Pass it to 'martlet store restore' with --secrets-key, or to 'martlet secret \
                load-key'. Needs the role 'root'.
                """)
    }
    @Argument(help: "The file to create, with mode 0600.") package var file: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: SecretsKeysResponse = try session.call("get the secrets key") {
            $0.secretsKeys(session.retryPolicy, then: $1)
        }
        guard let keys = try? SecretsKeyring(rawKeys: answer.keys), !keys.isEmpty else {
            throw .failed("cannot get the secrets key: the member's response has no valid key")
        }
        try Descriptor.writeNew(file, keys.file, mode: 0o600)
        session.print(keys.json(file), or: "saved \(keys.summary) to '\(file)'")
    }
}

package struct SecretLoadKeyVerb: Verb {
    package static let examples = [
        Example("Make restored secrets readable", "martlet secret load-key secrets.key")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "load-key", "Give a saved secrets key to the members.",
            more: """
                Use this after a restore without --secrets-key. The contacted member adds the key \
                to its key file and passes it to the others; no key is removed. A key that \
                'martlet secret rotate-key' has replaced is kept only if a secret needs it. Needs \
                the role 'root'.
                """)
    }
    @Argument(help: "A file from 'martlet secret save-key', or a member's key file.")
    package var file: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let keys = try SecretsKeyring.read(file)
        let _: SecretsKeysResponse = try session.call("load the secrets key") {
            $0.addSecretsKeys(SecretsKeysRequest(keys: keys.rawKeys), session.retryPolicy, then: $1)
        }
        session.print(keys.json(file), or: "loaded \(keys.summary) from '\(file)'")
    }
}

extension SecretsKeyring {
    fileprivate var summary: String {
        "the secrets \(ids.count == 1 ? "key" : "keys") "
            + ids.map { Hex.id($0) }.joined(separator: ", ")
    }

    fileprivate func json(_ file: String) -> JSON {
        Rendering.object([
            ("file", .string(file)), ("keys", .array(ids.map { .string(Hex.id($0)) })),
        ])
    }
}
