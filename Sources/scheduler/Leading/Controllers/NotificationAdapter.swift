internal import Base
internal import ClusterModel
internal import Problems
internal import Scheduling
internal import Wire

/// Runs `ProblemTracker`: stores its records, and sends its requests to the webhook and the heartbeat.
struct NotificationAdapter: LeaderController {
    let subject = "the list of problems"
    /// The key of the heartbeat's URL begins with that of the webhook's.
    let prefixes = [SystemKeys.webhookURL]
    private var tracker: ProblemTracker
    private var requests: [WebhookRequest] = []
    /// By key.
    private var urls: [[UInt8]: String] = [:]
    private var savedWebhook: String?

    init(machine: String, savedWebhook: String?) {
        tracker = ProblemTracker(machine: machine)
        self.savedWebhook = savedWebhook
        urls[SystemKeys.webhookURL] = savedWebhook
    }

    mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {
        guard prefix == SystemKeys.webhookURL else { return }
        if update.isSnapshot { urls = [:] }
        update.replay { urls[$0.key] = $1.map { String(decoding: $0, as: UTF8.self) } }
    }

    mutating func observe(_ pass: inout Pass) {
        pass.review = Limits.notifications
        let webhook = urls[SystemKeys.webhookURL]
        if exchange(&savedWebhook, with: webhook) != webhook { pass.emit(.saveWebhook(webhook)) }
        for kind in WebhookKind.allCases { tracker.setURL(urls[kind.urlKey], of: kind) }
        tracker.observe(
            pass.view, isCurrent: pass.isCurrent, term: pass.leadership?.condition.number,
            refusals: pass.refusals, at: pass.wall)
        for request in exchange(&requests, with: []) { send(request, &pass) }
        while let request = tracker.takeRequest(at: pass.wall) { send(request, &pass) }
    }

    private mutating func send(_ request: WebhookRequest, _ pass: inout Pass) {
        let query = Query.request(url: request.url, body: request.body)
        guard case .delivered(let failure)? = pass.queries.take(query) else {
            return requests.append(request)
        }
        guard tracker.finish(request, failure: failure, at: pass.wall), let failure else { return }
        let text = "cannot notify the \(request.kind.rawValue): \(failure); retrying"
        pass.emit(.log(LogLine(.warning, text)))
    }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        let operations = tracker.takeWrites()
        return operations.isEmpty
            ? [] : [Write(transaction: TxnRequest(success: operations), atomicCount: 1)]
    }

    mutating func finish(_ write: Write, isStored: Bool) {
        if !isStored { tracker.writeFailed(write.transaction.success) }
    }
}
