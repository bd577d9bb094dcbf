package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Membership
internal import Takeover
internal import Wire

package struct MachineRetireVerb: Verb {
    package static let examples = [
        Example("Take a machine out for good", "martlet machine retire m1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "retire", "Move a machine's units, volumes and membership away, and remove it.",
            more: """
                It drains the machine with its volumes. If it is a member, a worker takes its place. The \
                machine then stops its daemons, and the cluster revokes its certificate. Nothing on its \
                disk is deleted.

                The volumes of an offline machine continue from their standby copies, or else from their \
                newest backups. The command says so, and asks. If it is interrupted, run it again.
                """)
    }

    @Argument(help: "The name of the machine.") package var machine: String
    @OptionGroup package var folder: FolderOption
    @Flag(help: RetirementRun.forceHelp) package var force = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let cluster = CommandContext(nestedIn: session)
        defer { cluster.close() }
        let folder = try folder.find(session)
        let health = try ClusterWait(cluster).working()
        let earlier = health.problems + health.transitions
        var run = try RetirementRun(machine, isForced: force, folder, cluster)
        if let question = run?.question() { try cluster.confirm(yes, question) }
        try run?.run(limit: globalOptions.timeout?.span ?? Takeover.Limits.step)
        let name = run?.retirement.machine ?? machine
        if let folder {
            _ = try Promotions(session: cluster, folder: folder).fill(
                upTo: health.store.members.count, earlier: earlier)
        }
        try ClusterWait(cluster).settle([], earlier: earlier, done: "'\(name)' has left")
        ClusterWait(cluster).mentionErrors()
        let advice = try RetirementRun.advice(on: name, isErased: run?.isErased == true, cluster)
        session.print(
            Rendering.object([("retired", .string(name))]),
            or: advice.joined(separator: "\n"))
    }
}

package struct MachineReplaceVerb: Verb {
    package static let examples = [
        Example("Move to a new machine", "martlet machine replace m1 root@203.0.113.4")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "replace", "Add a machine in place of another, which may be dead.",
            more: """
                It is 'martlet machine add' and 'martlet machine retire' in one, and the number of members \
                stays. A running machine leaves after the new one has joined. An offline one leaves first, \
                so the new one may have its name and address. If the command is interrupted, run it again.
                """)
    }

    @Argument(help: "The name of the machine that leaves.") package var old: String
    @Argument(help: ArgumentHelp("The new machine.", valueName: "[user@]host")) package var host:
        String
    @OptionGroup package var folder: FolderOption
    @Flag(help: RetirementRun.forceHelp) package var force = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let cluster = CommandContext(nestedIn: session)
        defer { cluster.close() }
        let (folder, survey) = (try folder.require(session), try HostSurvey(session))
        let health = try ClusterWait(cluster).working()
        let earlier = health.problems + health.transitions
        var run = try RetirementRun(old, isForced: force, folder, cluster)
        let name = run?.retirement.machine ?? old
        let growth = try Growth([host], folder, survey, cluster)
        let (new, known) = (growth.hosts[0], try KnownMachines(in: folder.path))
        if try isSuccessor(new, of: name, known) { run = nil }
        guard run == nil || !new.state.isAssigned || known.mayReplace(name, with: new.remote.host)
        else {
            throw .usage(
                "'\(new.remote.host)' is already in the cluster. Name a new machine, or run "
                    + "'martlet machine retire \(name)'. Nothing was changed")
        }
        try growth.plan(
            replacing: run?.retirement, isAgreed: yes, more: run.map { [$0.question()] } ?? [])
        if run?.retirement.isDead == true { try run?.run(limit: survey.limit) }
        // The old machine may fail meanwhile, which waiting would not fix.
        try growth.install(earlier: nil)
        if run?.retirement.isDead == false {
            for line in growth.machines.dnsRecords { cluster.terminal.printError(line) }
            try run?.run(limit: survey.limit)
        }
        _ = try Promotions(session: cluster, folder: folder).fill(
            upTo: health.store.members.count, earlier: earlier)
        try ClusterWait(cluster).settle([], earlier: earlier, done: "'\(name)' has left")
        ClusterWait(cluster).mentionErrors()
        let advice = try RetirementRun.advice(on: name, isErased: run?.isErased == true, cluster)
        session.print(
            Rendering.object([("machines", growth.machines.json), ("retired", .string(name))]),
            or: (growth.machines.arrivals + advice + growth.machines.dnsRecords)
                .joined(separator: "\n"))
    }

    /// Whether an earlier run has given the old machine's name to the new one.
    private func isSuccessor(_ host: CheckedHost, of name: String, _ known: KnownMachines)
        throws(CommandError) -> Bool
    {
        let own =
            known[host: host.remote.host] ?? PlannedMachine(host: host.remote.host, as: host.report)
        guard host.state.isAssigned, own.name == name else { return false }
        guard known.isSuccessor(host.remote.host, of: name) else {
            throw .usage(
                "'\(host.remote.host)' is the machine '\(name)' itself, which is in the cluster. Nothing was changed"
            )
        }
        return true
    }
}
