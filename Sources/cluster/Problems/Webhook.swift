package import Base
package import ClusterModel
internal import Wire

/// One request to the webhook or the heartbeat; docs/reference/health.md describes its body.
package struct WebhookRequest: Equatable, Sendable {
    package let kind: WebhookKind
    package let url: String
    /// A heartbeat has none.
    package let body: String?
    /// The records as they were announced.
    fileprivate let records: [String: ProblemRecord]
}

/// A URL that the cluster calls, and the state of the requests to it.
package struct Webhook: Equatable, Sendable {
    private let kind: WebhookKind
    private(set) var url: String?
    /// Nil unless this scheduler leads.
    private var status: WebhookStatus?
    private var isStatusUnwritten = false
    fileprivate var isRequesting = false
    private var pause = Limits.firstRetry
    fileprivate var retry = Instant.zero

    init(_ kind: WebhookKind) { self.kind = kind }

    /// Identifies a URL in records that more people may read than the URL itself.
    package static func hash(of url: String) -> UInt64 { max(1, Hash64.of(Array(url.utf8))) }

    /// Why the text cannot be used as the URL; nil if it can.
    package static func fault(in url: String) -> String? {
        guard let scheme = ["http://", "https://"].first(where: url.lowercased().hasPrefix),
            url.dropFirst(scheme.count).first.map({ $0 != "/" }) == true
        else { return "it must begin with http:// or https:// and a host" }
        guard url.utf8.count <= 2_048 else { return "it is longer than 2,048 bytes" }
        return url.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
            ? nil : "write blanks and characters outside ASCII as %XX"
    }

    fileprivate var hash: UInt64 { url.map(Webhook.hash) ?? 0 }

    /// Until a URL has answered once, it is sent a request even without a problem.
    fileprivate var isUnproven: Bool {
        status.map { $0.urlHash != hash || !$0.failure.isEmpty } ?? false
    }

    fileprivate func mayRequest(at now: Instant) -> Bool {
        !isRequesting && (retry <= now || retry.since(now) > Limits.longestRetry)
    }

    fileprivate mutating func setURL(_ url: String?) {
        guard url != self.url else { return }
        (self.url, pause, retry) = (url, Limits.firstRetry, .zero)
        if url == nil { update(WebhookStatus()) }
    }

    mutating func setStatus(_ stored: WebhookStatus?) {
        (status, isStatusUnwritten) = (stored, false)
        if url == nil { update(WebhookStatus()) }
    }

    fileprivate mutating func finish(failure: String?, at now: Instant) {
        retry = failure == nil ? .zero : now + pause
        pause =
            failure == nil
            ? Limits.firstRetry
            : min(Instant.Span(nanoseconds: pause.nanoseconds * 2), Limits.longestRetry)
        let since = status?.urlHash == hash && status?.since != 0 ? status?.since : nil
        // The text of a failure may hold a duration, which is not worth a write.
        guard failure == nil || since == nil else { return }
        update(
            WebhookStatus(
                urlHash: hash, failure: failure ?? "", since: failure == nil ? 0 : now.nanoseconds))
    }

    private mutating func update(_ new: WebhookStatus) {
        guard status != nil, status != new else { return }
        (status, isStatusUnwritten) = (new, true)
    }

    mutating func takeWrites() -> [Operation] {
        guard exchange(&isStatusUnwritten, with: false), let status else { return [] }
        return [.write(kind.statusKey, status.urlHash == 0 ? nil : status.encoded)]
    }

    mutating func writeFailed() { isStatusUnwritten = true }
}

extension ProblemTracker {
    subscript(kind: WebhookKind) -> Webhook {
        get { kind == .problems ? webhook : heartbeatURL }
        set { if kind == .problems { webhook = newValue } else { heartbeatURL = newValue } }
    }

    package mutating func setURL(_ url: String?, of kind: WebhookKind = .problems) {
        self[kind].setURL(url)
    }

    /// The next request, which `finish` must follow; nil if none is due.
    package mutating func takeRequest(at now: Instant) -> WebhookRequest? {
        guard let request = announcement(at: now) ?? takeHeartbeat(at: now) else { return nil }
        self[request.kind].isRequesting = true
        return request
    }

    private mutating func takeHeartbeat(at now: Instant) -> WebhookRequest? {
        guard let url = heartbeatURL.url, heartbeatURL.mayRequest(at: now),
            heartbeat.takeCall(isUnproven: heartbeatURL.isUnproven, at: now)
        else { return nil }
        return WebhookRequest(kind: .heartbeat, url: url, body: nil, records: [:])
    }

    private func announcement(at now: Instant) -> WebhookRequest? {
        guard let url = webhook.url, webhook.mayRequest(at: now) else { return nil }
        let hash = webhook.hash
        let news = records.filter {
            unstored[$0] == nil
                && ($1.ended != 0 || $1.announcedTo != hash || changes.isNews($0, $1, at: now))
        }
        .compactMap { Problem($0, $1) }.sorted().prefix(Limits.batch)
        guard !news.isEmpty || webhook.isUnproven else { return nil }
        // One that began and ended while the webhook was down is announced in both states.
        let notices = news.flatMap { problem in
            let record = records[problem.id]!
            let firing = Notice(problem: problem)
            guard record.ended != 0 else { return [firing] }
            let resolved = Notice(problem: problem, ended: Instant(nanoseconds: record.ended))
            return record.announcedTo == hash ? [resolved] : [firing, resolved]
        }
        return WebhookRequest(
            kind: .problems, url: url, body: Notice.body(notices, cluster: cluster),
            records: Dictionary(uniqueKeysWithValues: news.map { ($0.id, records[$0.id]!) }))
    }

    /// `failure` is nil if the webhook has accepted the request. Returns whether this is the first
    /// of a series of failures.
    @discardableResult
    package mutating func finish(_ request: WebhookRequest, failure: String?, at now: Instant)
        -> Bool
    {
        self[request.kind].isRequesting = false
        guard request.url == self[request.kind].url else { return false }
        let wasWorking = self[request.kind].retry == .zero
        self[request.kind].finish(failure: failure, at: now)
        if failure == nil { markAnnounced(request) }
        return wasWorking && failure != nil
    }

    private mutating func markAnnounced(_ request: WebhookRequest) {
        for (id, sent) in request.records {
            guard var record = records[id] else { continue }
            let isCurrent = sent.ended == 0 && (sent.isError || !record.isError)
            record.announcedTo = isCurrent ? webhook.hash : 0
            record.noteAnnouncement(of: sent)
            records[id] = sent.ended != 0 && record.ended != 0 ? nil : record
            unwritten.insert(id)
        }
    }
}

/// The beginning or the end of a problem.
private struct Notice {
    let problem: Problem
    var ended: Instant?

    var json: JSON {
        let state = JSON([
            "status": .string(ended == nil ? "firing" : "resolved"),
            "ended": .time(ended),
        ])
        return .object((state.members ?? []) + (problem.json.members ?? []))
    }

    var line: String {
        "\(ended == nil ? problem.severity.rawValue : "resolved"): \(problem.sentence)"
    }

    static func body(_ notices: [Notice], cluster: UInt64) -> String {
        var lines = notices.prefix(Limits.namedProblems).map(\.line)
        if notices.count > lines.count { lines.append("and \(notices.count - lines.count) more") }
        if notices.isEmpty { lines = ["problems will be reported here"] }
        // Chat services read these three characters of `text` as markup.
        let text = lines.map { "Martlet: \($0)" }.joined(separator: "\n")
            .replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
        return JSON([
            "cluster": .string(Hex.id(cluster)), "text": .string(text),
            "problems": .array(notices.map(\.json)),
        ]).line
    }
}
