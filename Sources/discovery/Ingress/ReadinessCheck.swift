package import Base

/// The path that a load balancer asks, and the wait for its askers before the machine shuts down.
///
/// haproxy remembers who has asked lately, and how many failures each has had since its last success.
package struct ReadinessCheck: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        /// → `failing` when the machine is about to shut down.
        case passing
        /// → `noticed` when every balancer has had its failures, → `over` without any, or in the end.
        case failing(since: Instant)
        /// → `over` when the last requests have had time to arrive.
        case noticed(at: Instant)
        /// The shutdown may go on. → `passing` if none follows.
        case over(at: Instant)
    }

    package static let path = "/.martlet/ready"
    /// For haproxy's CLI.
    package static let question = "show table \(backend)"
    static let backend = "ready"

    package private(set) var phase = Phase.passing

    package init() {}

    /// Its server is never used. It is disabled to make the check fail, which takes no reload.
    static func sections(isPassing: Bool) -> [String] {
        let answer = "http-request return content-type text/plain hdr cache-control no-store status"
        return section(
            "backend \(backend)",
            [
                "stick-table type ipv6 size 256 expire \(Limits.checkIntervalSeconds)s store gpc0 peers reload",
                "http-request set-log-level silent", "http-request track-sc1 src",
                "\(answer) 200 string \"ready\\n\" if { nbsrv gt 0 } { sc1_clr_gpc0 ge 0 }",
                "http-request sc-inc-gpc0(1)", "\(answer) 503 string \"shutting down\\n\"",
                "server s0 127.0.0.1:1" + (isPassing ? "" : " disabled"),
            ])
    }

    package var isPassing: Bool { phase == .passing }

    package var holdsShutdown: Bool {
        switch phase {
        case .failing, .noticed: true
        case .passing, .over: false
        }
    }

    /// Without another ingress machine, a balancer has nowhere else to send its requests.
    package mutating func shutdownBegins(hasOthers: Bool, at now: Instant) {
        if isPassing, hasOthers { phase = .failing(since: now) }
    }

    /// `table` is the answer to `question`; nil if haproxy gave none.
    package mutating func advance(table: String?, at now: Instant) {
        switch phase {
        case .passing: break
        case .failing(let since):
            let failures = table.flatMap(ReadinessCheck.failures)
            if failures == [] || now.since(since) >= Limits.withdrawal {
                phase = .over(at: now)
            } else if failures?.allSatisfy({ $0 >= Limits.failedChecks }) == true {
                phase = .noticed(at: now)
            }
        case .noticed(let time):
            if now.since(time) >= Limits.afterFailedChecks { phase = .over(at: now) }
        case .over(let time):
            if now.since(time) >= Limits.withdrawal { phase = .passing }
        }
    }

    /// One number for each address, from lines that end in "gpc0=3".
    private static func failures(in table: String) -> [Int]? {
        guard table.hasPrefix("# table:") else { return nil }
        return table.split(whereSeparator: \.isWhitespace).filter { $0.hasPrefix("gpc0=") }
            .compactMap { Int($0.dropFirst("gpc0=".count)) }
    }
}
