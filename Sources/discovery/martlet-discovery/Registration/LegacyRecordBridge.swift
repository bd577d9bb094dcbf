import Base
import Client
import Daemon
import EventLoop
import Offers
import Wire

/// Bridges the catalog and registrator or SkyDNS keys in the v2 tree: it exports this machine's
/// instances, and imports the keys that other programs write.
final class LegacyRecordBridge {
    private let client: Client
    private let feed: CatalogFeed
    private let format: LegacyRecordFormat
    private let log: Log
    private var exported: [String: [UInt8]] = [:]
    private var imported: [String: String] = [:]
    private var watch: TreeWatch?
    private var refreshTimer: Timer?
    private var retryTimer: Timer?

    /// The TTL of an exported key in seconds. It is refreshed three times per TTL, which does not
    /// trigger watches.
    private static let ttlSeconds: UInt64 = 60
    private static let retryInterval = Instant.Span.seconds(1)

    init(_ client: Client, _ feed: CatalogFeed, _ form: LegacyRecordFormat, _ log: Log) {
        self.client = client
        self.feed = feed
        self.format = form
        self.log = log
        refreshTimer = Timer(on: client.loop) { [weak self] _ in self?.keepAlive() }
        refreshTimer?.start(every: .seconds(LegacyRecordBridge.ttlSeconds / 3))
        retryTimer = Timer(on: client.loop) { [weak self] _ in self?.read() }
        read()
    }

    // MARK: Export

    /// The formats have no health field, so only healthy instances are exported.
    func export(_ instance: Instance) {
        guard instance.condition == .healthy else { return withdraw(instance) }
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

    private func read() {
        let root = Array(format.root.utf8)
        client.list(TreeRequest(path: root, recursive: true)) { [weak self] outcome in
            guard let self else { return }
            guard case .success(let answer) = outcome else { return scheduleRetry() }
            let found = Set(answer.nodes.map { String(decoding: $0.key, as: UTF8.self) })
            for path in imported.keys.sorted() where !found.contains(path) {
                importRecord(path, nil)
            }
            for node in answer.nodes { importRecord(node) }
            follow(from: answer.index + 1)
        }
    }

    private func scheduleRetry() { retryTimer?.start(after: LegacyRecordBridge.retryInterval) }

    private func follow(from index: UInt64) {
        let request = TreeWatchRequest(
            path: Array(format.root.utf8), recursive: true, waitIndex: index)
        watch = client.watchTree(
            request, CallPolicy(timeout: nil, rounds: nil),
            onAnswer: { [weak self] event in
                guard let node = event.node else { return }
                self?.importRecord(node)
            }, then: { [weak self] _ in self?.scheduleRetry() })
    }

    private func importRecord(_ node: TreeNode) {
        let path = String(decoding: node.key, as: UTF8.self)
        if !node.hasValue {
            // Deleting a directory deletes the keys in it.
            for inner in imported.keys.sorted() where inner.hasPrefix(path + "/") {
                importRecord(inner, nil)
            }
        }
        importRecord(path, node.hasValue ? format.instance(at: path, node.value) : nil)
    }

    private func importRecord(_ path: String, _ instance: Instance?) {
        if let old = imported[path], old != instance?.service { feed.set(path, of: old, nil) }
        imported[path] = instance?.service
        if let instance { feed.set(path, of: instance.service, instance) }
    }

    func close() {
        watch?.cancel()
        refreshTimer?.close()
        retryTimer?.close()
    }
}
