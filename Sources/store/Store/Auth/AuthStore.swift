internal import Base
internal import MVCC
internal import Wire

/// The authentication state: whether it is enabled, and the users and roles.
///
/// The data lives in the `.access` records of the replicated state, so it is identical on every
/// member, is covered by the digest and is changed only by log entries. Each user's permissions are
/// cached (`cache`) until the next change.
struct AuthStore {
    /// The role that grants all permissions, and the user that must have it.
    static let root = "root"

    private(set) var record: AccessRecord
    /// Cached permissions by user name; nil for a name that is not a user.
    private var cache: [String: Grants?] = [:]
    /// Users or roles have changed since open streams were last authorized.
    var hasChanged = false

    init(_ state: MVCC) { record = AuthStore.loadRecord(of: state) }

    var isEnabled: Bool { record.enabled }
    var revision: Int64 { record.revision }

    /// The user's permissions, or nil if the user does not exist.
    mutating func grants(of user: String, _ state: MVCC) -> Grants? {
        checkInvariants()
        if let found = cache[user] { return found }
        if cache.count >= Limits.knownUsers { cache = [:] }
        precondition(cache.count < Limits.knownUsers, "what is remembered has its bound")
        let grants = state.user(user).map { record in
            Grants(user, record, record.roles.flatMap { state.role($0)?.permissions ?? [] })
        }
        precondition(
            grants == nil || grants!.credentials <= record.revision,
            "credentials are not newer than the auth state")
        cache[user] = .some(grants)
        return grants
    }

    /// Increments the auth revision, saves the record and clears the cache.
    mutating func update(_ state: inout MVCC, _ body: (inout AccessRecord) -> Void = { _ in }) {
        record.revision += 1
        body(&record)
        state.setRecord(.access, AuthStore.key(.status, "").span, record.encoded)
        cache = [:]
        hasChanged = true
        precondition(record.revision > 0, "the auth state was changed")
        checkInvariants()
    }

    // MARK: Record keys

    enum RecordPrefix: UInt8 {
        case status = 0x61
        case user = 0x75
        case role = 0x72
        case quota = 0x71
        case owner = 0x6F
        case session = 0x73
    }

    static func key(_ shelf: RecordPrefix, _ name: String) -> [UInt8] {
        [shelf.rawValue] + Array(name.utf8)
    }

    private static func loadRecord(of state: MVCC) -> AccessRecord {
        state.record(.access, AuthStore.key(.status, "").span).map(AccessRecord.init(trusted:))
            ?? AccessRecord()
    }
}

extension MVCC {
    func user(_ name: String) -> UserRecord? {
        guard name.utf8.count <= Limits.name else { return nil }
        return record(.access, AuthStore.key(.user, name).span).map(UserRecord.init(trusted:))
    }

    func role(_ name: String) -> RoleRecord? {
        guard name.utf8.count <= Limits.name else { return nil }
        return record(.access, AuthStore.key(.role, name).span).map(RoleRecord.init(trusted:))
    }

    mutating func set(user name: String, _ record: UserRecord?) {
        setRecord(.access, AuthStore.key(.user, name).span, record?.encoded)
    }

    mutating func set(role name: String, _ record: RoleRecord?) {
        setRecord(.access, AuthStore.key(.role, name).span, record?.encoded)
    }

    /// The names stored under a prefix, in order.
    func names(under shelf: AuthStore.RecordPrefix) -> [String] {
        var names: [String] = []
        scanRecords(.access, from: [shelf.rawValue].span, to: [shelf.rawValue + 1].span) { key, _ in
            precondition(key.count > 1 || shelf == .status, "only the status record has no name")
            precondition(key[0] == shelf.rawValue, "names are of one shelf")
            names.append(String(decoding: key.extracting(1...).array, as: UTF8.self))
            return true
        }
        return names
    }
}

extension WireMessage {
    /// Of a record that this program wrote.
    init(trusted bytes: [UInt8]) {
        do throws(MessageFault) {
            try self.init(decoding: bytes.span)
        } catch {
            preconditionFailure("a record of the state does not parse: \(error)")
        }
    }
}

extension AuthStore {
    @inline(__always)
    func checkInvariants() {
        precondition(record.users >= 0 && record.roles >= 0, "users and roles are counted")
        precondition(record.revision >= 0, "auth revisions start at 0")
        precondition(!record.enabled || record.users > 0, "somebody is left who gives rights")
        precondition(cache.count <= Limits.knownUsers, "what is remembered has its bound")
    }
}
