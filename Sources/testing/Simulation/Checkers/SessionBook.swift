import Base
import Wire

/// Sessions as they should be, from proto/coordination.proto: each number has one outcome, for good.
struct SessionBook {
    private struct Session {
        var ttl: UInt64
        var expiry: UInt64 = 0
        /// Answers below were given up by the client.
        var acknowledged: Int64 = 1
        var outcomes: [Int64: Model.Outcome] = [:]
        /// Who opened it while rights were asked for.
        var owner: String?

        /// It lives a quarter longer than it must, so that not every use has to be written down.
        mutating func use(at time: UInt64) {
            let life = ttl * 1_000_000_000
            if expiry < time + life { expiry = time + life + life / 4 }
        }
    }

    private var table: [Int64: Session] = [:]
    /// Who asks; nil while rights are not asked for.
    var asker: String?
    /// What callers may count on, by true time.
    private(set) var times = LeaseBook()

    mutating func open(
        _ request: SessionOpenRequest, _ model: Model, asked: Moment, at now: Moment
    ) -> Model.Outcome {
        guard isOpenToAsker(request.id) else { return .failure(Model.Refused(.sessionNotFound)) }
        var session = table[request.id] ?? Session(ttl: 0, owner: asker)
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
        guard isOpenToAsker(request.id), table.removeValue(forKey: request.id) != nil else {
            return .failure(Model.Refused(.sessionNotFound))
        }
        times.revoked(request.id, at: now)
        return .success(.closeSession(SessionCloseResponse(header: model.header)))
    }

    /// Another's session is not told from one that does not exist.
    private func isOpenToAsker(_ id: Int64) -> Bool {
        guard let asker, let owner = table[id]?.owner else { return true }
        return asker == owner
    }

    /// Before a write is carried out: what came of it when it was, or why it is not done.
    ///
    /// - Returns: nil when it is to be done now.
    mutating func recall(_ once: Once, at time: UInt64) -> (outcome: Model.Outcome, repeated: Bool)?
    {
        guard isOpenToAsker(once.session), table[once.session] != nil else {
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

    /// The leader says that nobody used it; the time of the log decides.
    mutating func expire(_ id: Int64, at time: UInt64, _ now: Moment) throws(Violation) {
        guard let session = table[id], session.expiry <= time else { return }
        table[id] = nil
        do throws(Violation) {
            try times.expired(id, at: now)
        } catch {
            throw Violation("of sessions: \(error.text)")
        }
    }

    /// A caller was told that the session lives.
    mutating func told(_ id: Int64, asked: Moment, at now: Moment) {
        times.kept(id, asked: asked, at: now)
    }
}
