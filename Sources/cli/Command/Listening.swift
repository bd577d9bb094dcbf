internal import Base
internal import Client
internal import EventLoop

/// Prints a stream until it is interrupted, reaches its limit, or fails.
final class Listening {
    private let session: Session
    private var failure: ClientFailure?
    var hasEnough = false

    init(_ session: Session) { self.session = session }

    /// Runs the stream that `begin` starts. On failure the message is "cannot `what`: …".
    func run(
        _ what: String, _ begin: (Client, @escaping (ClientFailure) -> Void) -> Errand
    ) throws(Complaint) {
        try run(what) { client, then in begin(client, then).cancel }
    }

    /// The same, for a `begin` that returns a function to cancel the stream.
    func run(
        _ what: String, _ begin: (Client, @escaping (ClientFailure) -> Void) -> () -> Void
    ) throws(Complaint) {
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let cancel = begin(try session.client()) { [weak self] in self?.failure = $0 }
        while !isOver, !interrupt.came {
            _ = session.loop.run(for: .seconds(3_600)) { self.isOver || interrupt.came }
        }
        cancel()
        if let failure { throw session.complaint(what, failure) }
    }

    private var isOver: Bool {
        failure != nil || hasEnough || session.terminal.brokenBecause != nil
    }

    func show(_ json: @autoclosure () -> JSON, or words: @autoclosure () -> String) {
        session.print(json(), or: words())
        session.terminal.flush()
    }
}
