internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import Wire

/// The second phase of a mirror: watches the source and applies its changes to the target in order.
final class MirrorWatcher {
    private struct Step {
        var operation: Operation?
        var key: [UInt8]
        var revision: Int64
        /// Whether this is the last step of its revision.
        var isLast: Bool
        var size: Int
    }

    private let mirror: Mirror
    private let session: CommandContext
    private var steps: [Step] = []
    private var first = 0
    private var bytes = 0
    private var isWriting = false
    private var watch: Watch?
    private var next: Int64
    private var retry: Timer?
    private var failure: CommandError?
    private var isRetrying = false

    init(_ mirror: Mirror, after revision: Int64) {
        self.mirror = mirror
        session = mirror.session
        next = revision + 1
    }

    /// Runs until it is interrupted or fails.
    func run() throws(CommandError) {
        startWatch()
        while failure == nil, !mirror.interrupt.came {
            _ = session.loop.run(for: .seconds(3600)) {
                self.failure != nil || self.mirror.interrupt.came
            }
        }
        watch?.cancel()
        finishWriting()
        retry?.close()
        mirror.reached(mirror.revision, now: true)
        if let failure { throw failure }
    }

    /// Waits for the transaction in flight, so that the reported revision includes it.
    private func finishWriting() {
        first = steps.count
        let deadline = session.loop.now + CommandBase.Limits.timeout
        while isWriting, retry == nil, session.loop.now < deadline {
            _ = session.loop.run(for: .milliseconds(100)) { !self.isWriting }
        }
    }

    // MARK: Watching

    private func startWatch() {
        let interval = mirror.interval
        let request = WatchRequest(
            key: interval.key, rangeEnd: interval.end, startRevision: next, progress: true)
        watch = mirror.source.watch(
            request, session.retryPolicy, onNotice: { self.notice($0) },
            onAnswer: { self.enqueue($0) }, then: { self.ended($0) })
    }

    private func notice(_ notice: Watch.Notice) {
        switch notice {
        case .began(let revision): session.note("watching from revision \(revision)")
        case .interrupted(let why): session.note("watch interrupted, retrying: \(why)")
        }
    }

    private func enqueue(_ answer: WatchResponse) {
        for (place, event) in answer.events.enumerated() {
            let pair = event.kv ?? KeyValue()
            let following = place + 1 < answer.events.count ? answer.events[place + 1].kv : nil
            let isLast = following.map { $0.modRevision != pair.modRevision } ?? !answer.fragment
            add(
                event.type == .delete ? mirror.delete(pair.key) : mirror.put(pair.key, pair.value),
                pair.key, pair.modRevision, isLast: isLast)
        }
        if answer.events.isEmpty, let revision = answer.header?.revision {
            add(nil, [], revision, isLast: true)
        }
        applyBackpressure(isWhole: !answer.fragment)
        write()
    }

    private func add(_ operation: Operation?, _ key: [UInt8], _ revision: Int64, isLast: Bool) {
        let size = operation.map(MirrorBatch.size) ?? 0
        steps.append(
            Step(
                operation: operation, key: key, revision: revision, isLast: isLast, size: size))
        bytes += size
        if isLast { next = max(next, revision + 1) }
    }

    /// Cancels the watch when the queue is full; it is resumed once the queue has been written.
    private func applyBackpressure(isWhole: Bool) {
        guard bytes > Limits.mirrorQueue, isWhole else { return }
        watch?.cancel()
        watch = nil
    }

    private func ended(_ failure: ClientFailure) {
        watch = nil
        guard failure.code == .compacted, case .refused(let error, _) = failure else {
            return fail(session.commandError("watch \(mirror.interval.description)", failure))
        }
        fail(
            .failed(
                "cannot watch from revision \(next): revisions before \(error.revision) "
                    + "have been compacted. Start a full copy: omit --from-revision and use a "
                    + "new --state file"
            ))
    }

    private func fail(_ complaint: CommandError) { failure = failure ?? complaint }

    // MARK: Writing

    /// Writes one transaction at a time, to preserve the order.
    private func write() {
        guard !isWriting, failure == nil else { return }
        let batch = batch()
        guard batch > 0 else { return }
        let taken = steps[first..<(first + batch)]
        let operations = taken.compactMap(\.operation)
        guard !operations.isEmpty else { return done(batch) }
        isWriting = true
        mirror.target.transact(TxnRequest(success: operations), mirror.targetPolicy) { outcome in
            self.isWriting = false
            switch outcome {
            case .success: self.wrote(batch, taken)
            case .failure(let failure): self.handleWriteFailure(failure)
            }
        }
    }

    private func wrote(_ batch: Int, _ taken: ArraySlice<Step>) {
        if isRetrying { session.note("writes to the destination cluster resumed") }
        isRetrying = false
        let deletes = taken.count {
            if case .deleteRange = $0.operation?.operation { true } else { false }
        }
        mirror.wrote(puts: taken.count { $0.operation != nil } - deletes, deletes: deletes)
        if let revision = taken.last(where: \.isLast)?.revision { mirror.reached(revision) }
        done(batch)
    }

    private func done(_ batch: Int) {
        guard first < steps.count else { return }
        for step in steps[first..<(first + batch)] { bytes -= step.size }
        if let last = steps[first..<(first + batch)].last(where: \.isLast) {
            mirror.reached(last.revision)
        }
        first += batch
        if first > 4_096, first * 2 > steps.count {
            steps.removeFirst(first)
            first = 0
        }
        if first == steps.count, watch == nil, failure == nil { startWatch() }
        write()
    }

    /// Returns the number of steps for the next transaction: whole revisions if at least one fits,
    /// and no key twice.
    private func batch() -> Int {
        var keys: Set<[UInt8]> = []
        var size = 0
        var whole = 0
        var count = 0
        for step in steps[first...] {
            if step.operation != nil {
                let isFull =
                    keys.count == Limits.mirrorBatch || size + step.size > Limits.mirrorBatchBytes
                guard keys.isEmpty || !isFull, keys.insert(step.key).inserted else { break }
            }
            size += step.size
            count += 1
            if step.isLast { whole = count }
        }
        return whole > 0 ? whole : count
    }

    /// Retries if the target is unreachable or overloaded; fails if it rejects the write.
    private func handleWriteFailure(_ failure: ClientFailure) {
        switch failure {
        case .unreachable, .timedOut, .lost, .tooManyCalls:
            if !isRetrying {
                session.note(
                    "cannot write to the destination cluster, retrying: \(failure.message)")
            }
            isRetrying = true
            let timer = Timer(on: session.loop) { [weak self] timer in
                timer.close()
                self?.retry = nil
                self?.write()
            }
            timer.start(after: Limits.mirrorRetry)
            retry = timer
        default: fail(session.commandError("write to the destination cluster", failure))
        }
    }
}
