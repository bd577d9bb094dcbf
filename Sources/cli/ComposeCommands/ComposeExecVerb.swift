package import ArgumentParser
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Plans
internal import Projects
internal import Tickets
internal import UnitFiles
internal import Wire

package struct ComposeExecVerb: Verb {
    package static let examples = [
        Example("Open a shell in a service", "martlet compose exec web"),
        Example(
            "Run one command in its second replica", "martlet compose exec --index 2 web -- ls -l"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "exec", "Run a command in a container of a Compose project.",
            more: """
                The words after the service are the command, with or without '--'. martlet exits \
                with the command's exit code. After 'exec', --user means -u, unless it comes with a \
                password for the store.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Option(help: "The number of the replica. Default: the first that runs.")
    package var index: Int?
    @OptionGroup package var options: CommandOptions
    @Argument(help: "The name of the service.") package var service: String
    @Argument(parsing: .postTerminator, help: "The command to run. Default: a shell.")
    package var command: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let ticket = try options.ticket(session)
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read()
        guard let (unit, machine) = try client.replicas(of: service, index: index, in: view).first
        else { throw client.notRunning(service, index: index, in: view) }
        if ticket != CallTicket() {
            try planned { () throws(PlanRefusal) in
                try view.requireContainerCalls(on: machine, for: "exec -u, -w or -e")
            }
        }
        let remote = try RemoteCommand(
            session, "run a command in '\(unit)'", on: machine, view, wantsTerminal: !options.noTTY)
        try remote.run(.exec(unit), command, options: ticket)
    }
}
