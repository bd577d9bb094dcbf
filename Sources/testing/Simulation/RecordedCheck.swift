import Base
import Wire

/// Holds a recorded history against the model: the same rules as in the simulated world, where the log
/// itself says what is right. Here revisions do: every acknowledged write names its own, and what is
/// left is looked for among the writes of which nobody knows whether they happened.
///
/// What is searched is small: a write that shows its value has one place; only deletions can be
/// mistaken for one another, and those are matched.
struct RecordedCheck {
    let history: RecordedHistory
    var ledger: RecordedLedger
    var model = Model()
    var leases: RecordedLeases
    /// The revision that an operation made, by its id.
    var made: [Int: Int64] = [:]
    var matching = RecordedMatching()
    /// Operations of unknown outcome that some revision shows.
    var placed = 0
    /// Which acknowledged operation made a revision.
    private var claims: [Int64: Int] = [:]
    /// Acknowledged commands that made none, by the revision at which they were carried out.
    private var idle: [Int64: [Int]] = [:]
    /// Operations that are not acknowledged, by the values that they put.
    var byValue: [[UInt8]: [Int]] = [:]
    /// Those of unknown outcome that put nothing.
    var deletions: [Int] = []
    /// Grants of unknown outcome that nothing has shown so far, by lease.
    var openGrants: [Int64: Int] = [:]

    init(_ history: RecordedHistory) throws(Violation) {
        self.history = history
        ledger = try RecordedLedger(history)
        leases = RecordedLeases(history.operations)
    }

    subscript(id: Int) -> Operation { history.operations[id - 1] }

    func name(_ id: Int) -> String {
        "operation \(id) of client \(self[id].client) (\(self[id].request.method), begun at "
            + "\(self[id].invoked))"
    }

    mutating func run() throws(Violation) {
        try sort()
        for revision in 1...ledger.last {
            if revision > 1 { try make(revision) }
            try carryOutIdle(at: revision)
        }
        try matching.settle()
        for revision in stride(from: Int64(2), through: ledger.last, by: 1) {
            if let id = matching[revision] { made[id] = revision }
        }
        for operation in history.operations { try check(operation) }
        compactWhatMayBe()
        try checkOrder()
        try checkWatches()
    }

    // MARK: Acknowledged commands

    private mutating func sort() throws(Violation) {
        for operation in history.operations {
            switch operation.outcome {
            case .answered(let reply): try sort(operation, reply)
            case .unknown, .pending: sortUnknown(operation)
            case .refused:
                for value in operation.request.values {
                    byValue[value, default: []].append(operation.id)
                }
            }
        }
    }

    private mutating func sort(_ operation: Operation, _ reply: Reply) throws(Violation) {
        guard reply.revision <= ledger.last else {
            throw Violation(
                "\(name(operation.id)) returned revision \(reply.revision), which never "
                    + "existed: the latest is \(ledger.last)")
        }
        guard reply.revision >= 1 else {
            throw Violation("\(name(operation.id)) returned revision \(reply.revision)")
        }
        guard operation.request.isCommand else { return }
        guard reply.tellsOfWrites else {
            idle[reply.revision, default: []].append(operation.id)
            return
        }
        if let other = claims.updateValue(operation.id, forKey: reply.revision) {
            throw Violation(
                "\(name(operation.id)) and \(name(other)) both made revision \(reply.revision)")
        }
    }

    private mutating func sortUnknown(_ operation: Operation) {
        guard operation.request.isCommand else { return }
        if case .grant(let grant) = operation.request {
            openGrants[grant.id] = operation.id
            return
        }
        let values = operation.request.values
        for value in values { byValue[value, default: []].append(operation.id) }
        if values.isEmpty { deletions.append(operation.id) }
    }

    private mutating func make(_ revision: Int64) throws(Violation) {
        guard let id = claims[revision] else { return try explain(revision) }
        made[id] = revision
        guard case .answered(let reply) = self[id].outcome else { return }
        try grantWhatIsUsed(by: id, at: revision)
        let due = carryOut(id)
        guard case .success(let due) = due, due == reply else {
            throw Violation("\(name(id)) answered \(reply), expected \(due)")
        }
        guard ledger.agrees(model.events(at: revision), at: revision) else {
            throw Violation(
                "\(name(id)) made revision \(revision), but watches received "
                    + "\(ledger[revision]) there")
        }
    }

    /// Grants come first, since others may use them; leases that end come last.
    private mutating func carryOutIdle(at revision: Int64) throws(Violation) {
        let ids = idle[revision] ?? []
        for id in ids { if case .grant = self[id].request { try carryOutIdle(id, at: revision) } }
        for id in ids where made[id] == nil {
            switch self[id].request {
            case .grant, .revoke, .compact: continue
            default: try carryOutIdle(id, at: revision)
            }
        }
        let compactions = ids.sorted { compacted(by: $0) < compacted(by: $1) }
        for id in compactions where compacted(by: id) > 0 { try carryOutIdle(id, at: revision) }
        for id in ids where made[id] == nil {
            if case .revoke(let request) = self[id].request {
                try grant(request.id, at: revision)
                try carryOutIdle(id, at: revision)
            }
        }
    }

    private func compacted(by id: Int) -> Int64 {
        if case .compact(let request) = self[id].request { request.revision } else { 0 }
    }

    private mutating func carryOutIdle(_ id: Int, at revision: Int64) throws(Violation) {
        guard case .answered(let reply) = self[id].outcome else { return }
        let due = carryOut(id)
        guard case .success(let due) = due, due == reply, model.revision == revision else {
            throw Violation("\(name(id)) answered \(reply), expected \(due)")
        }
    }

    mutating func carryOut(_ id: Int) -> Model.Outcome {
        switch self[id].request {
        case .put(let request): model.put(request)
        case .delete(let request): model.delete(request)
        case .txn(let request): model.transact(request)
        case .compact(let request): model.compact(request)
        case .grant(let request): model.grant(request)
        case .revoke(let request): model.revoke(request)
        default: preconditionFailure("a read is no command, and others are not recorded")
        }
    }

    /// Watches may have forgotten what a compaction of unknown outcome forgot.
    private mutating func compactWhatMayBe() {
        for operation in history.operations where operation.outcome == .unknown {
            if case .compact(let request) = operation.request { _ = model.compact(request) }
        }
    }

    // MARK: Revisions without an acknowledged command

    /// Acknowledged revocations do not say whether they made a revision: the keys do.
    func revocation(of lease: Int64, at revision: Int64) -> Int? {
        (idle[revision] ?? []).first { id in
            if case .revoke(let request) = self[id].request { request.id == lease } else { false }
        }
    }

    func claimant(of value: [UInt8]) -> Int? {
        history.operations.first { operation in
            made[operation.id] != nil && operation.request.values.contains(value)
        }?.id
    }
}
