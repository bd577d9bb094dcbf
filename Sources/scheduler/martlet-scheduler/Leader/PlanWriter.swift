import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import IngressModel
import NetworkAllocation
import Wire

/// Writes the transactions of a plan that follows from the cluster's records, while this scheduler leads.
final class PlanWriter {
    struct Plan {
        /// What it stores, for the log.
        let subject: String
        let depends: (_ key: [UInt8], ClusterView) -> Bool
        let transaction: (ClusterView, Instant) -> TxnRequest?
        /// The time until the next pass without an event, for what expires or becomes due.
        var review: (ClusterView) -> Instant.Span = { _ in .seconds(60) }

        static var network: Plan {
            var allocator = NetworkAllocator()
            return Plan(subject: "the addresses of services", depends: NetworkAllocator.depends) {
                allocator.transaction(for: $0, at: $1)
            }
        }

        static func ingress(leader: String) -> Plan {
            var planner = IngressPlanner()
            return Plan(subject: "the domains", depends: IngressPlanner.depends) { view, _ in
                planner.transaction(for: view, leader: leader)
            }
        }
    }

    private let client: Client
    private let mirror: ClusterMirror
    private let log: Log
    private let isLeading: () -> Bool
    private let plan: Plan
    private var timer: Timer?
    private var isScheduled = false
    private var wasLeading = false
    private var isWriting = false
    private var isFailing = false
    /// It grows with the time that a pass takes, so that a large cluster spends a tenth at most.
    private var delay = PlanWriter.shortestDelay

    private static let shortestDelay = Instant.Span.milliseconds(20)
    private static let retry = Instant.Span.seconds(1)

    init(
        _ plan: Plan, _ client: Client, _ mirror: ClusterMirror, _ log: Log,
        isLeading: @escaping () -> Bool
    ) {
        self.plan = plan
        (self.client, self.mirror, self.log, self.isLeading) = (client, mirror, log, isLeading)
        timer = Timer(on: client.loop) { [weak self] _ in self?.write() }
    }

    func checkLeadership() {
        guard isLeading() != wasLeading else { return }
        wasLeading.toggle()
        schedule()
    }

    func handle(_ notice: Replica.Notice) {
        guard isLeading(), !isScheduled else { return }
        guard case .changed(let events, _) = notice else { return schedule() }
        if events.contains(where: { plan.depends($0.kv?.key ?? [], mirror.view) }) {
            schedule()
        }
    }

    private func schedule() {
        isScheduled = true
        timer?.start(after: delay)
    }

    private func write() {
        isScheduled = false
        guard isLeading(), !isWriting else { return }
        guard mirror.staleness == nil else { return timer?.start(after: PlanWriter.retry) ?? () }
        let began = Loop.clock
        let request = plan.transaction(mirror.view, began)
        let took = Loop.clock.since(began).nanoseconds
        delay = max(PlanWriter.shortestDelay, Instant.Span(nanoseconds: took * 10))
        timer?.start(after: max(delay, plan.review(mirror.view)))
        guard let request else { return }
        isWriting = true
        client.transact(request, CallPolicy(mayRepeat: true)) { [weak self] in self?.finish($0) }
    }

    private func finish(_ outcome: Result<TxnResponse, ClientFailure>) {
        isWriting = false
        guard case .failure(let failure) = outcome else {
            isFailing = false
            return schedule()
        }
        if !isFailing, failure != .cancelled {
            log.warning("cannot store \(plan.subject): \(failure.message); retrying")
        }
        isFailing = true
        timer?.start(after: PlanWriter.retry)
    }

    func close() { timer.take()?.close() }
}
