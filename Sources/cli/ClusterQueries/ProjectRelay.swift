internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import Tickets
internal import UserOperations
internal import Wire

/// Has a member run a command for the deployer of a project; see `ProjectCall`.
package struct ProjectRelay {
    package struct Request {
        let arguments: [String]
        /// The project that the command names, if it does.
        package var project: String?
        /// The member may ask for a confirmation.
        package var asks = false
        /// The file to send, or "-" for standard input.
        package var input: String?
        /// Where the archive goes that the command writes.
        package var archive: ArchiveOutput?

        /// A nil stands for an operand or an option that is not given.
        package init(_ verb: String, _ words: [String?] = []) {
            arguments = [verb] + words.compactMap { $0 }
        }
    }

    private let session: CommandContext
    package let projects: [String]

    /// Nil unless the user is known to be the deployer of some project.
    package init?(_ session: CommandContext) {
        guard ProjectScope(session) == nil, let all = try? ProjectRelay.projects(session),
            !all.isEmpty
        else { return nil }
        (self.session, projects) = (session, all)
    }

    /// The project that the user's roles cover: the named one, or else the only one.
    package func project(named name: String? = nil) throws(CommandError) -> String? {
        let name = name ?? session.namespace
        guard name == nil, projects.count > 1 else { return projects.first { $0 == name ?? $0 } }
        throw .usage(
            "this user has the projects \(Formatting.names(projects)). Choose one with --namespace")
    }

    private static func projects(_ session: CommandContext) throws(CommandError) -> [String] {
        let (what, policy) = ("read this user's roles", session.retryPolicy)
        let status: AuthStatusResponse = try session.call(what) {
            $0.accessStatus(policy, then: $1)
        }
        guard status.enabled, !status.caller.isEmpty else { return [] }
        let user: UserResponse = try session.call(what) {
            $0.user(UserGetRequest(name: status.caller), policy, then: $1)
        }
        var permissions: [Permission] = []
        for name in user.roles where !user.roles.contains("root") {
            let role: RoleResponse = try session.call(what) {
                $0.role(RoleGetRequest(name: name), policy, then: $1)
            }
            permissions += role.permissions
        }
        return ProjectRole.projects(in: permissions)
    }

    /// Whether the user may change the volumes of any project, and so needs no member for it.
    package func managesAllVolumes() throws(CommandError) -> Bool {
        try OperationRunner(session).run {
            $0.isPermitted(.delete(SystemKeys.volumes), "read the volumes", then: $1)
        }
    }

    /// Returns false if the user is no deployer of the project. The member's exit code is ours.
    package func run(_ request: Request) throws(CommandError) -> Bool {
        guard let project = try project(named: request.project) else {
            return false
        }
        let timeout = session.globalOptions.timeout?.span.nanoseconds
        let arguments =
            request.arguments + (session.isJSON && request.archive == nil ? ["--json"] : [])
            + (timeout.map { ["--timeout=\($0 / 1_000_000)ms"] } ?? [])
        do { _ = try ProjectCall(arguments, for: project) } catch {
            throw .failed("\(error.description.printable). That takes the role 'root'")
        }
        let remote = try member(for: request)
        remote.source = nil
        if let path = request.input {
            remote.source = path == "-" ? session.terminal.input : try Descriptor.openToRead(path)
        }
        guard let archive = request.archive else {
            try remote.run(.project(project), arguments)
            return true
        }
        try archive.write("downloading") { add throws(CommandError) in
            try download(from: remote, to: add) { () throws(CommandError) in
                try remote.run(.project(project), arguments)
            }
        }
        return true
    }

    /// Has a member make a volume from the archive that `next` gives. It replaces none that exists.
    package func createVolume(
        _ name: String, of project: String, on machine: String, next: @escaping () throws -> [UInt8]
    ) throws(CommandError) {
        let arguments = ["volume import", name, "--machine=\(machine)"]
        let (member, view) = try member(for: arguments[0])
        let exit = try MachineShell(member, view, session)
            .run(arguments, as: .project(project), send: next) { _ in true }
        guard exit.code == 0 else { throw .failed(exit.message) }
    }

    private func member(for verb: String) throws(CommandError) -> (String, ClusterView) {
        let view = try session.read(ClusterReader([.machines]), "read the machines").view
        guard let member = view.machines.filter(\.value.takesProjectCalls).keys.min() else {
            throw .failed(
                "cannot run '\(verb)' with the role of a project: no member is online "
                    + "and has a release that does this")
        }
        return (member, view)
    }

    private func member(for request: Request) throws(CommandError) -> RemoteCommand {
        let (member, view) = try member(for: request.arguments[0])
        return try RemoteCommand(
            session, "run '\(request.arguments[0])' on '\(member)'", on: member, view,
            wantsTerminal: request.asks && request.input == nil && request.archive == nil)
    }

    private func download(
        from remote: RemoteCommand, to add: ([UInt8]) throws(CommandError) -> Void,
        during run: () throws(CommandError) -> Void
    ) throws(CommandError) {
        var failure: CommandError?
        withoutActuallyEscaping(add) { add in
            remote.sink = { bytes in
                do throws(CommandError) { try add(bytes) } catch { failure = error }
                return failure == nil
            }
            do throws(CommandError) { try run() } catch { failure = failure ?? error }
            remote.sink = nil
        }
        if let failure { throw failure }
    }
}
