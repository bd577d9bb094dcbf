/// Pairs the ends of systemd's jobs with those who wait for them.
///
/// A job's path is known only from the reply to the request, and the job may end before that reply
/// arrives. Results are therefore kept for as long as a request that preceded them is unanswered.
/// Several requests may be merged into one job.
struct JobTracker<Waiter> {
    private var lastRequest = 0
    private var oldestRequest = 1
    private var unanswered: Set<Int> = []
    private var waiters: [String: [Waiter]] = [:]
    private var results: [String: String] = [:]
    /// The keys of `results`, oldest first, each with the last request that preceded it.
    private var expiry: ArraySlice<(job: String, lastRequest: Int)> = []

    /// The paths of the jobs that are waited for.
    var awaited: [String] { waiters.keys.sorted() }
    var keptResults: Int { results.count }

    /// Notes that a request is sent, and returns its number.
    mutating func request() -> Int {
        lastRequest += 1
        unanswered.insert(lastRequest)
        return lastRequest
    }

    /// Notes the reply to a request. Returns the job's result if it has ended already; otherwise
    /// `waiter` is returned by a later `finish`.
    mutating func queued(_ request: Int, as job: String, waiter: Waiter) -> String? {
        defer { forget(request) }
        if let result = results[job] { return result }
        waiters[job, default: []].append(waiter)
        return nil
    }

    /// Notes that a request was answered without a job.
    mutating func forget(_ request: Int) {
        unanswered.remove(request)
        while oldestRequest <= lastRequest, !unanswered.contains(oldestRequest) {
            oldestRequest += 1
        }
        while let first = expiry.first, first.lastRequest < oldestRequest {
            results[first.job] = nil
            expiry.removeFirst()
        }
        if expiry.isEmpty { expiry = [] }
    }

    /// Notes the end of a job, whose result may be unknown, and returns those who wait for it.
    mutating func finish(_ job: String, result: String?) -> [Waiter] {
        if let result, !unanswered.isEmpty {
            results[job] = result
            expiry.append((job, lastRequest))
        }
        return waiters.removeValue(forKey: job) ?? []
    }

    /// Returns all waiters and forgets them.
    mutating func removeAll() -> [Waiter] { awaited.flatMap { finish($0, result: nil) } }
}
