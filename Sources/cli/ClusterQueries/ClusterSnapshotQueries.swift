package import Base
internal import Client
package import CommandBase
internal import EventLoop
package import Fleet
package import UnitFiles
package import Wire

extension CommandContext {
    /// Reads the state of units and machines. With `ofAll`, the default namespace is ignored.
    package func clusterSnapshot(allNamespaces ofAll: Bool = false) throws(CommandError)
        -> SchedulerState
    {
        try clusterSnapshot(of: ofAll ? nil : namespace)
    }

    /// The same for one namespace, or for all if it is nil.
    package func clusterSnapshot(of namespace: String?) throws(CommandError) -> SchedulerState {
        var book = SchedulerState()
        for prefix in SchedulerState.prefixes(of: namespace) {
            try scan(prefix, "read the units and machines") { book.apply($0.key, $0.value) }
        }
        return book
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

    /// Like `clusterSnapshot`, with the results of jobs, and optionally the state of rolling
    /// updates, if the user may read them.
    package func snapshotWithJobs(andRollouts: Bool = false) throws(CommandError) -> SchedulerState
    {
        var book = try clusterSnapshot()
        for prefix in SchedulerState.progressPrefixes(of: namespace).prefix(andRollouts ? 2 : 1) {
            book = try addingProgress(prefix, to: book)
        }
        return book
    }

    private func addingProgress(
        _ prefix: [UInt8], to book: SchedulerState
    ) throws(CommandError) -> SchedulerState {
        var book = book
        let client = try client()
        let outcome: Result<RangeResponse, ClientFailure> = client.wait { then in
            scan(client, prefix, each: { book.applyProgress($0.key, $0.value) }, then: then)
        }
        if case .failure(let failure) = outcome, failure.code != .notPermitted {
            throw commandError("read the state of jobs and updates", failure)
        }
        return book
    }

    package func scan(
        _ prefix: [UInt8], _ what: String, each: @escaping (KeyValue) -> Void
    ) throws(CommandError) {
        let _: RangeResponse = try call(what) { scan($0, prefix, each: each, then: $1) }
    }

    private func scan(
        _ client: Client, _ prefix: [UInt8], each: @escaping (KeyValue) -> Void,
        then: @escaping Client.Then<RangeResponse>
    ) {
        client.scan(
            RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix)), retryPolicy,
            onPart: { $0.kvs.forEach(each) }, then: then)
    }

    /// Watches the units until `isOver` returns true or the time is up. Returns the last state, and
    /// whether the condition was met. `withProgress` adds jobs and rolling updates, if the user may
    /// read them. A nil `namespace` stands for all.
    package func watchUnits(
        for span: Instant.Span, in namespace: String?, withProgress: Bool = false,
        until isOver: (SchedulerState) -> Bool
    ) throws(CommandError) -> (SchedulerState, Bool) {
        let client = try client()
        var book = SchedulerState()
        let required = SchedulerState.prefixes(of: namespace)
        let optional = withProgress ? SchedulerState.progressPrefixes(of: namespace) : []
        var missing = Set(required + optional)
        let replicas = (required + optional).map { prefix in
            let isOptional = optional.contains(prefix)
            let apply = { (key: [UInt8], value: [UInt8]?) in
                isOptional ? book.applyProgress(key, value) : book.apply(key, value)
            }
            return client.replica(prefix, to: SystemKeys.end(of: prefix)) { notice in
                switch notice {
                case .whole(let pairs, _):
                    missing.remove(prefix)
                    book.removeAll(prefix)
                    for pair in pairs { apply(pair.key, pair.value) }
                case .changed(let events, _):
                    for event in events {
                        guard let pair = event.kv else { continue }
                        apply(pair.key, event.type == .put ? pair.value : nil)
                    }
                case .stale: if isOptional { missing.remove(prefix) }
                case .fresh: break
                }
            }
        }
        defer { for replica in replicas { replica.cancel() } }
        let held = loop.run(for: span) { missing.isEmpty && isOver(book) }
        return (book, held)
    }
}
