internal import Base
internal import Placement
internal import UnitFiles

/// How long a service has been in its states, as one leader has seen it.
struct ServiceTimer {
    private(set) var status: ServiceStatus
    /// The last instance that was down or not healthy. It may have left its machine since.
    private(set) var suspect: ServiceStatus?
    private let policy: UpdatePolicy
    /// How long an instance may fail its container's check; nil if only the deadline counts.
    private let checkLimit: Instant.Span?
    private var lastProgress: Instant
    /// The instance that runs and is not healthy yet, and since when.
    private var unready: (unit: String, since: Instant)?
    private var mostHealthy = 0
    private var startedSince: Instant?
    private var readySince: Instant?
    /// A service that is restarted looks well for a moment, so only a steady one has recovered.
    private(set) var failingSince: Instant?

    init(
        _ policy: UpdatePolicy, checkLimit: Instant.Span? = nil, _ status: ServiceStatus,
        at now: Instant
    ) {
        (self.policy, self.checkLimit, self.status, lastProgress) = (
            policy, checkLimit, status, now
        )
    }

    /// The time after which Docker calls a container unhealthy. An explicit `deadline` replaces it.
    static func checkLimit(_ file: UnitFile, _ policy: UpdatePolicy) -> Instant.Span? {
        guard file.value("Container", "HealthCmd") != nil,
            policy.deadline == UpdatePolicy().deadline
        else { return nil }
        func milliseconds(_ key: String, or usual: String) -> UInt64? {
            let text = file.value("Container", key) ?? usual
            let number = text.prefix { $0.isNumber }
            let factor: UInt64? = ["s": 1_000, "ms": 1][String(text.dropFirst(number.count))]
            return UInt32(number).flatMap { count in factor.map { UInt64(count) * $0 } }
        }
        guard let start = milliseconds("HealthStartPeriod", or: "0s"),
            let interval = milliseconds("HealthInterval", or: "30s"),
            let retries = UInt16(file.value("Container", "HealthRetries") ?? "3")
        else { return nil }
        let limit = min(start + UInt64(retries) * interval, policy.deadline.nanoseconds / 1_000_000)
        return max(Limits.shortestCheck, .milliseconds(limit))
    }

    mutating func observe(_ status: ServiceStatus, at now: Instant) {
        self.status = status
        // An instance that only starts says less than one that has failed.
        if !status.unit.isEmpty,
            status.state == .failing || status.unready != nil && suspect?.state != .failing
        {
            suspect = status
        }
        readySince = status.isReady ? readySince ?? now : nil
        startedSince = status.state <= .busy ? startedSince ?? now : nil
        if unready?.unit != status.unready { unready = status.unready.map { ($0, now) } }
        if status.state == .failing { failingSince = failingSince ?? now }
        if isSteady(at: now) { (failingSince, suspect) = (nil, nil) }
        if [.pulling, .busy].contains(status.state) || status.healthy > mostHealthy
            || isSteady(at: now)
        {
            lastProgress = now
        }
        mostHealthy = max(mostHealthy, status.healthy)
    }

    /// Another service, which this one may need, is still on its way.
    mutating func excuseFailure(at now: Instant) { failingSince = failingSince.map { _ in now } }

    /// Its time begins again.
    mutating func restart(at now: Instant) {
        lastProgress = now
        excuseFailure(at: now)
    }

    /// It has been healthy for as long as its `Update=` asks.
    func isSteady(at now: Instant) -> Bool {
        status.state == .completed || readySince.map { now.since($0) >= policy.healthy } ?? false
    }

    func hasStarted(at now: Instant) -> Bool {
        status.isReady || startedSince.map { now.since($0) >= Limits.startedDependency } ?? false
    }

    /// Why it is given up; nil while it may still become healthy. `limit` replaces its deadline.
    func failure(grace: Instant.Span, limit: Instant.Span? = nil, at now: Instant) -> String? {
        guard !status.isReady else { return nil }
        let hasKeptFailing = status.state == .failing && now.since(failingSince ?? now) >= grace
        if hasKeptFailing { return status.detail }
        if status.state == .failed {
            return suspect?.state == .failing ? suspect?.detail : status.detail
        }
        if let checkLimit, let unready, now.since(unready.since) >= checkLimit {
            return
                "not healthy after \(checkLimit.words), which is what 'start_period' and 'retries' "
                + "allow; \(status.detail)"
        }
        let deadline = limit ?? policy.deadline
        guard now.since(lastProgress) >= deadline else { return nil }
        return "not healthy after \(deadline.words)"
            + (status.detail.isEmpty ? "" : "; \(status.detail)")
    }
}
