import Base
import Catalog
import Client
import Wire

/// Keeps the catalog as the store has it, and tells who asked to know of every change.
///
/// While the store is away the catalog stays as it was last: names and routes go on.
final class CatalogFeed {
    private(set) var catalog = Catalog()
    /// Why what is known may be old; nil while it is fresh.
    private(set) var staleness: String? = "the store has not been reached yet"
    private var replicas: [Replica] = []
    private var listeners: [(String) -> Void] = []
    private var nodeListeners: [() -> Void] = []
    /// What this machine offers is known here first. So the store's records of it are not believed: they
    /// go to whoever keeps them, with nil for one that is gone.
    private let machine: String
    var onOwnRecord: ((_ id: String, Instance?) -> Void)?
    /// Who bears this machine's name, whenever that may have changed; nil for nobody.
    var onOwnNodeRecord: ((KeyValue?) -> Void)?
    /// All records of this machine were told of.
    var onWhole: (() -> Void)?

    init(_ client: Client, machine: String) {
        self.machine = machine
        for prefix in [SystemKeys.services, SystemKeys.nodes] {
            replicas.append(
                client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] notice in
                    self?.heard(notice, of: prefix)
                })
        }
    }

    /// `body` gets the name of every service whose instances have changed.
    func onChange(_ body: @escaping (String) -> Void) { listeners.append(body) }

    /// `body` is called when machines came, went or changed.
    func onNodes(_ body: @escaping () -> Void) { nodeListeners.append(body) }

    /// Instances that are known from elsewhere than the store's records; see `Catalog.set`.
    func set(_ id: String, of service: String, _ instance: Instance?) {
        if catalog.set(id, of: service, instance, isFromStore: false) { tell([service]) }
    }

    func instance(_ id: String) -> Instance? {
        catalog[String(id.prefix { $0 != "/" })].named.first { $0.id == id }?.instance
    }

    private func heard(_ notice: Replica.Notice, of prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, _):
            staleness = nil
            let keys = Set(pairs.map(\.key))
            var changed = catalog.keep(only: keys, under: prefix)
            for pair in pairs { changed += note(pair.key, pair.value).map { [$0] } ?? [] }
            tell(changed)
            if prefix == SystemKeys.services { onWhole?() }
            if prefix == SystemKeys.nodes { onOwnNodeRecord?(pairs.first { $0.key == name }) }
        case .changed(let events, _):
            if let last = events.last(where: { $0.kv?.key == name }) {
                onOwnNodeRecord?(last.type == .put ? last.kv : nil)
            }
            tell(
                events.compactMap { event in
                    event.kv.flatMap { note($0.key, event.type == .put ? $0.value : nil) }
                })
        case .stale(let why): staleness = why
        case .fresh: staleness = nil
        }
        if prefix == SystemKeys.nodes { for listener in nodeListeners { listener() } }
    }

    private var name: [UInt8] { SystemKeys.nodes + Array(machine.utf8) }

    private func note(_ key: [UInt8], _ value: [UInt8]?) -> String? {
        if key.starts(with: SystemKeys.services) {
            let id = String(decoding: key.dropFirst(SystemKeys.services.count), as: UTF8.self)
            let parts = id.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
            if parts.count == 3, parts[1] == machine {
                onOwnRecord?(id, value.flatMap { try? Instance(decoding: $0.span) })
                return nil
            }
        }
        return catalog.note(key, value)
    }

    private func tell(_ changed: [String]) {
        var told: Set<String> = []
        for name in changed where told.insert(name).inserted {
            for listener in listeners { listener(name) }
        }
    }
}
