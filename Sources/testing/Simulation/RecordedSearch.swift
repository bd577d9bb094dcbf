import Base
import Wire

/// Who made the revisions that nobody was acknowledged for.
extension RecordedCheck {
    mutating func explain(_ revision: Int64) throws(Violation) {
        let events = ledger[revision]
        let seen = ledger.seen(revision)
        if let value = events.first(where: { $0.type == .put })?.kv?.value {
            return try explain(revision, value, seen)
        }
        let lease = endedLease(by: events, before: revision)
        var early: Violation?
        if let lease {
            do throws(Violation) {
                return try end(lease, at: revision, seen)
            } catch {
                early = error
            }
        }
        let candidates = deletions.filter { id in
            self[id].invoked <= seen && wouldMake(id, revision)
        }
        guard let first = candidates.first else {
            throw early ?? Violation("revision \(revision), \(events), was made by no request")
        }
        matching.add(revision, candidates)
        placed += 1
        _ = carryOut(first)
    }

    private mutating func explain(
        _ revision: Int64, _ value: [UInt8], _ seen: Moment
    ) throws(Violation) {
        for id in byValue[value] ?? [] where made[id] == nil && self[id].invoked <= seen {
            if case .refused(let code) = self[id].outcome {
                throw Violation(
                    "\(name(id)) was refused with \(code), and revision \(revision) shows it")
            }
            try grantWhatIsUsed(by: id, at: revision)
            guard wouldMake(id, revision) else { continue }
            made[id] = revision
            placed += 1
            _ = carryOut(id)
            return
        }
        if let twice = claimant(of: value) {
            throw Violation(
                "\(name(twice)) made revision \(made[twice]!), and revision \(revision) shows it "
                    + "again")
        }
        throw Violation("revision \(revision), \(ledger[revision]), was made by no request")
    }

    /// Whether a command, carried out next, makes just what a revision shows.
    private func wouldMake(_ id: Int, _ revision: Int64) -> Bool {
        var draft = Draft(base: model.revision)
        do throws(Model.Refused) {
            switch self[id].request {
            case .put(let request): _ = try draft.put(request, model)
            case .delete(let request):
                _ = draft.delete(Interval(request.key, request.rangeEnd), model)
            case .txn(let request): _ = try draft.run(request, model)
            default: return false
            }
        } catch {
            return false
        }
        return ledger.agrees(draft.events, at: revision)
    }

    // MARK: Leases

    /// The lease whose keys, all of them, these events delete.
    private func endedLease(by events: [Wire::Event], before revision: Int64) -> Int64? {
        guard let key = events.first?.kv?.key,
            let lease = model.pair(key, at: revision - 1)?.lease, lease != 0
        else { return nil }
        let keys = events.map { $0.kv?.key ?? [] }
        return model.keys(of: lease, at: revision - 1)
            == keys.sorted { $0.lexicographicallyPrecedes($1) }
            ? lease : nil
    }

    private mutating func end(
        _ lease: Int64, at revision: Int64, _ seen: Moment
    ) throws(Violation) {
        try leases.ended(lease, at: revision, seen: seen)
        let outcome = model.revoke(LeaseRevokeRequest(id: lease))
        guard case .success = outcome, ledger.agrees(model.events(at: revision), at: revision)
        else { throw Violation("lease \(lease) ended with \(ledger[revision])") }
        guard let id = revocation(of: lease, at: revision),
            case .answered(let reply) = self[id].outcome
        else { return }
        made[id] = revision
        guard case .success(let due) = outcome, due == reply else {
            throw Violation("\(name(id)) answered \(reply), expected \(outcome)")
        }
    }

    mutating func grantWhatIsUsed(by id: Int, at revision: Int64) throws(Violation) {
        for lease in self[id].request.leases { try grant(lease, at: revision) }
    }

    /// What uses a lease shows that it was granted.
    mutating func grant(_ lease: Int64, at revision: Int64) throws(Violation) {
        guard model.leases[lease] == nil, let id = openGrants.removeValue(forKey: lease) else {
            return
        }
        guard self[id].invoked <= ledger.seen(revision) else {
            throw Violation("revision \(revision) shows lease \(lease) before it was requested")
        }
        placed += 1
        _ = carryOut(id)
    }
}

/// Which of several commands of unknown outcome made which revision: each made one at most.
struct RecordedMatching {
    private struct Question {
        var revision: Int64
        var candidates: [Int]
    }

    private var questions: [Question] = []
    /// The place of the question that a command answers.
    private var taken: [Int: Int] = [:]
    private var answers: [Int64: Int] = [:]

    mutating func add(_ revision: Int64, _ candidates: [Int]) {
        questions.append(Question(revision: revision, candidates: candidates))
    }

    subscript(revision: Int64) -> Int? { answers[revision] }

    /// A largest matching by augmenting paths; throws when a revision is left without a command.
    mutating func settle() throws(Violation) {
        for place in questions.indices {
            var asked: Set<Int> = []
            guard augment(place, &asked) else {
                throw Violation(
                    "revision \(questions[place].revision) deletes what each of "
                        + "\(questions[place].candidates.count) commands of unknown outcome would "
                        + "delete, but others show all of them")
            }
        }
        // What only one command could have made is known to be its.
        for place in questions.indices where questions[place].candidates.count == 1 {
            answers[questions[place].revision] = questions[place].candidates[0]
        }
    }

    private mutating func augment(_ place: Int, _ asked: inout Set<Int>) -> Bool {
        for id in questions[place].candidates where asked.insert(id).inserted {
            guard let other = taken[id], !augment(other, &asked) else {
                taken[id] = place
                return true
            }
        }
        return false
    }
}
