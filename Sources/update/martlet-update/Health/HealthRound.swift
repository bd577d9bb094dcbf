import ClusterModel
import Daemon
import EventLoop
import Fetch
import UpdateConfig
import UpdateEngine
import Wire

/// All that must hold before a boot is confirmed, or the reboot lock is released.
final class HealthRound {
    struct Failure {
        /// The daemon or unit that was checked, or "peers".
        let check: String
        /// It begins with what was checked, by which earlier releases recognise it after a fallback.
        let text: String
    }

    private let checks: [HealthCheck]
    private let units: [String]
    /// Why this daemon itself is unhealthy. A release that cannot be updated must not be kept.
    private let ownFailure: () -> String?
    var link: ClusterLink?
    private let loop: Loop
    private let fetcher: Fetcher

    init(
        checks: [HealthCheck], units: [String], ownFailure: @escaping () -> String?,
        on loop: Loop
    ) {
        self.checks = checks
        self.units = units
        self.ownFailure = ownFailure
        self.loop = loop
        fetcher = Fetcher(on: loop, agent: "martlet-update")
    }

    /// `baseline` is what a peer reached before the reboot.
    func run(baseline: [ProbedService], then done: @escaping ([Failure]) -> Void) {
        var results = [[Failure]](repeating: [], count: checks.count + 2)
        var missing = results.count
        let collect = { [ownFailure] (index: Int, failures: [Failure]) in
            results[index] = failures
            missing -= 1
            guard missing == 0 else { return }
            let own = ownFailure().map { [Failure(check: "martlet-update", text: $0)] }
            done(results.joined() + (own ?? []))
        }
        for (index, check) in checks.enumerated() {
            check.run(with: fetcher) {
                collect(index, $0.map { [Failure(check: check.name, text: $0)] } ?? [])
            }
        }
        checkUnits { [checks] in collect(checks.count, $0) }
        checkPeers(baseline) { [checks] in collect(checks.count + 1, $0) }
    }

    private func checkUnits(then done: @escaping ([Failure]) -> Void) {
        guard !units.isEmpty else { return done([]) }
        Systemctl(loop: loop).start(["is-active"], units) { [units] result in
            let states = result.output.split(separator: "\n")
            guard states.count == units.count else {
                let text = "cannot read the state of the units (\(result.errors))"
                return done([Failure(check: "systemd", text: text)])
            }
            let inactive = zip(units, states).filter { $1 != "active" }
            done(inactive.map { Failure(check: $0, text: "\($0) is \($1)") })
        }
    }

    private func checkPeers(_ baseline: [ProbedService], then done: @escaping ([Failure]) -> Void) {
        guard !baseline.isEmpty, let link else { return done([]) }
        link.survey(forReboot: false) { outcome in
            switch outcome {
            case .surveyed(let survey):
                done(survey.regressions(from: baseline).map { Failure(check: "peers", text: $0) })
            case .unavailable(let reason):
                done([Failure(check: "peers", text: "its peers do not see it (\(reason))")])
            default: preconditionFailure("a survey has a result or is unavailable")
            }
        }
    }
}
