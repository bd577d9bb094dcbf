import Base
import Client
import Daemon
import EventLoop
import ServiceRegistration
import Wire

/// Bridges the catalog and registrator or SkyDNS keys in the v2 tree: it exports this machine's
/// instances, and imports the keys that other programs write.
final class LegacyRecordBridge {
    private let client: Client
    private let feed: CatalogFeed
    private let format: LegacyRecordFormat
    private let log: Log
    private var exported: [String: [UInt8]] = [:]
    private var imported: ImportedInstances
    private var replica: TreeReplica?
    private var refreshTimer: Timer?

    /// The TTL of an exported key in seconds. It is refreshed three times per TTL, which does not
    /// trigger watches.
    private static let ttlSeconds: UInt64 = 60

    init(_ client: Client, _ feed: CatalogFeed, _ form: LegacyRecordFormat, _ log: Log) {
        self.client = client
        self.feed = feed
        self.format = form
        self.log = log
        imported = ImportedInstances(form)
        refreshTimer = Timer(on: client.loop) { [weak self] _ in self?.keepAlive() }
        refreshTimer?.start(every: .seconds(LegacyRecordBridge.ttlSeconds / 3))
        replica = client.treeReplica(Array(form.root.utf8)) { [weak self] in self?.received($0) }
    }

    // MARK: Export

    /// The formats have no health field, so only healthy instances are exported. They need a port.
    func export(_ instance: Instance) {
        guard instance.condition == .healthy, instance.port != 0 else { return withdraw(instance) }
        let path = format.path(of: instance)
        let value = format.value(of: instance)
        guard exported[path] != value else { return }
        exported[path] = value
        set(path, value)
    }

    func withdraw(_ instance: Instance) {
        let path = format.path(of: instance)
        guard exported.removeValue(forKey: path) != nil else { return }
        client.tree(TreeRequest(action: .delete, path: Array(path.utf8))) { _ in }
    }

    private func set(_ path: String, _ value: [UInt8]) {
        let request = TreeRequest(
            action: .set, path: Array(path.utf8), value: value, expires: true,
            ttl: LegacyRecordBridge.ttlSeconds)
        client.tree(request, CallPolicy(mayRepeat: true)) { [weak self] outcome in
            // Delete the key if the instance was withdrawn while the write was in flight.
            guard case .success = outcome, let self, exported[path] == nil else { return }
            client.tree(TreeRequest(action: .delete, path: Array(path.utf8))) { _ in }
        }
    }

    private func keepAlive() {
        for (path, value) in exported {
            let request = TreeRequest(
                action: .update, path: Array(path.utf8), expires: true,
                ttl: LegacyRecordBridge.ttlSeconds,
                refresh: true)
            client.tree(request, CallPolicy(mayRepeat: true)) { [weak self] outcome in
                guard let self, exported[path] == value else { return }
                if case .success(let answer) = outcome, answer.failure != nil { set(path, value) }
            }
        }
    }

    // MARK: Import

    private func received(_ notice: TreeReplica.Notice) {
        switch notice {
        case .whole(let nodes): publish(imported.replace(with: nodes))
        case .changed(let event): publish(imported.apply(event))
        case .stale(let why): log.warning("cannot follow the keys under '\(format.root)': \(why)")
        case .fresh: break
        }
    }

    private func publish(_ changes: [ImportedInstances.Change]) {
        for change in changes { feed.set(change.id, of: change.service, change.instance) }
    }

    func close() {
        replica?.cancel()
        refreshTimer?.close()
    }
}
