package import ArgumentParser
internal import Base
internal import ClusterModel
package import CommandBase
internal import Projects
internal import Wire

package struct ComposeProjectsVerb: Verb {
    package static let examples = [Example("List the projects that run", "martlet compose ls")]
    package static var configuration: CommandConfiguration {
        entry(
            "ls", "List the Compose projects of the cluster.",
            more: "A role with --units-of sees only the project that it names.")
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Flag(name: .shortAndLong, help: "Also list those that are stopped, or have only volumes.")
    package var all = false
    @Flag(name: .shortAndLong, help: "Print only the names.") package var quiet = false
    @Option(help: "With 'json', an array with Docker's fields Name and Status.")
    package var format = ListFormat.table
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try ProjectClient((try? project.name(session)) ?? "", session).read()
        let rows = view.projects.sorted { $0.key < $1.key }.compactMap { row($0, $1, view) }
        if quiet {
            for row in rows { session.terminal.print(row.name) }
        } else if format == .json {
            session.print(
                .array(
                    rows.map {
                        Rendering.object([
                            ("Name", .string($0.name)), ("Status", .string($0.status)),
                        ])
                    }))
        } else {
            var table = Table(["NAME", "STATUS", "DEPLOYMENT"])
            for row in rows {
                table.add([row.name, row.status.isEmpty ? "-" : row.status, row.record.summary])
            }
            session.print(.array(rows.map { json($0.name, $0.status, $0.record) }), or: table.text)
        }
    }

    /// Nil if the project is not listed.
    private func row(_ name: String, _ record: ProjectRecord, _ view: ClusterView)
        -> (name: String, status: String, record: ProjectRecord)?
    {
        let states = record.services.flatMap(view.containers).map(\.state)
        guard all || record.isActive || states.contains(.running) else { return nil }
        let counts = ServiceContainer.State.allCases.filter(states.contains).map { state in
            "\(state)(\(states.count { $0 == state }))"
        }
        return (name, counts.joined(separator: ", "), record)
    }

    private func json(_ name: String, _ status: String, _ record: ProjectRecord) -> JSON {
        Rendering.object([
            ("project", .string(name)), ("status", .string(status)),
            ("version", .integer(Int64(clamping: record.version))),
            ("phase", .string(record.phaseName)),
        ])
    }
}

/// Docker's `--format`, without its templates.
package enum ListFormat: String, CaseIterable, ExpressibleByArgument { case table, json }
