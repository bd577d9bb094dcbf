internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import KeyImport
internal import Wire

/// Sends the requests of a copy from etcd to the store, many at a time, and shows the progress.
final class ImportWriter {
    let session: CommandContext
    let client: Client
    private let window: Int
    /// The progress of the current step.
    var done = 0
    var total: Int64?

    /// Errors that concern one key, and do not end the copy.
    private static let keyErrors: [ErrorCode?] = [
        .keyTooLong, .valueTooLarge, .frameTooLarge, .invalidArgument, .leaseExists, .leaseNotFound,
    ]

    init(_ session: CommandContext, window: Int) throws(CommandError) {
        self.session = session
        self.window = window
        client = try session.client()
    }

    var policy: CallPolicy { session.importPolicy }
    var now: Instant { session.loop.now }

    /// Runs `work` with a progress bar.
    func step(_ name: String, _ work: () throws(CommandError) -> Void) throws(CommandError) {
        (done, total) = (0, nil)
        let progress = ProgressReporter(session, name) { (Int64(self.done), self.total, self.done) }
        defer { progress.end() }
        try work()
    }

    /// Sends one request per item and returns the results in order.
    func send<Item, Answer>(
        _ items: [Item], _ begin: (Item, @escaping Client.Then<Answer>) -> Void
    ) throws(CommandError) -> [Result<Answer, ClientFailure>] {
        var results = [Result<Answer, ClientFailure>?](repeating: nil, count: items.count)
        var open = 0
        var fatal: ClientFailure?
        for (index, item) in items.enumerated() where fatal == nil {
            open += 1
            begin(item) { result in
                open -= 1
                results[index] = result
                guard case .failure(let failure) = result else { return }
                if !ImportWriter.keyErrors.contains(failure.code) { fatal = fatal ?? failure }
            }
            wait { open < self.window }
        }
        wait { open == 0 }
        if let fatal { throw session.commandError("import from etcd", fatal) }
        return results.map { $0! }
    }

    private func wait(until condition: () -> Bool) {
        while !condition() { _ = session.loop.run(for: .seconds(3600), until: condition) }
    }
}

/// What the copy did with each key, for the comparison.
struct CopyLog {
    private enum Entry {
        /// With the earliest time at which the key can expire, if it has a TTL.
        case written(until: Instant?)
        case refused(String)
    }

    private var entries: [[UInt8]: Entry] = [:]
    private(set) var written = 0

    mutating func add(_ key: [UInt8], until deadline: Instant?) {
        entries[key] = .written(until: deadline)
        written += 1
    }

    /// The key expired before it could be written.
    mutating func addExpired(_ key: [UInt8]) { entries[key] = .written(until: .zero) }

    mutating func refuse(_ key: [UInt8], _ reason: String) { entries[key] = .refused(reason) }

    func deadline(of key: [UInt8]) -> Instant? {
        guard case .written(let deadline) = entries[key] else { return nil }
        return deadline
    }

    func outcome(of key: [UInt8], at now: Instant) -> Comparison.Outcome {
        switch entries[key] {
        case nil: .notSeen
        case .written(nil): .copied
        case .written(let deadline?): .expiring(isOver: deadline <= now)
        case .refused(let reason): .refused(reason)
        }
    }
}
