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

    init(_ rates: Plan.WorkRates, chance: inout Chance) {
        self.rates = rates
        keys = (0..<rates.keys).map { number in Workload.key(number, &chance) }
        total = rates.weights.reduce(0, +)
    }

    private static func key(_ number: Int, _ chance: inout Chance) -> [UInt8] {
        var key = Array("\(chance.pick(["a", "b", "dir/"]))\(number)".utf8)
        if chance.once(in: 12) { key += [UInt8](repeating: 0xFF, count: chance.draw(1...3)) }
        if chance.once(in: 12) { key += [0, UInt8(number)] }
        if chance.once(in: 20) { key += [UInt8](repeating: 0x78, count: chance.draw(400...700)) }
        return key
    }

    /// The next step of a client that knows these leases and has seen this revision; `id` is the
    /// number that the operation will have.
    func next(
        id: Int, leases: [Int64], seen: Int64, _ chance: inout Chance
    ) -> Step {
        var draw = chance.draw(0...total - 1)
        var choice = Choice.put
        for (place, weight) in rates.weights.enumerated() {
            choice = Choice.allCases[place]
            if draw < weight { break }
            draw -= weight
        }
        return step(choice, id, leases, seen, &chance)
    }

    private func step(
        _ choice: Choice, _ id: Int, _ leases: [Int64], _ seen: Int64, _ chance: inout Chance
    ) -> Step {
        switch choice {
        case .put: .ask(.put(put(id, leases, &chance)))
        case .get: .ask(.range(range(&chance)))
        case .staleGet: .ask(.range(stale(&chance)))
        case .getBack: .ask(.range(back(seen, &chance)))
        case .stream: .ask(.range(stream(&chance)))
        case .delete: .ask(.delete(delete(&chance, wide: false)))
        case .deleteRange: .ask(.delete(delete(&chance, wide: true)))
        case .transact: .ask(.txn(lookingBack(transaction(id, leases, &chance), id, seen)))
        case .readTogether: .ask(.txn(reading(&chance)))
        case .compact:
            .ask(.compact(CompactRequest(revision: max(1, seen - Int64(chance.below(20))))))
        case .grant: .ask(grant(id: id, &chance))
        case .keepAlive:
            lease(leases, &chance) {
                .keepAlive(LeaseKeepAliveRequest(id: $0, patienceMs: id % 3 == 0 ? 200 : 0))
            }
        case .revoke: lease(leases, &chance) { .revoke(LeaseRevokeRequest(id: $0)) }
        case .timeToLive:
            lease(leases, &chance) { .timeToLive(LeaseTimeToLiveRequest(id: $0, keys: true)) }
        case .listLeases: .ask(.leases(LeaseListRequest()))
        case .watch: .watch(watch(seen, &chance))
        case .unwatch: .unwatch
        }
    }

    func grant(id: Int, _ chance: inout Chance) -> Request {
        .grant(
            LeaseGrantRequest(
                ttl: Int64(chance.draw(rates.leaseSeconds)),
                id: Int64(id) << 20 | Int64(chance.below(1 << 20))))
    }

    /// Something that a session can have carried out once.
    func write(id: Int, leases: [Int64], seen: Int64, _ chance: inout Chance) -> Request {
        switch chance.below(12) {
        case 0: .delete(delete(&chance, wide: chance.once(in: 4)))
        case 1...2: .txn(transaction(id, leases, &chance))
        case 3: grant(id: id, &chance)
        case 4 where !leases.isEmpty: .revoke(LeaseRevokeRequest(id: chance.pick(leases)))
        case 5 where !leases.isEmpty:
            .lock(LockRequest(name: Array("lock".utf8), lease: chance.pick(leases)))
        case 7...8: .tree(climb(id: id, 3, &chance))
        case 6 where chance.once(in: 4): .compact(CompactRequest(revision: max(1, seen - 20)))
        default: .put(put(id, leases, &chance))
        }
    }

    private func lease(
        _ leases: [Int64], _ chance: inout Chance, _ request: (Int64) -> Request
    ) -> Step {
        .ask(request(leases.isEmpty ? 7 : chance.pick(leases)))
    }

    private func value(_ id: Int, _ chance: inout Chance) -> [UInt8] {
        if chance.once(in: 30) { return [] }
        let text = Array("v\(id)".utf8)
        return text + [UInt8](repeating: 0x2E, count: chance.draw(0...rates.valueBytes))
    }

    private func put(_ id: Int, _ leases: [Int64], _ chance: inout Chance) -> PutRequest {
        var request = PutRequest(key: chance.pick(keys), value: value(id, &chance))
        if !leases.isEmpty, chance.once(in: 4) { request.lease = chance.pick(leases) }
        request.previous = chance.once(in: 5)
        if chance.once(in: 20) {
            request.ignoreValue = true
            request.value = []
        }
        if chance.once(in: 20) {
            request.ignoreLease = true
            request.lease = 0
        }
        return request
    }

    /// One key, some, or all.
    private func extent(_ chance: inout Chance) -> (key: [UInt8], end: [UInt8]) {
        let key = chance.pick(keys)
        switch chance.below(5) {
        case 0, 1: return (key, [])
        case 2: return ([0], [0])
        case 3: return (Array("dir/".utf8), Array("dir0".utf8))
        default:
            let other = chance.pick(keys)
            if key == other { return (key, [0]) }
            return key.lexicographicallyPrecedes(other) ? (key, other) : (other, key)
        }
    }

    private func range(_ chance: inout Chance) -> RangeRequest {
        let (key, end) = extent(&chance)
        var request = RangeRequest(key: key, rangeEnd: end)
        if chance.once(in: 4) { request.limit = Int64(chance.draw(1...5)) }
        request.keysOnly = chance.once(in: 6)
        request.countOnly = chance.once(in: 8)
        return request
    }

    private func stale(_ chance: inout Chance) -> RangeRequest {
        var request = range(&chance)
        request.serializable = true
        return request
    }

    private func back(_ seen: Int64, _ chance: inout Chance) -> RangeRequest {
        var request = chance.coin() ? range(&chance) : stale(&chance)
        request.revision = max(1, seen + 2 - Int64(chance.below(30)))
        return request
    }

    private func stream(_ chance: inout Chance) -> RangeRequest {
        var request = chance.coin() ? range(&chance) : stale(&chance)
        request.countOnly = false
        request.chunked = true
        return request
    }

    private func delete(_ chance: inout Chance, wide: Bool) -> DeleteRangeRequest {
        let (key, end) = wide ? extent(&chance) : (chance.pick(keys), [])
        return DeleteRangeRequest(key: key, rangeEnd: end, previous: chance.once(in: 3))
    }

    private func watch(_ seen: Int64, _ chance: inout Chance) -> WatchRequest {
        let (key, end) = extent(&chance)
        var request = WatchRequest(key: key, rangeEnd: end)
        if chance.coin() { request.startRevision = max(1, seen - Int64(chance.below(40))) }
        request.previous = chance.once(in: 3)
        request.noPut = chance.once(in: 8)
        request.noDelete = chance.once(in: 8)
        request.progress = chance.coin()
        return request
    }

    private static let globs = [
        "", "", "a*", "dir/*", "dir/**", "**1*", "?[0-4]*", "[!a]*", "\\b?*", "**2", "*",
    ].map { Array($0.utf8) }

    /// The same watch, with what else can be wished of it.
    func sift(_ request: WatchRequest, _ chance: inout Chance) -> WatchRequest {
        var request = request
        request.keysOnly = chance.once(in: 3)
        request.glob = chance.pick(Workload.globs)
        if request.progress, chance.coin() {
            request.progressIntervalMs = UInt32(chance.draw(100...2_000))
        }
        return request
    }
}

// The directory tree.
extension Workload {
    private func path(_ chance: inout Chance) -> [UInt8] {
        if chance.once(in: 25) { return Array("/".utf8) }
        let names = (0..<chance.draw(1...3)).map { _ in
            chance.pick(["a", "a", "b", "c", "a-", "_h"])
        }
        return Array(("/" + names.joined(separator: "/")).utf8)
    }

    func look(_ chance: inout Chance) -> TreeRequest {
        var request = TreeRequest(path: chance.once(in: 3) ? Array("/".utf8) : path(&chance))
        request.recursive = chance.coin()
        request.serializable = chance.once(in: 3)
        request.chunked = chance.once(in: 4)
        return request
    }

    /// - Parameter index: the newest of the tree.
    func climb(id: Int, _ index: UInt64, _ chance: inout Chance) -> TreeRequest {
        let action = chance.pick([
            TreeAction.set, .set, .set, .create, .create, .createInOrder, .update, .update,
            .compareAndSwap, .compareAndSwap, .compareAndDelete, .delete, .delete,
        ])
        var request = TreeRequest(action: action, path: path(&chance))
        request.value = Array((chance.coin() ? chance.pick(["x", "y", ""]) : "v\(id)").utf8)
        request.directory = chance.once(in: 5)
        request.recursive = action == .delete && chance.coin()
        if chance.once(in: 3) || action == .createInOrder {
            request.expires = true
            request.ttl = UInt64(chance.draw(0...rates.leaseSeconds.upperBound))
            request.expiration = Int64(id)
        }
        if action == .set || action == .update, chance.once(in: 6) {
            request.refresh = true
            if !chance.once(in: 8) { request.value = [] }
        }
        if chance.coin() { request.previousValue = Array(chance.pick(["x", "y"]).utf8) }
        if chance.once(in: 3) { request.previousIndex = index - min(index, chance.below(4)) }
        return request
    }

    func treeWatch(_ index: UInt64, _ chance: inout Chance) -> TreeWatchRequest {
        var request = TreeWatchRequest(
            path: path(&chance), recursive: chance.coin(), once: chance.once(in: 5))
        if chance.coin() { request.waitIndex = max(1, index + 3 - min(index, chance.below(40))) }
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
        _ id: Int, _ leases: [Int64], _ chance: inout Chance
    ) -> TxnRequest {
        var request = TxnRequest()
        for _ in 0..<chance.below(3) { request.compare.append(compare(&chance)) }
        request.success = path(id, leases, &chance, depth: 0)
        request.failure = path(id, leases, &chance, depth: 0)
        if request.success.isEmpty && request.failure.isEmpty {
            request.success = [Wire::Operation(operation: .put(put(id, leases, &chance)))]
        }
        return request
    }

    /// Writes dozens of keys that lie together.
    func many(id: Int, _ chance: inout Chance) -> TxnRequest {
        let first = chance.draw(0...1_400)
        let value = Array("v\(id)".utf8)
        return TxnRequest(
            success: (first..<first + 100).map { number in
                Wire::Operation(
                    operation: .put(PutRequest(key: Array("many\(number)".utf8), value: value)))
            })
    }

    private func reading(_ chance: inout Chance) -> TxnRequest {
        var request = TxnRequest()
        for _ in 0..<chance.below(3) { request.compare.append(compare(&chance)) }
        for _ in 0..<chance.draw(1...3) {
            request.success.append(Wire::Operation(operation: .range(range(&chance))))
            request.failure.append(Wire::Operation(operation: .range(range(&chance))))
        }
        return request
    }

    private func path(
        _ id: Int, _ leases: [Int64], _ chance: inout Chance, depth: Int
    ) -> [Wire::Operation] {
        (0..<chance.below(4)).map { _ in
            switch chance.below(depth == 0 ? 5 : 4) {
            case 0: Wire::Operation(operation: .range(range(&chance)))
            case 1: Wire::Operation(operation: .deleteRange(delete(&chance, wide: chance.coin())))
            case 2, 3: Wire::Operation(operation: .put(put(id, leases, &chance)))
            default:
                Wire::Operation(
                    operation: .txn(
                        TxnRequest(
                            compare: [compare(&chance)],
                            success: path(id, leases, &chance, depth: 1),
                            failure: path(id, leases, &chance, depth: 1))))
            }
        }
    }

    private func compare(_ chance: inout Chance) -> Compare {
        var compare = Compare(
            result: CompareResult(rawValue: Int32(chance.below(4))),
            target: CompareTarget(rawValue: Int32(chance.below(5))), key: chance.pick(keys))
        if chance.once(in: 5) { compare.rangeEnd = [0] }
        compare.number = chance.coin() ? 0 : Int64(chance.below(10))
        if compare.target == .value { compare.value = Array("v\(chance.below(200))".utf8) }
        return compare
    }
}
