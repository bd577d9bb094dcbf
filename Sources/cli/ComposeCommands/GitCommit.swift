internal import Base
internal import CommandBase
internal import Daemon
internal import Projects
internal import Wire

/// Asks Git what a project is deployed from.
enum GitCommit {
    private static let timeout = Instant.Span.seconds(5)

    /// Such as "1a2b3c4d5e6f", or that with "-dirty". It is empty without Git, or outside a repository.
    static func of(_ directory: String, _ session: CommandContext) -> String {
        let words = ["describe", "--always", "--dirty", "--abbrev=12", "--exclude=*"]
        return git(words, in: directory, session) ?? ""
    }

    /// `martlet-remote` copies the directory to a new place each time, and says where it is from.
    static func source(of directory: String, _ session: CommandContext) -> ProjectSource {
        let remote = git(["remote", "get-url", "origin"], in: directory, session)
        let prefix = remote.flatMap { _ in
            git(["rev-parse", "--show-prefix"], in: directory, session)
        }
        let copy = session.variable("MARTLET_REMOTE_COPY")?.split(separator: "=", maxSplits: 1)
        let folder = copy.flatMap { $0.count == 2 ? directory.replacing($0[0], with: $0[1]) : nil }
        return ProjectSource(
            remote: remote, prefix: prefix ?? "",
            folder: folder ?? "\(ThisMachine.name):\(directory)")
    }

    /// How the directory's `commit` stands to the one with the hash `running`. Nil if Git cannot say.
    static func checkout(
        _ commit: String, in directory: String, running: String, _ session: CommandContext
    ) -> Checkout? {
        let run = { (words: [String]) in git(words, in: directory, session) }
        let time = { (name: String) in
            run(["log", "-1", "--no-show-signature", "--format=%ct", name + "^{commit}", "--"])
                .flatMap { UInt64($0) }
        }
        guard let own = time("HEAD") else { return nil }
        let relation: Checkout.Relation
        if run(["merge-base", "--is-ancestor", running, "HEAD"]) != nil {
            relation = .ancestor
        } else if run(["merge-base", "--is-ancestor", "HEAD", running]) != nil {
            relation = .descendant
        } else if let other = time(running) {
            relation = .other(time: other)
        } else {
            relation = .missing(isShallow: run(["rev-parse", "--is-shallow-repository"]) == "true")
        }
        return Checkout(commit: commit, time: own, running: relation)
    }

    /// The first line of its output; nil if it fails.
    private static func git(_ words: [String], in directory: String, _ session: CommandContext)
        -> String?
    {
        let done = Subprocess(["git", "-C", directory] + words, timeout: timeout, on: session.loop)
        return done.status == 0 ? String(done.output.prefix { !$0.isNewline }.prefix(1_024)) : nil
    }
}
