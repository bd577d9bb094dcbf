package import Base
package import EventLoop
package import RPC
package import Wire

/// How a call can end without its answer; one case per way to react.
package enum ClientFailure: Error, Equatable, Sendable {
    /// The store said no.
    case refused(WireError, by: Address)
    /// No endpoint could be reached; what was asked for did certainly not happen.
    case unreachable([Unreached])
    /// Time ran out. `because` is what stood in the way last, if anything was heard.
    case timedOut(Instant.Span, because: String?, mayHaveHappened: Bool)
    /// The connection broke under a write: it may or may not have happened.
    case lost(Address, String)
    /// The answer is not the message it should be.
    case badAnswer(Address, String)
    /// More calls wait than `Limits.calls`.
    case tooManyCalls
    /// The request has so many bytes, and no server takes that.
    case tooLong(Int)
    /// The caller cancelled, or closed the client.
    case cancelled

    /// An endpoint and what was wrong with it.
    package struct Unreached: Equatable, Sendable {
        package var address: Address
        package var why: String
        let obstacle: ConnectObstacle?

        package init(_ address: Address, _ why: String, _ obstacle: ConnectObstacle? = nil) {
            self.address = address
            self.why = why
            self.obstacle = obstacle
        }

        /// Why, without saying again who.
        package var reason: String {
            let doubled = "cannot connect to \(address): "
            return why.hasPrefix(doubled) ? String(why.dropFirst(doubled.count)) : why
        }
    }
}

extension ClientFailure {
    /// The store's error code, if it was the store that said no.
    package var code: ErrorCode? {
        guard case .refused(let error, _) = self else { return nil }
        return error.code
    }

    package var requiresTLS: Bool { isUnreachable(.requiresTLS) }
    package var isConnectionRefused: Bool { isUnreachable(.refused) }
    package var isConnectionDenied: Bool { isUnreachable(.notPermitted) }

    private func isUnreachable(_ obstacle: ConnectObstacle) -> Bool {
        guard case .unreachable(let tried) = self else { return false }
        return tried.contains { $0.obstacle == obstacle }
    }

    /// Whether a write that failed like this might be in force all the same.
    package var mayHaveHappened: Bool {
        switch self {
        case .lost: true
        case .timedOut(_, _, let mayHaveHappened): mayHaveHappened
        case .refused(let error, _):
            RetryDecision(to: .refused(error), of: .write) == .giveUp(mayHaveHappened: true)
        case .badAnswer: true
        case .unreachable, .tooManyCalls, .tooLong, .cancelled: false
        }
    }

    /// For people, one line: why, and what to do. It follows after "cannot …: ".
    package var message: String {
        switch self {
        case .refused(let error, let address):
            "\(error.message.isEmpty ? "error \(error.code.rawValue)" : error.message)"
                + " (from \(address))"
        case .unreachable(let tried):
            "no endpoint is reachable: "
                + tried.map { "\($0.address) (\($0.reason))" }.joined(separator: ", ")
        case .timedOut(let span, let because, let mayHaveHappened):
            "no response within \(ClientFailure.seconds(span))"
                + (because.map { ": \($0)" } ?? "") + doubt(mayHaveHappened)
        case .lost(let address, let why):
            "the connection to \(address) was lost: "
                + why.trimmingPrefix("lost the connection to \(address): ") + doubt(true)
        case .badAnswer(let address, let why):
            "\(address) sent an invalid response: \(why)"
        case .tooManyCalls: "too many pending requests; the limit is \(Limits.calls)"
        case .tooLong(let count):
            "the request has \(count) bytes; the limit is \(Wire.Limits.maximumFrame)"
        case .cancelled: "the request was cancelled"
        }
    }

    private func doubt(_ mayHaveHappened: Bool) -> String {
        mayHaveHappened ? "; the request may have been applied, so check before retrying" : ""
    }

    private static func seconds(_ span: Instant.Span) -> String {
        let milliseconds = span.nanoseconds / 1_000_000
        return milliseconds % 1000 == 0 ? "\(milliseconds / 1000) s" : "\(milliseconds) ms"
    }
}
