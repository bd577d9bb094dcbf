internal import Catalog
package import Client
package import Templates
internal import Wire

/// Watches the keys and services that a resource's template can read.
package final class Gathering {
    package private(set) var facts = Facts()
    /// Why the data may be stale; nil while it is current.
    package private(set) var staleness: String? {
        didSet { if (staleness == nil) != (oldValue == nil) { onDoubt(staleness) } }
    }
    /// Sources that have not been loaded yet.
    private var unheard: Set<[UInt8]>
    private var trees: [TreeReplica] = []
    private var ranges: [Replica] = []
    private let prefix: [UInt8]
    private let onChange: () -> Void
    private let onDoubt: (String?) -> Void

    /// `onChange` is called on every change once all sources are loaded. `onStale` is called with a
    /// reason when the store becomes unavailable, and with nil when it is back.
    package init(
        _ client: Client, _ order: Order, services: Bool, onChange: @escaping () -> Void,
        onDoubt: @escaping (String?) -> Void = { _ in }
    ) {
        self.onChange = onChange
        self.onDoubt = onDoubt
        prefix = Array(order.prefix.utf8)
        unheard = Set((order.keys + order.storeKeys).map { Array($0.utf8) })
        if services { unheard.insert(SystemKeys.services) }
        for path in order.keys {
            let path = Array(path.utf8)
            trees.append(client.treeReplica(path) { [weak self] in self?.heard($0, path) })
        }
        for start in order.storeKeys {
            let start = Array(start.utf8)
            follow(client, start) { [weak self] pairs in
                guard let self else { return }
                facts.remove(prefix: name(start))
                for pair in pairs { facts[name(pair.key)] = pair.value }
            } change: { [weak self] key, value in
                guard let self else { return }
                facts[name(key)] = value
            }
        }
        if services { followServices(client) }
    }

    package var isWhole: Bool { unheard.isEmpty }

    package func cancel() {
        for tree in trees { tree.cancel() }
        for range in ranges { range.cancel() }
    }

    private func name(_ key: [UInt8]) -> [UInt8] {
        key.starts(with: prefix) ? Array(key.dropFirst(prefix.count)) : key
    }

    private func changed() {
        if isWhole { onChange() }
    }

    // MARK: v2 keys

    private func heard(_ notice: TreeReplica.Notice, _ path: [UInt8]) {
        switch notice {
        case .whole(let nodes):
            staleness = nil
            forget(path)
            for node in nodes { facts[name(node.key)] = node.value }
            heardAll(of: path)
        case .changed(let event):
            guard let node = event.node else { return }
            if event.action == .delete || event.action == .expire
                || event.action == .compareAndDelete
            {
                forget(node.key)
            } else if node.hasValue {
                facts[name(node.key)] = node.value
            }
            changed()
        case .stale(let why): staleness = why
        case .fresh: staleness = nil
        }
    }

    /// Removes a key, or a directory and its contents.
    private func forget(_ path: [UInt8]) {
        let slash = UInt8(ascii: "/")
        facts[name(path)] = nil
        facts.remove(prefix: name(path.last == slash ? path : path + [slash]))
    }

    private func heardAll(of source: [UInt8]) {
        unheard.remove(source)
        changed()
    }

    // MARK: v3 keys and services

    private func follow(
        _ client: Client, _ start: [UInt8], whole: @escaping ([KeyValue]) -> Void,
        change: @escaping ([UInt8], [UInt8]?) -> Void
    ) {
        ranges.append(
            client.replica(start, to: SystemKeys.end(of: start)) { [weak self] notice in
                guard let self else { return }
                switch notice {
                case .whole(let pairs, _):
                    staleness = nil
                    whole(pairs)
                    heardAll(of: start)
                case .changed(let events, _):
                    for pair in events {
                        guard let kv = pair.kv else { continue }
                        change(kv.key, pair.type == .put ? kv.value : nil)
                    }
                    changed()
                case .stale(let why): staleness = why
                case .fresh: staleness = nil
                }
            })
    }

    private func followServices(_ client: Client) {
        follow(client, SystemKeys.services) { [weak self] pairs in
            _ = self?.facts.catalog.keep(
                only: Set(pairs.map(\.key)), under: SystemKeys.services)
            for pair in pairs { self?.facts.catalog.note(pair.key, pair.value) }
        } change: { [weak self] key, value in
            self?.facts.catalog.note(key, value)
        }
    }
}
