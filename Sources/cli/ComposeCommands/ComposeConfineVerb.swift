package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Plans
internal import UnitFiles
internal import Wire

package struct ComposeConfineVerb: Verb {
    package static let examples = [
        Example("Confine a project, or show its limits", "martlet compose confine shop"),
        Example(
            "Give it more memory and a domain",
            "martlet compose confine shop --memory 4G --domain shop.example.com"),
        Example("Let it publish a port", "martlet compose confine shop --grant port=2222"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "confine", "Limit what a project may do and use, so that its deployers are not root.",
            more: """
                The machines run only those units of a confined project that stay in their \
                containers, each in a user namespace. Its limits start at half of the smallest \
                machine's memory and CPU, and a quarter of its free disk. A limit of 0 means none. \
                Only root can change them. Running services restart as in a deployment, and if \
                that is rolled back, the project stays as it was.
                """)
    }

    @Argument(help: "The project's name. It need not be deployed yet.") package var project: String
    @Option(help: ArgumentHelp("Its memory on each machine, such as 2G.", valueName: "size"))
    package var memory: String?
    @Option(help: ArgumentHelp("Its cores on each machine, such as 0.5.", valueName: "cores"))
    package var cpus: String?
    @Option(help: ArgumentHelp("Its disk space on each machine, such as 20G.", valueName: "size"))
    package var disk: String?
    @Option(help: ArgumentHelp("Its processes and threads on each machine.", valueName: "count"))
    package var processes: UInt32?
    @Option(help: ArgumentHelp("Its containers in the whole cluster.", valueName: "count"))
    package var containers: UInt32?
    @Option(
        help: ArgumentHelp(
            "Let it serve this host, or with '*.HOST' all below it. May be repeated.",
            valueName: "host"))
    package var domain: [String] = []
    @Option(help: ArgumentHelp("Allow one more thing: \(Grant.syntax). May be repeated."))
    package var grant: [String] = []
    @Option(help: ArgumentHelp("Take a grant or a domain back.", valueName: "grant"))
    package var revoke: [String] = []
    @Flag(help: "End the confinement. Its deployers are then root on the machines.")
    package var off = false
    @Flag(help: "Do not ask before the project's containers restart.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let (confinement, request) = (ProjectConfinement(of: project, session), try request())
        let isQuestion = request == ConfinementRequest()
        guard !off else {
            guard isQuestion else { throw .usage("--off takes no limit, domain or grant") }
            try confinement.remove(isAgreed: yes)
            return session.print(
                JSON(["project": .string(project), "confined": .bool(false)]),
                or: "project '\(project)' is no longer confined")
        }
        var record = isQuestion ? try confinement.settled() : nil
        if record == nil { record = try confinement.change(request, isAgreed: yes) }
        if let record { session.print(record.json(of: project), or: record.text(of: project)) }
    }

    private func request() throws(CommandError) -> ConfinementRequest {
        var request = ConfinementRequest()
        do throws(UnitFault) {
            if let memory { request.memory = UInt64(try UnitSpec.parseMemory(memory)) }
            if let cpus { request.cpu = UInt32(try UnitSpec.parseCPU(cpus)) }
        } catch {
            throw .usage(error.message)
        }
        if let disk {
            guard let bytes = try? UnitSpec.parseMemory(disk) else {
                throw .usage("invalid --disk '\(disk)': expected a size such as '20G'")
            }
            request.disk = UInt64(bytes)
        }
        (request.processes, request.containers) = (processes, containers)
        (request.domains, request.grants, request.revoked) = (domain, grant, revoke)
        return request
    }
}
