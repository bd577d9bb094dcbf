import Base
import Wire

/// The model of client sessions (proto/coordination.proto): each sequence number has one final
/// outcome.
struct SessionModel {
    private struct SessionState {
        var ttl: UInt64
        var expiry: UInt64 = 0
        /// The client has acknowledged the responses below this sequence number.
        var acknowledged: Int64 = 1
        var outcomes: [Int64: Model.Outcome] = [:]
        /// The user who opened the session, if authentication was enabled.
        var owner: String?

        /// A session lives a quarter longer than its TTL, so that not every use needs a write.
        mutating func use(at time: UInt64) {
            let life = ttl * 1_000_000_000
            if expiry < time + life { expiry = time + life + life / 4 }
        }
    }

    private var table: [Int64: SessionState] = [:]
    /// The requesting user; nil while authentication is disabled.
    var asker: String?
    /// Checks session lifetimes against true time.
    private(set) var times = LeaseChecker()

    mutating func open(
        _ request: SessionOpenRequest, _ model: Model, asked: Moment, at now: Moment
    ) -> Model.Outcome {
        guard isOpenToRequester(request.id) else {
            return .failure(Model.Refused(.sessionNotFound))
        }
        var session = table[request.id] ?? SessionState(ttl: 0, owner: asker)
        session.ttl = UInt64(request.ttl)
        session.use(at: model.clusterTime)
        table[request.id] = session
        times.granted(request.id, ttl: request.ttl, asked: asked, at: now)
        return .success(
            .openSession(
                SessionOpenResponse(header: model.header, id: request.id, ttl: request.ttl)))
    }

    mutating func close(
        _ request: SessionCloseRequest, _ model: Model, at now: Moment
    ) -> Model.Outcome {
        guard isOpenToRequester(request.id), table.removeValue(forKey: request.id) != nil else {
            return .failure(Model.Refused(.sessionNotFound))
        }
        times.revoked(request.id, at: now)
        return .success(.closeSession(SessionCloseResponse(header: model.header)))
    }

    /// Another user's session is treated as nonexistent.
    private func isOpenToRequester(_ id: Int64) -> Bool {
        guard let asker, let owner = table[id]?.owner else { return true }
        return asker == owner
    }

    /// Looks up a write before it is applied: its earlier outcome, or the reason to reject it.
    ///
    /// - Returns: nil if the write should be applied now.
    mutating func lookUp(_ once: Once, at time: UInt64) -> (outcome: Model.Outcome, repeated: Bool)?
    {
        guard isOpenToRequester(once.session), table[once.session] != nil else {
            return (.failure(Model.Refused(.sessionNotFound)), false)
        }
        table[once.session]!.use(at: time)
        acknowledge(once)
        guard once.request != nil else { return nil }
        let session = table[once.session]!
        if once.sequence < session.acknowledged {
            return (.failure(Model.Refused(.sequencePassed)), false)
        }
        return session.outcomes[once.sequence].map { ($0, true) }
    }

    private mutating func acknowledge(_ once: Once) {
        let below = once.acknowledgedBelow
        guard below > table[once.session]!.acknowledged else { return }
        for sequence in table[once.session]!.acknowledged..<below {
            table[once.session]!.outcomes[sequence] = nil
        }
        table[once.session]!.acknowledged = below
    }

    mutating func keep(_ outcome: Model.Outcome, of once: Once) {
        table[once.session]!.outcomes[once.sequence] = outcome
    }

    /// Handles the leader's proposal to expire an idle session. The log's timestamp decides.
    mutating func expire(_ id: Int64, at time: UInt64, _ now: Moment) throws(Violation) {
        guard let session = table[id], session.expiry <= time else { return }
        table[id] = nil
        do throws(Violation) {
            try times.expired(id, at: now)
        } catch {
            throw Violation("session check: \(error.text)")
        }
    }

    /// Records that a client received confirmation that the session is alive.
    mutating func confirmed(_ id: Int64, asked: Moment, at now: Moment) {
        times.keptAlive(id, asked: asked, at: now)
    }
}
