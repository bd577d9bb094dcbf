internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import KeyImport
internal import Wire

/// Reads records from a descriptor and writes them with concurrent puts.
///
/// Writing a key twice with the same value is as good as once, so a put whose outcome is unknown is
/// sent again. That holds only while no other put of the same key is in flight: the second waits.
final class Importer {
    private typealias Record = RecordSplitter.Record

    private let session: CommandContext
    private let client: Client
    private let name: String
    private let window: Int
    private let reader: Worker<Int32>
    private var records: RecordSplitter
    private(set) var decoder: RowDecoder
    private var isReading = false
    private var inputEnded = false
    /// Read, but its key is still being written for an earlier record.
    private var held: (put: PutRequest, record: Record)?
    /// The records from the first one that is still in flight on.
    private var inFlight: [(completeLines: Int, end: Int64, isDone: Bool)] = []
    /// The number of records before those in `inFlight`.
    private var retired = 0
    private var keys: Set<[UInt8]> = []
    private var open = 0
    private var failure: (line: Int, why: String)?
    private(set) var written = 0
    /// All lines up to here are in the store or were skipped.
    private(set) var safeLine = 0
    private(set) var safeBytes: Int64 = 0
    var isInterrupted = false

    init(
        _ session: CommandContext, _ client: Client, _ descriptor: Int32, name: String, window: Int,
        firstLine: Int, decoder: RowDecoder
    ) {
        self.session = session
        self.client = client
        self.name = name
        self.window = window
        self.decoder = decoder
        records = RecordSplitter(firstLine: firstLine)
        reader = Worker(on: session.loop, name: "import") { descriptor }
    }

    func run() throws(CommandError) {
        pump()
        while !isDone { _ = session.loop.run(for: .seconds(3600)) { self.isDone } }
        reader.close()
        if isStopping { throw error() }
    }

    private var isStopping: Bool { failure != nil || isInterrupted }

    private var isDone: Bool {
        open == 0 && (isStopping || (inputEnded && records.isEmpty && held == nil))
    }

    private func error() -> CommandError {
        let rest =
            safeLine > 0
            ? "Imported through line \(safeLine); resume with --from-line \(safeLine + 1)"
            : "No line is confirmed as imported; run the import again from the start"
        guard let failure else { return .failed("import of \(name) was interrupted. \(rest)") }
        return .failed("cannot import line \(failure.line) of \(name): \(failure.why). \(rest)")
    }

    // MARK: Reading

    /// Sends what may be sent, and reads on when there is nothing left to send.
    private func pump() {
        while open < window, !isStopping, let next = next() { send(next.put, next.record) }
        if open < window, held == nil, !isStopping, !isReading, !inputEnded { read() }
    }

    private func read() {
        isReading = true
        reader.perform(
            { Descriptor.read(from: $0, limit: CommandBase.Limits.inputBlock) },
            then: { self.take($0) })
    }

    private func take(_ outcome: Result<[UInt8], CommandError>) {
        isReading = false
        switch outcome {
        case .failure(let error): fail(line: records.currentLine, error.message)
        case .success([]):
            inputEnded = true
            records.finish()
        case .success(let block): records.add(block)
        }
        pump()
    }

    /// The next put that may be sent now.
    private func next() -> (put: PutRequest, record: Record)? {
        while held == nil, failure == nil, let record = nextRecord() { decode(record) }
        guard let next = held, !keys.contains(next.put.key) else { return nil }
        held = nil
        return next
    }

    private func nextRecord() -> Record? {
        do {
            return try records.next()
        } catch {
            fail(line: records.currentLine, error.message)
            return nil
        }
    }

    private func decode(_ record: Record) {
        do {
            guard let put = try decoder.put(record) else { return finish(begin(record)) }
            held = (put, record)
        } catch {
            fail(record, error.message)
        }
    }

    // MARK: Sending

    private func send(_ put: PutRequest, _ record: Record) {
        open += 1
        keys.insert(put.key)
        let number = begin(record)
        client.put(put, session.importPolicy) { outcome in
            self.open -= 1
            self.keys.remove(put.key)
            switch outcome {
            case .failure(let failure): self.fail(record, failure.message)
            case .success:
                self.written += 1
                self.finish(number)
            }
            self.pump()
        }
    }

    /// Returns the record's number, for `finish`.
    private func begin(_ record: Record) -> Int {
        inFlight.append((record.completeLines, record.end, false))
        return retired + inFlight.count - 1
    }

    private func finish(_ number: Int) {
        inFlight[number - retired].isDone = true
        let count = inFlight.firstIndex { !$0.isDone } ?? inFlight.count
        guard count > 0 else { return }
        (safeLine, safeBytes) = (inFlight[count - 1].completeLines, inFlight[count - 1].end)
        inFlight.removeFirst(count)
        retired += count
    }

    private func fail(_ record: Record, _ why: String) {
        guard case .element(_, let number) = record.kind else {
            return fail(line: record.line, why)
        }
        fail(line: record.line, "key \(number) of the list: \(why)")
    }

    /// Of several failures, the one on the first line is reported.
    private func fail(line: Int, _ why: String) {
        if failure.map({ $0.line <= line }) ?? false { return }
        failure = (line, why)
    }
}

extension CommandContext {
    /// The writes of an import are idempotent, and outlast an election.
    var importPolicy: CallPolicy {
        CallPolicy(
            timeout: globalOptions.timeout?.span ?? Limits.importTimeout, rounds: nil,
            mayRepeat: true)
    }
}
