internal import Base
internal import EventLoop
internal import Join
internal import Takeover

extension Loop {
    /// The addresses of a name; none if the lookup fails.
    func resolve(_ name: String, then: @escaping ([String]) -> Void) {
        Lookup.start(on: self, name, port: 0) { outcome in
            let hosts = ((try? outcome.get()) ?? []).compactMap {
                Join.host(of: $0.with(port: 1).address.description)
            }
            then(hosts.compactMap(Join.unicastAddress).withoutRepeats)
        }
    }

    /// Begins something for each item, and waits for all of them.
    func gather<Item, Value>(_ items: [Item], _ begin: (Item, @escaping (Value) -> Void) -> Void)
        -> [Value]
    {
        var values = [Value?](repeating: nil, count: items.count)
        var open = items.count
        for (index, item) in items.enumerated() {
            begin(item) {
                values[index] = .some($0)
                open -= 1
            }
        }
        while !run(for: Limits.call, until: { open == 0 }) {}
        return values.map { $0! }
    }

    func pause(_ span: Instant.Span = Limits.poll) { _ = run(for: span) { false } }

    /// Whether this workstation can open a TCP connection to the join port there.
    func connects(to host: String, then: @escaping (Bool) -> Void) {
        _ = Connect.start(on: self, to: .host(host, port: Join.port), limit: Limits.connect) {
            let stream = try? $0.get()
            stream?.close()
            then(stream != nil)
        }
    }
}
