internal import Base
internal import ClusterModel
internal import ImageCatalog
internal import Scheduling
internal import Wire

/// Writes the transactions of `ImageUsage.collection`, and has the machines answer `PinnedImages`.
struct ImageAdapter: LeaderController {
    let subject = "which images are unused"
    let spacing = Limits.images
    private var pinned = PinnedImages()

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        key.starts(with: SystemKeys.imageNames) || PinnedImages.depends(on: key, view)
    }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        keep(&pass)
        return collect(&pass)
    }

    private mutating func keep(_ pass: inout Pass) {
        let now = pass.time.now
        while let pull = pinned.pull(in: pass.view, at: now) {
            let query = PullQuery(
                namespace: pull.namespace, policy: "missing", image: pull.image,
                machines: pull.machines, generation: pull.attempt)
            guard case .pulled(let output, let failure)? = pass.queries.take(.pull(query)) else {
                break
            }
            pinned.finish(at: now)
            guard let reason = failure ?? (try? JSON(parsing: output))?["unkept"]?.text else {
                continue
            }
            let text = "cannot keep the image '\(pull.image)' in the cluster: \(reason); retrying"
            pass.emit(.log(LogLine(.warning, text)))
        }
        pass.review = min(pass.review, pinned.due(after: now).since(now))
    }

    /// The view's kinds may be of different ages, so the decision is made again from a new reading.
    private func collect(_ pass: inout Pass) -> [Write] {
        guard !pass.view.pushedImages.images.isEmpty,
            ImageUsage(pass.view).collection(at: pass.time.clock, after: 0) != nil,
            let (view, revision) = read(&pass.queries),
            let request = ImageUsage(view).collection(at: pass.time.clock, after: revision)
        else { return [] }
        return [Write(transaction: request, lines: request.success.compactMap(line))]
    }

    /// The records, and a revision from before they were read. Nil until then, and after an error.
    private func read(_ queries: inout Queries) -> (ClusterView, Int64)? {
        let start = Query.range(RangeRequest(key: SystemKeys.pushedImages))
        let scans = ImageUsage.collectorKinds.map { Query.scan(prefix: $0.prefix) }
        guard queries.ask(start) != nil, let answers = queries.take([start] + scans),
            case .store(.range(let first)) = answers[0], let revision = first.header?.revision
        else { return nil }
        var view = ClusterView()
        for answer in answers.dropFirst() {
            guard case .store(.pairs(let pairs)) = answer else { return nil }
            for pair in pairs { view.apply(pair, pair.value) }
        }
        return (view, revision)
    }

    private func line(for operation: Operation) -> LogLine? {
        guard case .deleteRange? = operation.operation, let key = ImageKey(key: operation.key),
            key.kind == .image
        else { return nil }
        return LogLine(.info, "collected the unused image '\(key.name)'")
    }
}
