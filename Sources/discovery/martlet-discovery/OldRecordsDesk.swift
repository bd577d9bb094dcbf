import Base
import Client
import Daemon
import EventLoop
import Offers
import Wire

/// Bridges the catalog and registrator or SkyDNS keys in the v2 tree: it exports this machine's
/// instances, and imports the keys that other programs write.
final class OldRecordsDesk {
    private let client: Client
    private let feed: CatalogFeed
    private let form: OldRecord
    private let log: Log
    private var mirrored: [String: [UInt8]] = [:]
    private var known: [String: String] = [:]
    private var watch: TreeWatch?
    private var beat: Timer?
    private var pause: Timer?

    /// The TTL of an exported key in seconds. It is refreshed three times per TTL, which does not
    /// trigger watches.
    private static let life: UInt64 = 60
    private static let rest = Instant.Span.seconds(1)

    init(_ client: Client, _ feed: CatalogFeed, _ form: OldRecord, _ log: Log) {
        self.client = client
        self.feed = feed
        self.form = form
        self.log = log
        beat = Timer(on: client.loop) { [weak self] _ in self?.keepAlive() }
        beat?.start(every: .seconds(OldRecordsDesk.life / 3))
        pause = Timer(on: client.loop) { [weak self] _ in self?.read() }
        read()
    }

    // MARK: Export

    /// The formats have no health field, so only healthy instances are exported.
    func show(_ instance: Instance) {
        guard instance.condition == .healthy else { return hide(instance) }
        let path = form.path(of: instance)
        let value = form.value(of: instance)
        guard mirrored[path] != value else { return }
        mirrored[path] = value
        set(path, value)
    }

    func hide(_ instance: Instance) {
        let path = form.path(of: instance)
        guard mirrored.removeValue(forKey: path) != nil else { return }
        client.tree(TreeRequest(action: .delete, path: Array(path.utf8))) { _ in }
    }

    private func set(_ path: String, _ value: [UInt8]) {
        let request = TreeRequest(
            action: .set, path: Array(path.utf8), value: value, expires: true,
            ttl: OldRecordsDesk.life)
        client.tree(request, Patience(mayRepeat: true)) { [weak self] outcome in
            // Delete the key if the instance was withdrawn while the write was in flight.
            guard case .success = outcome, let self, mirrored[path] == nil else { return }
            client.tree(TreeRequest(action: .delete, path: Array(path.utf8))) { _ in }
        }
    }

    private func keepAlive() {
        for (path, value) in mirrored {
            let request = TreeRequest(
                action: .update, path: Array(path.utf8), expires: true, ttl: OldRecordsDesk.life,
                refresh: true)
            client.tree(request, Patience(mayRepeat: true)) { [weak self] outcome in
                guard let self, mirrored[path] == value else { return }
                if case .success(let answer) = outcome, answer.failure != nil { set(path, value) }
            }
        }
    }

    // MARK: Import

    private func read() {
        let root = Array(form.root.utf8)
        client.list(TreeRequest(path: root, recursive: true)) { [weak self] outcome in
            guard let self else { return }
            guard case .success(let answer) = outcome else { return rest() }
            let found = Set(answer.nodes.map { String(decoding: $0.key, as: UTF8.self) })
            for path in known.keys.sorted() where !found.contains(path) { note(path, nil) }
            for node in answer.nodes { note(node) }
            follow(from: answer.index + 1)
        }
    }

    private func rest() { pause?.start(after: OldRecordsDesk.rest) }

    private func follow(from index: UInt64) {
        let request = TreeWatchRequest(
            path: Array(form.root.utf8), recursive: true, waitIndex: index)
        watch = client.watchTree(
            request, Patience(timeout: nil, rounds: nil),
            onAnswer: { [weak self] event in
                guard let node = event.node else { return }
                self?.note(node)
            }, then: { [weak self] _ in self?.rest() })
    }

    private func note(_ node: TreeNode) {
        let path = String(decoding: node.key, as: UTF8.self)
        if !node.hasValue {
            // Deleting a directory deletes the keys in it.
            for inner in known.keys.sorted() where inner.hasPrefix(path + "/") { note(inner, nil) }
        }
        note(path, node.hasValue ? form.instance(at: path, node.value) : nil)
    }

    private func note(_ path: String, _ instance: Instance?) {
        if let old = known[path], old != instance?.service { feed.set(path, of: old, nil) }
        known[path] = instance?.service
        if let instance { feed.set(path, of: instance.service, instance) }
    }

    func close() {
        watch?.cancel()
        beat?.close()
        pause?.close()
    }
}
