internal import ClusterModel
internal import Wire

extension WebhookKind {
    /// Nil unless the last request to its URL has failed.
    func finding(in view: ClusterView) -> Finding? {
        guard let status = view.webhookStatuses[self], !status.failure.isEmpty else { return nil }
        let problem = Problem(
            rawValue, .webhookFailing, .warning, .init(.cluster, rawValue),
            "cannot be notified: \(status.failure)", run: command("show"))
        return Finding(problem, since: status.since)
    }
}
