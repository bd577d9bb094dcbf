internal import Wire

extension RequestCounts {
    static let zero = RequestCounts(
        statuses: Array(repeating: 0, count: 6),
        latencies: Array(repeating: 0, count: Limits.latencyBounds.count + 1))

    var requests: Int64 { statuses.reduce(0, &+) }

    /// The counts must have the size of `zero`. `latency` is in milliseconds.
    mutating func add(status: Int?, latency: Int?) {
        statuses[(status ?? 0) / 100] += 1
        guard status != nil, let latency else { return }
        let bucket = Limits.latencyBounds.firstIndex { latency <= $0 }
        latencies[bucket ?? Limits.latencyBounds.count] += 1
        latencySumMs &+= UInt64(latency)
    }

    /// The sum has the size of `zero`, whatever another machine has sent, and cannot overflow.
    static func sum(_ all: some Sequence<RequestCounts>) -> RequestCounts {
        func add(_ numbers: [Int64], to sums: inout [Int64]) {
            for (index, number) in zip(sums.indices, numbers) {
                sums[index] = min(sums[index] + min(max(0, number), 1 << 48), 1 << 48)
            }
        }
        return all.reduce(into: .zero) { sum, counts in
            add(counts.statuses, to: &sum.statuses)
            add(counts.latencies, to: &sum.latencies)
            sum.latencySumMs &+= counts.latencySumMs
        }
    }
}
