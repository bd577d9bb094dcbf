import ClusterModel
import Daemon
import EventLoop
import Fetch
import UpdateConfig
import UpdateEngine
import Wire

/// All that must hold before a boot is confirmed, or the reboot lock is released.
final class HealthRound {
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

    /// `done` gets a line for each failure. `baseline` is what a peer reached before the reboot.
    func run(baseline: [ProbedService], then done: @escaping ([String]) -> Void) {
        var results = [[String]](repeating: [], count: checks.count + 2)
        var missing = results.count
        let collect = { [ownFailure] (index: Int, failures: [String]) in
            results[index] = failures
            missing -= 1
            if missing == 0 { done(results.joined() + (ownFailure().map { [$0] } ?? [])) }
        }
        for (index, check) in checks.enumerated() {
            check.run(with: fetcher) { collect(index, $0.map { [$0] } ?? []) }
        }
        checkUnits { [checks] in collect(checks.count, $0) }
        checkPeers(baseline) { [checks] in collect(checks.count + 1, $0) }
    }

    private func checkUnits(then done: @escaping ([String]) -> Void) {
        guard !units.isEmpty else { return done([]) }
        Systemctl(loop: loop).start(["is-active"], units) { [units] result in
            let states = result.output.split(separator: "\n")
            guard states.count == units.count else {
                return done(["cannot read the state of the units (\(result.errors))"])
            }
            done(zip(units, states).filter { $1 != "active" }.map { "\($0) is \($1)" })
        }
    }

    private func checkPeers(_ baseline: [ProbedService], then done: @escaping ([String]) -> Void) {
        guard !baseline.isEmpty, let link else { return done([]) }
        link.survey(forReboot: false) { outcome in
            switch outcome {
            case .surveyed(let survey): done(survey.regressions(from: baseline))
            case .unavailable(let reason): done(["its peers do not see it (\(reason))"])
            default: preconditionFailure("a survey has a result or is unavailable")
            }
        }
    }
}
