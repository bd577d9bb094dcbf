internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Passwords
package import Secrets
package import Wire

/// Performs the steps of a `RotationPlan`, which replaces the key of the secrets.
package struct SecretsKeyRun {
    package struct End {
        package let rotation: KeyRotation
        /// The members that still have the old key.
        package let absent: [String]
        package let status: SecretsKeysStatusResponse
        package let isResumed: Bool
    }

    private let session: CommandContext

    package init(_ session: CommandContext) { self.session = session }

    private static let timeout = Instant.Span.seconds(300)
    private static let pause = Instant.Span.milliseconds(300)
    private static let what = "rotate the secrets key"

    package func rotate() throws(CommandError) -> End {
        guard let key = SecretsKey.random() else {
            throw .failed("cannot \(Self.what): the system has no random numbers")
        }
        let deadline = Loop.clock + (session.globalOptions.timeout?.span ?? Self.timeout)
        var plan = RotationPlan(newKey: key.id)
        var (status, awaited) = (try readStatus(), "the members")
        while true {
            switch plan.next(status) {
            case .refuse(let reason): throw .failed("cannot \(Self.what): \(reason)")
            case .addKey: try add(key)
            case .activate(let rotation): try activate(rotation, status.rotationRevision)
            case .wait(let reason):
                if reason != awaited { session.note("waiting for \(reason)") }
                awaited = reason
            case .done(let rotation, let absent):
                return End(
                    rotation: rotation, absent: absent, status: status, isResumed: plan.isResumed)
            }
            guard Loop.clock < deadline else {
                throw .failed(
                    "the rotation is not finished: still waiting for \(awaited). All secrets stay "
                        + "usable; run the command again to continue")
            }
            _ = session.loop.run(for: Self.pause) { false }
            status = try readStatus()
        }
    }

    private func readStatus() throws(CommandError) -> SecretsKeysStatusResponse {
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

    private func add(_ key: SecretsKey) throws(CommandError) {
        let _: SecretsKeysResponse = try session.call("hand out the new secrets key") {
            $0.addSecretsKeys(SecretsKeysRequest(keys: [key.bytes]), session.retryPolicy, then: $1)
        }
    }

    /// The comparison makes the write safe to repeat, and the next status shows its result.
    private func activate(
        _ rotation: KeyRotation, _ revision: Int64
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
}
