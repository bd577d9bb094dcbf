internal import Base
internal import EventLoop
package import Wire

/// A directory of the tree with all that is below it, or a file, kept up as the store has it.
///
/// As `Replica` does for keys: reads all, then follows every event from there on; when the tree does not
/// remember what was missed, it reads all again.
package final class TreeReplica {
    package enum Notice: Equatable, Sendable {
        /// All files that there are; what was told before and is not among them is gone.
        case whole([TreeNode])
        /// What happened to a node. The end of a directory is the end of all that was in it.
        case changed(TreeResponse)
        /// The store cannot be followed at the moment: what is known may be old.
        case stale(String)
        /// It can again, and nothing was missed.
        case fresh
    }

    private let client: Client
    private let path: [UInt8]
    private let onNotice: (Notice) -> Void
    private var listing: RetriedCall?
    private var watch: TreeWatch?
    private var pause: Timer?
    private var isStale = false
    private var isOver = false

    fileprivate init(_ client: Client, _ path: [UInt8], _ onNotice: @escaping (Notice) -> Void) {
        self.client = client
        self.path = path
        self.onNotice = onNotice
    }

    fileprivate func read() {
        listing = client.list(TreeRequest(path: path, recursive: true)) { [weak self] outcome in
            switch outcome {
            case .success(let answer): self?.take(answer)
            case .failure(let failure): self?.retry(failure.message)
            }
        }
    }

    private func take(_ answer: TreeResponse) {
        listing = nil
        // What is not there yet is empty, as of that index.
        guard answer.failure == nil || answer.failure?.code == TreeReplica.missing else {
            return retry(answer.failure?.message ?? "")
        }
        isStale = false
        let nodes = (answer.node.map { [$0] } ?? []) + answer.nodes
        onNotice(.whole(nodes.filter(\.hasValue)))
        if !isOver { follow(after: answer.failure?.index ?? answer.index) }
    }

    private static let missing: UInt32 = 100

    private func follow(after index: UInt64) {
        watch = client.watchTree(
            TreeWatchRequest(path: path, recursive: true, waitIndex: index + 1),
            onNotice: { [weak self] in self?.heard($0) },
            onAnswer: { [weak self] in self?.onNotice(.changed($0)) },
            then: { [weak self] outcome in
                switch outcome {
                case .success(let last): self?.retry(last.failure?.message ?? "the watch ended")
                case .failure(.cancelled): break
                case .failure(let failure): self?.retry(failure.message)
                }
            })
    }

    private func heard(_ notice: Watch.Notice) {
        switch notice {
        case .began where isStale:
            isStale = false
            onNotice(.fresh)
        case .began: break
        case .interrupted(let why): doubt(why)
        }
    }

    private func doubt(_ why: String) {
        guard !isStale else { return }
        isStale = true
        onNotice(.stale(why))
    }

    private func retry(_ why: String) {
        guard !isOver else { return }
        doubt(why)
        let pause = pause ?? Timer(on: client.loop) { [weak self] _ in self?.read() }
        self.pause = pause
        pause.start(after: Limits.reread)
    }

    package func cancel() {
        isOver = true
        pause?.close()
        listing?.cancel()
        watch?.cancel()
    }
}

extension Client {
    /// Follows `path` and all that is below it, until it is cancelled.
    package func treeReplica(
        _ path: [UInt8], onNotice: @escaping (TreeReplica.Notice) -> Void
    ) -> TreeReplica {
        let replica = TreeReplica(self, path, onNotice)
        replica.read()
        return replica
    }
}
