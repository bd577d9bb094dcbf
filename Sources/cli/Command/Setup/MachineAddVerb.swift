package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Join
internal import Takeover

package struct MachineAddVerb: Verb {
    package static let examples = [
        Example("Add a rented machine", "martlet machine add root@203.0.113.4"),
        Example("Add one that runs the image", "martlet machine add core@10.0.0.5"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "add", "Add running machines to the cluster, over SSH.",
            more: """
                It checks and installs them as 'martlet cluster create' does. A cluster of three machines \
                has three members, and one of five or more has five. New machines become members first, \
                and then workers are promoted while their units keep running. A machine behind NAT stays \
                a worker. If the command is interrupted, run it again.
                """)
    }

    @Argument(help: ArgumentHelp("The machines.", valueName: "[user@]host")) package var hosts:
        [String]
    @OptionGroup package var folder: FolderOption
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let cluster = CommandContext(nestedIn: session)
        defer { cluster.close() }
        let folder = try folder.require(session)
        let health = try ClusterWait(cluster).working()
        let earlier = health.problems + health.transitions
        let growth = try Growth(hosts, folder, HostSurvey(session), cluster)
        try growth.plan(isAgreed: yes)
        try growth.install(earlier: earlier)
        let promoted = try Promotions(session: cluster, folder: folder).fill(earlier: earlier)
        ClusterWait(cluster).mentionErrors()
        session.print(
            Rendering.object([("machines", growth.machines.json), ("promoted", .strings(promoted))]
            ),
            or: (growth.machines.arrivals + promoted.map { "'\($0)' has become a member." }
                + growth.machines.dnsRecords)
                .joined(separator: "\n"))
    }
}
