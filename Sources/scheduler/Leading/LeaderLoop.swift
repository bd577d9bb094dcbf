package import Base
package import ClusterModel
package import Placement
internal import Problems
package import Scheduling
internal import Wire

/// Follows the cluster's records, and runs the controllers on them.
package struct LeaderLoop: Core {
    package enum Event: Equatable, Sendable {
        case start
        case store(StoreEvent<Call>)
        /// Nil unless this scheduler leads. A repetition is ignored.
        case leadership(Leadership?)
        /// The value of `Dispatcher.refusal`.
        case dispatcherRefused(String?)
        case surveyed(StoreReport)
        case answered(Call, Answer)
        /// The real time that the last `tick` took.
        case tickTook(Instant.Span)
    }

    package enum Effect: Equatable, Sendable {
        case store(StoreEffect<Call>)
        /// Asks the store's members for their state. Completed by `surveyed`.
        case survey
        /// Answered by `lines`.
        case readLog(Call, LogQuery)
        /// Opens a connection, from here or from the scheduler at `via`. Answered by `reached`.
        case connect(Call, address: String, via: String?)
        /// Posts JSON, or sends a GET without a body. Answered by `delivered`.
        case request(Call, url: String, body: String?)
        /// Answered by `pulled`. It takes the place of the controller's last, which gets no answer.
        case pull(Call, PullQuery)
        /// Keeps the webhook's URL for the next start, which may have no quorum to read it with.
        case saveWebhook(String?)
        /// For `Dispatcher`.
        case hints(RolloutHints)
        case log(LogLine)
    }

    package enum Call: Hashable, Sendable {
        case write(ControllerKind)
        case query(ControllerKind, Int)
    }

    package private(set) var view = ClusterView()
    private var unread = Set(RecordKind.allCases)
    private var leadership: Leadership?
    private var slots: [ControllerSlot]
    private var dispatcherRefusal: RefusedWrite?
    /// The slot that ran in the last tick.
    private var lastRun: Int?
    private var nextSurvey = Instant.never

    /// `secret` returns new random bytes each time, for the tickets of volume transfers and the IDs
    /// of deployments.
    package init(
        machine: String, controllers: [ControllerKind] = ControllerKind.allCases,
        savedWebhook: String? = nil, secret: @escaping () -> [UInt8]
    ) {
        slots = controllers.map {
            ControllerSlot(
                $0, $0.make(machine: machine, savedWebhook: savedWebhook, secret: secret))
        }
    }

    /// Whether all records have been read, and the members asked, at least once.
    package var isLoaded: Bool { unread.isEmpty && view.store != nil }

    package var due: Instant { slots.reduce(nextSurvey) { min($0, $1.due) } }

    package mutating func step(_ event: Event, at time: Time) -> [Effect] {
        switch event {
        case .start: return watch(at: time.now) + [.survey]
        case .store(.clusterChanged):
            set(nil, at: time.now)
            return [.store(.unwatchAll)] + watch(at: time.now)
        case .store(.update(let prefix, let update)): apply(update, under: prefix, at: time)
        case .store(.reply(.write(let kind), let reply)):
            return slots[index(of: kind)].finishWrite(reply, at: time.now)
        case .store(.reply(let call, let reply)): record(.store(reply), to: call, at: time.now)
        case .store(.leaseLost): preconditionFailure("the loop renews no lease")
        case .answered(let call, let answer): record(answer, to: call, at: time.now)
        case .leadership(let new): set(new, at: time.now)
        case .dispatcherRefused(let reason):
            dispatcherRefusal = reason.map { RefusedWrite(what: "the assignments", reason: $0) }
        case .surveyed(let report):
            view.store = report
            let isQuiet = leadership == nil && report.leading != nil
            nextSurvey = time.now + (isQuiet ? Limits.standbySurvey : Limits.survey)
        case .tickTook(let duration):
            if let index = lastRun { slots[index].rest(afterPassOf: duration) }
        }
        return []
    }

    /// Runs only the controller that has waited longest, so that events are handled between passes.
    package mutating func tick(at time: Time) -> [Effect] {
        let isSurveyDue = nextSurvey <= time.now
        if isSurveyDue { nextSurvey = .never }
        lastRun = slots.indices.filter { slots[$0].due <= time.now }
            .min { slots[$0].due < slots[$1].due }
        let refusals = slots.flatMap(\.refusals.standing) + (dispatcherRefusal.map { [$0] } ?? [])
        let effects = lastRun.map { slots[$0].run(view, refusals: refusals, at: time) } ?? []
        return isSurveyDue ? effects + [.survey] : effects
    }

    private func index(of kind: ControllerKind) -> Int { slots.firstIndex { $0.kind == kind }! }

    private mutating func watch(at now: Instant) -> [Effect] {
        for index in slots.indices { slots[index].awaitSnapshots(at: now) }
        let prefixes = RecordKind.allCases.map(\.prefix) + slots.flatMap(\.prefixes)
        return prefixes.map { .store(.watch($0)) }
    }

    private mutating func set(_ new: Leadership?, at now: Instant) {
        guard exchange(&leadership, with: new) != new else { return }
        for index in slots.indices { slots[index].set(new, at: now) }
    }

    private mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {
        let kind = RecordKind.allCases.first { $0.prefix == prefix }
        if let kind, update.isSnapshot {
            view.removeAll(kind)
            unread.remove(kind)
        }
        if kind != nil { update.replay { view.apply($0, $1) } }
        for index in slots.indices where kind != nil || slots[index].prefixes.contains(prefix) {
            slots[index].apply(update, under: prefix, view, at: time)
        }
    }

    private mutating func record(_ answer: Answer, to call: Call, at now: Instant) {
        guard case .query(let kind, let number) = call else {
            preconditionFailure("only the store answers a write")
        }
        slots[index(of: kind)].record(answer, to: number, at: now)
    }
}
