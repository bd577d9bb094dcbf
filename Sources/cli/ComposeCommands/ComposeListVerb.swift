package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Problems
internal import Projects
internal import UnitFiles
internal import Wire

package struct ComposeListVerb: Verb {
    package static let examples = [
        Example("List the services of the project in this directory", "martlet compose ps"),
        Example("List those of another project", "martlet compose ps -p shop"),
    ]
    package static var configuration: CommandConfiguration {
        entry("ps", "List the services of a Compose project, with their health.")
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "List only these services.") package var services: [String] = []
    @OptionGroup package var listing: ContainerListing
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read(with: ProjectImages.kinds + [.updates])
        let record = view.projects[client.name] ?? ProjectRecord()
        guard !listing.isRequested else {
            let selected = record.services.isEmpty ? [] : try client.services(services, in: view)
            return try listing.print(selected.flatMap(view.containers), of: client.name, session)
        }
        if record.services.isEmpty, record.phase == .rolledBack {
            session.note(TerminalText.escape(record.summary))
        }
        let applications = Dictionary(uniqueKeysWithValues: view.applications.map { ($0.name, $0) })
        let rows = try client.services(services, in: view).map { ($0, applications[$0.unit]) }
        let domains = client.domains(in: view, seesIngress: try client.seesIngress()) ?? []
        var table = Table(["SERVICE"] + Application.columns + ["MACHINES"], right: [3, 4])
        for (service, application) in rows {
            let machines = view.machines(of: service).joined(separator: ",")
            table.add(
                [service.name] + (application?.cells ?? ["-", "not started", "-", "-", "-", ""])
                    + [machines.isEmpty ? "-" : machines])
        }
        let images = ProjectImages(of: client.name, view)
        for (service, application) in rows {
            if application?.state == "pending", let cause = view.trouble(of: service) {
                session.note("'\(service.name)': \(cause.printable)")
            }
            if let note = images.note(on: service.name) { session.note(note.printable) }
        }
        let lines = [
            table.text, "", TerminalText.escape("project '\(client.name)': \(record.summary)"),
        ]
        session.print(
            json(client.name, record, rows, view, images, urls: domains.map(\.url)),
            or: (lines + domains.map { "  " + $0.summary }).joined(separator: "\n"))
    }

    private func json(
        _ name: String, _ record: ProjectRecord, _ rows: [(ProjectService, Application?)],
        _ view: ClusterView, _ images: ProjectImages, urls: [String]
    ) -> JSON {
        let services = rows.map { service, application in
            (application?.json
                ?? Rendering.object([
                    ("name", .string(service.unit)), ("state", .string("not-started")),
                ]))
                .adding([
                    JSON.Member("service", .string(service.name)),
                    JSON.Member("machines", .array(view.machines(of: service).map(JSON.string))),
                    JSON.Member(
                        "auto_update", .bool(images.tag(of: service.name)?.isAutomatic == true)),
                    JSON.Member(
                        "newer_image", images.newer(for: service.name).map(JSON.string) ?? .null),
                ])
        }
        return Rendering.object([
            ("project", .string(name)), ("version", .integer(Int64(clamping: record.version))),
            ("phase", .string(record.phaseName)), ("cause", .string(record.cause)),
            ("log", .array(record.log.map(JSON.string))), ("services", .array(services)),
            ("urls", .array(urls.map(JSON.string))),
        ])
    }
}
