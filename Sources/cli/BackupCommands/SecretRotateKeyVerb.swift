package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Passwords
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

    private static let timeout = Instant.Span.seconds(300)
    private static let pause = Instant.Span.milliseconds(300)
    private static let what = "rotate the secrets key"

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let key = SecretsKey.random() else {
            throw .failed("cannot \(Self.what): the system has no random numbers")
        }
        let deadline = Loop.clock + (globalOptions.timeout?.span ?? Self.timeout)
        var plan = RotationPlan(newKey: key.id)
        var (status, awaited) = (try readStatus(session), "the members")
        while true {
            switch plan.next(status) {
            case .refuse(let reason): throw .failed("cannot \(Self.what): \(reason)")
            case .addKey: try add(key, session)
            case .activate(let rotation): try activate(rotation, status.rotationRevision, session)
            case .wait(let reason):
                if reason != awaited { session.note("waiting for \(reason)") }
                awaited = reason
            case .done(let rotation, let absent):
                return report(rotation, absent, status, isResumed: plan.isResumed, session)
            }
            guard Loop.clock < deadline else {
                throw .failed(
                    "the rotation is not finished: still waiting for \(awaited). All secrets stay "
                        + "usable; run the command again to continue")
            }
            _ = session.loop.run(for: Self.pause) { false }
            status = try readStatus(session)
        }
    }

    private func readStatus(
        _ session: CommandContext
    ) throws(CommandError) -> SecretsKeysStatusResponse {
        let client = try session.client()
        let outcome: Result<SecretsKeysStatusResponse, ClientFailure> = client.wait {
            SecretsKeysStatusRequest().send(with: client, session.retryPolicy, then: $0)
        }
        switch outcome {
        case .success(let status): return status
        case .failure(let failure) where failure.code == .unknownMethod:
            throw .failed(
                "cannot \(Self.what): a member's release would keep the old key; upgrade all "
                    + "members first")
        case .failure(let failure): throw session.commandError(Self.what, failure)
        }
    }

    private func add(_ key: SecretsKey, _ session: CommandContext) throws(CommandError) {
        let _: SecretsKeysResponse = try session.call("hand out the new secrets key") {
            $0.addSecretsKeys(SecretsKeysRequest(keys: [key.bytes]), session.retryPolicy, then: $1)
        }
    }

    /// The comparison makes the write safe to repeat, and the next status shows its result.
    private func activate(
        _ rotation: KeyRotation, _ revision: Int64, _ session: CommandContext
    ) throws(CommandError) {
        let put = PutRequest(key: SystemKeys.keyRotation, value: rotation.encoded)
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: put.key, number: revision)],
            success: [Operation(operation: .put(put))])
        var policy = session.retryPolicy
        policy.mayRepeat = true
        let _: TxnResponse = try session.call("activate the new secrets key") {
            $0.transact(request, policy, then: $1)
        }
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
