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
                goes on if the command is interrupted. It asks before it deletes a standby copy, keeps \
                fewer backups, opens a domain, returns a secret to an earlier value, or deploys an \
                older commit. --wait-timeout is another name for --timeout.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(
        help: "Deploy only these services and their dependencies. One that has ended runs again.")
    package var services: [String] = []
    @Flag(help: "Print the changes without making them. Nothing is built.")
    package var dryRun = false
    @Flag(help: "Run the builder also for the images whose files have not changed.")
    package var build = false
    @Flag(help: "Use the images that were pushed before, instead of building them.")
    package var noBuild = false
    @OptionGroup package var pull: PullOption
    @Flag(help: "Remove the services that the file no longer has. Their volumes stay.")
    package var removeOrphans = false
    @Option(
        help: ArgumentHelp(
            "Run so many replicas, until the next 'up'. May be repeated.",
            valueName: "service=count"))
    package var scale: [String] = []
    @Flag(help: "Deploy the named services without their dependencies.") package var noDeps = false
    @Flag(help: "Restart the services, or the named ones, even if they are unchanged.")
    package var forceRecreate = false
    @Flag(help: "Do not wait for the deployment.") package var noBlock = false
    @Flag(
        name: .shortAndLong,
        help:
            "Do not ask before a volume is added or left behind, protection is weakened, or an older commit is deployed."
    )
    package var yes = false
    @Option(
        help: ArgumentHelp(
            "What happens to a file in a relative mount's volume that was also changed or deleted "
                + "here. Default: ask.", valueName: "choice"))
    package var onConflict: MountMerge.Choice?
    /// Docker's flags for what this command does anyway.
    @Flag(name: [.short, .long], help: .hidden) package var detach = false
    @Flag(help: .hidden) package var wait = false
    @OptionGroup package var grace: GracePeriodOption
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !build || !noBuild else { throw .usage("--build and --no-build cannot be combined") }
        grace.warn(session)
        try deploy(project.load(session, services: services, scale: counts()), session)
    }

    private func counts() throws(CommandError) -> [String: Int] {
        var counts: [String: Int] = [:]
        for word in scale {
            let parts = word.split(separator: "=", omittingEmptySubsequences: false)
            guard parts.count == 2, let count = UInt16(parts[1]) else {
                throw .usage("invalid --scale '\(word.printable)': expected SERVICE=COUNT")
            }
            counts[String(parts[0])] = Int(count)
        }
        return counts
    }

    /// With `isSilent`, it leaves standard output to another command, and does not wait for domains.
    func deploy(_ project: ComposeProject, _ session: CommandContext, isSilent: Bool = false)
        throws(CommandError)
    {
        let client = ProjectClient(project.name, session)
        var draft = try DeploymentDraft(project, only: services, client)
        draft.removesOrphans = removeOrphans
        draft.origin = DeploymentOrigin(
            user: try client.user(), commit: GitCommit.of(project.directory, session))
        draft.pullPolicy = try pull.policy()
        draft.buildOptions = .init(isForced: build, progress: self.project.progress)
        draft.takesDependencies = !noDeps
        if forceRecreate { draft.recreated = Set(services.isEmpty ? project.services : services) }
        // A build can take long, so whatever else can fail comes first.
        let preview = try draft.plan(isQuiet: false)
        if !isSilent { try warnWithoutIsolation(session) }
        var question = DeploymentQuestion(session: session, isAgreed: yes || dryRun)
        try question.confirm(preview, olderCommit: draft.olderCommit)
        let conflicts = MountQuestion(client: client, given: onConflict, isDryRun: dryRun)
        let mounts = try MountDelivery(draft.localVolumes, client, conflicts)
        try mounts.confirmCreations(in: preview, isAgreed: yes || dryRun)
        try draft.findImages(building: !noBuild && !dryRun, mayBeMissing: dryRun)
        try draft.pushFiles(isDryRun: dryRun)
        let plan = try begin(&draft, mounts, client, &question)
        if !isSilent { show(plan, of: project, session) }
        guard !dryRun, !noBlock else {
            if session.isJSON { session.print(json(plan, project.name, [], question.warnings)) }
            return
        }
        do { if plan.record.isActive { try client.follow(plan.record) } } catch {
            if !mounts.editedServices.isEmpty {
                session.note(
                    "the files that were sent to volumes may stay there; correct them, and run 'up' again"
                )
            }
            showLosses(ofFailed: plan, client)
            throw error
        }
        let late = try MountDelivery(mounts.uncertain, client, conflicts)
        if !late.editedServices.isEmpty {
            (draft.named, draft.recreated) = ([], [])
            try client.follow(begin(&draft, late, client, &question).record)
        }
        guard !isSilent else { return }
        try showRuns(client, session)
        let domains = try DomainWait(client).run()
        session.print(
            json(plan, project.name, domains.urls, question.warnings),
            or: domains.summary(of: project.name))
        if let failure = domains.failure { throw .failed(failure) }
    }

    /// Sends the files, and stores the deployment.
    private func begin(
        _ draft: inout DeploymentDraft, _ mounts: MountDelivery, _ client: ProjectClient,
        _ question: inout DeploymentQuestion
    )
        throws(CommandError) -> DeploymentPlan
    {
        draft.edited = mounts.editedServices
        var (plan, isFirst) = (try draft.plan(), true)
        // A new image may keep its data elsewhere.
        try question.confirm(plan, olderCommit: draft.olderCommit)
        for step in mounts.summary {
            client.session.note("this \(dryRun ? "would" : "will") \(step)")
        }
        guard !dryRun else { return plan }
        try mounts.send(for: plan)
        try client.session.commit("deploy project '\(client.name)'") { () throws(CommandError) in
            if !exchange(&isFirst, with: false) {
                // The deployment that came between may have added what this one lacks.
                plan = try draft.plan()
                try question.confirm(plan, olderCommit: draft.olderCommit)
            }
            return plan.writes
        }
        if !plan.writes.isEmpty {
            client.recordRequest("deploy", units: plan.unitChanges.map(\.name))
        }
        try mounts.markAsSent()
        return plan
    }

    private func warnWithoutIsolation(_ session: CommandContext) throws(CommandError) {
        let (key, what) = (SystemKeys.isolation, "read whether networks are isolated")
        guard try session.mayRead(key, what), try session.readKey(key, what) == nil else { return }
        session.note(
            "warning: networks do not separate services in this cluster: every container reaches "
                + "every other. Try 'martlet isolation on'")
    }

    private func showRuns(_ client: ProjectClient, _ session: CommandContext) throws(CommandError) {
        let view = try client.read()
        for service in view.projects[client.name]?.services ?? [] {
            if let note = view.runNote(on: service, isNamed: services.contains(service.name)) {
                session.note(note)
            }
        }
    }

    /// A failure to read is not reported, because the caller has the error that matters.
    private func showLosses(ofFailed plan: DeploymentPlan, _ client: ProjectClient) {
        guard case let losses = plan.lossesByFailure, !losses.isEmpty,
            let record = try? client.read().projects[client.name], record.id == plan.record.id,
            record.phase == .rolledBack, !record.isRefused
        else { return }
        for loss in losses { client.session.note("warning: the rollback \(loss.printable)") }
    }
}
