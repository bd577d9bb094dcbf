package import Client
package import ClusterModel
internal import Wire

/// Reads some kinds of records once, all at the same time.
package struct ClusterReader {
    package struct Snapshot {
        package var view = ClusterView()
        /// The optional kinds that the client may not read.
        package var denied: [RecordKind] = []
    }

    private let required: [RecordKind]
    private let optional: [RecordKind]
    private let namespace: String?

    /// A nil `namespace` stands for all.
    package init(_ required: [RecordKind], optional: [RecordKind] = [], in namespace: String? = nil)
    {
        self.required = required
        self.optional = optional.filter { !required.contains($0) }
        self.namespace = namespace
    }

    package func read(
        with client: Client, _ policy: CallPolicy = .init(), then: @escaping Client.Then<Snapshot>
    ) {
        let ranges = (required + optional).flatMap { kind in
            kind.prefixes(of: namespace).map { (kind, $0) }
        }
        var view = ClusterView()
        var failures: [RecordKind: ClientFailure] = [:]
        var open = ranges.count
        for (kind, _) in ranges { view.removeAll(kind) }
        for (kind, prefix) in ranges {
            client.scan(
                RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix)), policy,
                onPart: { for pair in $0.kvs { view.apply(pair, pair.value) } },
                then: { outcome in
                    if case .failure(let failure) = outcome { failures[kind] = failure }
                    open -= 1
                    if open == 0 { then(result(view, failures)) }
                })
        }
    }

    private func result(
        _ view: ClusterView, _ failures: [RecordKind: ClientFailure]
    ) -> Result<Snapshot, ClientFailure> {
        let denied = optional.filter { failures[$0]?.code == .notPermitted }
        let others = (required + optional).filter { !denied.contains($0) }
        if let failure = others.compactMap({ failures[$0] }).first { return .failure(failure) }
        var snapshot = Snapshot(view: view, denied: denied)
        if denied.contains(.volumes) { snapshot.view.volumes = nil }
        return .success(snapshot)
    }
}
