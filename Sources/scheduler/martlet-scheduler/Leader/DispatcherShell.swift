import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import Problems
import Prometheus
import Scheduling

/// Performs the effects of `Dispatcher`, and runs what else only the leader does.
final class DispatcherShell {
    private let runner: CoreRunner<Dispatcher>
    private let store: StoreShell<Dispatcher.Call>
    private let prober: ReachabilityProber
    /// Every candidate follows the cluster, so that a new leader continues where the old one stopped.
    private let mirror: ClusterMirror
    private let timeline: TimelineWriter
    private let notifier: ProblemNotifier
    private let bans: BanPublisher
    private let rollouts: RolloutDriver
    private let plans: [PlanWriter]
    private let projects: ProjectDriver
    private let images: ImageCollector
    private let volumes: VolumeDriver
    private let log: Log
    private var onStopped: (() -> Void)?

    init(_ client: Client, _ options: Options, _ log: Log) {
        let core = Dispatcher(
            machine: options.machine, isBalancing: options.isBalancing, seed: Loop.seed())
        runner = CoreRunner(core, on: client.loop)
        store = StoreShell(client) { [runner] in runner.send(.store($0)) }
        prober = ReachabilityProber(client)
        timeline = TimelineWriter(client) { [runner] in runner.core.isLeading }
        mirror = ClusterMirror(client, RecordKind.allCases)
        volumes = VolumeDriver(client, mirror, log) { [runner] in runner.core.leadership }
        plans =
            [volumes.writer]
            + [PlanWriter.Plan.network, .ingress(leader: options.machine)].map {
                [mirror, runner] in
                PlanWriter($0, client, mirror, log) { runner.core.isLeading }
            }
        projects = ProjectDriver(client, mirror, log) { [runner] in runner.core.leadership }
        images = ImageCollector(client, mirror, log) { [runner] in runner.core.isLeading }
        mirror.onNotice = { [timeline, weak images, plans, weak projects] in
            projects?.wake()
            timeline.handle($0)
            images?.handle($0)
            for plan in plans { plan.handle($0) }
        }
        notifier = ProblemNotifier(client, mirror, machine: options.machine, log) { [runner] in
            runner.core.leadership
        }
        bans = BanPublisher(client) { [runner] in runner.core.bans }
        rollouts = RolloutDriver(
            client, mirror, machine: options.machine, log,
            leadership: { [runner] in runner.core.leadership },
            onHints: { [runner] in runner.send(.rollouts($0)) })
        self.log = log
        runner.perform = { [weak self] in self?.perform($0) }
        runner.send(.start)
    }

    private func perform(_ effect: Dispatcher.Effect) {
        for plan in plans { plan.checkLeadership() }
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
        guard mirror.isLoaded, mirror.view.store != nil else { return }
        HealthMetrics.write(mirror.view, at: Loop.wallClock, into: &page)
    }

    func close(then: @escaping () -> Void) {
        mirror.close()
        timeline.close()
        notifier.close()
        bans.close()
        images.close()
        for plan in plans { plan.close() }
        rollouts.close()
        projects.close()
        volumes.close()
        onStopped = then
        runner.send(.stop)
    }
}
