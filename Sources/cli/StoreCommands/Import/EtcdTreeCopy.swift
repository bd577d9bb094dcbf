internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import KeyImport
internal import Wire

/// Copies etcd's v2 tree, and compares the result.
final class EtcdTreeCopy {
    private let etcd: EtcdClient
    private let writer: ImportWriter
    private let hiddenPaths: [[UInt8]]
    private var log = CopyLog()
    private var readAt = Instant.zero
    private(set) var comparison = Comparison()

    private static let root = Array("/".utf8)
    private static let scratchPath = Array("/_martlet-import".utf8)
    /// etcd's error "Not a file".
    private static let directoryExists: UInt32 = 102

    init(_ etcd: EtcdClient, _ writer: ImportWriter, hiddenPaths: [[UInt8]]) {
        self.etcd = etcd
        self.writer = writer
        self.hiddenPaths = hiddenPaths
    }

    var nodes: Int { log.written }

    func copy() throws(CommandError) {
        let nodes = try read(requiringHidden: true)
        readAt = writer.now
        try writer.step("copy v2 keys") { () throws(CommandError) in
            writer.total = Int64(nodes.count)
            try write(nodes)
        }
        let lossy = nodes.filter(\.hasReplacementCharacter)
        if let first = lossy.first {
            writer.session.note(
                "U+FFFD occurs in \(Formatting.count(lossy.count, "v2 node")), such as "
                    + "\(Formatting.quoted(first.path)). etcd's v2 API sends it in place of bytes "
                    + "that are not UTF-8, and those cannot be copied")
        }
        if let last = nodes.compactMap(\.orderIndex).max() { try advanceIndex(to: last) }
    }

    private func read(requiringHidden: Bool) throws(CommandError) -> [EtcdNode] {
        var nodes = try etcd.tree(at: EtcdTreeCopy.root) ?? []
        for path in hiddenPaths {
            let found = try etcd.tree(at: path)
            guard found != nil || !requiringHidden else {
                throw etcd.failure("it has no v2 node \(Formatting.quoted(path))")
            }
            nodes += found ?? []
        }
        var seen: Set<[UInt8]> = []
        return nodes.filter { seen.insert($0.path).inserted }
    }

    // MARK: Writing

    /// Directories get their TTL last: if one expired first, its contents would create it again.
    private func write(_ nodes: [EtcdNode]) throws(CommandError) {
        let depth = { (node: EtcdNode) in node.path.count { $0 == UInt8(ascii: "/") } }
        let levels = Dictionary(grouping: nodes, by: depth).sorted { $0.key < $1.key }
        var updates: [EtcdNode] = []
        for (_, level) in levels {
            for (node, result) in zip(level, try send(.set, level)) {
                let code = (try? result.get())?.failure?.code
                let existed = node.isDirectory && code == EtcdTreeCopy.directoryExists
                if !existed, let reason = EtcdTreeCopy.refusal(result) {
                    log.refuse(node.path, reason)
                    continue
                }
                log.add(node.path, until: deadline(of: node))
                if node.isDirectory, existed || node.ttl != nil { updates.append(node) }
            }
        }
        _ = try send(.update, updates.reversed())
    }

    private func send(
        _ action: TreeAction, _ nodes: [EtcdNode]
    ) throws(CommandError) -> [Result<TreeResponse, ClientFailure>] {
        try writer.send(nodes) { node, then in
            var request = TreeRequest(
                action: action, path: node.path, value: node.value ?? [],
                directory: node.isDirectory)
            if let ttl = node.ttl, action == .update || !node.isDirectory {
                expire(&request, ttl: ttl)
            }
            if action == .set { writer.done += 1 }
            writer.client.tree(request, writer.policy, then: then)
        }
    }

    /// `ttl` counts from when the tree was read.
    private func expire(_ request: inout TreeRequest, ttl: UInt64) {
        let elapsed = writer.now.since(readAt).nanoseconds / 1_000_000_000
        request.expires = true
        request.ttl = max(1, ttl - min(ttl, elapsed))
        let span = min(request.ttl, UInt64(Limits.longestImportedTTL)) * 1_000_000_000
        request.expiration = Int64(clamping: Loop.wallClock.nanoseconds + span)
    }

    /// When the node expires at the earliest, by its own TTL or that of a directory above it.
    private func deadline(of node: EtcdNode) -> Instant? {
        let parent = node.path.lastIndex(of: UInt8(ascii: "/")).map { Array(node.path[..<$0]) }
        let own = node.ttl.map { readAt + .seconds(min($0, UInt64(Limits.longestImportedTTL))) }
        return [own, parent.flatMap(log.deadline)].compactMap { $0 }.min()
    }

    private static func refusal(_ result: Result<TreeResponse, ClientFailure>) -> String? {
        switch result {
        case .failure(let failure): failure.message
        case .success(let answer) where answer.failure?.code == directoryExists:
            "the store has a directory at this path"
        case .success(let answer): answer.failure?.message.lowercased()
        }
    }

    /// In-order keys are named after the tree's index, and new ones must sort after the copied ones.
    /// Only a write advances the index.
    private func advanceIndex(to wanted: UInt64) throws(CommandError) {
        let path = EtcdTreeCopy.scratchPath
        let set = TreeRequest(action: .set, path: path, expires: true, ttl: 60)
        var index = try repeatRequest(set, times: 1)
        if wanted > index + Limits.importIndexGap {
            writer.session.note(
                "new in-order keys will sort before the copied ones, whose names go up to \(wanted): "
                    + "the store's v2 index is \(index). Let consumers empty those queues first")
        } else if wanted > index {
            try writer.step("advance the v2 index") { () throws(CommandError) in
                writer.total = Int64(wanted - index)
                while index < wanted {
                    let count = min(Int(wanted - index), Limits.etcdPageKeys.upperBound)
                    index = try repeatRequest(set, times: count)
                    writer.done += count
                }
            }
        }
        _ = try repeatRequest(TreeRequest(action: .delete, path: path), times: 1)
    }

    /// Returns the tree's index afterwards.
    private func repeatRequest(_ request: TreeRequest, times: Int) throws(CommandError) -> UInt64 {
        let results = try writer.send(Array(repeating: request, count: times)) {
            writer.client.tree($0, writer.policy, then: $1)
        }
        if request.action == .set, let reason = results.compactMap(EtcdTreeCopy.refusal).first {
            throw .failed("cannot write \(Formatting.quoted(request.path)): \(reason)")
        }
        return results.compactMap { try? $0.get().index }.max() ?? 0
    }

    // MARK: Comparing

    func compare() throws(CommandError) {
        let nodes = try read(requiringHidden: false)
        let paths = [EtcdTreeCopy.root] + hiddenPaths + nodes.filter(\.isDirectory).map(\.path)
        var stored: [Comparison.Entry] = []
        try writer.step("compare v2 keys") { () throws(CommandError) in
            writer.total = Int64(paths.count)
            let results = try writer.send(paths) { path, then in
                writer.done += 1
                writer.client.list(TreeRequest(path: path), writer.policy, then: then)
            }
            for listing in results.compactMap({ try? $0.get() }) {
                stored += (listing.nodes + [listing.node].compactMap { $0 })
                    .filter { $0.key.count > 1 }.map(EtcdTreeCopy.entry)
            }
        }
        comparison.add(
            etcd: nodes.map { .init(key: $0.path, value: $0.value, expiry: $0.ttl == nil ? 0 : 1) },
            store: stored
        ) { log.outcome(of: $0, at: writer.now) }
    }

    private static func entry(_ node: TreeNode) -> Comparison.Entry {
        .init(key: node.key, value: node.directory ? nil : node.value, expiry: node.expires ? 1 : 0)
    }
}
