package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct MirrorVerb: Verb {
    package static let examples = [
        Example("Mirror all keys to another cluster", "martlet store mirror --to 10.0.0.9:2390"),
        Example(
            "Copy one prefix to another and exit",
            "martlet store mirror --to 10.0.0.9:2390 --prefix app/ --dest-prefix copy/ --once"),
        Example(
            "Resume from a state file after a restart",
            "martlet store mirror --to 10.0.0.9:2390 --state /var/lib/mirror/revision"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "mirror", "Mirror keys to another cluster until interrupted.",
            more: """
                Copies the existing keys at a single revision, then applies later puts and deletes \
                in order. Each revision is applied atomically if it fits into one transaction. The \
                mirror reconnects to either cluster when a connection is lost. On exit it prints \
                the last revision that is fully mirrored; pass the next one to --from-revision to \
                resume.

                Leases and revision numbers are not preserved. Keys that exist only in the \
                destination are not deleted.
                """)
    }

    @Option(
        help: ArgumentHelp(
            "The addresses of the destination cluster, in the format of --host.",
            valueName: "addresses"))
    package var to: String
    @Option(
        help: ArgumentHelp(
            "The user in the destination. Default: that of --user, if the destination needs one.",
            valueName: "name[:password]"))
    package var destUser: String?
    @Option(
        help: ArgumentHelp(
            "Read that user's password from the first line of this file.", valueName: "file"))
    package var destPasswordFile: String?
    @Option(help: ArgumentHelp("Mirror only keys with this prefix.", valueName: "prefix"))
    package var prefix: String?
    @Option(
        name: .customLong("dest-prefix"),
        help: ArgumentHelp(
            "Replace the source prefix with this prefix in the destination.", valueName: "prefix"))
    package var destination: String?
    @Option(
        name: .customLong("from-revision"),
        help: ArgumentHelp(
            "Skip the initial copy and mirror changes starting at this revision.",
            valueName: "revision"))
    package var fromRevision: Int64?
    @Option(
        help: ArgumentHelp(
            "Save the last mirrored revision in this file, and resume from it.", valueName: "path"))
    package var state: String?
    @Flag(help: "Exit after the initial copy.") package var once = false
    @OptionGroup package var notation: EncodingOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let start = try positiveRevision(fromRevision, "--from-revision")
        guard !(once && start > 0) else {
            throw .usage("--once and --from-revision are mutually exclusive")
        }
        let target = try connectToDestination(session)
        defer { target.close() }
        let source = try notation.bytes(prefix ?? "", "prefix")
        let mirror = Mirror(
            session, try session.client(), target, prefix: source,
            destination: try destination.map { text throws(CommandError) in
                try notation.bytes(text, "prefix")
            } ?? source, state: state)
        defer { mirror.interrupt.close() }
        try mirror.checkForLoop()
        do throws(CommandError) {
            try run(mirror, start)
        } catch {
            guard mirror.revision > 0 else { throw error }
            throw CommandError(
                error.kind,
                "\(error.message). Mirrored up to revision \(mirror.revision); resume "
                    + "with --from-revision \(mirror.revision + 1)"
            )
        }
        tell(mirror, session)
    }

    /// The source's password goes only to a destination that would otherwise refuse the mirror.
    private func connectToDestination(_ session: CommandContext) throws(CommandError) -> Client {
        let given = try session.credentials(
            user: destUser, passwordFile: destPasswordFile, flags: "--dest-")
        let target = try session.client(of: to, from: "--to", as: given)
        _ = try session.client()
        guard given == nil, let own = session.usedCredentials else { return target }
        let status: Result<AuthStatusResponse, ClientFailure> = target.wait {
            target.accessStatus(session.retryPolicy, then: $0)
        }
        switch status {
        case .success(let status) where status.enabled && status.caller.isEmpty: break
        case .failure(let failure) where failure.code == .unauthenticated: break
        default: return target
        }
        target.close()
        return try session.client(of: to, from: "--to", as: own)
    }

    private func run(_ mirror: Mirror, _ start: Int64) throws(CommandError) {
        var after = start - 1
        if start == 0 {
            after =
                try state.map { path throws(CommandError) in
                    try Mirror.revision(savedIn: path) ?? 0
                } ?? 0
        }
        if start == 0, after == 0 || once {
            guard try mirror.copy() else { return }
            after = mirror.revision
            mirror.session.note(
                "copied \(Formatting.count(mirror.copied, "key")) at revision \(after)")
        }
        if once { return }
        mirror.begin(after: after)
        try MirrorWatcher(mirror, after: after).run()
    }

    private func tell(_ mirror: Mirror, _ session: CommandContext) {
        let next = mirror.revision + 1
        let words =
            mirror.revision > 0
            ? "mirrored up to revision \(mirror.revision): "
                + "\(Formatting.count(mirror.copied, "key")) copied, "
                + "\(Formatting.count(mirror.puts, "put")), "
                + "\(Formatting.count(mirror.deletes, "delete")). "
                + "Resume with --from-revision \(next)"
            : "interrupted during the initial copy, which cannot be resumed; run the mirror again"
        session.print(
            Rendering.object([
                ("revision", .integer(mirror.revision)),
                ("copied", .integer(Int64(mirror.copied))),
                ("puts", .integer(Int64(mirror.puts))),
                ("deletes", .integer(Int64(mirror.deletes))),
            ]), or: words)
    }
}
