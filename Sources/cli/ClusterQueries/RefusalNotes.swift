internal import Base
internal import Client
internal import ClusterModel
package import CommandBase
internal import EventLoop
internal import Problems
internal import Wire

/// While a command waits for the leading scheduler, prints each of its writes that the store keeps
/// refusing. Those of a project are in its record instead.
package final class RefusalNotes {
    private let session: CommandContext
    private var timer: Timer?
    private var printed: Set<String> = []
    private var isReading = false

    private static let interval = Instant.Span.seconds(5)

    package init(_ session: CommandContext) {
        self.session = session
        timer = Timer(on: session.loop) { [weak self] _ in self?.read() }
        timer?.start(every: RefusalNotes.interval)
    }

    package func close() { timer.take()?.close() }

    private func read() {
        guard !isReading, let client = try? session.client() else { return }
        isReading = true
        let prefix = SystemKeys.problems + RefusedWrite.generalID.utf8
        let request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        client.range(request, CallPolicy()) { [weak self] outcome in
            self?.isReading = false
            switch outcome {
            case .success(let answer): self?.show(answer.kvs)
            case .failure(let failure): if failure.code == .notPermitted { self?.close() }
            }
        }
    }

    private func show(_ pairs: [KeyValue]) {
        var view = ClusterView()
        for pair in pairs { view.apply(pair, pair.value) }
        for problem in RefusedWrite.problems(in: view)
        where timer != nil && printed.insert(problem.sentence).inserted {
            session.note("\(problem.sentence); it keeps trying")
        }
    }
}
