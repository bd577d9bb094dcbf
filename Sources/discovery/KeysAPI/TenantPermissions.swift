package import Wire

extension Tenant {
    /// The plan as it is carried out for him: within his root, or refused.
    package func bound(_ plan: KeysPlan, cluster: UInt64) -> KeysPlan {
        switch plan {
        case .answer: return plan
        case .ask(var ask, let hidesNodes):
            guard permits(ask.path, toChange: ask.action != .get) else {
                return .answer(KeysAnswer(unauthorized: cluster))
            }
            ask.path = inside(ask.path)
            return .ask(ask, hidesNodes: hidesNodes)
        case .watch(var watch, let streams):
            guard permits(watch.path, toChange: false) else {
                return .answer(KeysAnswer(unauthorized: cluster))
            }
            watch.path = inside(watch.path)
            return .watch(watch, streams: streams)
        }
    }

    /// The answer as he knows the paths.
    package func seen(_ response: TreeResponse) -> TreeResponse {
        guard !root.isEmpty else { return response }
        var seen = response
        seen.node = response.node.map(seen(_:))
        seen.previous = response.previous.map(seen(_:))
        seen.nodes = response.nodes.map(seen(_:))
        if let cause = response.failure?.cause, cause.starts(with: root) {
            let rest = Array(cause.dropFirst(root.count))
            seen.failure?.cause = rest.isEmpty ? [UInt8(ascii: "/")] : rest
        }
        return seen
    }

    private func seen(_ node: TreeNode) -> TreeNode {
        var node = node
        // What happens to a directory above him happens to his root.
        node.key = node.key.starts(with: root) ? Array(node.key.dropFirst(root.count)) : []
        return node
    }

    private func inside(_ path: [UInt8]) -> [UInt8] {
        root.isEmpty ? path : path == [UInt8(ascii: "/")] ? root : root + path
    }

    func permits(_ path: [UInt8], toChange: Bool) -> Bool {
        guard let rules = toChange ? writable : readable else { return true }
        let path = path == [UInt8(ascii: "/")] ? [] : path
        return rules.contains { rule in
            path.starts(with: rule)
                && (path.count == rule.count || path[rule.count] == UInt8(ascii: "/"))
        }
    }
}
