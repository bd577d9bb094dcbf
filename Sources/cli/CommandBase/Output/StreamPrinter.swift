package import Base
package import Client
internal import EventLoop

/// Prints a stream until it is interrupted, reaches its limit, or fails.
package final class StreamPrinter {
    private let session: CommandContext
    private var failure: ClientFailure?
    package var hasReachedLimit = false

    package init(_ session: CommandContext) { self.session = session }

    /// Runs the stream that `begin` starts. On failure the message is "cannot `what`: …".
    package func run(
        _ what: String, _ begin: (Client, @escaping (ClientFailure) -> Void) -> RetriedCall
    ) throws(CommandError) {
        try run(what) { client, then in begin(client, then).cancel }
    }

    /// The same, for a `begin` that returns a function to cancel the stream.
    package func run(
        _ what: String, _ begin: (Client, @escaping (ClientFailure) -> Void) -> () -> Void
    ) throws(CommandError) {
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let cancel = begin(try session.client()) { [weak self] in self?.failure = $0 }
        while !isFinished, !interrupt.came {
            _ = session.loop.run(for: .seconds(3_600)) { self.isFinished || interrupt.came }
        }
        cancel()
        if let failure { throw session.commandError(what, failure) }
    }

    private var isFinished: Bool {
        failure != nil || hasReachedLimit || session.terminal.writeError != nil
    }

    package func show(_ json: @autoclosure () -> JSON, or words: @autoclosure () -> String) {
        session.print(json(), or: words())
        session.terminal.flush()
    }
}
