import Base
import Wire

/// What one watch of the tree was told, held against what happened there.
struct TreeRecord: Equatable {
    let request: TreeWatchRequest
    /// The next index that it may be told of; 0 until the first answer says.
    private(set) var next: UInt64
    private(set) var isCreated = false

    init(_ request: TreeWatchRequest) {
        self.request = request
        next = request.waitIndex
    }

    /// To go on elsewhere.
    var resumption: TreeRecord {
        var request = request
        request.waitIndex = next
        return TreeRecord(request)
    }

    /// - Parameter isLast: the stream ends with it.
    mutating func receive(
        _ answer: TreeResponse, isLast: Bool, _ model: TreeModel
    ) throws(Violation) {
        guard answer.index <= model.index else {
            throw Violation("a tree watch received future index \(answer.index)")
        }
        if answer.created {
            guard !isCreated, !isLast, answer.node == nil else {
                throw Violation("a tree watch was created twice, or with an event")
            }
            isCreated = true
            if next == 0 { next = answer.index + 1 }
            return
        }
        if let failure = answer.failure {
            guard isLast, failure.code == 401, next + TreeRecord.remembered <= model.index else {
                throw Violation("a tree watch from index \(next) received \(failure)")
            }
            return
        }
        guard isCreated, isLast == request.once else {
            throw Violation("a tree event arrives before `created`, or ends the wrong watch")
        }
        try receive(answer, model)
    }

    /// At least so many events are always known.
    private static let remembered: UInt64 = 1_000

    private mutating func receive(
        _ answer: TreeResponse, _ model: TreeModel
    ) throws(Violation) {
        let index = answer.node?.modifiedIndex ?? 0
        guard index >= next, let due = model.event(at: index), wants(due) else {
            throw Violation("a tree watch received index \(index), expected \(next)")
        }
        guard index == next || firstDue(through: index - 1, model) == nil else {
            throw Violation("a tree watch skips an event between \(next) and \(index)")
        }
        guard answer.action == due.action, answer.node == due.node, answer.previous == due.previous
        else { throw Violation("a tree watch received \(answer), expected \(due)") }
        next = index + 1
    }

    private func wants(_ event: TreeModel.Event) -> Bool {
        TreeModel.concerns(event, request.path, recursive: request.recursive)
    }

    private func firstDue(through index: UInt64, _ model: TreeModel) -> UInt64? {
        var at = next
        while at <= index {
            if let event = model.event(at: at), wants(event) { return at }
            at += 1
        }
        return nil
    }

    /// All that there was to tell was told.
    func checkComplete(_ model: TreeModel) throws(Violation) {
        guard isCreated else { throw Violation("a tree watch was never created") }
        if let missed = firstDue(through: model.index, model) {
            throw Violation("a tree watch never received index \(missed)")
        }
    }
}

/// What one observer of an election was told.
struct ElectionRecord: Equatable {
    let name: [UInt8]
    private var told: KeyValue?
    private var revision: Int64 = 0

    init(name: [UInt8]) { self.name = name }

    mutating func receive(
        _ answer: ElectionLeaderResponse, _ model: Model
    ) throws(Violation) {
        let now = answer.header?.revision ?? 0
        guard now >= revision, now <= model.revision else {
            throw Violation("an observer received revision \(now) after \(revision)")
        }
        let due = model.leader(name, at: now)
        guard answer.leader == due else {
            throw Violation(
                "an observer received leader \(String(describing: answer.leader)), expected "
                    + "\(String(describing: due))")
        }
        guard revision == 0 || answer.leader != told else {
            throw Violation("an observer received the same leader twice")
        }
        (told, revision) = (answer.leader, now)
    }

    func checkComplete(_ model: Model) throws(Violation) {
        guard revision > 0, told == model.leader(name, at: model.revision) else {
            throw Violation("an observer never received the current leader")
        }
    }
}
