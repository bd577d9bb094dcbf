package import ArgumentParser
internal import BackupCommands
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
    package static let clusterCheck = ClusterCheck.Policy.note
    package static let examples = [
        Example("Check the store and the cluster", "martlet status"),
        Example(
            "Wait up to a minute for the store to become healthy",
            "martlet status --wait --timeout 1m"),
        Example("Print the status as JSON", "martlet status --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "Show the cluster's problems and the state of its store.",
            more: """
                Begins with the first problems of 'martlet health', and then lists the store's \
                members. The store is healthy if it has a leader, every member is reachable, \
                follows the leader and applies new entries, and no alarm is active. With a leader \
                it is otherwise degraded. It is unavailable if it has no leader or no member is \
                reachable, inconsistent if two members have different data at the same log index, \
                and divided if the addresses lead to different clusters.

                Exits with 0 if the store is healthy and 1 otherwise. Other problems do not affect \
                the exit code; that of 'martlet health' covers them.
                """)
    }

    @Flag(
        help: ArgumentHelp(
            "Wait until the store is healthy and the members in the config file have joined, for "
                + "up to --timeout (1m by default)."))
    package var wait = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if wait { try waitForStore(session) }
        let health = try ClusterHealth(
            session, in: nil, unrestored: EmptyClusterCheck(session).result)
        session.print(
            health.store.json.adding(
                counts(health.view) + health.view.statusJSON
                    + (health.isUnreadable ? [] : health.json)),
            or: lines(health, session.terminal.paint).joined(separator: "\n"))
        if !session.isJSON, health.store.condition == .unreachable,
            try session.hosts() == [.unix(Program.socket)]
        {
            session.note(
                "if this machine should be part of a cluster, see 'martlet provision "
                    + "status'; to connect to a remote cluster, use --config or --host"
            )
        }
        guard health.store.condition == .healthy else { throw CommandError(.silent, "") }
    }

    private func waitForStore(_ session: CommandContext) throws(CommandError) {
        let loop = session.loop
        let deadline = loop.now + (globalOptions.timeout?.span ?? CommandBase.Limits.wait)
        var shown = ""
        while true {
            let findings = try StoreSurvey.findings(session)
            let isJoining = session.usesConfiguredHosts && findings.isMemberJoining
            let isHealthy = findings.report.condition == .healthy
            if (isHealthy && !isJoining) || loop.now >= deadline { return }
            let reason = isHealthy ? "not all members have joined yet" : findings.report.headline()
            if reason != shown { session.note("waiting: \(reason)") }
            shown = reason
            _ = loop.run(for: CommandBase.Limits.pollInterval) { false }
        }
    }

    private func lines(_ health: ClusterHealth, _ paint: (String, Terminal.Colour) -> String)
        -> [String]
    {
        let view = health.view
        return [health.store.text(health.problems, isWhole: health.gap == nil, paint)]
            + [summary(view), view.versionsLine, health.gap].compactMap { $0 } + view.notices
    }

    /// The totals, then the pending and failed units as `martlet unit list` selects them.
    private func summary(_ view: ClusterView) -> String? {
        guard !view.machines.isEmpty else { return nil }
        let totals =
            "\(Formatting.count(view.desiredStates.count, "unit file")), \(Formatting.count(view.machines.count, "machine"))"
        let units = view.listedUnits
        let states = ["pending", "failed"].compactMap { state in
            let count = units.count { view.isListed($0, state: state) }
            return count == 0
                ? nil
                : "\(Formatting.count(count)) \(state) (see 'martlet unit list --state \(state)')"
        }
        return ([totals] + states).joined(separator: "; ")
    }

    private func counts(_ view: ClusterView) -> [JSON.Member] {
        guard !view.machines.isEmpty else { return [] }
        return [
            .init("machines", .count(view.machines.count)),
            .init("units", .count(view.desiredStates.count)),
            .init("units_waiting", .count(view.verdicts.count)),
            .init("units_pending", .count(view.verdicts.count)),
        ]
    }
}
