internal import Catalog
package import Client
package import Templates
internal import Wire

/// Watches the keys and services that a resource's template can read.
package final class TemplateDataSource {
    package private(set) var data = TemplateData()
    /// Why the data may be stale; nil while it is current.
    package private(set) var staleness: String? {
        didSet { if (staleness == nil) != (oldValue == nil) { onStale(staleness) } }
    }
    /// Sources that have not been loaded yet.
    private var pendingSources: Set<[UInt8]>
    private var trees: [TreeReplica] = []
    private var ranges: [Replica] = []
    private let prefix: [UInt8]
    private let onChange: () -> Void
    private let onStale: (String?) -> Void

    /// `onChange` is called on every change once all sources are loaded. `onStale` is called with a
    /// reason when the store becomes unavailable, and with nil when it is back.
    package init(
        _ client: Client, _ order: TemplateResource, services: Bool, onChange: @escaping () -> Void,
        onDoubt: @escaping (String?) -> Void = { _ in }
    ) {
        self.onChange = onChange
        self.onStale = onDoubt
        prefix = Array(order.prefix.utf8)
        pendingSources = Set((order.keys + order.storeKeys).map { Array($0.utf8) })
        if services { pendingSources.insert(SystemKeys.services) }
        for path in order.keys {
            let path = Array(path.utf8)
            trees.append(client.treeReplica(path) { [weak self] in self?.apply($0, path) })
        }
        for start in order.storeKeys {
            let start = Array(start.utf8)
            follow(client, start) { [weak self] pairs in
                guard let self else { return }
                data.remove(prefix: name(start))
                for pair in pairs { data[name(pair.key)] = pair.value }
            } change: { [weak self] key, value in
                guard let self else { return }
                data[name(key)] = value
            }
        }
        if services { followServices(client) }
    }

    package var isLoaded: Bool { pendingSources.isEmpty }

    package func cancel() {
        for tree in trees { tree.cancel() }
        for range in ranges { range.cancel() }
    }

    private func name(_ key: [UInt8]) -> [UInt8] {
        key.starts(with: prefix) ? Array(key.dropFirst(prefix.count)) : key
    }

    private func changed() {
        if isLoaded { onChange() }
    }

    // MARK: v2 keys

    private func apply(_ notice: TreeReplica.Notice, _ path: [UInt8]) {
        switch notice {
        case .whole(let nodes):
            staleness = nil
            remove(path)
            for node in nodes { data[name(node.key)] = node.value }
            markLoaded(of: path)
        case .changed(let event):
            guard let node = event.node else { return }
            if event.action == .delete || event.action == .expire
                || event.action == .compareAndDelete
            {
                remove(node.key)
            } else if node.hasValue {
                data[name(node.key)] = node.value
            }
            changed()
        case .stale(let why): staleness = why
        case .fresh: staleness = nil
        }
    }

    /// Removes a key, or a directory and its contents.
    private func remove(_ path: [UInt8]) {
        let slash = UInt8(ascii: "/")
        data[name(path)] = nil
        data.remove(prefix: name(path.last == slash ? path : path + [slash]))
    }

    private func markLoaded(of source: [UInt8]) {
        pendingSources.remove(source)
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
                    markLoaded(of: start)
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
            _ = self?.data.catalog.keep(
                only: Set(pairs.map(\.key)), under: SystemKeys.services)
            for pair in pairs { self?.data.catalog.note(pair.key, pair.value) }
        } change: { [weak self] key, value in
            self?.data.catalog.note(key, value)
        }
    }
}
