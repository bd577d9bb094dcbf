internal import Base
package import Scheduling
internal import Wire

/// The last log lines of a unit on one machine.
package struct LogQuery: Equatable, Sendable {
    package let unit: String
    package let machine: String
    /// In nanoseconds since 1970.
    package let since: UInt64
    /// Asks for many whole entries, each a line of JSON.
    package var isJSON = false
}

/// A ticket for a pull (proto/image.proto), which is given to these machines until one succeeds.
package struct PullQuery: Equatable, Sendable {
    package let namespace: String
    package let policy: String
    package let image: String
    package let machines: [String]
    /// It tells a repetition from the query before it.
    let generation: UInt64
}

/// What completes a call of `LeaderLoop`.
package enum Answer: Equatable, Sendable {
    /// What has arrived in time, which may be nothing.
    case lines([String])
    /// Nil: the attempt could not be made.
    case reached(Bool?)
    /// The failure is nil after a 2xx response.
    case delivered(failure: String?)
    /// The output of the machine that has succeeded, or the failure of the first.
    case pulled([UInt8], failure: String?)
    case store(StoreReply)
}

/// Something that a controller needs and its watches do not have.
enum Query: Equatable {
    case range(RangeRequest)
    /// For keys that may not fit into one response.
    case scan(prefix: [UInt8])
    case log(LogQuery)
    case connect(address: String, via: String?)
    case request(url: String, body: String?)
    case pull(PullQuery)

    fileprivate func effect(_ call: LeaderLoop.Call) -> LeaderLoop.Effect {
        switch self {
        case .range(let request): .store(.call(call, .range(request), .after(Limits.callTimeout)))
        case .scan(let prefix): .store(.call(call, .scan(prefix: prefix)))
        case .log(let query): .readLog(call, query)
        case .connect(let address, let via): .connect(call, address: address, via: via)
        case .request(let url, let body): .request(call, url: url, body: body)
        case .pull(let query): .pull(call, query)
        }
    }
}

/// The queries of one controller. It asks in every pass until it has the answer, whose arrival causes
/// a pass. A query that it stops asking is forgotten.
struct Queries {
    private struct Entry {
        let number: Int
        let query: Query
        var answer: Answer?
        var isAsked = true
    }

    private var entries: [Entry] = []
    private var count = 0
    private var started = 0

    var isWaiting: Bool { entries.contains { $0.answer == nil } }

    /// Nil until the answer has arrived.
    mutating func ask(_ query: Query) -> Answer? {
        guard let index = entries.firstIndex(where: { $0.query == query }) else {
            count += 1
            entries.append(Entry(number: count, query: query))
            return nil
        }
        entries[index].isAsked = true
        return entries[index].answer
    }

    /// Like `ask`, but returns an answer only once. Asking after that makes the query again.
    mutating func take(_ query: Query) -> Answer? { take([query])?.first }

    /// Nil until all answers have arrived.
    mutating func take(_ queries: [Query]) -> [Answer]? {
        let answers = queries.compactMap { ask($0) }
        guard answers.count == queries.count else { return nil }
        entries.removeAll { queries.contains($0.query) }
        return answers
    }

    /// Returns whether the answer is still wanted.
    mutating func record(_ answer: Answer, to number: Int) -> Bool {
        guard let index = entries.firstIndex(where: { $0.number == number }) else { return false }
        entries[index].answer = answer
        return true
    }

    mutating func forgetUnasked() {
        entries.removeAll { !$0.isAsked }
        for index in entries.indices { entries[index].isAsked = false }
    }

    /// What was read may be out of date. A request stays, because it would otherwise be sent twice.
    mutating func forgetReads() {
        entries.removeAll { if case .request = $0.query { false } else { true } }
    }

    mutating func startNew(for kind: ControllerKind) -> [LeaderLoop.Effect] {
        let last = exchange(&started, with: count)
        return entries.filter { $0.number > last }.map { $0.query.effect(.query(kind, $0.number)) }
    }
}
