package import Base
internal import Client
package import ClusterModel
package import ClusterOperations
package import CommandBase
internal import EventLoop
package import UnitFiles
package import Wire

extension CommandContext {
    package func read(
        _ reader: ClusterReader, _ what: String = "read the units and machines"
    ) throws(CommandError) -> ClusterReader.Snapshot {
        try call(what) { reader.read(with: $0, retryPolicy, then: $1) }
    }

    /// Reads the units of the default namespace and the machines, and those of the other kinds that
    /// the user may read.
    package func clusterSnapshot(with others: [RecordKind] = []) throws(CommandError) -> ClusterView
    {
        try clusterSnapshot(of: namespace, with: others)
    }

    /// The same for one namespace, or for all if it is nil.
    package func clusterSnapshot(
        of namespace: String?, with others: [RecordKind] = []
    ) throws(CommandError) -> ClusterView {
        try read(ClusterReader(RecordKind.scheduling, optional: others, in: namespace)).view
    }

    /// The namespace to read in order to see these units; nil for all. A name can have another
    /// namespace than the default one, and the user's role may be limited to it.
    package func scope(of names: [UnitName]) throws(CommandError) -> String? {
        let owners = Set(names.map { $0.namespace.map(String.init) })
        guard owners.count == 1, case let owner?? = owners.first else { return nil }
        if owner == namespace { return owner }
        return try mayRead(SystemKeys.assignments, "read the units and machines") ? nil : owner
    }

    /// False if the store denies access to the key.
    package func mayRead(_ key: [UInt8], _ what: String) throws(CommandError) -> Bool {
        let client = try client()
        let outcome: Result<RangeResponse, ClientFailure> = client.wait {
            client.range(RangeRequest(key: key, countOnly: true), retryPolicy, then: $0)
        }
        guard case .failure(let failure) = outcome else { return true }
        guard failure.code == .notPermitted else { throw commandError(what, failure) }
        return false
    }

    package func scan(
        _ prefix: [UInt8], _ what: String, each: @escaping (KeyValue) -> Void
    ) throws(CommandError) {
        let _: RangeResponse = try call(what) { client, then in
            client.scan(
                RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix)), retryPolicy,
                onPart: { $0.kvs.forEach(each) }, then: then)
        }
    }

    /// Watches the units until `isOver` returns true or the time is up. Returns the last state, and
    /// whether the condition was met. `withProgress` adds jobs and rolling updates, if the user may
    /// read them. A nil `namespace` stands for all.
    package func watchUnits(
        for span: Instant.Span, in namespace: String?, withProgress: Bool = false,
        remind: () -> Void = {}, until isOver: (ClusterView) -> Bool
    ) throws(CommandError) -> (ClusterView, Bool) {
        let mirror = ClusterMirror(
            try client(), RecordKind.scheduling, optional: withProgress ? RecordKind.progress : [],
            in: namespace, needsQuorum: true)
        defer { mirror.close() }
        let held = mirror.follow("the units", in: self, for: span, remind: remind) {
            mirror.isLoaded && isOver(mirror.view)
        }
        return (mirror.view, held)
    }
}
