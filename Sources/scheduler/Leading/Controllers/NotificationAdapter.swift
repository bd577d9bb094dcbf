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
    /// It is `never` once the watch has delivered the URLs.
    private var nextLocalRead = Instant.zero
    /// The machines in a member's own state, which say on which one each member runs.
    private var localMachines: [KeyValue] = []

    init(machine: String) { tracker = ProblemTracker(machine: machine) }

    mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {
        guard prefix == SystemKeys.webhookURL else { return }
        (nextLocalRead, localMachines) = (.never, [])
        setURLs(update)
    }

    private mutating func setURLs(_ update: WatchUpdate) {
        for kind in WebhookKind.allCases {
            var (isGiven, url) = (update.isSnapshot, [UInt8]?.none)
            update.replay { if $0.key == kind.urlKey { (isGiven, url) = (true, $1) } }
            if isGiven { tracker.setURL(url.map { String(decoding: $0, as: UTF8.self) }, of: kind) }
        }
    }

    mutating func observe(_ pass: inout Pass) {
        pass.review = Limits.notifications
        readWithoutQuorum(&pass)
        var view = pass.view
        for pair in localMachines { view.apply(pair, pair.value) }
        tracker.observe(
            view, isCurrent: pass.isCurrent, term: pass.leadership?.condition.number, at: pass.wall)
        for request in exchange(&requests, with: []) { send(request, &pass) }
        while let request = tracker.takeRequest(at: pass.wall) { send(request, &pass) }
    }

    /// A watch cannot begin without a quorum, so a scheduler that starts then reads a member's own state.
    private mutating func readWithoutQuorum(_ pass: inout Pass) {
        guard nextLocalRead <= pass.time.now, let store = pass.view.store, store.leading == nil
        else { return }
        let queries = [SystemKeys.webhookURL, SystemKeys.machines].map {
            var request = RangeRequest.all(under: $0)
            request.serializable = true
            return Query.range(request)
        }
        guard let answers = pass.queries.take(queries) else { return }
        nextLocalRead = pass.time.now + Limits.localRead
        if case .store(.range(let urls)) = answers[0] { setURLs(.snapshot(urls.kvs)) }
        if case .store(.range(let machines)) = answers[1] { localMachines = machines.kvs }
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
        return operations.isEmpty ? [] : [Write(transaction: TxnRequest(success: operations))]
    }

    mutating func finish(_ write: Write, isStored: Bool) {
        if !isStored { tracker.writeFailed(write.transaction.success) }
    }
}
