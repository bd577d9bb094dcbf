package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Plans
internal import Projects
internal import UnitFiles
internal import Wire

package struct ComposeDownVerb: Verb {
    package static let examples = [
        Example("Remove the services, and keep their data", "martlet compose down"),
        Example("Delete the data too", "martlet compose down -p shop --volumes --yes"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "down", "Stop and remove the services of a Compose project.",
            more: """
                A service stops after those that depend on it. The secrets that 'up' has stored are \
                deleted. Volumes stay, and the next 'up' starts on them, unless --volumes is given; \
                that needs the permission for 'martlet machine shell', or the project's role.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Flag(name: .shortAndLong, help: "Also delete the project's volumes, except external ones.")
    package var volumes = false
    @Flag(help: "Do not ask before volumes, or a project from another folder, are deleted.") package
        var yes = false
    /// Docker's flag for what this command does anyway.
    @Flag(help: .hidden) package var removeOrphans = false
    @OptionGroup package var grace: GracePeriodOption
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        grace.warn(session)
        let client = ProjectClient(try project.name(session), session)
        let before = try client.read()
        if let stranger = try project.namingSource(session).flatMap({
            $0.objection(toProject: client.name, in: before)
        }) {
            session.note("warning: \(stranger.printable)")
            try session.confirm(yes, "remove that project")
        }
        let services = before.projects[client.name]?.services ?? []
        let names =
            volumes
            ? before.volumeEntries(ofProject: client.name)
            : before.existingVolumeEntries(ofProject: client.name)
        if volumes, !names.isEmpty {
            _ = try plan(client, before)
            try session.confirm(yes, "delete \(Formatting.names(names)) with all data".printable)
        }
        try remove(client)
        let offline = before.offlineMachines(of: services)
        if !offline.isEmpty {
            session.note("services may keep running on \(Formatting.names(offline)) while offline")
        }
        if volumes, !names.isEmpty { try deleteVolumes(client, confirmed: names) }
        let state =
            services.isEmpty
            ? "project '\(client.name)' is not deployed" : "removed project '\(client.name)'"
        session.print(
            Rendering.object([
                ("project", .string(client.name)),
                ("services", .array(services.map { .string($0.name) })),
                ("kept_volumes", .array((volumes ? [] : names).map(JSON.string))),
                ("deleted_volumes", .array((volumes ? names : []).map(JSON.string))),
            ]),
            or: state
                + (names.isEmpty
                ? "" : "; \(volumes ? "deleted" : "kept") \(Formatting.names(names))").printable)
    }

    private func remove(_ client: ProjectClient) throws(CommandError) {
        var record: ProjectRecord?
        try client.session.commit("remove project '\(client.name)'") { () throws(CommandError) in
            let view = try client.read(with: ProjectImages.kinds)
            let user = try client.user()
            let removal = try planned { () throws(PlanRefusal) in
                try ProjectRemoval(
                    of: client.name, view, by: user, id: Loop.seed(), at: Loop.wallClock)
            }
            record = removal.record
            return removal.writes
        }
        guard let record else { return }
        client.recordRequest(
            "remove", units: record.services.compactMap { UnitName(exactly: $0.unit) })
        try client.follow(record)
    }

    private func plan(_ client: ProjectClient, _ view: ClusterView) throws(CommandError)
        -> ProjectVolumes
    {
        try planned { () throws(PlanRefusal) in
            try ProjectVolumes(
                of: client.name, view, isForDeployer: ProjectScope(client.session) != nil)
        }
    }

    private func deleteVolumes(_ client: ProjectClient, confirmed: [String]) throws(CommandError) {
        let (session, view) = (client.session, try client.read())
        guard view.projects[client.name]?.services.isEmpty != false,
            view.projects[client.name]?.volumes ?? confirmed == confirmed
        else {
            throw .failed("project '\(client.name)' was deployed again, so its volumes are kept")
        }
        let volumes = try plan(client, view)
        var done = Set(volumes.deletions.map(\.machine))
        var trashed = Set<String>()
        var failures = volumes.offline.map {
            "'\($0)' is offline; if it is gone for good, give its copies up with 'martlet volume abandon'"
        }
        for (machine, command) in volumes.deletions where done.contains(machine) {
            session.terminal.show(bar: "deleting the volumes on \(machine)")
            do throws(CommandError) {
                let exit = try MachineShell(machine, view, session).run(command) { output in
                    if !output.isEmpty { trashed.insert(machine) }
                    return true
                }
                guard exit.code == 0 else { throw .failed("on '\(machine)': \(exit.message)") }
            } catch {
                done.remove(machine)
                failures.append(error.message)
            }
        }
        session.terminal.eraseBar()
        client.recordRequest("delete the volumes of", units: [])
        if try !session.commit("forget the volumes", volumes.writes(afterDeletingOn: done)) {
            failures.append("the project was deployed again meanwhile")
        }
        for machine in trashed.sorted() { freeSpace(on: machine, view, session) }
        guard let failure = failures.first else { return }
        throw .failed(
            "cannot delete all volumes of '\(client.name)': \(failure). Run this command again")
    }

    /// The volumes are gone by now, and the machine's scheduler finishes this if it fails.
    private func freeSpace(on machine: String, _ view: ClusterView, _ session: CommandContext) {
        session.terminal.show(bar: "freeing the space on \(machine)")
        do throws(CommandError) {
            defer { session.terminal.eraseBar() }
            let shell = MachineShell(machine, view, session)
            let exit = try shell.run(ProjectVolumes.cleanUp) { _ in true }
            guard exit.code == 0 else { throw .failed(exit.message) }
        } catch {
            session.note(
                "warning: '\(machine)' has not freed the volumes' space yet, and keeps trying: \(error.message)"
                    .printable)
        }
    }
}
