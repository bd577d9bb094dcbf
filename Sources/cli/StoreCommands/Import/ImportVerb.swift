package import ArgumentParser
internal import Base
package import CommandBase

package struct ImportVerb: Verb {
    package static let examples = [
        Example("Import from a file", "martlet store import packages.jsonl"),
        Example(
            "Import the output of an export", "martlet store export --all | martlet store import"),
        Example(
            "Resume an interrupted import", "martlet store import packages.jsonl --from-line 4711"),
        Example("Import a dump of etcd", "etcdctl get '' --prefix -w json | martlet store import"),
        Example("Copy a running etcd", "martlet store import --from-etcd http://10.0.0.9:2379"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "import", "Import keys from JSON Lines, an etcd dump or a running etcd.",
            more: """
                Each line has the form {"key": "…", "value": "…"}. Binary data goes in "key64" and \
                "value64" as base64; other fields are ignored. The output of 'etcdctl get -w json' \
                is accepted too: whole, or the entries of its "kvs" one per line. Puts run \
                concurrently. If a line fails, the error names it and the line to resume from. It \
                is safe to run the import again from the start.

                --from-etcd copies the v2 tree with its TTLs, and the v3 keys at one revision with \
                their leases. It then compares the store with etcd, and exits with 1 if they \
                differ, so stop etcd's writers first. Keys in the store are overwritten, but not \
                deleted. Revisions, users and roles are not copied.
                """)
    }

    @Argument(help: "The file to read, or '-' for standard input. Default: standard input.")
    package var file: String?
    @Option(help: "Whether \"key\" and \"value\" are text (martlet) or base64 (etcd).")
    package var format = ImportFormat.auto
    @Option(
        name: .customLong("from-line"),
        help: ArgumentHelp("Start at this line number.", valueName: "number"))
    package var fromLine = 1
    @Option(
        name: .customLong("in-flight"),
        help: ArgumentHelp("The maximum number of concurrent puts.", valueName: "count"))
    package var inFlight = Limits.putsInFlight
    @Option(help: ArgumentHelp("Attach the keys to this lease.", valueName: "lease"))
    package var lease: IDArgument?
    @OptionGroup package var etcd: EtcdOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard (1...Limits.maximumPutsInFlight).contains(inFlight) else {
            throw .usage("--in-flight must be between 1 and \(Limits.maximumPutsInFlight)")
        }
        guard fromLine >= 1 else { throw .usage("--from-line must be greater than 0") }
        guard let url = try etcd.url() else { return try importFile(session) }
        guard file == nil, format == .auto, fromLine == 1, lease == nil else {
            throw .usage(
                "--from-etcd cannot be combined with a file, --format, --from-line or --lease")
        }
        try EtcdImport(session, url, etcd, window: inFlight).run()
    }

    private func importFile(_ session: CommandContext) throws(CommandError) {
        let path = file == "-" ? nil : file
        var descriptor = session.terminal.input
        if let path { descriptor = try Descriptor.openToRead(path) }
        let importer = Importer(
            session, try session.client(), descriptor,
            name: path.map { "'\($0)'" } ?? "standard input", window: inFlight,
            firstLine: fromLine, decoder: RowDecoder(format, lease: lease?.signed ?? 0))
        try run(importer, session, total: Descriptor.size(of: descriptor))
    }

    private func run(
        _ importer: Importer, _ session: CommandContext, total: Int64?
    ) throws(CommandError) {
        let interrupt = Interrupt(session)
        interrupt.onCome = { importer.isInterrupted = true }
        defer { interrupt.close() }
        let progress = ProgressReporter(session, "import") {
            (importer.safeBytes, total, importer.written)
        }
        defer { progress.end() }
        try importer.run()
        importer.decoder.warnings.forEach(session.note)
        let seconds = Double(progress.milliseconds / 100) / 10
        session.print(
            Rendering.object([
                ("imported", .integer(Int64(importer.written))),
                ("lines", .integer(Int64(importer.safeLine))),
            ]),
            or: "imported \(Formatting.count(importer.written, "key")) in \(seconds) s")
    }
}
