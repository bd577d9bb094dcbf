package import ArgumentParser
internal import Base
internal import ClusterModel
package import ClusterQueries
package import CommandBase
internal import VolumeControl
internal import Volumes
internal import Wire

package struct VolumeExportVerb: Verb {
    package static let examples = [
        Example(
            "Save a volume while its database runs",
            "martlet volume export pgdata --output pgdata.tar"),
        Example("Write the archive to standard output", "martlet volume export pgdata"),
        Example(
            "Save the writes that a promotion has left behind",
            "martlet volume export pgdata --copy diverged --output old.tar"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "export", "Write a volume as a tar archive.",
            more: """
                The archive has the volume as a power cut could have left it. Its machine first makes \
                a temporary copy, which needs the space, and freezes the units for the end of that. \
                It reads the current copy, unless --copy names another, or --machine has only another. \
                Needs the permission for 'martlet machine shell', or the role of the volume's project.
                """)
    }

    @OptionGroup package var volume: VolumeChoice
    @Option(
        help: ArgumentHelp(
            "The copy to read: its state in 'martlet volume list', such as 'diverged' or 'standby', "
                + "or the ID that 'martlet health' gives.", valueName: "state|id"))
    package var copy: String?
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("The file to write. Default: standard output.", valueName: "file"))
    package var output: String?
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let archive = try ArchiveOutput(output, session)
        let client = try VolumeClient(session, for: volume.name)
        let address = VolumeAddress(volume.name, namespace: session.namespace)
        let export = try CommandError.mapping(
            VolumeExport(address, machine: volume.machine, copy: copy, in: client.view))
        try archive.write("exporting") { add throws(CommandError) in
            var exists = false
            try client.export(
                export.data, from: export.machine, pause: export.pause, aside: export.aside
            ) { bytes throws(CommandError) in
                exists = exists || !bytes.isEmpty
                try add(bytes)
            }
            guard exists else {
                throw .failed(
                    "'\(volume.name)' does not exist on '\(export.machine)' yet".printable)
            }
        }
    }
}

package struct VolumeImportVerb: Verb {
    package static let examples = [
        Example("Replace a volume's content", "martlet volume import pgdata pgdata.tar"),
        Example("Read the archive from standard input", "martlet volume import pgdata --yes"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "import", "Make a volume from a tar archive, or replace its content.",
            more: """
                The archive is unpacked and checked beside the volume. Only then do the units restart \
                on it, and what they had is set aside as 'diverged'. A volume that does not exist is \
                made as by 'martlet volume create', on the machine of --machine if that is given. \
                That is a podman volume: to fill a new StateDirectory=, run 'martlet unit load' first. \
                Needs the permission for 'martlet machine shell', or the role of the volume's project.
                """)
    }

    @OptionGroup package var volume: VolumeChoice
    @Argument(help: "An uncompressed tar archive. Default: standard input.") package var file:
        String?
    @Flag(help: "Accept devices, and symbolic links that lead out of the volume.") package
        var trust = false
    @Option(
        help: ArgumentHelp(
            "Give all files to this user. Default: the volume's present owner, if that is not root "
                + "and owns none of them.", valueName: "uid[:gid]"))
    package var owner: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func validate() throws {
        let parts = owner?.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard (parts ?? []).allSatisfy({ UInt32($0) != nil }) else {
            throw ValidationError("--owner takes numbers, such as '1000' or '1000:1000'")
        }
    }

    package func perform(_ session: CommandContext) throws(CommandError) {
        let next = try openArchive(session)
        let client = try VolumeClient(session, for: volume.name)
        let address = VolumeAddress(volume.name, namespace: session.namespace)
        guard !address.isNew(in: client.view) else {
            return try create(address, next, client, session)
        }
        let request = try client.request(volume.name, on: volume.machine)
        let draft = try CommandError.mapping(request.restore([request.volume], verb: "import into"))
        let names = draft.contents.names
        if let warning = request.fencingWarning { session.note(warning.printable) }
        try session.confirm(
            yes,
            "replace the content of \(names), and restart its units on '\(draft.target)'".printable)
        try client.carryOut(
            try client.stage(draft, isTrusted: trust, owner: owner ?? "", next: next),
            "import an archive into \(names)",
            done: "imported the archive into \(names) on '\(draft.target)'")
    }

    private typealias Source = (VolumeName) throws(CommandError) -> [UInt8]

    private func create(
        _ address: VolumeAddress, _ next: Source, _ client: VolumeClient, _ session: CommandContext
    ) throws(CommandError) {
        let creation = try VolumeCreation(address, on: volume.machine, client.view, session)
        if let home = address.home(in: client.view) {
            try session.confirm(yes, "replace the content of '\(address)' on '\(home)'".printable)
        }
        try client.create(creation, owner: owner ?? "", isTrusted: trust, next: next)
        client.report(
            creation.operation,
            "created the podman volume '\(address)' on '\(creation.machine)' from the archive")
    }

    private func openArchive(_ session: CommandContext) throws(CommandError) -> Source {
        let path = file == "-" ? nil : file
        guard path != nil || !session.terminal.inputIsTerminal else {
            throw .usage("name an archive, or pipe one in")
        }
        let input = try path.map(Descriptor.openToRead) ?? session.terminal.input
        let next = BlockingCalls(session).archiveReader(from: input)
        return { _ throws(CommandError) in try next() }
    }
}
