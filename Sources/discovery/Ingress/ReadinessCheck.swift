package import Base

/// The path that a load balancer asks, and the wait for its askers before the machine shuts down.
///
/// haproxy remembers whether anybody has asked lately. The wait is fixed, because failures cannot be
/// counted for each balancer: several may share an address, and a PROXY header may name none.
package struct ReadinessCheck: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        /// → `failing` when the machine is about to shut down.
        case passing
        /// → `over` when balancers have had time to notice, or at once if there is none.
        case failing(since: Instant)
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
                "stick-table type integer size 16 expire \(Limits.checkIntervalSeconds)s peers reload",
                "http-request set-log-level silent", "http-request track-sc1 int(1)",
                "\(answer) 200 string \"ready\\n\" if { nbsrv gt 0 }",
                "\(answer) 503 string \"shutting down\\n\"",
                "server s0 127.0.0.1:1" + (isPassing ? "" : " disabled"),
            ])
    }

    package var isPassing: Bool { phase == .passing }

    package var holdsShutdown: Bool {
        switch phase {
        case .failing: true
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
            let isUnasked = table.map { $0.hasPrefix("# table:") && !$0.contains(" key=") } == true
            if isUnasked || now.since(since) >= Limits.withdrawal { phase = .over(at: now) }
        case .over(let time):
            if now.since(time) >= Limits.shutdown { phase = .passing }
        }
    }
}
