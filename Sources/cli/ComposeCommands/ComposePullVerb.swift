package import ArgumentParser
internal import Base
internal import ClusterModel
package import CommandBase
internal import Compose
internal import Projects
internal import UnitFiles

package struct ComposePullVerb: Verb {
    package static let examples = [
        Example("Fetch the new images of all services", "martlet compose pull"),
        Example("Fetch that of one", "martlet compose pull db"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "pull", "Fetch the images that a Compose project's tags have now.",
            more: """
                A machine pulls each image, and the cluster keeps it. As in Docker, no service \
                changes until the next 'martlet compose up', which rolls back if a new image fails. \
                'martlet compose up --pull always' does both.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Pull only the images of these services.") package var services: [String] = []
    @Flag(help: "Go on after an image that cannot be pulled.")
    package var ignorePullFailures = false
    @Flag(name: .shortAndLong, help: "Print only warnings and errors.") package var quiet = false
    /// Docker's flag for what this command does anyway.
    @Flag(help: .hidden) package var ignoreBuildable = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let project = try project.load(session, services: services)
        let client = ProjectClient(project.name, session)
        let wanted = project.images.filter {
            $0.builder == nil && $0.policy != .never
                && (services.isEmpty || services.contains($0.service))
        }
        let before = ProjectImages(of: client.name, try client.read())
        let pulled = try pull(wanted, client)
        try client.changeImages { $0.writes(afterPulling: pulled) }
        let rows = wanted.compactMap { image in
            pulled[image.service].map {
                (image.service, $0, before.isNew($0, for: image.service))
            }
        }
        show(rows, session)
    }

    private func pull(_ wanted: [ComposeImage], _ client: ProjectClient) throws(CommandError)
        -> [String: ServiceImage]
    {
        var resolver = try ImageResolver(client)
        (resolver.policy, resolver.isQuiet) = (.always, quiet)
        guard ignorePullFailures else { return try resolver.resolve(wanted) }
        var found: [String: ServiceImage] = [:]
        for name in wanted.map(\.name).withoutRepeats {
            do throws(CommandError) {
                found.merge(try resolver.resolve(wanted.filter { $0.name == name })) { $1 }
            } catch {
                client.session.note("warning: \(error.message)")
            }
        }
        return found
    }

    private func show(
        _ rows: [(service: String, image: ServiceImage, isNew: Bool)], _ session: CommandContext
    ) {
        guard !quiet else { return }
        var table = Table(["SERVICE", "IMAGE", "STATE"])
        for (service, image, isNew) in rows {
            table.add([
                service, ServiceImage.shortened(image.reference), isNew ? "new" : "deployed",
            ])
        }
        let json = rows.map {
            JSON(["service": .string($0), "image": .string($1.reference), "new": .bool($2)])
        }
        session.print(
            .array(json), or: rows.isEmpty ? "no image was pulled" : table.text)
        if rows.contains(where: \.isNew) {
            session.note("'martlet compose up' deploys what is new")
        }
    }
}
