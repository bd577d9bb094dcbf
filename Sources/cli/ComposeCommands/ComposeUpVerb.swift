package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Compose
internal import EventLoop
internal import Plans
internal import Projects
internal import UnitFiles
package import Volumes
internal import Wire

package struct ComposeUpVerb: Verb {
    package static let examples = [
        Example("Deploy compose.yaml", "martlet compose up"),
        Example("Show what would change", "martlet compose up --dry-run"),
        Example("Deploy one service and its dependencies", "martlet compose up web"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "up", "Deploy a Compose project, and wait until it is healthy.",
            more: """
                Builds and pushes the images, and updates the services that have changed, in the \
                order of 'depends_on'. If a service does not become healthy, the whole project \
                returns to its previous version. The cluster does this by itself, so the deployment \
                goes on if the command is interrupted.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(
        help: "Deploy only these services and their dependencies. One that has ended runs again.")
    package var services: [String] = []
    @Flag(help: "Print the changes without making them. Nothing is built.")
    package var dryRun = false
    @Flag(help: "Use the images that were pushed before, instead of building them.")
    package var noBuild = false
    @Flag(help: "Remove the services that the file no longer has. Their volumes stay.")
    package var removeOrphans = false
    @Flag(help: "Do not wait for the deployment.") package var noBlock = false
    @Flag(
        help:
            "Do not ask before a service starts without a volume that it has now, or gets a new one."
    )
    package var yes = false
    @Option(
        help: ArgumentHelp(
            "What happens to a file in a relative mount's volume that was also changed or deleted "
                + "here. Default: ask.", valueName: "choice"))
    package var onConflict: MountMerge.Choice?
    /// Docker's flags for what this command does anyway.
    @Flag(name: [.short, .long], help: .hidden) package var detach = false
    @Flag(help: .hidden) package var build = false
    @Flag(help: .hidden) package var wait = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !build || !noBuild else { throw .usage("--build and --no-build cannot be combined") }
        let project = try project.load(session, services: services)
        let client = ProjectClient(project.name, session)
        var draft = try DeploymentDraft(project, only: services, client)
        draft.removesOrphans = removeOrphans
        // A build can take long, so whatever else can fail comes first.
        let preview = try draft.plan(isQuiet: false)
        try confirm(preview, session)
        let question = MountQuestion(client: client, given: onConflict, isDryRun: dryRun)
        let mounts = try MountDelivery(draft.localVolumes, client, question)
        try mounts.confirmCreations(in: preview, isAgreed: yes || dryRun)
        try draft.findImages(building: !noBuild && !dryRun, mayBeMissing: dryRun)
        try draft.pushFiles(isDryRun: dryRun)
        let plan = try begin(&draft, mounts, client)
        show(plan, of: project, session)
        guard !dryRun, !noBlock else {
            if session.isJSON { session.print(json(plan, project.name, [])) }
            return
        }
        do { if plan.record.isActive { try client.follow(plan.record) } } catch {
            if !mounts.editedServices.isEmpty {
                session.note(
                    "the files that were sent to volumes may stay there; correct them, and run 'up' again"
                )
            }
            throw error
        }
        // The first write to a mount may have come after the comparison, and kept the old files.
        let late = try MountDelivery(mounts.latent, client, question)
        if !late.editedServices.isEmpty {
            draft.named = []
            try client.follow(begin(&draft, late, client).record)
        }
        try showRuns(client, session)
        let domains = try DomainWait(client).run()
        session.print(json(plan, project.name, domains.urls), or: domains.summary(of: project.name))
        if let failure = domains.failure { throw .failed(failure) }
    }

    /// Sends the files, and stores the deployment.
    private func begin(
        _ draft: inout DeploymentDraft, _ mounts: MountDelivery, _ client: ProjectClient
    )
        throws(CommandError) -> DeploymentPlan
    {
        draft.edited = mounts.editedServices
        var (plan, isFirst) = (try draft.plan(), true)
        for step in mounts.summary {
            client.session.note("this \(dryRun ? "would" : "will") \(step)")
        }
        guard !dryRun else { return plan }
        try mounts.send(for: plan)
        try client.session.commit("deploy project '\(client.name)'") { () throws(CommandError) in
            if !exchange(&isFirst, with: false) { plan = try draft.plan() }
            return plan.writes
        }
        if !plan.writes.isEmpty {
            client.recordRequest("deploy", units: plan.unitChanges.map(\.name))
        }
        try mounts.markAsSent()
        return plan
    }

    private func showRuns(_ client: ProjectClient, _ session: CommandContext) throws(CommandError) {
        let view = try client.read()
        for service in view.projects[client.name]?.services ?? [] {
            if let note = view.runNote(on: service, isNamed: services.contains(service.name)) {
                session.note(note)
            }
        }
    }

    private func confirm(_ plan: DeploymentPlan, _ session: CommandContext) throws(CommandError) {
        if let warning = plan.unkeptWrites {
            session.note("warning: \(warning.printable)")
            try session.confirm(yes || dryRun, "deploy without keeping those writes")
        }
        let services = plan.startsWithoutData.joined(separator: ", and ").printable
        guard !services.isEmpty else { return }
        session.note("warning: this starts \(services). The data stays on its machine, unused")
        try session.confirm(yes || dryRun, "leave that data behind")
    }

    private func show(_ plan: DeploymentPlan, of project: ComposeProject, _ session: CommandContext)
    {
        if !plan.orphans.isEmpty {
            session.note(
                "warning: \(Formatting.names(plan.orphans)) is no longer in the file, and keeps "
                    + "running. Remove it with --remove-orphans")
        }
        if case let names = plan.addedWithoutVolumes, !names.isEmpty {
            session.note(
                "what is written in '\(names.joined(separator: "', '"))' is lost at each restart; "
                    + "give a volume to any service that keeps data")
        }
        let added = plan.entries.filter { $0.action == "add" }.map(\.service.name)
        if case let names = project.servicesWithoutRestart.filter(added.contains), !names.isEmpty {
            session.note(
                "unlike in Docker, a service without 'restart' starts again after a failure: "
                    + Formatting.names(names))
        }
        if dryRun, !noBuild, !project.builds.isEmpty {
            session.note(
                "a build may also change \(Formatting.names(project.builds.map(\.service)))")
        }
        guard !session.isJSON else { return }
        var table = Table(["SERVICE", "ACTION", "CHANGES"])
        let changed = plan.entries.filter { $0.action != nil }
        for entry in changed {
            let isRenamed = changed.count { $0.service.name == entry.service.name } > 1
            table.add([
                entry.service.name, entry.action ?? "",
                isRenamed ? "the unit \(entry.name)" : entry.changes.joined(separator: ", "),
            ])
        }
        let isJoined = plan.writes.isEmpty && plan.record.isActive
        session.terminal.print(
            isJoined
                ? "this version is being deployed already"
                : changed.isEmpty ? "nothing to change" : table.text)
        session.terminal.flush()
    }

    private func json(_ plan: DeploymentPlan, _ name: String, _ urls: [String]) -> JSON {
        let changes = plan.entries.compactMap { entry in
            entry.action.map {
                Rendering.object([
                    ("service", .string(entry.service.name)), ("unit", .string(entry.service.unit)),
                    ("action", .string($0)), ("changes", .array(entry.changes.map(JSON.string))),
                ])
            }
        }
        return Rendering.object([
            ("project", .string(name)), ("version", .integer(Int64(clamping: plan.record.version))),
            ("changes", .array(changes)), ("urls", .array(urls.map(JSON.string))),
        ])
    }
}
