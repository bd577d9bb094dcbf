package import Wire

/// Calls for the keys that the members encrypt secrets with.
extension Client {
    @discardableResult
    package func secretsKeys(
        _ policy: CallPolicy = .init(), then: @escaping Then<SecretsKeysResponse>
    ) -> RetriedCall {
        read(.secretsKeysGet, SecretsKeysRequest(), policy, then)
    }

    /// Adding a key twice changes nothing, so the call is retried like a read.
    @discardableResult
    package func addSecretsKeys(
        _ request: SecretsKeysRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<SecretsKeysResponse>
    ) -> RetriedCall {
        read(.secretsKeysAdd, request, policy, then)
    }
}

extension SecretsKeysStatusRequest {
    @discardableResult
    package func send(
        with client: Client, _ policy: CallPolicy = .init(),
        then: @escaping Client.Then<SecretsKeysStatusResponse>
    ) -> RetriedCall {
        client.read(.secretsKeysStatus, self, policy, then)
    }
}
