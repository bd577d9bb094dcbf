package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import Compose
internal import EventLoop
internal import Plans
internal import Problems
internal import Projects
internal import RPC
internal import TLS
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
                fewer backups, opens a domain, opens or closes a port, returns a secret to an earlier \
                value, deploys an older commit, or replaces a project from another folder. --wait-timeout is another name for --timeout.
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
            "Do not ask."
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
        warnOfExpiry(session)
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
        let firewalls = ClusterReader.firewalls(session)
        var question = DeploymentQuestion(session: session, firewalls, isAgreed: yes || dryRun)
        try question.confirm(preview, of: draft)
        let conflicts = MountQuestion(client: client, given: onConflict, isDryRun: dryRun)
        let mounts = try MountDelivery(draft.localVolumes, client, conflicts)
        try mounts.confirmCreations(in: preview, isAgreed: yes || dryRun)
        try draft.findImages(building: !noBuild && !dryRun, mayBeMissing: dryRun)
        try draft.pushFiles(isDryRun: dryRun)
        let plan = try begin(&draft, mounts, client, &question)
        let ports = isSilent ? [] : plan.ports(firewalls)
        if !isSilent { show(plan, ports, of: project, session) }
        guard !dryRun, !noBlock else {
            if session.isJSON {
                session.print(json(plan, ports, project.name, [], question.warnings))
            }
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
            json(plan, ports, project.name, domains.urls, question.warnings),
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
        try question.confirm(plan, of: draft)
        for step in mounts.summary {
            client.session.note("this \(dryRun ? "would" : "will") \(step)")
        }
        guard !dryRun else { return plan }
        try mounts.send(for: plan)
        try client.session.commit("deploy project '\(client.name)'") { () throws(CommandError) in
            if !exchange(&isFirst, with: false) {
                // The deployment that came between may have added what this one lacks.
                plan = try draft.plan()
                try question.confirm(plan, of: draft)
            }
            return plan.writes(recording: draft.source)
        }
        if !plan.writes.isEmpty {
            client.recordRequest("deploy", units: plan.unitChanges.map(\.name))
        }
        try mounts.markAsSent()
        return plan
    }

    /// A pipeline's log is the only place where its owner would see that.
    private func warnOfExpiry(_ session: CommandContext) {
        guard let certificate = (try? session.keyring())?.context.certifiedKey?.certificate,
            session.variable(PackedCredential.variable) != nil,
            certificate.notAfter < Int64(Loop.wallClock.nanoseconds / 1_000_000_000)
                + Problem.credentialNotice
        else { return }
        session.note(
            "warning: this credential ends on \(Day.text(certificate.notAfter)). "
                + "'martlet cluster credential' makes a new one")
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
