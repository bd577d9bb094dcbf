import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import Fetch
import Problems
import Wire

/// Feeds `ProblemTracker`, writes its records, and sends its requests to the webhook.
final class ProblemNotifier {
    private let client: Client
    private let mirror: ClusterMirror
    /// The condition under which this scheduler leads; nil if it does not.
    private let leadership: () -> Compare?
    private let log: Log
    private var tracker: ProblemTracker
    private var urlReplica: Replica?
    /// The webhook is not known before this is true.
    private var hasURL = false
    private var http: HTTPClient?
    private var timer: Timer?
    private var nextSurvey = Instant.zero
    private var isWriting = false

    private static let interval = Instant.Span.seconds(1)
    /// In a large cluster the interval grows to this many times the duration of one evaluation.
    private static let idleFactor: UInt64 = 20
    private static let surveyInterval = (
        leading: Instant.Span.seconds(2), standby: Instant.Span.seconds(5)
    )
    private static let requestTimeout = Instant.Span.seconds(10)

    init(
        _ client: Client, _ mirror: ClusterMirror, machine: String, _ log: Log,
        leadership: @escaping () -> Compare?
    ) {
        (self.client, self.mirror, self.log, self.leadership) = (client, mirror, log, leadership)
        tracker = ProblemTracker(machine: machine)
        urlReplica = client.replica(SystemKeys.webhookURL, to: []) { [weak self] in self?.setURL($0)
        }
        timer = Timer(on: client.loop) { [weak self] _ in self?.evaluate() }
        timer?.start(after: ProblemNotifier.interval)
    }

    private func setURL(_ notice: Replica.Notice) {
        switch notice {
        case .whole(let pairs, _):
            hasURL = true
            setURL(pairs.first?.value)
        case .changed: notice.replay(reset: {}, apply: { setURL($1) })
        case .stale, .fresh: break
        }
    }

    private func setURL(_ value: [UInt8]?) {
        tracker.setURL(value.map { String(decoding: $0, as: UTF8.self) })
    }

    private func evaluate() {
        if nextSurvey <= client.loop.now { survey() }
        let started = Loop.clock
        tracker.observe(
            mirror.view, isCurrent: hasURL && mirror.staleness == nil, term: leadership()?.number,
            at: Loop.wallClock)
        let rest = Loop.clock.since(started).nanoseconds * ProblemNotifier.idleFactor
        timer?.start(after: max(ProblemNotifier.interval, Instant.Span(nanoseconds: rest)))
        write()
        notify()
    }

    private func survey() {
        nextSurvey = .never
        StoreSurvey.run(with: client) { [weak self] findings in
            guard let self else { return }
            mirror.view.store = findings.report
            let pauses = ProblemNotifier.surveyInterval
            let isQuiet = leadership() == nil && findings.report.leading != nil
            nextSurvey = client.loop.now + (isQuiet ? pauses.standby : pauses.leading)
        }
    }

    private func write() {
        guard !isWriting, timer != nil, let condition = leadership() else { return }
        let operations = tracker.takeWrites()
        guard !operations.isEmpty else { return }
        isWriting = true
        let request = TxnRequest(compare: [condition], success: operations)
        client.transact(request, CallPolicy(mayRepeat: true)) { [weak self] outcome in
            self?.isWriting = false
            guard (try? outcome.get().succeeded) == true else {
                return self?.tracker.writeFailed(operations) ?? ()
            }
            self?.write()
        }
    }

    private func notify() {
        guard timer != nil, let request = tracker.takeRequest(at: Loop.wallClock) else { return }
        let settings = HTTPClient.Settings(
            agent: "martlet-scheduler/\(Options.version)", timeout: ProblemNotifier.requestTimeout,
            usesProxy: true)
        let http = self.http ?? HTTPClient(on: client.loop, settings)
        self.http = http
        var message = HTTPClient.Request(
            url: request.url, body: request.body, authorization: nil, limit: 1 << 20)
        message.headers = ["Content-Type: application/json"]
        http.send(message) { [weak self] in self?.finish(request, ProblemNotifier.failure($0)) }
    }

    private func finish(_ request: WebhookRequest, _ failure: String?) {
        if tracker.finish(request, failure: failure, at: Loop.wallClock), let failure {
            log.warning("cannot notify the webhook: \(TerminalText.escape(failure)); retrying")
        }
        write()
        notify()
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
        urlReplica?.cancel()
        timer.take()?.close()
        http?.close()
    }
}
