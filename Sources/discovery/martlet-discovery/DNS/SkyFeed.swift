import Base
import Client
import EventLoop
import Wire

/// Follows what SkyDNS's clients write below `/skydns`. While the store is away, what was known stays.
final class SkyFeed {
    enum Change {
        /// What was told before is forgotten; what is there follows.
        case anew
        /// A path below `/skydns`; without a value it is gone, with all below it.
        case set(String, [UInt8]?)
    }

    private static let root = Array("/skydns".utf8)
    private static let pause = Instant.Span.seconds(1)
    private let client: Client
    private let tell: (Change) -> Void
    private var errand: RetriedCall?
    private var watch: TreeWatch?
    private var timer: Timer?
    private var isClosed = false

    init(_ client: Client, _ tell: @escaping (Change) -> Void) {
        self.client = client
        self.tell = tell
        read()
    }

    private func read() {
        let request = TreeRequest(path: SkyFeed.root, recursive: true)
        errand = client.list(request, CallPolicy(timeout: nil)) { [weak self] outcome in
            guard let self, !isClosed else { return }
            guard case .success(let listing) = outcome else { return again() }
            tell(.anew)
            for node in listing.nodes { note(node) }
            follow(from: max(listing.index, listing.failure?.index ?? 0) + 1)
        }
    }

    private func follow(from index: UInt64) {
        watch = client.watchTree(
            TreeWatchRequest(path: SkyFeed.root, recursive: true, waitIndex: index),
            onAnswer: { [weak self] in self?.heard($0) },
            // What was missed is not told again: all is read anew.
            then: { [weak self] _ in self?.again() })
    }

    private func heard(_ event: TreeResponse) {
        guard let node = event.node else { return }
        switch event.action {
        case .delete, .compareAndDelete, .expire: tell(.set(SkyFeed.path(of: node), nil))
        default: note(node)
        }
    }

    private func note(_ node: TreeNode) {
        if node.hasValue { tell(.set(SkyFeed.path(of: node), node.value)) }
    }

    private static func path(of node: TreeNode) -> String {
        String(decoding: node.key.dropFirst(root.count), as: UTF8.self)
    }

    private func again() {
        guard !isClosed else { return }
        let timer = timer ?? Timer(on: client.loop) { [weak self] _ in self?.read() }
        self.timer = timer
        timer.start(after: SkyFeed.pause)
    }

    func close() {
        isClosed = true
        errand?.cancel()
        watch?.cancel()
        timer?.close()
    }
}
