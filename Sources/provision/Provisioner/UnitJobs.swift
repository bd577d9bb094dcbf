internal import Base
internal import CloudConfig
internal import Daemon
internal import DataSources
internal import EventLoop
internal import Glibc

/// Performs `UnitRequests` and reports how each job ended.
struct UnitJobs {
    struct Report {
        var changes: [String] = []
        var diagnostics: [Diagnostic] = []
        var failed: Set<String> = []
    }

    let systemctl: Systemctl
    let timeout: Instant.Span
    /// False while the machine is configured for a cluster that it has not joined.
    let hasJoined: () -> Bool

    private typealias Problem = (kind: Diagnostic.Kind, text: String)

    func run(_ requests: UnitRequests) -> Report {
        var problems: [String: Problem] = [:]
        let restarts = requests.commands.filter { $0.verb == .tryRestart }.map(\.unit)
        // One call finds those that are to be started anyway, instead of one call for each.
        let stopped = systemctl.inactive(among: restarts.filter(requests.starts.contains))
        for command in requests.commands where !stopped.contains(command.unit) {
            let done = systemctl.run([command.verb.rawValue], [command.unit], timeout: timeout)
            let isAbsent = done.status == Systemctl.notInstalled
            // A unit that does not exist is stopped, and its start is reported below.
            if done.status == 0
                || isAbsent && (command.verb == .stop || requests.starts.contains(command.unit))
            {
                continue
            }
            problems[command.unit] = (.error, done.errors)
        }
        let starts = requests.starts.filter { problems[$0] == nil }
        var report = Report()
        let deferred = hasJoined() ? [] : needingCluster(starts, &report)
        problems.merge(start(starts.filter { !deferred.contains($0) })) { $1 }
        if deferred.isEmpty || systemctl.loop.poll(for: timeout, until: hasJoined) {
            problems.merge(start(deferred)) { $1 }
        } else {
            let reason =
                "it needs the cluster, which this machine has not joined yet; apply again later"
            for unit in deferred { problems[unit] = (.error, reason) }
        }
        for unit in requests.units {
            let request = "\(unit.command?.rawValue ?? "") \(unit.name)"
            let problem = problems[unit.name]
            if let problem {
                report.diagnostics.append(
                    Diagnostic(problem.kind, line: unit.line, "\(request): \(problem.text)"))
            }
            if problem?.kind == .error {
                report.failed.insert(unit.name)
            } else {
                report.changes.append(request)
            }
        }
        return report
    }

    /// Until the machine has joined, systemd skips the daemons, so `After=` on them waits for
    /// nothing. Other units must not wait: joining may need them.
    private func needingCluster(_ units: [String], _ report: inout Report) -> [String] {
        guard !units.isEmpty else { return [] }
        let blocks: [String]
        do throws(Systemctl.Failure) {
            blocks = try systemctl.show(["After"], of: units)
        } catch {
            let message = "\(error); starting them without waiting for the cluster"
            report.diagnostics.append(Diagnostic(.warning, message))
            return []
        }
        let after = blocks.map { block in
            (Provisioner.value(of: "After", in: block) ?? "").split(separator: " ").map(String.init)
        }
        return UnitRequests.orderedAfterDaemons(units, after: after)
    }

    private func start(_ units: [String]) -> [String: Problem] {
        var problems: [String: Problem] = [:]
        do throws(Diagnostic) {
            for (unit, problem) in zip(units, try transaction(units)) { problems[unit] = problem }
        } catch {
            for unit in units { problems[unit] = (.error, error.message) }
        }
        return problems
    }

    /// `systemctl start A B` makes two transactions, and A may run before B's `Before=A` is known.
    /// A transient unit that wants all of them makes one. It also keeps them loaded until their
    /// results have been read.
    private func transaction(_ units: [String]) throws(Diagnostic) -> [(
        kind: Diagnostic.Kind, text: String
    )?] {
        guard !units.isEmpty else { return [] }
        let began = Loop.clock.nanoseconds / 1_000
        let anchor = "martlet-cloud-config-\(getpid()).service"
        let list = units.map { $0.replacing("\\", with: "\\\\") }.joined(separator: " ")
        let properties = [
            "Type=oneshot", "RemainAfterExit=yes", "DefaultDependencies=no", "Wants=\(list)",
            "After=\(list)",
        ]
        let done = Subprocess(
            ["systemd-run", "--quiet", "--collect", "--unit=\(anchor)"]
                + ["--description=Units of the cloud-config"]
                + properties.map { "--property=\($0)" } + ["true"],
            timeout: timeout, on: systemctl.loop)
        defer { _ = systemctl.run(["stop", "--no-block"], [anchor]) }
        if !done.hasTimedOut { try done.check("queue the jobs") }
        return try systemctl.properties(StartResult.properties, of: units).map { block in
            StartResult(since: began) { Provisioner.value(of: $0, in: block) ?? "" }.problem
        }
    }
}
