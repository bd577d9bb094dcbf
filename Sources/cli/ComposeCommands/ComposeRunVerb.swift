package import ArgumentParser
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Compose
internal import Plans
internal import Projects
package import Volumes
internal import Wire

package struct ComposeRunVerb: Verb {
    package static let examples = [
        Example(
            "Migrate the database with the new image", "martlet compose run --rm web -- migrate"),
        Example(
            "Open a shell as root, without the database",
            "martlet compose run --no-deps -u root web -- sh"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "run", "Run one command in a new container of a service.",
            more: """
                The container has the image, variables, secrets and volumes that the file gives the \
                service now, but no ports and no traffic. Dependencies that do not run are deployed \
                first. martlet exits with the command's exit code. The command is never repeated, \
                and it is stopped if martlet ends. Put -p before 'run'.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @OptionGroup package var options: CommandOptions
    @Option(help: ArgumentHelp("Replace the image's entrypoint.", valueName: "command"))
    package var entrypoint: String?
    @Option(
        name: [.short, .long],
        help: ArgumentHelp("Add a label. May be repeated.", valueName: "name=value"))
    package var label: [String] = []
    @Flag(help: "Do not start the service's dependencies.") package var noDeps = false
    @OptionGroup package var pull: PullOption
    @Flag(help: "Run the builder also if the image's files have not changed.")
    package var build = false
    @Flag(help: "Use the images that were pushed before, instead of building them.")
    package var noBuild = false
    @Flag(help: "Do not ask, as for 'up'.") package var yes = false
    @Option(help: ArgumentHelp("As for 'up'.", valueName: "choice"))
    package var onConflict: MountMerge.Choice?
    /// Docker's flags for what this command does anyway, or has no need for.
    @Flag(help: .hidden) package var rm = false
    @Flag(help: .hidden) package var removeOrphans = false
    @Argument(help: "The name of the service.") package var service: String
    @Argument(parsing: .postTerminator, help: "The command to run. Default: the service's.")
    package var command: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !build || !noBuild else { throw .usage("--build and --no-build cannot be combined") }
        let run = try overrides(session)
        let project = try project.load(session, services: [service])
        let client = ProjectClient(project.name, session)
        let view = try client.read()
        try planned { () throws(PlanRefusal) in try view.requireOneOffSupport(in: project.name) }
        var draft = try DeploymentDraft(project, only: [service], client)
        (draft.takesDependencies, draft.isForRun) = (false, true)
        draft.pullPolicy = try pull.policy()
        draft.buildOptions = .init(isForced: build, progress: self.project.progress)
        // The service's own plan is never stored. It finds what would keep the service from running.
        let preview = try draft.plan()
        if let stranger = draft.stranger {
            session.note("warning: \(stranger.printable)")
            try session.confirm(yes, "run it with that project's data")
        }
        var unstored = OneOffRun.Secrets([], lease: 0)
        _ = try draft.unit(for: run, secrets: &unstored, view)
        try draft.findImages(building: !noBuild, mayBeMissing: false)
        try client.changeImages { $0.writes(beforeRunning: draft.images ?? [:]) }
        try draft.pushFiles(isDryRun: false)
        if !noDeps { try startDependencies(in: project, client) }
        let question = MountQuestion(client: client, given: onConflict, isDryRun: false)
        let mounts = try MountDelivery(draft.localVolumes, client, question)
        try mounts.confirmCreations(in: preview, isAgreed: yes)
        for step in mounts.summary { session.note("this will \(step)") }
        try mounts.send(for: draft.plan())
        try OneOffSession(client).perform(run, &draft, wantsTerminal: !options.noTTY)
    }

    private func overrides(_ session: CommandContext) throws(CommandError) -> ComposeRun {
        var run = ComposeRun(service)
        (run.command, run.entrypoint, run.labels) = (command, entrypoint, label)
        (run.user, run.directory) = (options.containerUser, options.workdir)
        run.environment = try options.ticket(session).environment
        return run
    }

    private func startDependencies(in project: ComposeProject, _ client: ProjectClient)
        throws(CommandError)
    {
        let (needed, session) = (project.dependencies(of: service), client.session)
        var missing: [String] = []
        // Another deployment would replace one that is under way.
        let remind = { session.note("waiting for the deployment of '\(client.name)'") }
        let isSettled = try client.watch(for: globalOptions.timeout?.span, remind: remind) { view in
            missing = view.unready(needed, ofProject: client.name)
            return missing.isEmpty || view.projects[client.name]?.isActive != true
        }
        guard isSettled else { throw .failed("timed out waiting for project '\(client.name)'") }
        guard !missing.isEmpty else { return }
        var up = try CommandError.describing { try ComposeUpVerb.parse(["--no-deps"]) }
        (up.services, up.noBuild, up.yes, up.onConflict) = (missing, noBuild, yes, onConflict)
        try up.deploy(project, session, isSilent: true)
    }
}
