package import ArgumentParser
internal import ClusterModel
internal import CommandBase
internal import Projects
internal import Tickets
internal import UnitFiles
internal import Wire

/// The options that `exec` and `run` share.
package struct CommandOptions: ParsableArguments {
    @Option(
        name: .customShort("u"),
        help: ArgumentHelp("Run as this user of the container.", valueName: "user[:group]"))
    package var containerUser: String?
    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "The working directory. Default: the container's.", valueName: "directory"))
    package var workdir: String?
    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "Set a variable; a name alone takes its value from here. May be repeated.",
            valueName: "name[=value]"))
    package var env: [String] = []
    @Flag(
        name: [.customShort("T"), .customLong("no-tty"), .customLong("no-TTY")],
        help: "Do not allocate a TTY, even on a terminal.")
    package var noTTY = false
    /// Docker's flags for what these commands do anyway.
    @Flag(name: .shortAndLong, help: .hidden) package var interactive = false
    @Flag(name: .shortAndLong, help: .hidden) package var tty = false
    package init() {}

    /// As in Docker, a name that is not set here is left out.
    func ticket(_ session: CommandContext) throws(CommandError) -> CallTicket {
        let own = session.environment(adding: [])
        let variables = env.compactMap { word in
            word.contains("=") ? word : own.first { $0.hasPrefix(word + "=") }
        }
        let ticket = CallTicket(
            user: containerUser ?? "", directory: workdir ?? "", environment: variables)
        if let fault = ticket.fault { throw .usage(fault) }
        return ticket
    }
}

extension ProjectClient {
    /// The replicas that run, or the one with this number.
    func replicas(of service: String, index: Int?, in view: ClusterView) throws(CommandError)
        -> [(unit: UnitName, machine: String)]
    {
        try services([service], in: view).flatMap(view.runningInstances).filter {
            index == nil || Int($0.unit.instance ?? "1") == index
        }
    }

    func notRunning(_ service: String, index: Int?, in view: ClusterView) -> CommandError {
        let subject = index.map { "replica \($0) of " } ?? ""
        let cause = (try? services([service], in: view))?.first.flatMap(view.trouble)
        return .failed(
            "\(subject)'\(service)' is not running"
                + (cause.map { ": \($0.printable)" } ?? ". Try 'martlet compose ps'"))
    }
}
