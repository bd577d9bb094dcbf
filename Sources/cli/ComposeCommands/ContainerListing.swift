package import ArgumentParser
internal import Base
internal import CommandBase
internal import Projects

/// The options with which scripts ask `ps` about containers, and get Docker's answers.
package struct ContainerListing: ParsableArguments {
    @Flag(name: .shortAndLong, help: "Print only the units of the replicas that run.")
    package var quiet = false
    @Flag(name: .customLong("services"), help: "Print only the names of the services that run.")
    package var namesServices = false
    @Option(help: "With 'json', a line with Docker's main fields for each replica that runs.")
    package var format = ListFormat.table
    @Flag(name: .shortAndLong, help: "With those options, also list what does not run.")
    package var all = false
    @Option(
        help: ArgumentHelp(
            "List the replicas in this state: running, restarting, created or exited.",
            valueName: "state"))
    package var status: [String] = []
    /// Docker's other spelling, `status=STATE`.
    @Option(help: .hidden) package var filter: [String] = []
    package init() {}

    var isRequested: Bool {
        quiet || namesServices || format == .json || !status.isEmpty || !filter.isEmpty
    }

    private func states() throws(CommandError) -> [ServiceContainer.State] {
        let words = status + filter.map { String($0.trimmingPrefix("status=")) }
        if let unknown = words.first(where: { ServiceContainer.State(rawValue: $0) == nil }) {
            throw .usage(
                "invalid state '\(unknown.printable)': expected running, restarting, created or exited"
            )
        }
        guard words.isEmpty else { return words.compactMap(ServiceContainer.State.init) }
        return all ? ServiceContainer.State.allCases : [.running, .restarting]
    }

    func print(_ containers: [ServiceContainer], of project: String, _ session: CommandContext)
        throws(CommandError)
    {
        let states = try states()
        let listed = containers.filter { states.contains($0.state) }
        if quiet || namesServices {
            for name in Set(listed.map { quiet ? $0.unit : $0.service }).sorted() {
                session.terminal.print(name)
            }
        } else if format == .json || session.isJSON {
            for container in listed { session.print(json(container, project)) }
        } else {
            var table = Table(["SERVICE", "UNIT", "STATE"])
            for row in listed { table.add([row.service, row.unit, row.state.rawValue]) }
            session.terminal.print(table.text)
        }
    }

    private func json(_ container: ServiceContainer, _ project: String) -> JSON {
        Rendering.object([
            ("ID", .string(container.unit)), ("Name", .string(container.unit)),
            ("Project", .string(project)), ("Service", .string(container.service)),
            ("State", .string(container.state.rawValue)), ("Health", .string(container.health)),
            ("ExitCode", .integer(Int64(container.exitCode))),
        ])
    }
}
