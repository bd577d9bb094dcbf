package import Base

/// Decides whether `podman pull` has stalled, from what /proc shows of it.
///
/// podman reads all that it downloads and unpacks, so `rchar` in /proc/PID/io grows with its work.
/// It also grows while podman is idle, because the Go runtime wakes itself several times a second
/// by reading 8 bytes from an eventfd. So only reads that are larger on average count as progress.
package struct PullProgress: Sendable {
    package static let timeoutSeconds: UInt64 = 60
    /// The average size of a read, in bytes, up to which podman is idle.
    private static let idleReadSize: UInt64 = 16

    private let process: Int32
    private var bytes: UInt64 = 0
    private var reads: UInt64 = 0
    private var lastProgress: Instant

    package init(of process: Int32, at now: Instant) {
        self.process = process
        lastProgress = now
    }

    /// Takes the text of /proc/PID/io and of /proc/locks, about once a second.
    ///
    /// A pull that waits for a file lock has not stalled: another pull holds the lock of podman's
    /// storage while it unpacks a layer. Neither has one whose counters cannot be read.
    package mutating func isStalled(io: String, locks: String, at now: Instant) -> Bool {
        if advance(io) || isWaiting(locks) { lastProgress = now }
        return now.since(lastProgress) >= .seconds(PullProgress.timeoutSeconds)
    }

    package static func failure(pulling image: String) -> Failure {
        Failure("cannot pull '\(image)': no progress for \(timeoutSeconds) s")
    }

    private mutating func advance(_ io: String) -> Bool {
        let words = io.split(whereSeparator: \.isWhitespace)
        let counter = { (name: Substring) in
            words.drop { $0 != name }.dropFirst().first.flatMap { UInt64($0) }
        }
        guard let newBytes = counter("rchar:"), let newReads = counter("syscr:") else {
            return true
        }
        defer { (bytes, reads) = (newBytes, newReads) }
        return newBytes &- bytes > (newReads &- reads) &* PullProgress.idleReadSize
    }

    /// A waiter's line is like "1: -> POSIX ADVISORY WRITE PID 08:01:52 0 EOF"; see proc_locks(5).
    private func isWaiting(_ locks: String) -> Bool {
        locks.split(separator: "\n").contains { line in
            let words = line.split(separator: " ")
            return words.count > 5 && words[1] == "->" && Int32(words[5]) == process
        }
    }
}
