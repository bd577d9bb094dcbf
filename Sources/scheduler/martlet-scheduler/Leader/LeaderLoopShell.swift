import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import Fetch
import Leading
import Placement
import Scheduling
import TLS
import Tickets
import Wire

/// Performs the effects of `LeaderLoop`.
final class LeaderLoopShell {
    private let client: Client
    private let runner: CoreRunner<LeaderLoop>
    private let store: StoreShell<LeaderLoop.Call>
    private let prober: ReachabilityProber
    private let webhook: WebhookFile
    private let log: Log
    private let onHints: (RolloutHints) -> Void
    private var http: HTTPClient?
    private var pulls: [ControllerKind: TagPull] = [:]
    private var dispatcherRefusal: String?

    private static let requestTimeout = Instant.Span.seconds(10)

    init(
        _ client: Client, _ options: Options, _ log: Log, onHints: @escaping (RolloutHints) -> Void
    ) {
        (self.client, self.log, self.onHints) = (client, log, onHints)
        webhook = WebhookFile(directory: options.data)
        let core = LeaderLoop(machine: options.machine, savedWebhook: webhook.url) {
            Secret.random(count: Tickets.Limits.secret)
        }
        runner = CoreRunner(core, on: client.loop)
        store = StoreShell(client) { [runner] in runner.send(.store($0)) }
        prober = ReachabilityProber(client)
        runner.perform = { [weak self] in self?.perform($0) }
        runner.onTick = { [weak self] in self?.runner.send(.tickTook($0)) }
        runner.send(.start)
    }

    /// Nil until the cluster has been read.
    var view: ClusterView? { runner.core.isLoaded ? runner.core.view : nil }

    /// `condition` is that of `Dispatcher.leadership`.
    func lead(under condition: Compare?) {
        let cluster = client.clusterID ?? 0
        runner.send(.leadership(condition.map { Leadership(condition: $0, cluster: cluster) }))
    }

    func set(dispatcherRefusal refusal: String?) {
        guard exchange(&dispatcherRefusal, with: refusal) != refusal else { return }
        runner.send(.dispatcherRefused(refusal))
    }

    private func perform(_ effect: LeaderLoop.Effect) {
        let runner = runner
        switch effect {
        case .store(let effect): store.perform(effect)
        case .survey: StoreSurvey.run(with: client) { runner.send(.surveyed($0.report)) }
        case .readLog(let call, let query):
            LogTail.read(query, client, in: runner.core.view) {
                runner.send(.answered(call, .lines($0)))
            }
        case .connect(let call, let address, let via):
            prober.perform(MachineReachRequest(address: address, connectOnly: true), via: via) {
                runner.send(.answered(call, .reached($0)))
            }
        case .request(let call, let url, let body):
            request(url, body) { runner.send(.answered(call, .delivered(failure: $0))) }
        case .pull(let call, let query):
            guard case .query(let kind, _) = call else { preconditionFailure("a pull is a query") }
            pulls[kind]?.close()
            pulls[kind] = TagPull(query, client, in: runner.core.view) {
                runner.send(.answered(call, $0))
            }
        case .saveWebhook(let url): webhook.save(url, log)
        case .hints(let hints): onHints(hints)
        case .log(let line): log.write(line)
        }
    }

    private func request(_ url: String, _ body: String?, then: @escaping (String?) -> Void) {
        let settings = HTTPClient.Settings(
            agent: "martlet-scheduler/\(Options.version)", timeout: LeaderLoopShell.requestTimeout,
            usesProxy: true)
        let http = self.http ?? HTTPClient(on: client.loop, settings)
        self.http = http
        var message = HTTPClient.Request(url: url, body: body, authorization: nil, limit: 1 << 20)
        if body != nil { message.headers = ["Content-Type: application/json"] }
        http.send(message) { then(LeaderLoopShell.failure($0)) }
    }

    private static func failure(_ result: Result<HTTPClient.Response, HTTPClient.Failure>)
        -> String?
    {
        switch result {
        case .success(let response):
            response.status / 100 == 2 ? nil : "HTTP status \(response.status)"
        case .failure(.tooLarge): "its response is larger than 1 MiB"
        case .failure(.untrustedServer(let reason)), .failure(.failed(let reason)): reason
        }
    }

    func close() {
        runner.close()
        store.close()
        prober.close()
        http?.close()
        for pull in exchange(&pulls, with: [:]).values { pull.close() }
    }
}
