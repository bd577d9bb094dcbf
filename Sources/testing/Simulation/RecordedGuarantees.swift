import Base
import Wire

/// Whether answers are right, once it is known what happened.
extension RecordedCheck {
    func check(_ operation: Operation) throws(Violation) {
        try leases.check(operation, name(operation.id))
        switch operation.outcome {
        case .answered(let reply):
            if !operation.request.isCommand { try checkRead(operation, reply) }
        case .refused(let code): try checkRefusal(operation, code)
        case .unknown, .pending: return
        }
    }

    private func checkRead(_ operation: Operation, _ reply: Reply) throws(Violation) {
        let due: Model.Outcome
        switch (operation.request, reply) {
        case (.range(let request), _): due = model.range(request, at: reply.revision)
        case (.txn(let request), _): due = model.read(request, at: reply.revision)
        case (.timeToLive(let request), .timeToLive(let response)):
            return try check(operation.id, request, response)
        default: return
        }
        guard case .success(let due) = due, due == reply else {
            throw Violation(
                "\(name(operation.id)), asked \(operation.request), answered \(reply), "
                    + "expected \(due)")
        }
    }

    private func check(
        _ id: Int, _ request: LeaseTimeToLiveRequest, _ response: LeaseTimeToLiveResponse
    ) throws(Violation) {
        guard response.id == request.id, response.ttl >= 0, response.ttl <= response.grantedTtl
        else { throw Violation("\(name(id)) answered \(response)") }
        guard request.keys else { return }
        let due = model.keys(of: request.id, at: response.header?.revision ?? 0)
        guard response.keys == due else {
            throw Violation(
                "\(name(id)) reports that lease \(request.id) has \(response.keys.count) keys, expected "
                    + "\(due.count)")
        }
    }

    private func checkRefusal(_ operation: Operation, _ code: ErrorCode) throws(Violation) {
        guard case .range(let request) = operation.request, let now = operation.completed else {
            return
        }
        switch code {
        case .compacted:
            let isTrue = history.operations.contains { other in
                guard case .compact(let compact) = other.request else { return false }
                return compact.revision > request.revision && other.invoked <= now
            }
            guard !isTrue else { return }
            throw Violation(
                "\(name(operation.id)) reported that revision \(request.revision) is compacted, "
                    + "but no client requested that")
        case .futureRevision
        where !request.serializable && request.revision <= ledger.last
            && ledger.seen(request.revision) < operation.invoked:
            throw Violation(
                "\(name(operation.id)) reported that revision \(request.revision) is in the "
                    + "future, but it had been seen before")
        default: return
        }
    }

    // MARK: Real time

    func checkOrder() throws(Violation) {
        guard let (first, second) = RealTime.disorder(in: spans) else { return }
        throw Violation(
            "\(name(first.id)) began after \(name(second.id)) had ended, and is at a later "
                + "revision: the latter read the past, or the former was lost")
    }

    private var spans: [RealTime.Span] {
        history.operations.compactMap { operation in
            if let revision = made[operation.id] {
                return RealTime.Span(
                    id: operation.id, invoked: operation.invoked, completed: operation.completed,
                    rank: UInt64(revision) * 2)
            }
            guard case .answered(let reply) = operation.outcome, operation.request.isCurrent
            else { return nil }
            return RealTime.Span(
                id: operation.id, invoked: operation.invoked, completed: operation.completed,
                rank: UInt64(reply.revision) * 2 + 1)
        }
    }

    // MARK: Watches

    func checkWatches() throws(Violation) {
        var records: [Int: WatchRecord] = [:]
        for telling in history.watchObservations {
            do throws(Violation) {
                try check(telling, &records[telling.watch])
            } catch {
                throw Violation("watch \(telling.watch), at \(telling.at): \(error.text)")
            }
        }
    }

    private func check(
        _ telling: RecordedHistory.WatchObservation, _ record: inout WatchRecord?
    ) throws(Violation) {
        switch telling.what {
        case .begun(let request):
            guard record != nil else {
                record = WatchRecord(request)
                return
            }
            record?.forgetPart()
            guard record?.next == request.startRevision else {
                throw Violation(
                    "it resumes at revision \(request.startRevision), expected "
                        + "\(record?.next ?? 0)")
            }
        case .told(let answer): try record?.receive(answer, model)
        case .through(let revision):
            guard let record, record.next > 0 else { throw Violation("it was never created") }
            try record.checkComplete(through: revision, model)
        }
    }
}

extension Request {
    /// Its answer may not be older than what anyone was told before it was asked.
    fileprivate var isCurrent: Bool {
        if case .range(let request) = self { return !request.serializable }
        return true
    }
}
