package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import StoreCommands
internal import Wire

package struct StatusVerb: Verb {
    package static let examples = [
        Example("Check cluster health", "martlet status"),
        Example(
            "Wait up to a minute for the cluster to become healthy",
            "martlet status --wait --timeout 1m"),
        Example("Print the status as JSON", "martlet status --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "Show cluster health.",
            more: """
                Queries every member. The cluster is healthy if it has a leader, every member is \
                reachable and no alarm is active. It is degraded if it has a leader but a member \
                is unreachable or an alarm is active, unavailable if it has no leader or no member \
                is reachable, and inconsistent if two members have different data at the same log \
                index.

                Exits with 0 if the cluster is healthy and 1 otherwise. Pending and failed units \
                are counted, but do not affect the exit code. Nor do the lines about updates, or the \
                warning about members that listen on the network without TLS.
                """)
    }

    @Flag(
        help: ArgumentHelp(
            "Wait until the cluster is healthy and the members in the config file have joined, for "
                + "up to --timeout (1m by default)."))
    package var wait = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let report = try wait ? waited(session) : look(session)
        let counts = report.leader == nil ? nil : UnitCounts(session)
        let updates = counts == nil ? nil : try? session.updateCluster()
        if session.isJSON {
            session.print(report.json.adding((counts?.json ?? []) + (updates?.statusJSON ?? [])))
        } else {
            session.terminal.print(report.text(session.terminal.paint))
            if let counts { session.terminal.print(counts.summary(session)) }
            if let versions = updates?.versionsLine { session.terminal.print(versions) }
            for line in updates?.notices ?? [] { session.terminal.print(line) }
            if report.condition == .unreachable, try session.hosts() == [.unix(Program.socket)] {
                session.note(
                    "if this machine should be part of a cluster, see 'martlet provision "
                        + "status'; to connect to a remote cluster, use --config or --host"
                )
            }
        }
        guard report.condition == .healthy else { throw CommandError(.silent, "") }
    }

    private func look(_ session: CommandContext) throws(CommandError) -> StoreReport {
        try StoreSurvey.findings(session).report
    }

    private func waited(_ session: CommandContext) throws(CommandError) -> StoreReport {
        let loop = session.loop
        let deadline = loop.now + (globalOptions.timeout?.span ?? CommandBase.Limits.wait)
        var said = ""
        while true {
            let collector = try StoreSurvey.findings(session)
            let report = collector.report
            let isJoining = session.usesConfiguredHosts && collector.isMemberJoining
            let isHealthy = report.condition == .healthy
            if (isHealthy && !isJoining) || loop.now >= deadline { return report }
            let reason = isHealthy ? "not all members have joined yet" : report.headline()
            if reason != said { session.note("waiting: \(reason)") }
            said = reason
            _ = loop.run(for: CommandBase.Limits.pollInterval) { false }
        }
    }
}

/// The number of machines and units in the cluster.
private struct UnitCounts {
    private var machines: Int64 = 0
    private var units: Int64 = 0
    /// Units that the scheduler cannot place as desired. Some are still assigned to a machine.
    private var waiting: Int64 = 0

    /// Fails if there are no machines or the user may not read the counts.
    init?(_ session: CommandContext) {
        func count(_ prefix: [UInt8]) -> Int64? {
            let request = RangeRequest(
                key: prefix, rangeEnd: SystemKeys.end(of: prefix), countOnly: true)
            let answer: RangeResponse? = try? session.call("count") {
                $0.range(request, session.retryPolicy, then: $1)
            }
            return answer?.count
        }
        guard let machines = count(SystemKeys.machines), machines > 0,
            let units = count(SystemKeys.units), let waiting = count(SystemKeys.pendingReasons)
        else { return nil }
        (self.machines, self.units, self.waiting) = (machines, units, waiting)
    }

    /// The totals, then the pending and failed units as `martlet unit list` selects them.
    func summary(_ session: CommandContext) -> String {
        var parts = [
            "\(Formatting.count(units, "unit file")), \(Formatting.count(machines, "machine"))"
        ]
        guard waiting > 0 || hasFailedReport(session),
            let view = try? session.clusterSnapshot(of: nil)
        else { return parts[0] }
        let places = view.units.map(view.currentLocations)
        let pending = places.count(where: \.isEmpty)
        let failed = places.count { $0.contains { $0.report?.active == "failed" } }
        for (count, state) in [(pending, "pending"), (failed, "failed")] where count > 0 {
            parts.append(
                "\(Formatting.count(count)) \(state) (see 'martlet unit list --state \(state)')")
        }
        return parts.joined(separator: "; ")
    }

    /// Reads only the reports, so that the unit files are not fetched when nothing is wrong.
    private func hasFailedReport(_ session: CommandContext) -> Bool {
        let prefix = SystemKeys.reports
        let request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        var isFound = false
        let _: RangeResponse? = try? session.call("read unit states") { client, then in
            client.scan(
                request, session.retryPolicy,
                onPart: { part in
                    for pair in part.kvs where !isFound {
                        isFound = (try? UnitReport(decoding: pair.value.span))?.active == "failed"
                    }
                }, then: then)
        }
        return isFound
    }

    var json: [JSON.Member] {
        [
            .init("machines", .integer(machines)), .init("units", .integer(units)),
            .init("units_waiting", .integer(waiting)),
        ]
    }
}
