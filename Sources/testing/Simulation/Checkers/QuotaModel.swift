import Base
import Wire

/// How much may be kept, and how much is, from proto/access.proto: what is used is counted anew each
/// time, from the keys that are there.
struct QuotaModel: Equatable {
    /// Users first, each in order; without what is used.
    private var limits: [Quota] = []
    /// Of keys that a user with a quota wrote last, since then.
    private var owners: [[UInt8]: String] = [:]

    var isEmpty: Bool { limits.isEmpty }

    /// What a write makes of a key, in bytes of key and value; nil where there is none.
    struct Change: Equatable {
        var key: [UInt8]
        var old: Int?
        var new: Int?
    }

    mutating func set(
        _ wanted: Quota, _ model: Model, _ access: AccessModel
    ) throws(Model.Refused) -> QuotaListResponse {
        let place = limits.firstIndex { $0.user == wanted.user && $0.prefix == wanted.prefix }
        if wanted.bytes == 0, wanted.keys == 0 {
            guard let place else { return list(model) }
            limits.remove(at: place)
            if !wanted.user.isEmpty { owners = owners.filter { $0.value != wanted.user } }
            return list(model)
        }
        guard wanted.user.isEmpty || access.users[wanted.user] != nil else {
            throw .init(.userNotFound)
        }
        if let place {
            limits[place] = wanted
        } else {
            limits.append(wanted)
            limits.sort { $0.order.isBelow($1.order) }
        }
        return list(model)
    }

    func list(_ model: Model) -> QuotaListResponse {
        QuotaListResponse(
            quotas: limits.map { limit in
                var quota = limit
                let used = used(limit, model)
                (quota.usedBytes, quota.usedKeys) = (Int64(used.bytes), Int64(used.keys))
                return quota
            })
    }

    private func used(_ quota: Quota, _ model: Model) -> (bytes: Int, keys: Int) {
        let pairs = model.pairs(Interval([0], [0]), at: model.revision).filter { pair in
            quota.user.isEmpty
                ? pair.key.starts(with: quota.prefix) : owners[pair.key] == quota.user
        }
        return (pairs.reduce(0) { $0 + $1.key.count + $1.value.count }, pairs.count)
    }

    /// Whether writes of this user would end above a limit, as the store stands before them.
    func forbids(_ changes: [Change], by user: String?, _ model: Model) -> Bool {
        limits.contains { quota in
            var (bytes, keys) = (0, 0)
            for change in changes {
                let isHere = change.key.starts(with: quota.prefix)
                if quota.user.isEmpty ? isHere : owners[change.key] == quota.user {
                    bytes -= change.old ?? 0
                    keys -= change.old == nil ? 0 : 1
                }
                if quota.user.isEmpty ? isHere : user == quota.user {
                    bytes += change.new ?? 0
                    keys += change.new == nil ? 0 : 1
                }
            }
            guard bytes > 0 || keys > 0 else { return false }
            let used = used(quota, model)
            return quota.bytes > 0 && bytes > 0 && used.bytes + bytes > Int(quota.bytes)
                || quota.keys > 0 && keys > 0 && used.keys + keys > Int(quota.keys)
        }
    }

    /// Who wrote what, for the quotas of users.
    mutating func account(_ events: [Wire::Event], by user: String?) {
        guard limits.contains(where: { !$0.user.isEmpty }) else { return }
        let owner = limits.contains { !$0.user.isEmpty && $0.user == user } ? user : nil
        for event in events {
            owners[event.kv?.key ?? []] = event.type == .put ? owner : nil
        }
    }
}

extension Quota {
    /// Users come before prefixes.
    fileprivate var order: [UInt8] { user.isEmpty ? [1] + prefix : [0] + Array(user.utf8) }
}

extension [Wire::Event] {
    /// What became of each key, in the order in which they were first written.
    var changes: [QuotaModel.Change] {
        var changes: [QuotaModel.Change] = []
        for event in self {
            let key = event.kv?.key ?? []
            let new = event.type == .put ? key.count + (event.kv?.value.count ?? 0) : nil
            if let place = changes.firstIndex(where: { $0.key == key }) {
                changes[place].new = new
            } else {
                let old = event.previous.map { key.count + $0.value.count }
                changes.append(.init(key: key, old: old, new: new))
            }
        }
        return changes
    }
}
