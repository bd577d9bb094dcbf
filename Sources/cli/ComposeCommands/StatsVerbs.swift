package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Compose
internal import UnitFiles
internal import Usage
internal import UserOperations
internal import Wire

package struct StatsVerb: Verb {
    package static let examples = [
        Example("Watch what the applications use", "martlet stats"),
        Example(
            "Show a service's average CPU and highest memory of the night",
            "martlet stats shop:web --since 12h"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "stats", "Show the CPU, memory, network and disk of each application and replica.",
            more: StatsOptions.explanation)
    }
    @Argument(help: "Show only this service, replica or unit.") package var name: String?
    @OptionGroup package var options: StatsOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let name else {
            let prefix = session.namespace.flatMap { $0.isEmpty ? nil : $0 + ":" } ?? ""
            return try options.show(prefix, session) { () throws(CommandError) in
                (try session.clusterSnapshot(with: [.volumes, .confinements]), { _ in true })
            }
        }
        let prefix = String(try ServiceName(name, with: [], session).forms[0].prefix)
        try options.show(prefix, session) { () throws(CommandError) in
            let found = try ServiceName(name, with: [.volumes, .confinements], session)
            if options.since == nil { try found.require(session) }
            return (found.view, found.includes)
        }
    }
}

package struct ComposeStatsVerb: Verb {
    package static let examples = [Example("Watch what the services use", "martlet compose stats")]
    package static var configuration: CommandConfiguration {
        entry(
            "stats", "Show the CPU, memory, network and disk of a project's services.",
            more: StatsOptions.explanation)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Show only these services.") package var services: [String] = []
    @OptionGroup package var options: StatsOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = ProjectClient(try project.name(session), session)
        let prefixes = services.map { "\(client.name):\(ComposeProject.label(of: $0))" }
        try options.show(client.name + ":", dropsProject: true, session) {
            () throws(CommandError) in
            let view = try client.read()
            _ = try client.services(services, in: view)
            return (view, { prefixes.isEmpty || prefixes.contains(UsageReport.service(of: $0)) })
        }
    }
}

package struct StatsOptions: ParsableArguments {
    static let explanation = """
        The service that uses the most memory comes first, and 100% is one core. On a terminal the \
        table is refreshed until you press 'q'.
        """

    @Flag(
        name: [.long, .customLong("no-stream")], help: "Print one sample and exit, as in a pipe.")
    package var once = false
    @Option(
        help: ArgumentHelp(
            "Show the averages and the highest memory of this time, up to 24h, also of the replicas that are gone.",
            valueName: "duration"))
    package var since: DurationArgument?
    package init() {}

    fileprivate func show(
        _ prefix: String, dropsProject: Bool = false, _ session: CommandContext,
        read: () throws(CommandError) -> (ClusterView, (String) -> Bool)
    ) throws(CommandError) {
        let minutes = since.map { max(1, $0.span.nanoseconds / 60_000_000_000) } ?? 0
        guard minutes <= Usage::Limits.minutes else {
            throw .usage("--since is at most 24h: machines keep one day")
        }
        let request = UsageRequest(
            prefix: prefix, minutes: UInt32(minutes), stepMinutes: 1)
        func sample() throws(CommandError) -> StatsTable {
            let (view, includes) = try read()
            var report: UsageReport = try OperationRunner(session).run { caller, then in
                caller.usage(request, in: view) { then(.success($0)) }
            }
            report.keep(includes, asAverages: since != nil)
            return StatsTable(report: report, dropped: dropsProject ? prefix : "")
        }
        guard !once, since == nil, !session.isJSON, session.terminal.out.isTerminal else {
            let table = try sample()
            session.print(table.json, or: table.text)
            guard table.report.missing.isEmpty else {
                throw .failed(table.gaps.joined(separator: "; "))
            }
            return
        }
        let screen = LiveScreen(session, every: .seconds(2))
        defer { screen.end() }
        try screen.run(once: false) { _ throws(CommandError) in try sample() }
    }
}
