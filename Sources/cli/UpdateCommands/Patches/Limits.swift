internal import Base

enum PatchJobLimits {
    /// Bytes of disk that a build needs, and that it leaves to the applications in any case.
    static let disk = (build: UInt64(800) << 20, reserve: UInt64(1) << 30)
    /// Bytes of available memory without which no build begins.
    static let memory: UInt64 = 800 << 20
    /// The bundles stay in the cluster, so their size matters less than the CPU time of a high level.
    static let level = (bundle: 6, delta: 12)
    /// A crash of the job's machine shows after this many seconds.
    static let leaseSeconds: Int64 = 60
    /// How long a requested check may take to begin.
    static let start = Instant.Span.seconds(90)
    static let poll = Instant.Span.seconds(1)
    /// A mirror that stalls must not hold the job up for hours.
    static let check = Instant.Span.seconds(1_800)
    static let build = Instant.Span.seconds(5 * 3_600)
    static let podman = Instant.Span.seconds(1_800)
    static let file = 4 << 20
}
