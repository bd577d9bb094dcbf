internal import Base

extension MVCC {
    /// Does all of one path or nothing. Compares and reads see what the operations before them in the
    /// same transaction wrote; a read at an earlier revision does not.
    @discardableResult
    package mutating func transact(
        _ transaction: Transaction
    ) throws(Failure) -> TransactionResult {
        try transaction.check()
        let succeeded = hold(transaction.compares)
        let path = succeeded ? transaction.success : transaction.failure
        // Nothing can fail behind a put that is alone, so that it need not be staged.
        if path.count == 1, case .put(let put) = path[0] {
            let previous = try write(put)
            return TransactionResult(succeeded: succeeded, responses: [.put(previous: previous)])
        }
        let responses = try stage(path)
        settle()
        return TransactionResult(succeeded: succeeded, responses: responses)
    }

    /// Does a transaction without making it part of the state: `settle` or `abandon` follows, and
    /// nothing else before.
    package mutating func prepare(
        _ transaction: Transaction
    ) throws(Failure) -> TransactionResult {
        try transaction.check()
        let succeeded = hold(transaction.compares)
        let responses = try stage(succeeded ? transaction.success : transaction.failure)
        return TransactionResult(succeeded: succeeded, responses: responses)
    }

    private mutating func write(_ put: Transaction.Put) throws(Failure) -> Record? {
        defer { replaced = nil }
        try self.put(
            key: put.key.span, value: put.value.span, lease: put.lease, options: put.options)
        return replaced
    }

    private mutating func stage(
        _ path: [Transaction.Operation]
    ) throws(Failure) -> [TransactionResult.Response] {
        var room = Limits.resultBytes
        do {
            return try run(path, room: &room)
        } catch {
            if !layers.pending.isEmpty { CoverageMark.transactionUndone.mark() }
            rollBack()
            throw error
        }
    }

    private mutating func run(
        _ path: [Transaction.Operation], room: inout Int
    ) throws(Failure) -> [TransactionResult.Response] {
        var responses: [TransactionResult.Response] = []
        responses.reserveCapacity(path.count)
        for operation in path { responses.append(try run(operation, room: &room)) }
        return responses
    }

    private mutating func run(
        _ operation: Transaction.Operation, room: inout Int
    ) throws(Failure) -> TransactionResult.Response {
        switch operation {
        case .range(let query): try read(query, room: &room)
        case .put(let put): .put(previous: try stage(put))
        case .delete(let range, let previous):
            .delete(try stage(deleting: range, previous: previous, room: &room))
        case .transaction(let nested): .transaction(try run(nested, room: &room))
        }
    }

    private mutating func run(
        _ nested: Transaction, room: inout Int
    ) throws(Failure) -> TransactionResult {
        let succeeded = hold(nested.compares)
        let responses = try run(succeeded ? nested.success : nested.failure, room: &room)
        return TransactionResult(succeeded: succeeded, responses: responses)
    }

    private func read(
        _ query: RangeQuery, room: inout Int
    ) throws(Failure) -> TransactionResult.Response {
        var records: [Record] = []
        var left = room
        let summary = try range(query) { key, value, facts in
            let size = key.count + value.count + Limits.resultOverhead
            guard size <= left else { return false }
            left -= size
            records.append(Record(key: key.array, value: value.array, facts: facts))
            return true
        }
        room = left
        return .range(records, summary)
    }

    private func hold(_ compares: [Transaction.Compare]) -> Bool {
        for compare in compares where !holds(compare) { return false }
        return true
    }

    package func holds(_ compare: Transaction.Compare) -> Bool {
        if compare.range.extent == .single { return holds(compare, for: compare.range.lower.span) }
        var holds = true
        var count = 0
        layers.walk(compare.range, at: .newest) { _, facts, value in
            count += 1
            holds = compare.holds(for: facts, value)
            return holds
        }
        if count == 0 { CoverageMark.absentCompared.mark() }
        return count > 0 ? holds : compare.holdsForAbsent
    }

    /// The value is read only when it is what is compared.
    private func holds(_ compare: Transaction.Compare, for key: Bytes) -> Bool {
        if case .value = compare.target {
            return layers.visit(key, at: .newest) { compare.holds(for: $0, $1) }
                ?? compare.holdsForAbsent
        }
        let facts = layers.facts(of: key)
        guard facts.version == 0 else { return compare.holds(for: facts, Bytes()) }
        CoverageMark.absentCompared.mark()
        return compare.holdsForAbsent
    }
}

extension Transaction.Compare {
    func holds(for facts: Facts, _ present: Bytes) -> Bool {
        switch target {
        case .version(let number): relation.holds(facts.version, number)
        case .create(let revision): relation.holds(facts.create, revision)
        case .mod(let revision): relation.holds(facts.mod, revision)
        case .lease(let id): relation.holds(facts.lease, id)
        case .value(let value): relation.holds(present.compared(to: value.span), 0)
        }
    }

    /// What does not exist has no value, so nothing holds for it.
    var holdsForAbsent: Bool {
        if case .value = target { return false }
        return holds(for: .absent, Bytes())
    }
}

extension Transaction.Compare.Relation {
    func holds<Word: Comparable>(_ left: Word, _ right: Word) -> Bool {
        switch self {
        case .equal: left == right
        case .greater: left > right
        case .less: left < right
        case .notEqual: left != right
        }
    }
}

extension Transaction.Operation {
    /// One key of the system's is written, and nothing else.
    fileprivate var isOfSystem: Bool {
        switch self {
        case .put(let put): put.key.first == 0
        case .delete(let range, _): range.extent == .single && range.lower.first == 0
        case .range, .transaction: false
        }
    }

    fileprivate var isNested: Bool {
        if case .transaction = self { true } else { false }
    }
}

// What can be refused without looking at the state.
extension Transaction {
    func check() throws(Failure) {
        let limit = isOfSystem ? Limits.systemOperations : Limits.operations
        _ = try countOperations(depth: 0, limit)
        let isShort = success.count < 2 && failure.count < 2
        if !isShort || (success + failure).contains(where: \.isNested) { _ = try putKeys() }
    }

    /// Whether all that it may write are the system's keys, one by one.
    private var isOfSystem: Bool {
        !(success.isEmpty && failure.isEmpty)
            && success.allSatisfy(\.isOfSystem) && failure.allSatisfy(\.isOfSystem)
    }

    /// Operations on the longer path; a nested transaction is one more than it holds.
    private func countOperations(depth: Int, _ limit: Int) throws(Failure) -> Int {
        guard depth < Limits.operations else { throw .tooManyOperations(limit: Limits.operations) }
        guard compares.count <= limit else { throw .tooManyCompares(limit: limit) }
        var longest = 0
        for path in [success, failure] {
            var count = path.count
            for case .transaction(let nested) in path {
                count += try nested.countOperations(depth: depth + 1, limit)
            }
            longest = max(longest, count)
        }
        guard longest <= limit else { throw .tooManyOperations(limit: limit) }
        return longest
    }

    /// The keys that either path may put. No path puts one twice; the two paths may share some.
    private func putKeys() throws(Failure) -> [[UInt8]] {
        let keys = (try Self.putKeys(of: success) + Self.putKeys(of: failure)).sorted(
            by: Self.precedes)
        return keys.indices.filter { $0 == 0 || keys[$0] != keys[$0 - 1] }.map { keys[$0] }
    }

    private static func putKeys(of path: [Operation]) throws(Failure) -> [[UInt8]] {
        var keys: [[UInt8]] = []
        for operation in path {
            switch operation {
            case .put(let put): keys.append(put.key)
            case .transaction(let nested): keys += try nested.putKeys()
            case .range, .delete: break
            }
        }
        keys.sort(by: precedes)
        for index in keys.indices.dropFirst() where keys[index] == keys[index - 1] {
            CoverageMark.duplicateKey.mark()
            throw .duplicateKey
        }
        return keys
    }

    private static func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.span.compared(to: right.span) < 0
    }
}
