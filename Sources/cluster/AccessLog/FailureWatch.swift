internal import Base

/// Decides whether a domain mostly fails, by the last requests that reached its service.
///
/// It takes more to begin than to go on, so a domain near the threshold does not come and go.
struct FailureWatch: Sendable {
    private(set) var isFailing = false
    /// The oldest comes first. Only as many are kept as make up a sample.
    private var tallies: [(time: Instant, judged: Int, failed: Int)] = []
    private var lastError = Instant.zero

    mutating func add(judged: Int, failed: Int, at now: Instant) {
        if judged > 0 { tallies.append((now, judged, failed)) }
        if failed > 0 { lastError = now }
        tallies.removeAll { now.since($0.time) >= Limits.window }
        let size = isFailing ? Limits.recoverySample : Limits.failureSample
        while sum(tallies.dropFirst()).judged >= size { tallies.removeFirst() }
        let sample = sum(tallies[...])
        guard now.since(lastError) < Limits.failureSilence else {
            if isFailing { self = FailureWatch() }
            return
        }
        guard sample.judged >= size else { return }
        isFailing = sample.failed * (isFailing ? 3 : 2) > sample.judged
    }

    private func sum(_ tallies: ArraySlice<(time: Instant, judged: Int, failed: Int)>) -> (
        judged: Int, failed: Int
    ) {
        tallies.reduce((0, 0)) { ($0.0 + $1.judged, $0.1 + $1.failed) }
    }
}
