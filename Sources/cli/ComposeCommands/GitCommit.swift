internal import Base
internal import CommandBase
internal import Daemon

/// Asks Git what a project is deployed from.
enum GitCommit {
    private static let timeout = Instant.Span.seconds(5)

    /// Such as "1a2b3c4d5e6f", or that with "-dirty". It is empty without Git, or outside a repository.
    static func of(_ directory: String, _ session: CommandContext) -> String {
        let words = [
            "git", "-C", directory, "describe", "--always", "--dirty", "--abbrev=12", "--exclude=*",
        ]
        let done = Subprocess(words, timeout: timeout, on: session.loop)
        return done.status == 0 ? String(done.output.prefix { !$0.isNewline }.prefix(80)) : ""
    }
}
