internal import Client
internal import EventLoop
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
    /// The store's error while it refuses the read. Keys that were loaded before are kept.
    private(set) var refusal: String?
    let start: [UInt8]
    private let isTree: Bool
    private let client: Client
    private let onChange: (Change?) -> Void
    private var tree: TreeReplica?
    private var range: Replica?
    private var accessCheck: RetriedCall?
    private var accessTimer: Timer?
    /// The replica's last failure.
    private var failure = ""

    /// `onChange` gets nil when only the state, the staleness or the refusal has changed.
    init(_ client: Client, _ start: [UInt8], isTree: Bool, onChange: @escaping (Change?) -> Void) {
        (self.client, self.start, self.isTree, self.onChange) = (client, start, isTree, onChange)
        accessTimer = Timer(on: client.loop) { [weak self] _ in self?.checkAccess() }
        startReplica()
    }

    /// Which keys the client may not read, and the command that permits it.
    var denial: String? {
        guard let refusal else { return nil }
        let path = String(decoding: start, as: UTF8.self)
        let isPlain = path.allSatisfy { $0.isLetter || $0.isNumber || "/._-:".contains($0) }
        let word = isPlain && !path.isEmpty ? path : "'\(path.replacing("'", with: #"'\''"#))'"
        return
            "cannot read the \(isTree ? "v2" : "v3") keys under '\(path)' (\(refusal)); to allow "
            + "it, run 'martlet role grant ROLE read \(isTree ? "--tree " : "")--prefix "
            + "\(word)', where ROLE is 'worker' for workers"
    }

    func cancel() {
        stopReplica()
        accessCheck?.cancel()
        accessTimer?.close()
    }

    private func startReplica() {
        if isTree {
            tree = client.treeReplica(start) { [weak self] in self?.received(.tree($0)) }
        } else {
            range = client.replica(start, to: SystemKeys.end(of: start)) { [weak self] in
                self?.received(.store($0))
            }
        }
    }

    private func stopReplica() {
        tree?.cancel()
        range?.cancel()
        (tree, range) = (nil, nil)
    }

    private func received(_ change: Change) {
        switch change {
        case .tree(.stale(let why)), .store(.stale(let why)):
            failure = why
            checkAccess()
        case .tree(.fresh), .store(.fresh):
            recovered()
            onChange(nil)
        case .tree(.whole), .store(.whole):
            state = .loaded
            recovered()
            onChange(change)
        case .tree(.changed), .store(.changed): onChange(change)
        }
    }

    private func recovered() {
        accessCheck?.cancel()
        accessTimer?.stop()
        (staleness, refusal) = (nil, nil)
    }

    /// A replica reports only its first failure, and only as text, so the read is repeated to learn
    /// the kind, and then periodically until the keys are current.
    private func checkAccess() {
        accessCheck?.cancel()
        let policy = CallPolicy(timeout: Limits.accessCheck, rounds: 1)
        if isTree {
            let request = TreeRequest(path: start, recursive: true)
            accessCheck = client.list(request, policy) { [weak self] in self?.checked($0) }
        } else {
            let request = RangeRequest(key: start, rangeEnd: SystemKeys.end(of: start), limit: 1)
            accessCheck = client.range(request, policy) { [weak self] in self?.checked($0) }
        }
    }

    private func checked<Answer>(_ outcome: Result<Answer, ClientFailure>) {
        let isStopped = tree == nil && range == nil
        switch outcome {
        case .failure(.cancelled): return
        case .failure(.refused(let error, _)) where error.code == .notPermitted:
            // The replica would retry several times a second.
            stopReplica()
            (staleness, refusal) = (nil, error.message)
            if state == .loading { state = .denied }
        case .success where isStopped: startReplica()
        case .success, .failure: if !isStopped { staleness = failure }
        }
        accessTimer?.start(after: Limits.accessCheck)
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
