internal import Base
internal import ClusterModel
internal import Problems
internal import Records
internal import Scheduling
internal import Wire

/// Runs one controller: wakes it, lets it decide if it may, writes, and retries.
struct ControllerSlot {
    typealias Effects = [LeaderLoop.Effect]

    let kind: ControllerKind
    private var controller: any LeaderController
    private var leadership: Leadership?
    /// The prefixes that have not been read, or cannot be followed at present.
    private var stale: Set<[UInt8]> = []
    private var queries = Queries()
    /// The first is open, and the others wait for it.
    private var writes: [Write] = []
    /// What is still to be sent of the open write, if that was divided; nil once it is given up.
    private var parts: ArraySlice<TxnRequest>?
    private(set) var refusals = Refusals()
    /// A pass could not decide because of `writes`.
    private var hasMissedPass = false
    /// When it may decide again after an error; nil unless the last write had one.
    private var retry: Instant?
    private var nextPass = Instant.never
    private var lastPass = Instant.zero
    private var rest = Instant.Span.seconds(0)

    init(_ kind: ControllerKind, _ controller: any LeaderController) {
        (self.kind, self.controller) = (kind, controller)
    }

    var prefixes: [[UInt8]] { controller.prefixes }
    var due: Instant { max(nextPass, lastPass + max(rest, controller.spacing)) }

    // MARK: Waking

    private mutating func wake(after delay: Instant.Span = Limits.wakeDelay, at now: Instant) {
        nextPass = min(nextPass, now + delay)
    }

    mutating func awaitSnapshots(at now: Instant) {
        stale = Set(RecordKind.allCases.map(\.prefix) + prefixes)
        interrupt(at: now)
    }

    mutating func set(_ new: Leadership?, at now: Instant) {
        leadership = new
        interrupt(at: now)
    }

    /// `view` has the update already.
    mutating func apply(
        _ update: WatchUpdate, under prefix: [UInt8], _ view: ClusterView, at time: Time
    ) {
        if case .interrupted = update {
            stale.insert(prefix)
            return interrupt(at: time.now)
        }
        controller.apply(update, under: prefix, at: time)
        if stale.remove(prefix) != nil || update.isSnapshot { return wake(at: time.now) }
        guard leadership != nil, case .changes(let events) = update,
            events.contains(where: { controller.depends(on: $0.kv?.key ?? [], view) })
        else { return }
        wake(at: time.now)
    }

    mutating func record(_ answer: Answer, to query: Int, at now: Instant) {
        if queries.record(answer, to: query) { wake(at: now) }
    }

    private mutating func interrupt(at now: Instant) {
        while writes.count > 1 { controller.finish(writes.removeLast(), isStored: false) }
        if parts?.isEmpty == false { parts = nil }
        refusals = Refusals()
        queries.forgetReads()
        controller.interrupt()
        wake(at: now)
    }

    // MARK: Deciding

    mutating func run(_ view: ClusterView, refusals: [RefusedWrite], at time: Time) -> Effects {
        var pass = Pass(
            view: view, time: time, leadership: leadership, isCurrent: stale.isEmpty,
            refusals: refusals, queries: queries)
        controller.observe(&pass)
        let write = decide(&pass)
        (queries, lastPass, nextPass) = (pass.queries, time.now, time.now + pass.review)
        if let retry, time.now < retry { nextPass = min(nextPass, retry) }
        return pass.effects + queries.startNew(for: kind) + write
    }

    private mutating func decide(_ pass: inout Pass) -> Effects {
        hasMissedPass = !writes.isEmpty
        guard writes.isEmpty, retry ?? .zero <= pass.time.now else { return [] }
        if let leadership, pass.isCurrent { writes = controller.decide(&pass, as: leadership) }
        pass.queries.forgetUnasked()
        if writes.isEmpty, !pass.queries.isWaiting { refusals.endRound() }
        return startWrite()
    }

    mutating func rest(afterPassOf duration: Instant.Span) {
        let span = Instant.Span(nanoseconds: duration.nanoseconds * Limits.restFactor)
        rest = min(span, Limits.longestRest)
    }

    // MARK: Writing

    private mutating func startWrite() -> Effects {
        guard let write = writes.first else { return [] }
        parts = ArraySlice(write.atomicCount.map(write.transaction.divided) ?? [write.transaction])
        return sendPart()
    }

    private mutating func sendPart() -> Effects {
        guard var request = parts?.popFirst() else { return [] }
        guard let condition = leadership?.condition else {
            preconditionFailure("the writes that wait are dropped when their term ends")
        }
        if !request.compare.contains(condition) { request.compare.append(condition) }
        return [.store(.call(.write(kind), .transact(request), .after(Limits.callTimeout)))]
    }

    mutating func finishWrite(_ reply: StoreReply, at now: Instant) -> Effects {
        if reply == .committed(true), parts?.isEmpty == false { return sendPart() }
        let (write, isStored) = (writes.removeFirst(), reply == .committed(true) && parts != nil)
        refusals.note(reply, to: write, of: controller.subject)
        if writes.isEmpty { refusals.endRound() }
        controller.finish(write, isStored: isStored)
        wake(after: isStored || hasMissedPass ? Limits.wakeDelay : Limits.conflictPause, at: now)
        let lines = (isStored ? write.lines : []) + noteError(in: reply, at: now)
        return lines.map { .log($0) } + startWrite()
    }

    /// Only the first of a series of errors is logged.
    private mutating func noteError(in reply: StoreReply, at now: Instant) -> [LogLine] {
        guard case .failed(_, let message) = reply else {
            if retry ?? .zero <= now { retry = nil }
            return []
        }
        guard exchange(&retry, with: now + Limits.errorPause) == nil else { return [] }
        return [LogLine(.warning, "cannot store \(controller.subject): \(message); retrying")]
    }
}
