package import ArgumentParser
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Glibc
internal import Plans
internal import Projects
internal import Tickets
internal import UnitFiles
internal import VolumeFiles

package struct ComposeCopyVerb: Verb {
    package static let examples = [
        Example("Fetch a dump", "martlet compose cp db:/dumps/shop.sql ."),
        Example(
            "Send the contents of a directory", "martlet compose cp uploads/. web:/app/uploads"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "cp", "Copy files between a service's containers and this computer.",
            more: """
                One of the paths is SERVICE:PATH, and the other may be '-' for a tar archive on \
                standard input or output. What is not copied into a volume is lost at the next \
                restart. A service that does not run has only its volumes and its image.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Option(help: "The number of the replica. Default: from the first that runs, or to all.")
    package var index: Int?
    @Flag(name: .shortAndLong, help: "Keep the owners of the files.") package var archive = false
    @Flag(name: [.customShort("L"), .long], help: "Follow the source if it is a link.")
    package var followLink = false
    /// Docker's flag for what this command does anyway.
    @Flag(help: .hidden) package var all = false
    @Argument(help: "The file or directory. With '/.' at its end, the directory's contents.")
    package var source: String
    @Argument(help: "Its new path, or the directory to put it in.") package var destination: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    /// A path in one container.
    private struct Remote {
        let service: String
        let unit: UnitName
        let shell: MachineShell
        let path: String

        func call(
            _ action: Ticket.ContainerAction, _ path: String,
            send: (() throws -> [UInt8])? = nil, receive: ([UInt8]) -> Bool = { _ in true }
        ) throws(CommandError) {
            let exit = try shell.run(
                [path], as: .container(unit, action), send: send, receive: receive)
            if exit.code == 0, !exit.message.isEmpty {
                shell.session.note("warning: \(exit.message)")
            }
            guard let reason = FileCopy.failure(code: exit.code, message: exit.message) else {
                return
            }
            throw .failed(
                "cannot copy \(action == .write ? "to" : "from") '\(path.printable)' of '\(service)': "
                    + reason)
        }

        func kind() throws(CommandError) -> PathKind {
            var output: [UInt8] = []
            let receive = { (bytes: [UInt8]) in
                output += bytes
                return true
            }
            try call(.stat, path, receive: receive)
            return PathKind(rawValue: String(decoding: output, as: UTF8.self)) ?? .special
        }

        /// The archive goes to our standard output.
        func print() throws(CommandError) {
            let remote = try RemoteCommand(
                shell.session, "copy files of '\(service)'", on: shell.machine, shell.view,
                wantsTerminal: false)
            try remote.run(.container(unit, .read), [path])
        }
    }

    package func perform(_ session: CommandContext) throws(CommandError) {
        let (from, to) = (ComposeCopyVerb.split(source), ComposeCopyVerb.split(destination))
        guard let (service, path) = from ?? to, from == nil || to == nil, !source.isEmpty,
            !destination.isEmpty
        else {
            throw .usage("expected one path of the form SERVICE:PATH, and one of this computer")
        }
        let client = ProjectClient(try project.name(session), session)
        let view = try client.read()
        let replicas = try client.replicas(of: service, index: index, in: view)
        let idle = try client.services([service], in: view).flatMap {
            replicas.isEmpty ? view.copyUnits(of: $0, index: index) : []
        }
        let count = replicas.count + idle.count
        guard count > 0 else { throw client.notRunning(service, index: index, in: view) }
        guard source != "-" || count == 1 else {
            throw .usage("standard input can go to only one replica. Add --index")
        }
        let copy = { (unit: UnitName, shell: MachineShell) throws(CommandError) in
            let remote = Remote(service: service, unit: unit, shell: shell, path: path)
            do {
                try from == nil ? send(to: remote) : fetch(from: remote)
            } catch {
                throw error as? CommandError ?? .failed("\(error)".printable)
            }
        }
        for (unit, machine) in replicas.prefix(from == nil ? count : 1) {
            try planned { () throws(PlanRefusal) in
                try view.requireContainerCalls(on: machine, for: "cp")
            }
            try copy(unit, MachineShell(machine, view, session))
        }
        if !idle.isEmpty {
            session.note("'\(service)' is not running, so it has only its volumes and its image")
        }
        for unit in idle.prefix(from == nil ? count : 1) {
            try OneOffSession(client).pause(unit, during: copy)
        }
    }

    /// Nil for a path of this computer. One in a container starts at its root, as in Docker.
    private static func split(_ word: String) -> (service: String, path: String)? {
        let service = word.prefix { $0 != ":" }
        guard service != word, !service.contains("/"), !service.hasPrefix(".") else { return nil }
        return (String(service), "/" + word.dropFirst(service.count + 1).drop { $0 == "/" })
    }

    private static func kind(of path: String, following: Bool) -> PathKind {
        var facts = stat()
        let status = unsafe following ? stat(path, &facts) : lstat(path, &facts)
        return PathKind(mode: status == 0 ? facts.st_mode : nil)
    }

    private func send(to remote: Remote) throws {
        guard source != "-" else {
            let session = remote.shell.session
            let next = BlockingCalls(session).archiveReader(from: session.terminal.input)
            return try remote.call(.write, remote.path, send: next)
        }
        let kind = ComposeCopyVerb.kind(of: source, following: followLink)
        let copy = try FileCopy(source, kind, to: remote.path, remote.kind())
        let next = try CopyArchive.pack(
            source, isDirectory: kind == .directory, as: copy.name, followsLink: followLink,
            keepsOwners: archive)
        try remote.call(.write, copy.directory, send: next)
    }

    private func fetch(from remote: Remote) throws {
        guard destination != "-" else { return try remote.print() }
        let (kind, present) = (
            try remote.kind(), ComposeCopyVerb.kind(of: destination, following: true)
        )
        let copy = try FileCopy(remote.path, kind, to: destination, present)
        let path = kind == .directory ? remote.path + "/." : remote.path
        try CopyArchive.unpack(
            into: copy.directory, isDirectory: kind == .directory, as: copy.name,
            keepsOwners: archive
        ) { try remote.call(.read, path, receive: $0) }
    }
}
