package import ArgumentParser
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import UnitFiles
internal import Wire

package struct ComposeLogsVerb: Verb {
    package static let examples = [
        Example("Show the recent logs of all services", "martlet compose logs"),
        Example("Follow those of one", "martlet compose logs -f web"),
    ]
    package static var configuration: CommandConfiguration {
        entry("logs", "Show the logs of a Compose project's services, from all machines.")
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Show only the logs of these services.") package var services: [String] = []
    @Flag(name: .shortAndLong, help: "Keep printing new log entries.")
    package var follow = false
    @Option(
        name: [.customShort("n"), .long],
        help: ArgumentHelp(
            "The number of recent lines of each instance, or 'all'.", valueName: "lines"))
    package var tail = "100"
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let lines = tail == "all" ? .max : UInt32(tail) else {
            throw .usage("invalid --tail '\(tail.printable)': expected a number or 'all'")
        }
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read()
        let units = try client.services(services, in: view).compactMap {
            UnitName(exactly: $0.unit)
        }
        let printer = JournalPrinter(lines: lines, follow: follow, session)
        guard try !printer.print(units, view, in: try client.scope()) else { return }
        throw .failed("no machine has these services. Try 'martlet compose ps'")
    }
}
