internal import Base
internal import Placement
internal import Readiness
internal import UnitFiles

/// Gives a service's states to its `ReadinessTimer`, and puts a failure into words.
struct ServiceTimer {
    private(set) var status: ServiceStatus
    /// The last instance that was down or not healthy. It may have left its machine since.
    private(set) var suspect: ServiceStatus?
    private var timer: ReadinessTimer
    /// How long an instance may fail its container's check; nil if only the deadline counts.
    private let checkLimit: Instant.Span?

    /// The instance that runs and is not healthy yet, and since when.
    private var unready: (unit: String, since: Instant)?
    private var mostHealthy = 0
    private var lastRestart: Instant?
    private var startedSince: Instant?

    var terms: ReadinessTerms { timer.terms }
    var hasFailed: Bool { timer.failingSince != nil }

    init(
        _ policy: UpdatePolicy, checkLimit: Instant.Span? = nil, _ status: ServiceStatus,
        at now: Instant
    ) {
        (self.checkLimit, self.status) = (checkLimit, status)
        timer = ReadinessTimer(policy.terms, at: now)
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
        if status.restarts > self.status.restarts { lastRestart = now }
        self.status = status
        // An instance that only starts says less than one that has failed.
        if !status.unit.isEmpty,
            status.state == .failing || status.unready != nil && suspect?.state != .failing
        {
            suspect = status
        }
        if status.wasCrashing { timer.noteRestart() }
        timer.observe(status.state.observation, restarts: status.restarts, at: now)
        startedSince = status.state <= .busy ? startedSince ?? now : nil
        if unready?.unit != status.unready { unready = status.unready.map { ($0, now) } }
        if isSteady(at: now) { suspect = nil }
        if status.healthy > mostHealthy { timer.noteProgress(at: now) }
        mostHealthy = max(mostHealthy, status.healthy)
    }

    /// Another service, which this one may need, is still on its way.
    mutating func excuseFailure(at now: Instant) { timer.excuseFailure(at: now) }

    /// Its time begins again.
    mutating func restart(at now: Instant) {
        timer.noteProgress(at: now)
        excuseFailure(at: now)
    }

    /// It has been healthy for as long as its `Update=` asks.
    func isSteady(at now: Instant) -> Bool { timer.verdict(at: now) == .passed }

    func hasStarted(at now: Instant) -> Bool {
        status.isReady || startedSince.map { now.since($0) >= Limits.startedDependency } ?? false
    }

    /// Why it is given up; nil while it may still become healthy.
    func failure(under terms: ReadinessTerms, at now: Instant) -> String? {
        guard !status.isReady else {
            // It may look ready at every pass, and restart between them.
            let verdict = lastRestart.map { timer.verdict(at: $0, under: terms) }
            return verdict == .failed(.deadline)
                ? "still restarting after \(terms.deadline?.words ?? "")" : nil
        }
        switch timer.verdict(at: now, under: terms) {
        case .failed(.keptFailing): return status.detail
        case .failed(.failed): return suspect?.state == .failing ? suspect?.detail : status.detail
        case .failed(.deadline):
            return "not healthy after \(terms.deadline?.words ?? "")"
                + (status.detail.isEmpty ? "" : "; \(status.detail)")
        case .waiting, .passed:
            guard let checkLimit, let unready, now.since(unready.since) >= checkLimit else {
                return nil
            }
            return
                "not healthy after \(checkLimit.words), which is what 'start_period' and 'retries' "
                + "allow; \(status.detail)"
        }
    }
}

extension ServiceStatus.State {
    fileprivate var observation: ReadinessTimer.Observation {
        switch self {
        case .completed: .ended
        case .healthy: .ready
        case .started, .starting: .starting
        case .busy, .pulling: .busy
        case .failing: .failing
        case .failed: .failed
        }
    }
}
