package import ArgumentParser
package import ClusterQueries
package import CommandBase
internal import Logs

package struct LogsVerb: Verb {
    package static let examples = [
        Example("Show the most recent logs of an application", "martlet logs web"),
        Example("Follow those of a service of the project 'shop'", "martlet logs -f shop:web"),
        Example("Find yesterday's errors", "martlet logs shop:web --since 2d --grep error -t"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "logs", "Show what an application's containers have written, on any machine.",
            more: """
                It shows the last 100 lines of each replica, also of those that have crashed or \
                moved, merged by time. 'martlet ps' lists the names. For all services of a project \
                at once, use 'martlet compose logs'.
                """)
    }
    @Argument(help: "The name of the service, of one of its replicas, or of a unit.")
    package var unit: String
    @OptionGroup package var options: LogOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let printer = try JournalPrinter(options, .replicas, session)
        let name = try ServiceName(unit, with: JournalPrinter.kinds, session)
        guard try !printer.print(name.forms.map(LogSource.unit), name.view, in: name.scope) else {
            return
        }
        try name.require(session)
    }
}
