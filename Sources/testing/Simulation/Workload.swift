import Base
import Wire

/// What clients ask for, drawn from the seed.
struct Workload {
    enum Choice: CaseIterable {
        case put, get, staleGet, getBack, stream, delete, deleteRange, transact, readTogether
        case compact, grant, keepAlive, revoke, timeToLive, listLeases, watch, unwatch

        var weight: Int {
            switch self {
            case .put: 30
            case .get: 15
            case .staleGet, .transact: 8
            case .delete, .getBack, .stream, .readTogether, .watch, .grant, .keepAlive: 4
            case .deleteRange, .revoke, .timeToLive, .listLeases, .unwatch: 2
            case .compact: 1
            }
        }
    }

    enum Step {
        case ask(Request)
        case watch(WatchRequest)
        case unwatch
    }

    private let rates: Plan.WorkRates
    private let keys: [[UInt8]]
    private let total: Int

    init(_ rates: Plan.WorkRates, generator: inout SeededGenerator) {
        self.rates = rates
        keys = (0..<rates.keys).map { number in Workload.key(number, &generator) }
        total = rates.weights.reduce(0, +)
    }

    private static func key(_ number: Int, _ generator: inout SeededGenerator) -> [UInt8] {
        var key = Array("\(generator.pick(["a", "b", "dir/"]))\(number)".utf8)
        if generator.once(in: 12) { key += [UInt8](repeating: 0xFF, count: generator.draw(1...3)) }
        if generator.once(in: 12) { key += [0, UInt8(number)] }
        if generator.once(in: 20) {
            key += [UInt8](repeating: 0x78, count: generator.draw(400...700))
        }
        return key
    }

    /// The next step of a client that knows these leases and has seen this revision; `id` is the
    /// number that the operation will have.
    func next(
        id: Int, leases: [Int64], seen: Int64, _ generator: inout SeededGenerator
    ) -> Step {
        var draw = generator.draw(0...total - 1)
        var choice = Choice.put
        for (place, weight) in rates.weights.enumerated() {
            choice = Choice.allCases[place]
            if draw < weight { break }
            draw -= weight
        }
        return step(choice, id, leases, seen, &generator)
    }

    private func step(
        _ choice: Choice, _ id: Int, _ leases: [Int64], _ seen: Int64,
        _ generator: inout SeededGenerator
    ) -> Step {
        switch choice {
        case .put: .ask(.put(put(id, leases, &generator)))
        case .get: .ask(.range(range(&generator)))
        case .staleGet: .ask(.range(stale(&generator)))
        case .getBack: .ask(.range(back(seen, &generator)))
        case .stream: .ask(.range(stream(&generator)))
        case .delete: .ask(.delete(delete(&generator, wide: false)))
        case .deleteRange: .ask(.delete(delete(&generator, wide: true)))
        case .transact: .ask(.txn(lookingBack(transaction(id, leases, &generator), id, seen)))
        case .readTogether: .ask(.txn(reading(&generator)))
        case .compact:
            .ask(.compact(CompactRequest(revision: max(1, seen - Int64(generator.below(20))))))
        case .grant: .ask(grant(id: id, &generator))
        case .keepAlive:
            lease(leases, &generator) {
                .keepAlive(LeaseKeepAliveRequest(id: $0, patienceMs: id % 3 == 0 ? 200 : 0))
            }
        case .revoke: lease(leases, &generator) { .revoke(LeaseRevokeRequest(id: $0)) }
        case .timeToLive:
            lease(leases, &generator) { .timeToLive(LeaseTimeToLiveRequest(id: $0, keys: true)) }
        case .listLeases: .ask(.leases(LeaseListRequest()))
        case .watch: .watch(watch(seen, &generator))
        case .unwatch: .unwatch
        }
    }

    func grant(id: Int, _ generator: inout SeededGenerator) -> Request {
        .grant(
            LeaseGrantRequest(
                ttl: Int64(generator.draw(rates.leaseSeconds)),
                id: Int64(id) << 20 | Int64(generator.below(1 << 20))))
    }

    /// Something that a session can have carried out once.
    func write(id: Int, leases: [Int64], seen: Int64, _ generator: inout SeededGenerator) -> Request
    {
        switch generator.below(12) {
        case 0: .delete(delete(&generator, wide: generator.once(in: 4)))
        case 1...2: .txn(transaction(id, leases, &generator))
        case 3: grant(id: id, &generator)
        case 4 where !leases.isEmpty: .revoke(LeaseRevokeRequest(id: generator.pick(leases)))
        case 5 where !leases.isEmpty:
            .lock(LockRequest(name: Array("lock".utf8), lease: generator.pick(leases)))
        case 7...8: .tree(climb(id: id, 3, &generator))
        case 6 where generator.once(in: 4): .compact(CompactRequest(revision: max(1, seen - 20)))
        default: .put(put(id, leases, &generator))
        }
    }

    private func lease(
        _ leases: [Int64], _ generator: inout SeededGenerator, _ request: (Int64) -> Request
    ) -> Step {
        .ask(request(leases.isEmpty ? 7 : generator.pick(leases)))
    }

    private func value(_ id: Int, _ generator: inout SeededGenerator) -> [UInt8] {
        if generator.once(in: 30) { return [] }
        let text = Array("v\(id)".utf8)
        return text + [UInt8](repeating: 0x2E, count: generator.draw(0...rates.valueBytes))
    }

    private func put(_ id: Int, _ leases: [Int64], _ generator: inout SeededGenerator) -> PutRequest
    {
        var request = PutRequest(key: generator.pick(keys), value: value(id, &generator))
        if !leases.isEmpty, generator.once(in: 4) { request.lease = generator.pick(leases) }
        request.previous = generator.once(in: 5)
        if generator.once(in: 20) {
            request.ignoreValue = true
            request.value = []
        }
        if generator.once(in: 20) {
            request.ignoreLease = true
            request.lease = 0
        }
        return request
    }

    /// One key, some, or all.
    private func extent(_ generator: inout SeededGenerator) -> (key: [UInt8], end: [UInt8]) {
        let key = generator.pick(keys)
        switch generator.below(5) {
        case 0, 1: return (key, [])
        case 2: return ([0], [0])
        case 3: return (Array("dir/".utf8), Array("dir0".utf8))
        default:
            let other = generator.pick(keys)
            if key == other { return (key, [0]) }
            return key.lexicographicallyPrecedes(other) ? (key, other) : (other, key)
        }
    }

    private func range(_ generator: inout SeededGenerator) -> RangeRequest {
        let (key, end) = extent(&generator)
        var request = RangeRequest(key: key, rangeEnd: end)
        if generator.once(in: 4) { request.limit = Int64(generator.draw(1...5)) }
        request.keysOnly = generator.once(in: 6)
        request.countOnly = generator.once(in: 8)
        return request
    }

    private func stale(_ generator: inout SeededGenerator) -> RangeRequest {
        var request = range(&generator)
        request.serializable = true
        return request
    }

    private func back(_ seen: Int64, _ generator: inout SeededGenerator) -> RangeRequest {
        var request = generator.coin() ? range(&generator) : stale(&generator)
        request.revision = max(1, seen + 2 - Int64(generator.below(30)))
        return request
    }

    private func stream(_ generator: inout SeededGenerator) -> RangeRequest {
        var request = generator.coin() ? range(&generator) : stale(&generator)
        request.countOnly = false
        request.chunked = true
        return request
    }

    private func delete(_ generator: inout SeededGenerator, wide: Bool) -> DeleteRangeRequest {
        let (key, end) = wide ? extent(&generator) : (generator.pick(keys), [])
        return DeleteRangeRequest(key: key, rangeEnd: end, previous: generator.once(in: 3))
    }

    private func watch(_ seen: Int64, _ generator: inout SeededGenerator) -> WatchRequest {
        let (key, end) = extent(&generator)
        var request = WatchRequest(key: key, rangeEnd: end)
        if generator.coin() { request.startRevision = max(1, seen - Int64(generator.below(40))) }
        request.previous = generator.once(in: 3)
        request.noPut = generator.once(in: 8)
        request.noDelete = generator.once(in: 8)
        request.progress = generator.coin()
        return request
    }

    private static let globs = [
        "", "", "a*", "dir/*", "dir/**", "**1*", "?[0-4]*", "[!a]*", "\\b?*", "**2", "*",
    ].map { Array($0.utf8) }

    /// The same watch, with further options.
    func sift(_ request: WatchRequest, _ generator: inout SeededGenerator) -> WatchRequest {
        var request = request
        request.keysOnly = generator.once(in: 3)
        request.glob = generator.pick(Workload.globs)
        if request.progress, generator.coin() {
            request.progressIntervalMs = UInt32(generator.draw(100...2_000))
        }
        return request
    }
}

// The directory tree.
extension Workload {
    private func path(_ generator: inout SeededGenerator) -> [UInt8] {
        if generator.once(in: 25) { return Array("/".utf8) }
        let names = (0..<generator.draw(1...3)).map { _ in
            generator.pick(["a", "a", "b", "c", "a-", "_h"])
        }
        return Array(("/" + names.joined(separator: "/")).utf8)
    }

    func look(_ generator: inout SeededGenerator) -> TreeRequest {
        var request = TreeRequest(path: generator.once(in: 3) ? Array("/".utf8) : path(&generator))
        request.recursive = generator.coin()
        request.serializable = generator.once(in: 3)
        request.chunked = generator.once(in: 4)
        return request
    }

    /// - Parameter index: the newest of the tree.
    func climb(id: Int, _ index: UInt64, _ generator: inout SeededGenerator) -> TreeRequest {
        let action = generator.pick([
            TreeAction.set, .set, .set, .create, .create, .createInOrder, .update, .update,
            .compareAndSwap, .compareAndSwap, .compareAndDelete, .delete, .delete,
        ])
        var request = TreeRequest(action: action, path: path(&generator))
        request.value = Array((generator.coin() ? generator.pick(["x", "y", ""]) : "v\(id)").utf8)
        request.directory = generator.once(in: 5)
        request.recursive = action == .delete && generator.coin()
        if generator.once(in: 3) || action == .createInOrder {
            request.expires = true
            request.ttl = UInt64(generator.draw(0...rates.leaseSeconds.upperBound))
            request.expiration = Int64(id)
        }
        if action == .set || action == .update, generator.once(in: 6) {
            request.refresh = true
            if !generator.once(in: 8) { request.value = [] }
        }
        if generator.coin() { request.previousValue = Array(generator.pick(["x", "y"]).utf8) }
        if generator.once(in: 3) { request.previousIndex = index - min(index, generator.below(4)) }
        return request
    }

    func treeWatch(_ index: UInt64, _ generator: inout SeededGenerator) -> TreeWatchRequest {
        var request = TreeWatchRequest(
            path: path(&generator), recursive: generator.coin(), once: generator.once(in: 5))
        if generator.coin() {
            request.waitIndex = max(1, index + 3 - min(index, generator.below(40)))
        }
        return request
    }
}

// Transactions.
extension Workload {
    /// Some also read as of an earlier revision, which may be compacted by now: whether it can be read must
    /// not depend on what a member has removed from its disk.
    private func lookingBack(_ request: TxnRequest, _ id: Int, _ seen: Int64) -> TxnRequest {
        guard id % 6 == 0 else { return request }
        var (request, range) = (request, RangeRequest(key: [0], rangeEnd: [0]))
        range.revision = max(1, seen - Int64(id / 6 % 24))
        request.success.append(Wire::Operation(operation: .range(range)))
        return request
    }

    private func transaction(
        _ id: Int, _ leases: [Int64], _ generator: inout SeededGenerator
    ) -> TxnRequest {
        var request = TxnRequest()
        for _ in 0..<generator.below(3) { request.compare.append(compare(&generator)) }
        request.success = path(id, leases, &generator, depth: 0)
        request.failure = path(id, leases, &generator, depth: 0)
        if request.success.isEmpty && request.failure.isEmpty {
            request.success = [Wire::Operation(operation: .put(put(id, leases, &generator)))]
        }
        return request
    }

    /// Writes dozens of keys that lie together.
    func many(id: Int, _ generator: inout SeededGenerator) -> TxnRequest {
        let first = generator.draw(0...1_400)
        let value = Array("v\(id)".utf8)
        return TxnRequest(
            success: (first..<first + 100).map { number in
                Wire::Operation(
                    operation: .put(PutRequest(key: Array("many\(number)".utf8), value: value)))
            })
    }

    private func reading(_ generator: inout SeededGenerator) -> TxnRequest {
        var request = TxnRequest()
        for _ in 0..<generator.below(3) { request.compare.append(compare(&generator)) }
        for _ in 0..<generator.draw(1...3) {
            request.success.append(Wire::Operation(operation: .range(range(&generator))))
            request.failure.append(Wire::Operation(operation: .range(range(&generator))))
        }
        return request
    }

    private func path(
        _ id: Int, _ leases: [Int64], _ generator: inout SeededGenerator, depth: Int
    ) -> [Wire::Operation] {
        (0..<generator.below(4)).map { _ in
            switch generator.below(depth == 0 ? 5 : 4) {
            case 0: Wire::Operation(operation: .range(range(&generator)))
            case 1:
                Wire::Operation(operation: .deleteRange(delete(&generator, wide: generator.coin())))
            case 2, 3: Wire::Operation(operation: .put(put(id, leases, &generator)))
            default:
                Wire::Operation(
                    operation: .txn(
                        TxnRequest(
                            compare: [compare(&generator)],
                            success: path(id, leases, &generator, depth: 1),
                            failure: path(id, leases, &generator, depth: 1))))
            }
        }
    }

    private func compare(_ generator: inout SeededGenerator) -> Compare {
        var compare = Compare(
            result: CompareResult(rawValue: Int32(generator.below(4))),
            target: CompareTarget(rawValue: Int32(generator.below(5))), key: generator.pick(keys))
        if generator.once(in: 5) { compare.rangeEnd = [0] }
        compare.number = generator.coin() ? 0 : Int64(generator.below(10))
        if compare.target == .value { compare.value = Array("v\(generator.below(200))".utf8) }
        return compare
    }
}
