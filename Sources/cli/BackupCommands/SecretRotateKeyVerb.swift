package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import Secrets
internal import Wire

package struct SecretRotateKeyVerb: Verb {
    package static let examples = [
        Example("Replace the key that secrets are encrypted with", "martlet secret rotate-key")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rotate-key", "Encrypt all secrets with a new key, and drop the old one.",
            more: """
                The secrets keep their values, and no unit restarts. The new key is used once a \
                majority of the members has saved it. A member that is down drops the old key when \
                it returns. Earlier revisions of secrets can no longer be read, and earlier backups \
                need the key of their time.

                The command waits for 5 minutes, or --timeout, and says for what. If it is \
                interrupted, run it again: it continues an unfinished rotation. Needs the role 'root'.
                """)
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let end = try SecretsKeyRun(session).rotate()
        report(end.rotation, end.absent, end.status, isResumed: end.isResumed, session)
    }

    private func report(
        _ rotation: KeyRotation, _ absent: [String], _ status: SecretsKeysStatusResponse,
        isResumed: Bool, _ session: CommandContext
    ) {
        let count = Int(status.secrets - status.unreadable)
        let json = Rendering.object([
            ("key", .string(Hex.id(rotation.active))), ("resumed", .bool(isResumed)),
            ("secrets", .integer(Int64(count))),
            ("secrets_without_key", .integer(Int64(status.unreadable))),
            ("absent_members", .array(absent.map { .string($0) })),
            ("revision", .integer(status.revision)),
        ])
        session.print(
            json,
            or: "\(isResumed ? "finished an earlier rotation" : "rotated the secrets key"): "
                + "\(Formatting.count(count, "secret")) encrypted with the key "
                + Hex.id(rotation.active))
        for member in absent {
            session.note("'\(member)' is unreachable, and drops the old key when it returns")
        }
        if status.unreadable > 0 {
            session.note(
                "no member has the key of \(Formatting.count(Int(status.unreadable), "secret")); "
                    + "add it with 'martlet secret load-key FILE', and rotate again")
        }
        session.note(
            "a saved key file is now out of date: run 'martlet secret save-key FILE'. The old key "
                + "still opens the secrets' history in new backups until it is compacted; if the "
                + "key has leaked, run 'martlet store compact \(status.revision)'")
    }
}
