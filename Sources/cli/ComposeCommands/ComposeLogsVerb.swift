package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Compose
internal import EventLoop
internal import Tickets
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
            "The number of recent lines of each instance, or 'all'. Default: 100, or \(Tickets.Limits.lines) with --since.",
            valueName: "lines"))
    package var tail: String?
    @Option(
        help: ArgumentHelp(
            "Show the lines since then: a duration such as 1h30m, or a time such as "
                + "2026-11-21T05:40:00Z.", valueName: "time"))
    package var since: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let (start, tail) = (
            try start(), tail ?? (since == nil ? "100" : "\(Tickets.Limits.lines)")
        )
        guard let lines = tail == "all" ? .max : UInt32(tail) else {
            throw .usage("invalid --tail '\(tail.printable)': expected a number or 'all'")
        }
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read()
        let units = try client.services(services, in: view).compactMap {
            UnitName(exactly: $0.unit)
        }
        let printer = JournalPrinter(lines: lines, follow: follow, since: start, session)
        guard try !printer.print(units, view, in: try client.scope()) else { return }
        throw .failed("no machine has these services. Try 'martlet compose ps'")
    }

    /// In seconds since 1970.
    private func start() throws(CommandError) -> UInt64 {
        guard let since else { return 0 }
        guard let time = ComposeTime.seconds(since, now: Loop.wallClock.nanoseconds / 1_000_000_000)
        else {
            throw .usage(
                "invalid --since '\(since.printable)': expected a duration such as 10m, or a time "
                    + "such as 2026-11-21T05:40:00Z")
        }
        return time
    }
}
