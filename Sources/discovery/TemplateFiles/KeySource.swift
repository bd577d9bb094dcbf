internal import Client
internal import Templates
internal import Wire

/// Follows one path of the v2 tree, or one prefix of the store's keys.
final class KeySource {
    enum Change {
        case tree(TreeReplica.Notice)
        case store(Replica.Notice)
    }

    enum State {
        /// → `loaded`, or `denied`.
        case loading
        /// The client may not read the keys; → `loaded` if it is granted access.
        case denied
        case loaded
    }

    private(set) var state = State.loading
    /// Why the keys may be out of date; nil while they are current.
    private(set) var staleness: String?
    private let client: Client
    private let start: [UInt8]
    private let onChange: (Change?) -> Void
    private var tree: TreeReplica?
    private var range: Replica?
    private var accessCheck: RetriedCall?

    /// `onChange` gets nil when only the state or the staleness has changed.
    init(_ client: Client, _ start: [UInt8], isTree: Bool, onChange: @escaping (Change?) -> Void) {
        (self.client, self.start, self.onChange) = (client, start, onChange)
        if isTree {
            tree = client.treeReplica(start) { [weak self] in self?.received(.tree($0)) }
        } else {
            range = client.replica(start, to: SystemKeys.end(of: start)) { [weak self] in
                self?.received(.store($0))
            }
        }
    }

    func cancel() {
        tree?.cancel()
        range?.cancel()
        accessCheck?.cancel()
    }

    private func received(_ change: Change) {
        switch change {
        case .tree(.stale(let why)), .store(.stale(let why)):
            guard state != .loading else { return checkAccess(after: why) }
            staleness = why
            onChange(nil)
        case .tree(.fresh), .store(.fresh):
            staleness = nil
            onChange(nil)
        case .tree(.whole), .store(.whole):
            (state, staleness) = (.loaded, nil)
            onChange(change)
        case .tree(.changed), .store(.changed): onChange(change)
        }
    }

    /// A replica reports a failure only as text, so the read is repeated to learn its kind. The
    /// call waits for a store that is down.
    private func checkAccess(after why: String) {
        staleness = why
        onChange(nil)
        let policy = CallPolicy(timeout: nil, rounds: nil)
        if tree != nil {
            let request = TreeRequest(path: start, recursive: true)
            accessCheck = client.list(request, policy) { [weak self] in self?.checked($0) }
        } else {
            let request = RangeRequest(key: start, rangeEnd: SystemKeys.end(of: start), limit: 1)
            accessCheck = client.range(request, policy) { [weak self] in self?.checked($0) }
        }
    }

    private func checked<Answer>(_ outcome: Result<Answer, ClientFailure>) {
        guard state == .loading, case .failure(.refused(let error, _)) = outcome,
            error.code == .notPermitted
        else { return }
        state = .denied
        onChange(nil)
    }
}

extension TemplateData {
    mutating func apply(_ change: KeySource.Change) {
        switch change {
        case .tree(.whole(let nodes)): self = TemplateData(nodes.map { Pair($0.key, $0.value) })
        case .store(.whole(let pairs, _)): self = TemplateData(pairs.map { Pair($0.key, $0.value) })
        case .tree(.changed(let event)):
            guard let node = event.node else { return }
            if [.delete, .expire, .compareAndDelete].contains(event.action) {
                self[node.key] = nil
                remove(prefix: node.key + [UInt8(ascii: "/")])
            } else if node.hasValue {
                self[node.key] = node.value
            }
        case .store(.changed(let events, _)):
            for event in events {
                if let pair = event.kv { self[pair.key] = event.type == .put ? pair.value : nil }
            }
        case .tree(.stale), .tree(.fresh), .store(.stale), .store(.fresh): break
        }
    }
}
