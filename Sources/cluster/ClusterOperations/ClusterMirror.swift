package import Client
package import ClusterModel
internal import Wire

/// Keeps a `ClusterView` current, until it is closed.
package final class ClusterMirror {
    package var view = ClusterView()
    /// Called after each notice has been applied.
    package var onNotice: (Replica.Notice) -> Void = { _ in }
    /// The prefixes that have not been read yet.
    private var unread: Set<[UInt8]> = []
    /// The prefixes that cannot be followed at present, with the reason.
    private var interruptions: [[UInt8]: String] = [:]
    private var replicas: [Replica] = []
    private var probe: QuorumProbe?

    /// The view does not wait for `optional` kinds that cannot be read. A nil `namespace` stands
    /// for all. With `needsQuorum`, the view is also stale while the store cannot take a write.
    package init(
        _ client: Client, _ required: [RecordKind], optional: [RecordKind] = [],
        in namespace: String? = nil, needsQuorum: Bool = false
    ) {
        for kind in required + optional.filter({ !required.contains($0) }) {
            for prefix in kind.prefixes(of: namespace) {
                unread.insert(prefix)
                replicas.append(
                    client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in
                        self?.handle($0, kind, prefix, isRequired: required.contains(kind))
                    })
            }
        }
        if needsQuorum { probe = QuorumProbe(client, key: SystemKeys.machines) }
    }

    /// Whether every kind has been read once.
    package var isLoaded: Bool { unread.isEmpty }

    /// Why the view may be out of date; nil if it is current.
    package var staleness: String? {
        interruptions.values.min() ?? probe?.failure
            ?? (isLoaded ? nil : "the store has not been read yet")
    }

    private func handle(
        _ notice: Replica.Notice, _ kind: RecordKind, _ prefix: [UInt8], isRequired: Bool
    ) {
        if case .stale(let reason) = notice, isRequired {
            interruptions[prefix] = reason
        } else {
            interruptions[prefix] = nil
            unread.remove(prefix)
        }
        // Only the images have several prefixes.
        notice.replay(
            reset: {
                kind == .pushedImages
                    ? view.pushedImages.removeAll(under: prefix) : view.removeAll(kind)
            }, apply: { view.apply($0, $1) })
        onNotice(notice)
    }

    package func close() {
        for replica in replicas { replica.cancel() }
        probe?.close()
    }
}
