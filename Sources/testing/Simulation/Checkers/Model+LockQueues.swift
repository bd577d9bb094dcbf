import Base
import Wire

// Locks and elections, from proto/coordination.proto: a line of keys below each name.
extension Model {
    /// A place in a line: a key with its fencing token.
    struct Place: Equatable {
        var key: [UInt8]
        var token: Int64
    }

    /// The keys directly below a name, the oldest first.
    func line(_ name: [UInt8], at revision: Int64) -> [Place] {
        let folder = name + [0x2F]
        let places = pairs(Interval(prefix: folder), at: revision).filter { pair in
            let rest = pair.key.dropFirst(folder.count)
            return !rest.isEmpty && !rest.contains(0x2F)
        }
        return places.map { Place(key: $0.key, token: $0.createRevision) }
            .sorted { left, right in
                left.token == right.token ? left.key.isBelow(right.key) : left.token < right.token
            }
    }

    /// Where a lease stands in the line for a name.
    static func key(_ name: [UInt8], _ lease: Int64) -> [UInt8] {
        name + [0x2F] + Array(String(lease, radix: 16).utf8)
    }

    mutating func lock(_ request: LockRequest) -> Outcome {
        takePlace(request.name, request.lease, nil, request.noWait).map { place in
            .lock(LockResponse(header: header, key: place.key, token: place.token))
        }
    }

    mutating func campaign(_ request: CampaignRequest) -> Outcome {
        takePlace(request.name, request.lease, request.value, request.noWait).map { place in
            .campaign(CampaignResponse(header: header, key: place.key, token: place.token))
        }
    }

    private mutating func takePlace(
        _ name: [UInt8], _ lease: Int64, _ value: [UInt8]?, _ noWait: Bool
    ) -> Result<Place, Refused> {
        let key = Model.key(name, lease)
        let present = pair(key, at: revision)
        if present == nil, noWait, !line(name, at: revision).isEmpty {
            return .failure(Refused(.notHeld))
        }
        if let present, present.lease == lease, value ?? present.value == present.value {
            return .success(Place(key: key, token: present.createRevision))
        }
        let request = PutRequest(key: key, value: value ?? present?.value ?? [], lease: lease)
        return put(request).map { _ in
            Place(key: key, token: present?.createRevision ?? revision)
        }
    }

    /// Gives a lock back; so resigns, and so leaves the line who does not wait any more.
    mutating func leave(_ key: [UInt8], token: Int64) -> Outcome {
        guard holds(key, token) else { return .failure(Refused(.notHeld)) }
        return delete(DeleteRangeRequest(key: key)).map { _ in
            .unlock(UnlockResponse(header: header))
        }
    }

    mutating func proclaim(_ request: ProclaimRequest) -> Outcome {
        guard holds(request.key, request.token), let pair = pair(request.key, at: revision) else {
            return .failure(Refused(.notHeld))
        }
        return put(PutRequest(key: request.key, value: request.value, lease: pair.lease)).map { _ in
            .proclaim(ProclaimResponse(header: header))
        }
    }

    /// What a single write is about to make of its key, if it comes so far.
    func next(_ request: Request) -> QuotaModel.Change? {
        switch request {
        case .put(let put) where !put.ignoreValue: change(put.key, put.value)
        case .proclaim(let request) where holds(request.key, request.token):
            change(request.key, request.value)
        case .lock(let request): next(request.name, request.lease, nil, request.noWait)
        case .campaign(let request):
            next(request.name, request.lease, request.value, request.noWait)
        default: nil
        }
    }

    private func next(
        _ name: [UInt8], _ lease: Int64, _ value: [UInt8]?, _ noWait: Bool
    ) -> QuotaModel.Change? {
        let key = Model.key(name, lease)
        guard let present = pair(key, at: revision) else {
            let isRefused = noWait && !line(name, at: revision).isEmpty
            return isRefused ? nil : change(key, value ?? [])
        }
        let isSame = present.lease == lease && value ?? present.value == present.value
        return isSame ? nil : change(key, value ?? present.value)
    }

    private func change(_ key: [UInt8], _ value: [UInt8]) -> QuotaModel.Change {
        let old = pair(key, at: revision).map { key.count + $0.value.count }
        return QuotaModel.Change(key: key, old: old, new: key.count + value.count)
    }

    private func holds(_ key: [UInt8], _ token: Int64) -> Bool {
        guard let pair = pair(key, at: revision) else { return false }
        return token == 0 || pair.createRevision == token
    }

    /// Who leads an election as of a revision.
    func leader(_ name: [UInt8], at revision: Int64) -> KeyValue? {
        line(name, at: revision).first.flatMap { pair($0.key, at: revision) }
    }
}
