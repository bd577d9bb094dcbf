import Base
import Wire

/// One thing that somebody must be permitted, for a request to be done.
enum Claim: Equatable {
    case keys(Interval, PermissionMode)
    case paths(Interval, PermissionMode)
    case right(ClusterRight)
    /// Only who has the role "root" may.
    case root

    func isMet(by permissions: [Permission]) -> Bool {
        switch self {
        case .keys(let interval, let mode): covers(permissions, .keys, interval, mode)
        case .paths(let interval, let mode): covers(permissions, .treePaths, interval, mode)
        case .right(let right): permissions.contains { $0.space == .cluster && $0.right == right }
        case .root: false
        }
    }

    /// Goes from the first key on as far as permissions carry.
    private func covers(
        _ permissions: [Permission], _ space: PermissionSpace, _ wanted: Interval,
        _ mode: PermissionMode
    ) -> Bool {
        let stretches = permissions.filter { permission in
            permission.space == space && (permission.mode == mode || permission.mode == .readWrite)
        }.map { Interval($0.key, $0.rangeEnd).stretch }
        let goal = wanted.stretch
        var at = goal.from
        while let next = stretches.first(where: { stretch in
            !at.isBelow(stretch.from) && stretch.to.map { at.isBelow($0) } ?? true
        }) {
            guard let end = next.to else { return true }
            at = end
            if let to = goal.to, !at.isBelow(to) { return true }
        }
        return false
    }
}

extension Interval {
    /// From one key to before another; nil for to the end.
    fileprivate var stretch: (from: [UInt8], to: [UInt8]?) {
        (key, end.isEmpty ? key + [0] : end == [0] ? nil : end)
    }
}

extension Request {
    /// All that it needs; `keys` tells what hangs on a lease, `isDirectory` what a path is.
    func claims(
        _ keys: (Int64) -> [[UInt8]], _ isDirectory: ([UInt8]) -> Bool
    ) -> [Claim] {
        func lease(_ id: Int64, _ mode: PermissionMode) -> [Claim] {
            keys(id).map { .keys(Interval($0, []), mode) }
        }
        switch self {
        case .put(let request):
            return request.claims + (request.lease == 0 ? [] : lease(request.lease, .write))
        case .range(let request): return [.keys(Interval(request.key, request.rangeEnd), .read)]
        case .delete(let request): return request.claims
        case .txn(let request):
            return request.claims + request.leases.flatMap { lease($0, .write) }
        case .compact: return [.right(.upkeep)]
        case .grant, .openSession, .closeSession: return []
        case .revoke(let request): return lease(request.id, .write)
        case .keepAlive(let request): return lease(request.id, .write)
        case .keepAliveMany(let request): return request.ids.flatMap { lease($0, .write) }
        case .timeToLive(let request): return lease(request.id, .read)
        case .leases: return [.right(.inspect)]
        case .once(let once): return once.request?.claims(keys, isDirectory) ?? []
        case .lock(let request):
            return [.line(request.name, .write)] + lease(request.lease, .write)
        case .campaign(let request):
            return [.line(request.name, .write)] + lease(request.lease, .write)
        case .unlock(let request): return [.keys(Interval(request.key, []), .write)]
        case .proclaim(let request): return [.keys(Interval(request.key, []), .write)]
        case .resign(let request): return [.keys(Interval(request.key, []), .write)]
        case .leader(let request): return [.line(request.name, .read)]
        case .tree(let request): return request.claims(isDirectory)
        case .access: return [.root]
        }
    }
}

extension Request {
    /// Whether it may be done depends on what hangs on a lease.
    var dependsOnLease: Bool {
        claims({ _ in [[]] }, { _ in true }) != claims({ _ in [] }, { _ in true })
    }
}

extension Claim {
    /// Everything that stands in line for a lock.
    static func line(_ name: [UInt8], _ mode: PermissionMode) -> Claim {
        .keys(Interval(prefix: name + [0x2F]), mode)
    }

    /// A path, and all below it.
    static func below(_ path: [UInt8], _ mode: PermissionMode) -> [Claim] {
        [
            .paths(Interval(path, []), mode),
            .paths(Interval(prefix: path == [0x2F] ? path : path + [0x2F]), mode),
        ]
    }
}

extension PutRequest {
    fileprivate var claims: [Claim] {
        let place = Interval(key, [])
        return [.keys(place, .write)] + (previous || ignoreValue ? [.keys(place, .read)] : [])
    }
}

extension DeleteRangeRequest {
    fileprivate var claims: [Claim] {
        let range = Interval(key, rangeEnd)
        return [.keys(range, .write)] + (previous ? [.keys(range, .read)] : [])
    }
}

extension TxnRequest {
    /// On whatever path.
    fileprivate var claims: [Claim] {
        let looks = compare.map { Claim.keys(Interval($0.key, $0.rangeEnd), .read) }
        return (success + failure).reduce(into: looks) { claims, operation in
            switch operation.operation {
            case .range(let request):
                claims.append(.keys(Interval(request.key, request.rangeEnd), .read))
            case .put(let request): claims += request.claims
            case .deleteRange(let request): claims += request.claims
            case .txn(let nested): claims += nested.claims
            case nil: break
            }
        }
    }

    /// That its puts name.
    fileprivate var leases: [Int64] {
        (success + failure).flatMap { operation -> [Int64] in
            switch operation.operation {
            case .put(let request): request.lease == 0 ? [] : [request.lease]
            case .txn(let nested): nested.leases
            case .range, .deleteRange, nil: []
            }
        }
    }
}

extension TreeRequest {
    func claims(_ isDirectory: ([UInt8]) -> Bool) -> [Claim] {
        let place = Interval(path, [])
        switch action {
        case .get where recursive || isDirectory(path): return Claim.below(path, .read)
        case .get: return [.paths(place, .read)]
        case .create: return [.paths(place, .write)]
        case .createInOrder: return Claim.below(path, .write)
        case .delete where recursive: return Claim.below(path, .write) + Claim.below(path, .read)
        default: return [.paths(place, .write), .paths(place, .read)]
        }
    }
}
