import Base
import Client
import Daemon
import EventLoop
import Names
import Wire

/// Reads the SkyDNS records below `/skydns`. While the store is unavailable, the known ones stay.
///
/// A watch does not see names that start with '_', such as `_tcp`, or directories that have only
/// such names. Those are read when a client asks for them.
final class SkyFeed {
    /// Paths are relative to `/skydns`.
    enum Change {
        /// The records at a path and below it.
        case replace(String, [SkyTree.Entry])
        /// Without a record, the path is gone with everything below it.
        case set(String, SkyRecord?)
    }

    private static let root = Array("/skydns".utf8)
    /// How long a client waits for a read, and how many clients may wait.
    private static let readTimeout = Instant.Span.milliseconds(500)
    private static let maxReads = 1_000

    private let client: Client
    private let log: Log
    private let onChange: (Change) -> Void
    private var replica: TreeReplica?
    private var isStale = false
    private var reads = 0

    init(_ client: Client, _ log: Log, _ onChange: @escaping (Change) -> Void) {
        (self.client, self.log, self.onChange) = (client, log, onChange)
        replica = client.treeReplica(SkyFeed.root) { [weak self] in self?.received($0) }
    }

    private func received(_ notice: TreeReplica.Notice) {
        isStale = if case .stale = notice { true } else { false }
        switch notice {
        case .whole(let nodes): onChange(.replace("", entries(nodes, logsProblems: true)))
        case .changed(let event):
            guard let node = event.node else { return }
            if [.delete, .compareAndDelete, .expire].contains(event.action) {
                onChange(.set(SkyFeed.path(of: node), nil))
            } else if node.hasValue {
                onChange(.set(SkyFeed.path(of: node), record(node, logsProblems: true)))
            }
        case .stale, .fresh: break
        }
    }

    /// Reads a path that the watch may not cover. `then` is called once, perhaps at once.
    func read(_ path: String, then: @escaping (SkyTree.Reading) -> Void) {
        guard !isStale, reads < SkyFeed.maxReads else { return then(.unavailable) }
        reads += 1
        let isHidden = SkyTree.isHidden(path)
        let request = TreeRequest(
            path: SkyFeed.root + path.utf8, recursive: isHidden, serializable: true)
        client.list(request, CallPolicy(timeout: SkyFeed.readTimeout)) { [weak self] outcome in
            guard let self else { return }
            reads -= 1
            guard case .success(let listing) = outcome else { return then(.unavailable) }
            let nodes = (listing.node.map { [$0] } ?? []) + listing.nodes
            // Problems are not logged, because each query would repeat them.
            if isHidden { onChange(.replace(path, entries(nodes, logsProblems: false))) }
            then(listing.node?.directory == true ? .directory : .noDirectory)
        }
    }

    private func entries(_ nodes: [TreeNode], logsProblems: Bool) -> [SkyTree.Entry] {
        nodes.filter(\.hasValue).compactMap { node in
            record(node, logsProblems: logsProblems).map { (SkyFeed.path(of: node), $0) }
        }
    }

    private func record(_ node: TreeNode, logsProblems: Bool) -> SkyRecord? {
        let record = SkyRecord(node.value, expiresIn: node.expires ? node.ttl : nil)
        let problem = record == nil ? "it is not a JSON object" : record?.problem
        // That key holds the settings of SkyDNS itself.
        if let problem, logsProblems, SkyFeed.path(of: node) != "/config" {
            log.warning(
                "invalid SkyDNS record '\(TerminalText.escape(node.key))': \(problem); expected a "
                    + "value such as {\"host\":\"10.0.0.1\",\"port\":80}")
        }
        return record
    }

    private static func path(of node: TreeNode) -> String {
        String(decoding: node.key.dropFirst(root.count), as: UTF8.self)
    }

    func close() { replica?.cancel() }
}
