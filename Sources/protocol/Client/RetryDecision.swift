package import Base
package import RPC
package import Wire

/// What a call does to the store, as far as repeating it matters.
package enum CallKind: Equatable, Sendable, CaseIterable {
    /// Changes nothing: asking twice is as good as asking once.
    case read
    /// Changes something, and twice is not the same as once.
    case write
    /// Changes something, but its caller says that twice does no harm.
    case repeatable
}

/// Why an attempt failed.
package enum AttemptFailure: Equatable, Sendable {
    /// The store returned an error.
    case refused(WireError)
    /// The request was not sent: connecting failed, or the connection broke first.
    case notSent(String, ConnectObstacle? = nil)
    /// The member sent GOAWAY, and did not process this call.
    case notProcessed(String)
    /// The connection broke after the call was sent.
    case lost(String)
    /// The request was sent and timed out.
    case expired(String)
    /// The response is not the expected message.
    case badAnswer(String)
}

/// Whether and where to retry after a failed attempt.
package enum RetryDecision: Equatable, Sendable {
    /// Report the failure. `mayHaveHappened` is true if a write may have been executed.
    case giveUp(mayHaveHappened: Bool)
    /// Try another endpoint, or the same one if it is the only one, after its backoff or the given
    /// pause.
    case tryElsewhere(pause: Instant.Span?)
    /// Try the leader at this address.
    case follow(String)
}

extension RetryDecision {
    /// A write is retried only if it was certainly not executed.
    package init(to trouble: AttemptFailure, of kind: CallKind) {
        switch trouble {
        case .notSent, .notProcessed: self = .tryElsewhere(pause: nil)
        case .refused(let error): self = RetryDecision.to(error, of: kind)
        case .lost, .expired:
            self = kind == .write ? .giveUp(mayHaveHappened: true) : .tryElsewhere(pause: nil)
        case .badAnswer: self = .giveUp(mayHaveHappened: kind != .read)
        }
    }

    private static func to(_ error: WireError, of kind: CallKind) -> RetryDecision {
        switch error.code {
        case .notLeader:
            error.leaderAddress.isEmpty ? .tryElsewhere(pause: nil) : .follow(error.leaderAddress)
        case .noLeader, .overloaded:
            .tryElsewhere(pause: pause(error))
        case .shuttingDown, .outcomeUnknown, .internal:
            kind == .write ? .giveUp(mayHaveHappened: true) : .tryElsewhere(pause: nil)
        case .badMagic, .badVersion, .badChecksum, .badFrame, .creditOverrun:
            kind == .write ? .giveUp(mayHaveHappened: true) : .tryElsewhere(pause: nil)
        case .clusterMismatch, .memberMismatch, .memberRemoved, .identityLost, .identityTaken,
            .unknownFeature:
            .tryElsewhere(pause: nil)
        case .deadlineExceeded:
            kind == .write ? .giveUp(mayHaveHappened: true) : .tryElsewhere(pause: nil)
        case .unknownMethod, .badMessage, .invalidArgument, .keyEmpty, .keyTooLong,
            .valueTooLarge, .leaseNotFound, .leaseExists, .compacted, .futureRevision,
            .keyNotFound, .tooManyOperations, .duplicateKey, .memberNotFound, .memberExists,
            .quorumAtRisk, .notPermitted, .noSpace, .membershipBusy, .none,
            .unauthenticated, .sessionNotFound, .sequencePassed, .notHeld, .userNotFound,
            .userExists, .roleNotFound, .roleExists, .quotaExceeded, .treeFailed, .versionTooLow:
            .giveUp(mayHaveHappened: false)
        // FRAME_TOO_LARGE refers to the response; the request's size is checked before sending.
        case .cancelled, .frameTooLarge, .unrecognized:
            .giveUp(mayHaveHappened: kind != .read)
        }
    }

    private static func pause(_ error: WireError) -> Instant.Span? {
        guard error.retryAfterMs > 0 else { return nil }
        return min(.milliseconds(UInt64(error.retryAfterMs)), Limits.longestHint)
    }
}
