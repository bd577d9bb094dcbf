import Client
import Daemon
import EventLoop
import Scheduling

/// Performs the effects of `Dispatcher`.
final class DispatcherShell {
    private let runner: CoreRunner<Dispatcher>
    private let store: StoreShell<Dispatcher.Call>
    private let prober: ReachabilityProber
    private let timeline: TimelineWriter
    private let log: Log
    private var onStopped: (() -> Void)?

    init(_ client: Client, _ options: Options, _ log: Log) {
        let core = Dispatcher(
            machine: options.machine, isBalancing: options.isBalancing, seed: Loop.seed())
        runner = CoreRunner(core, on: client.loop)
        store = StoreShell(client) { [runner] in runner.send(.store($0)) }
        prober = ReachabilityProber(client)
        timeline = TimelineWriter(client) { [runner] in runner.core.isLeading }
        self.log = log
        runner.perform = { [weak self] in self?.perform($0) }
        runner.send(.start)
    }

    private func perform(_ effect: Dispatcher.Effect) {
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

    func close(then: @escaping () -> Void) {
        timeline.close()
        onStopped = then
        runner.send(.stop)
    }
}
