package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Plans
internal import ProjectOperations
internal import Projects
internal import UnitFiles
internal import Wire

package struct ComposeHistoryVerb: Verb {
    package static let examples = [Example("List the last deployments", "martlet compose history")]
    package static var configuration: CommandConfiguration {
        entry(
            "history", "List a project's last ten deployments, and what each has changed.",
            more: "'martlet compose rollback' returns to one that was deployed.")
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read(with: [.history])
        let history = DeploymentHistory(of: client.name, view)
        if history.entries.isEmpty { _ = try client.services([], in: view) }
        if let record = view.projects[client.name], record.isActive {
            session.note(record.summary.printable)
        }
        var table = Table(["VERSION", "TIME", "USER", "COMMIT", "RESULT"])
        let current = history.current?.version
        for entry in history.entries {
            let cells = [entry.user, entry.origin?.commit ?? ""].map { $0.isEmpty ? "-" : $0 }
            table.add(
                ["\(entry.version)", UTC.text(seconds: entry.time / 1_000_000_000)] + cells
                    + [entry.result + (entry.version == current ? " (current)" : "")])
            for line in details(of: entry) { table.add(["", line]) }
        }
        session.print(
            JSON(["project": .string(client.name), "deployments": history.json]),
            or: history.entries.isEmpty ? "no deployment has been recorded yet" : table.text)
    }

    private func details(of entry: DeploymentRecord) -> [String] {
        let lists = [
            ("images", entry.shortImages), ("ran", entry.jobs),
            ("cause", entry.cause.isEmpty ? [] : [entry.cause]),
        ]
        return entry.changes
            + lists.filter { !$1.isEmpty }.map { "\($0): \($1.joined(separator: ", "))" }
    }
}

package struct ComposeRollbackVerb: Verb {
    package static let examples = [
        Example("Return to the version before this one", "martlet compose rollback"),
        Example(
            "Show what a return to version 7 would change", "martlet compose rollback 7 --dry-run"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rollback", "Return to an earlier deployment, and wait until it is healthy.",
            more: """
                It needs no source and builds nothing: the cluster has kept that version's settings \
                and images. No job runs. The volumes, their standby copies and backups, the secrets \
                and who may reach a domain stay as they are. It is a deployment with a new version, \
                and is undone if a service does not become healthy.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(
        help:
            "A version of 'martlet compose history'. Default: the last that differs from what runs."
    )
    package var version: UInt64?
    @Flag(help: "Print the changes without making them.") package var dryRun = false
    @Flag(help: "Do not wait for the deployment.") package var noBlock = false
    @Flag(name: .shortAndLong, help: "Do not ask after a warning.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = ProjectClient(try project.name(session), session)
        var rollback: Rollback = try client.run { $0.planRollback(to: version, then: $1) }
        let target = rollback.target.version
        rollback.plan.show(session)
        for note in rollback.notes { session.note(note.printable) }
        for warning in rollback.warnings { session.note("warning: \(warning.printable)") }
        guard !dryRun else { return session.isJSON ? session.print(json(rollback, client)) : () }
        if !rollback.warnings.isEmpty { try session.confirm(yes, "return to version \(target)") }
        rollback = try client.run { [rollback] in
            $0.rollBack(to: target, accepting: rollback.warnings, then: $1)
        }
        if !rollback.writes.isEmpty {
            client.recordRequest("roll back", units: rollback.plan.unitChanges.map(\.name))
        }
        guard !noBlock else { return session.isJSON ? session.print(json(rollback, client)) : () }
        if rollback.plan.record.isActive { try client.follow(rollback.plan.record) }
        let domains = try DomainWait(client).run()
        session.note("version \(rollback.plan.record.version) runs what version \(target) ran")
        session.print(json(rollback, client), or: domains.summary(of: client.name))
        if let failure = domains.failure { throw .failed(failure) }
    }

    private func json(_ rollback: Rollback, _ client: ProjectClient) -> JSON {
        rollback.json.adding([JSON.Member("project", .string(client.name))])
    }
}
