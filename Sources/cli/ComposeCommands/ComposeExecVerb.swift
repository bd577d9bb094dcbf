package import ArgumentParser
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Projects
internal import Tickets
internal import UnitFiles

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
                with the command's exit code.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Option(help: "The number of the replica. Default: the first that runs.")
    package var index: Int?
    @Flag(
        name: [.customShort("T"), .customLong("no-tty"), .customLong("no-TTY")],
        help: "Do not allocate a TTY, even on a terminal.")
    package var noTTY = false
    /// Docker's flags for what this command does anyway.
    @Flag(name: .shortAndLong, help: .hidden) package var interactive = false
    @Flag(name: .shortAndLong, help: .hidden) package var tty = false
    @Argument(help: "The name of the service.") package var service: String
    @Argument(parsing: .postTerminator, help: "The command to run. Default: a shell.")
    package var command: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read()
        let running = try client.services([service], in: view).flatMap(view.runningInstances)
        guard
            let (unit, machine) = running.first(where: {
                index == nil || Int($0.unit.instance ?? "1") == index
            })
        else {
            let subject = index.map { "replica \($0) of " } ?? ""
            throw .failed("\(subject)'\(service)' is not running. Try 'martlet compose ps'")
        }
        let remote = try RemoteCommand(
            session, "run a command in '\(unit)'", on: machine, view, wantsTerminal: !noTTY)
        try remote.run(.exec(unit), command)
    }
}
