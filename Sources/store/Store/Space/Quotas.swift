internal import Base
internal import MVCC
internal import Wire

/// How much may be kept under a prefix or by a user, and how much is.
///
/// Picture scales in front of some shelves. What is put there or taken away is weighed, elsewhere
/// nobody looks. The readings are part of the state: each is written down at the end of the log entry
/// that changed it, so that all members read the same.
struct Quotas {
    /// What one write makes of a key, in bytes of key and value; nil where there is no pair.
    struct Change: Equatable {
        var key: [UInt8]
        var old: Int?
        var new: Int?
    }

    /// By how much a reading moves.
    struct Delta: Equatable {
        var place: Int
        var bytes: Int64 = 0
        var keys: Int64 = 0
    }

    private(set) var list: [Quota] = []
    private var prefixes: [[UInt8]: Int] = [:]
    private var users: [String: Int] = [:]
    /// How long the prefixes are, each length once.
    private var lengths: [Int] = []
    /// Places whose readings are not written down yet.
    private(set) var dirty: [Int] = []

    init(_ state: MVCC) {
        let shelf = AuthStore.RecordPrefix.quota.rawValue
        state.scanRecords(.access, from: [shelf].span, to: [shelf + 1].span) { _, record in
            list.append(Quota(trusted: record.array))
            return true
        }
        index()
        precondition(list.count <= Limits.quotas, "quotas have their bound")
        checkInvariants()
    }

    private mutating func index() {
        prefixes = [:]
        users = [:]
        lengths = []
        for (place, quota) in list.enumerated() {
            guard quota.user.isEmpty else {
                users[quota.user] = place
                continue
            }
            prefixes[quota.prefix] = place
            if !lengths.contains(quota.prefix.count) { lengths.append(quota.prefix.count) }
        }
        checkInvariants()
        precondition(lengths.isEmpty == prefixes.isEmpty, "each length is that of a prefix")
    }

    var isEmpty: Bool { list.isEmpty }
    var hasUsers: Bool { !users.isEmpty }

    subscript(of quota: Quota) -> Quota? {
        (quota.user.isEmpty ? prefixes[quota.prefix] : users[quota.user]).map { list[$0] }
    }

    func hasQuota(user: String) -> Bool { users[user] != nil }

    /// Sets or, with nil, removes the one of this user or prefix.
    mutating func set(_ like: Quota, _ quota: Quota?) {
        precondition(dirty.isEmpty, "readings are written down before the scales are moved")
        list.removeAll { $0.user == like.user && $0.prefix == like.prefix }
        if let quota { list.append(quota) }
        list.sort { $0.recordKey.span.compared(to: $1.recordKey.span) < 0 }
        index()
        precondition(list.count <= Limits.quotas, "quotas have their bound")
        checkInvariants()
    }

    // MARK: Weighing

    /// What changes come to, on each of the scales that they concern.
    func weigh(
        _ changes: [Change], by user: String?, owner: ([UInt8]) -> String?
    ) -> [Delta] {
        checkInvariants()
        var deltas: [Delta] = []
        for change in changes {
            for length in lengths where length <= change.key.count {
                guard let place = prefixes[Array(change.key.prefix(length))] else { continue }
                Quotas.add(change.old, change.new, at: place, to: &deltas)
            }
            guard hasUsers else { continue }
            if let place = owner(change.key).flatMap({ users[$0] }) {
                Quotas.add(change.old, nil, at: place, to: &deltas)
            }
            if let place = user.flatMap({ users[$0] }) {
                Quotas.add(nil, change.new, at: place, to: &deltas)
            }
        }
        precondition(deltas.count <= list.count, "each of the scales moves once")
        return deltas
    }

    private static func add(_ old: Int?, _ new: Int?, at place: Int, to deltas: inout [Delta]) {
        precondition(place >= 0, "a reading has its scales")
        let known = deltas.firstIndex { $0.place == place }
        if known == nil { deltas.append(Delta(place: place)) }
        let index = known ?? deltas.count - 1
        deltas[index].bytes += Int64(new ?? 0) - Int64(old ?? 0)
        deltas[index].keys += (new == nil ? 0 : 1) - (old == nil ? 0 : 1)
        precondition(deltas[index].place == place, "the right scales are moved")
    }

    /// The refusal of a write that would end above a limit.
    func check(_ deltas: [Delta]) throws(RequestError) {
        precondition(deltas.count <= list.count, "each of the scales moves once")
        for delta in deltas {
            let quota = list[delta.place]
            precondition(quota.bytes >= 0 && quota.keys >= 0, "limits are not negative")
            if quota.bytes > 0, delta.bytes > 0, quota.usedBytes + delta.bytes > quota.bytes {
                CoverageMark.quotaOfBytes.mark()
                throw quota.exceeded(quota.usedBytes, quota.bytes, delta.bytes, "bytes")
            }
            if quota.keys > 0, delta.keys > 0, quota.usedKeys + delta.keys > quota.keys {
                CoverageMark.quotaOfKeys.mark()
                throw quota.exceeded(quota.usedKeys, quota.keys, delta.keys, "keys")
            }
        }
    }

    mutating func add(_ deltas: [Delta]) {
        precondition(deltas.count <= list.count, "each of the scales moves once")
        for delta in deltas where delta.bytes != 0 || delta.keys != 0 {
            list[delta.place].usedBytes += delta.bytes
            list[delta.place].usedKeys += delta.keys
            precondition(list[delta.place].usedBytes >= 0, "what was taken away was there")
            precondition(list[delta.place].usedKeys >= 0, "what was taken away was there")
            if !dirty.contains(delta.place) { dirty.append(delta.place) }
        }
        checkInvariants()
    }

    mutating func takeDirty() -> [Quota] {
        checkInvariants()
        defer { dirty = [] }
        return dirty.map { list[$0] }
    }
}

extension Quota {
    /// Users before prefixes.
    var recordKey: [UInt8] {
        let shelf = AuthStore.RecordPrefix.quota.rawValue
        return user.isEmpty ? [shelf, 0x70] + prefix : [shelf, 0x2D] + Array(user.utf8)
    }

    fileprivate func exceeded(
        _ used: Int64, _ limit: Int64, _ more: Int64, _ what: String
    ) -> RequestError {
        precondition(limit > 0 && more > 0, "only what grows is refused")
        precondition(used + more > limit, "only what is too much is refused")
        let whose = user.isEmpty ? "prefix \(Quoted.text(prefix))" : "user '\(user)'"
        return RequestError(
            .quotaExceeded,
            "the quota of \(whose) is \(limit) \(what); \(used) are used, and this needs \(more) "
                + "more. Delete some, or ask for a larger quota")
    }
}

extension Store {
    // MARK: Before a write

    @inline(__always)
    func checkQuota(put key: Bytes, value: Int) throws(RequestError) {
        precondition(value >= 0, "a value has no negative size")
        guard !quotas.isEmpty else { return }
        let key = key.array
        let change = Quotas.Change(key: key, old: size(of: key), new: key.count + value)
        try quotas.check(weigh([change]))
    }

    func checkQuota(_ changes: [Quotas.Change]) throws(RequestError) {
        try quotas.check(weigh(changes))
    }

    private func weigh(_ changes: [Quotas.Change]) -> [Quotas.Delta] {
        quotas.weigh(changes, by: carrying?.user, owner: mvcc.owner)
    }

    private func size(of key: [UInt8]) -> Int? {
        var size: Int?
        _ = try? mvcc.range(RangeQuery(.single(key))) { key, value, _ in
            size = key.count + value.count
            return true
        }
        precondition(size == nil || size! >= key.count, "a pair weighs as much as its key")
        return size
    }

    // MARK: After it

    /// Weighs what a command has written since `revision`.
    mutating func account(since revision: Revision, by user: String?) {
        precondition(!quotas.isEmpty, "nobody weighs without scales")
        precondition(revision <= mvcc.revision, "revisions never fall")
        guard mvcc.revision > revision else { return }
        let changes = changes(since: revision)
        // One by one: a key that is written twice has its owner of in between.
        for change in changes {
            quotas.add(quotas.weigh([change], by: user, owner: mvcc.owner))
            if quotas.hasUsers { own(change, by: user) }
        }
    }

    private func changes(since revision: Revision) -> [Quotas.Change] {
        precondition(revision < mvcc.revision, "something was written")
        var changes: [Quotas.Change] = []
        do throws(MVCC::Failure) {
            try mvcc.events(from: revision.next, through: mvcc.revision, previous: true) { event in
                let key = event.key.array
                let old = event.previous == nil ? nil : key.count + event.previousValue.count
                let new = event.kind == .delete ? nil : key.count + event.value.count
                changes.append(Quotas.Change(key: key, old: old, new: new))
                return true
            }
        } catch {
            preconditionFailure("events of this command cannot be compacted yet")
        }
        return changes
    }

    private mutating func own(_ change: Quotas.Change, by user: String?) {
        precondition(quotas.hasUsers, "only who has a quota owns keys")
        precondition(!change.key.isEmpty, "a key has bytes")
        let key = [AuthStore.RecordPrefix.owner.rawValue] + change.key
        let owner = change.new == nil ? nil : user.flatMap { quotas.hasQuota(user: $0) ? $0 : nil }
        guard mvcc.owner(of: change.key) != owner else { return }
        mvcc.setRecord(.access, key.span, owner.map { Array($0.utf8) })
    }

    /// At the end of a log entry: the readings are written down.
    mutating func writeQuotas() {
        precondition(!transfers.isInstalling, "a state that makes way is not changed any more")
        for quota in quotas.takeDirty() {
            mvcc.setRecord(.access, quota.recordKey.span, quota.encoded)
        }
        precondition(quotas.dirty.isEmpty, "every reading is written down")
    }

    // MARK: Setting them

    mutating func setQuota(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkApplyingInvariants()
        guard let wanted = try QuotaSetRequest(request: body).quota else {
            throw .invalid("the request does not specify a quota")
        }
        try Quotas.check(wanted)
        writeQuotas()
        precondition(wanted.user.isEmpty || wanted.prefix.isEmpty, "a quota is of one thing")
        if wanted.bytes == 0, wanted.keys == 0 {
            remove(wanted)
        } else {
            try set(wanted)
        }
        precondition(quotas.dirty.isEmpty, "what is set is written down at once")
        if answer { answerQuotas() }
    }

    private mutating func set(_ wanted: Quota) throws(RequestError) {
        precondition(quotas.dirty.isEmpty, "readings are written down before the scales are moved")
        if !wanted.user.isEmpty { _ = try existing(user: wanted.user) }
        guard quotas[of: wanted] != nil || quotas.list.count < Limits.quotas else {
            throw .invalid("too many quotas: the limit is \(Limits.quotas)")
        }
        var quota = quotas[of: wanted] ?? counted(wanted)
        precondition(
            quota.user == wanted.user && quota.prefix == wanted.prefix,
            "the right scales are changed")
        quota.bytes = wanted.bytes
        quota.keys = wanted.keys
        quotas.set(wanted, quota)
        precondition(quotas[of: wanted] == quota, "the quota stands")
        mvcc.setRecord(.access, quota.recordKey.span, quota.encoded)
    }

    /// With what is there already.
    private func counted(_ wanted: Quota) -> Quota {
        precondition(quotas[of: wanted] == nil, "who has scales is weighed already")
        var quota = Quota(user: wanted.user, prefix: wanted.prefix)
        guard wanted.user.isEmpty else { return quota }
        _ = try? mvcc.range(RangeQuery(.prefix(wanted.prefix))) { key, value, _ in
            quota.usedBytes += Int64(key.count + value.count)
            quota.usedKeys += 1
            return true
        }
        return quota
    }

    private mutating func remove(_ wanted: Quota) {
        precondition(quotas.dirty.isEmpty, "readings are written down before the scales are moved")
        guard quotas[of: wanted] != nil else { return }
        quotas.set(wanted, nil)
        precondition(quotas[of: wanted] == nil, "the quota is gone")
        mvcc.setRecord(.access, wanted.recordKey.span, nil)
        guard !wanted.user.isEmpty else { return }
        for key in mvcc.keys(ownedBy: wanted.user) { mvcc.setRecord(.access, key.span, nil) }
        precondition(!quotas.hasQuota(user: wanted.user), "who has no quota owns nothing")
    }

    private mutating func answerQuotas() {
        QuotaListResponse(header: header, quotas: quotas.list).encode(into: &effects.bytes)
    }

    mutating func serveQuotas(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkServingInvariants()
        _ = try QuotaListRequest(request: body)
        let start = effects.bytes.count
        answerQuotas()
        precondition(effects.bytes.count > start, "an answer has bytes")
        answer(call.connection, call.stream, call.method, from: start)
    }
}

extension Quotas {
    static func check(_ quota: Quota) throws(RequestError) {
        guard quota.bytes >= 0, quota.keys >= 0 else {
            throw .invalid("quota limits must not be negative")
        }
        guard quota.user.isEmpty || quota.prefix.isEmpty else {
            throw .invalid("a quota applies to either a user or a prefix, not both")
        }
        guard quota.user.utf8.count <= Limits.name, quota.prefix.count <= MVCC::Limits.key else {
            throw .invalid("the quota's user name or prefix is too long")
        }
    }
}

extension MVCC {
    /// Of a key that was written by a user with a quota: who.
    func owner(of key: [UInt8]) -> String? {
        let place = [AuthStore.RecordPrefix.owner.rawValue] + key
        return record(.access, place.span).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The records that say so of this user.
    func keys(ownedBy user: String) -> [[UInt8]] {
        let shelf = AuthStore.RecordPrefix.owner.rawValue
        var keys: [[UInt8]] = []
        scanRecords(.access, from: [shelf].span, to: [shelf + 1].span) { key, owner in
            precondition(key[0] == shelf, "records are of one shelf")
            if String(decoding: owner.array, as: UTF8.self) == user { keys.append(key.array) }
            return true
        }
        return keys
    }
}

extension Quotas {
    @inline(__always)
    private func checkInvariants() {
        precondition(prefixes.count + users.count == list.count, "every quota is found")
        precondition(lengths.count <= prefixes.count, "each length is that of a prefix")
        precondition(dirty.count <= list.count, "a reading is written down once")
    }
}
