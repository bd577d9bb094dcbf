internal import Base
internal import Client
internal import EventLoop
internal import Fleet
internal import Wire

extension CommandContext {
    /// Reads the state of units and machines. With `ofAll`, the default namespace is ignored.
    func clusterSnapshot(allNamespaces ofAll: Bool = false) throws(CommandError) -> SchedulerState {
        var book = SchedulerState()
        for prefix in SchedulerState.prefixes(of: ofAll ? nil : namespace) {
            let request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
            let _: RangeResponse = try call("read the units and machines") { client, then in
                client.scan(
                    request, retryPolicy,
                    onPart: { part in for pair in part.kvs { book.apply(pair.key, pair.value) } },
                    then: then)
            }
        }
        return book
    }

    /// Watches the units until `isOver` returns true or the time is up. Returns the last state, and
    /// whether the condition was met.
    func watchUnits(
        for span: Instant.Span, allNamespaces ofAll: Bool = false,
        until isOver: (SchedulerState) -> Bool
    ) throws(CommandError) -> (SchedulerState, Bool) {
        let client = try client()
        var book = SchedulerState()
        let sources = SchedulerState.prefixes(of: ofAll ? nil : namespace)
        var missing = sources.count
        let replicas = sources.map { prefix in
            client.replica(prefix, to: SystemKeys.end(of: prefix)) { notice in
                switch notice {
                case .whole(let pairs, _):
                    missing -= 1
                    for pair in pairs { book.apply(pair.key, pair.value) }
                case .changed(let events, _):
                    for event in events {
                        guard let pair = event.kv else { continue }
                        book.apply(pair.key, event.type == .put ? pair.value : nil)
                    }
                case .stale, .fresh: break
                }
            }
        }
        defer { for replica in replicas { replica.cancel() } }
        let held = loop.run(for: span) { missing <= 0 && isOver(book) }
        return (book, held)
    }
}
