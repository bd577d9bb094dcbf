package import ArgumentParser
internal import ClusterModel
package import ClusterQueries
package import CommandBase
internal import Compose
internal import Logs
internal import Wire

package struct ComposeLogsVerb: Verb {
    package static let examples = [
        Example("Show the recent logs of all services", "martlet compose logs"),
        Example("Follow those of one", "martlet compose logs -f web"),
        Example(
            "Find a traceback of the last hour", "martlet compose logs --since 1h --grep traceback"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "logs", "Show the logs of a Compose project's services, from all machines.",
            more: """
                It shows the last 100 lines of each replica, also of those that have crashed, moved \
                or were rolled back, merged by time.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Show only the logs of these services.") package var services: [String] = []
    @OptionGroup package var options: LogOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let printer = try JournalPrinter(options, .replicas, session)
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read(with: JournalPrinter.kinds)
        let prefixes = services.map { "\(client.name):\(ComposeProject.label(of: $0))" }
        let source = LogSource.namespace(client.name, services: prefixes)
        // A service that is not deployed may have logs, so only their absence makes it unknown.
        guard try !printer.print([source], view, in: try client.scope()) else { return }
        _ = try client.services(services, in: view)
    }
}
