import Client
import ClusterModel
import Daemon
import EventLoop
import Problems
import Prometheus
import Scheduling

/// Performs the effects of `Dispatcher`, and tells `LeaderLoop` when this scheduler leads.
final class DispatcherShell {
    private let runner: CoreRunner<Dispatcher>
    private let store: StoreShell<Dispatcher.Call>
    private let prober: ReachabilityProber
    private let controllers: LeaderLoopShell
    private let bans: BanPublisher
    private let log: Log
    private var onStopped: (() -> Void)?

    init(_ client: Client, _ options: Options, _ log: Log) {
        let core = Dispatcher(
            machine: options.machine, isBalancing: options.isBalancing, seed: Loop.seed())
        runner = CoreRunner(core, on: client.loop)
        store = StoreShell(client) { [runner] in
            if let id = client.clusterID { runner.send(.cluster(id)) }
            runner.send(.store($0))
        }
        prober = ReachabilityProber(client)
        controllers = LeaderLoopShell(client, options, log) { [runner] in
            runner.send(.rollouts($0))
        }
        bans = BanPublisher(client) { [runner] in runner.core.bans }
        self.log = log
        runner.perform = { [weak self] in self?.perform($0) }
        runner.send(.start)
    }

    private func perform(_ effect: Dispatcher.Effect) {
        controllers.lead(under: runner.core.leadership)
        controllers.set(dispatcherRefusal: runner.core.refusal)
        switch effect {
        case .store(let effect): store.perform(effect)
        case .probe(let probe):
            prober.perform(probe) { [runner] in runner.send(.probed(probe, isReached: $0)) }
        case .planned: break
        case .log(let line): log.write(line)
        case .stopped:
            runner.close()
            store.close()
            prober.close()
            onStopped.take()?()
        }
    }

    /// The cluster's metrics are left out until they are known.
    func collectMetrics(into page: inout Exposition) {
        page.gauge(
            "martlet_scheduler_is_leader", .init(runner.core.isLeading),
            "1 if this scheduler leads.")
        guard let view = controllers.view else { return }
        HealthMetrics.write(view, at: Loop.wallClock, into: &page)
    }

    func close(then: @escaping () -> Void) {
        controllers.close()
        bans.close()
        onStopped = then
        runner.send(.stop)
    }
}
