internal import Base
internal import MVCC
internal import Wire

/// What one user may do: all permissions of all its roles, put together for looking up.
struct Grants: Equatable {
    var user: String
    var roles: [String]
    var isRoot: Bool
    /// When the user was made or its password changed; what is older does not speak for it.
    var credentials: Int64
    private var readable = KeyIntervalSet()
    private var writable = KeyIntervalSet()
    private var readablePaths = KeyIntervalSet()
    private var writablePaths = KeyIntervalSet()
    private var rights: [ClusterRight] = []

    init(_ user: String, _ record: UserRecord, _ permissions: [Permission]) {
        self.user = user
        roles = record.roles
        isRoot = record.roles.contains(AuthStore.root)
        credentials = record.credentials
        readable = KeyIntervalSet(Grants.ranges(permissions, .keys, .write))
        writable = KeyIntervalSet(Grants.ranges(permissions, .keys, .read))
        readablePaths = KeyIntervalSet(Grants.ranges(permissions, .treePaths, .write))
        writablePaths = KeyIntervalSet(Grants.ranges(permissions, .treePaths, .read))
        rights = permissions.filter { $0.space == .cluster }.map(\.right)
        precondition(rights.count <= permissions.count, "a right is permitted by somebody")
        precondition(
            isRoot || !roles.contains(AuthStore.root), "who has the role 'root' may do all")
    }

    /// Of the permissions that are not for the other mode alone.
    private static func ranges(
        _ permissions: [Permission], _ space: PermissionSpace, _ other: PermissionMode
    ) -> [KeyRange] {
        permissions.filter { $0.space == space && $0.mode != other }.compactMap(\.range)
    }

    /// Whether it is permitted; `hanging` tells the keys on a lease, and `listed` whether a path of
    /// the tree is a directory.
    func permits(
        _ need: RequiredPermission, leaseKeys keys: (LeaseID) -> [[UInt8]],
        isDirectory: (Tree.Path) -> Bool = { _ in true }
    ) -> Bool {
        if isRoot { return true }
        switch need {
        case .nothing, .user: return true
        case .specificUser(let name): return name == user
        case .role(let role): return roles.contains(role)
        case .keys(let range, let mode): return keySet(mode).covers(range)
        case .paths(let range, let mode):
            return (mode == .read ? readablePaths : writablePaths).covers(range)
        case .lease(let id, let mode):
            let mine = keySet(mode)
            return mine.coversAllKeys || keys(id).allSatisfy { mine.covers(key: $0.span) }
        case .listing(let path):
            return readablePaths.covers(.single(path.bytes))
                && (readablePaths.covers(path.below) || !isDirectory(path))
        case .right(let right): return rights.contains(right)
        case .root: return false
        }
    }

    private func keySet(_ mode: RequiredPermission.Mode) -> KeyIntervalSet {
        mode == .read ? readable : writable
    }
}

extension Permission {
    /// Nil for an empty range, and for a right.
    var range: KeyRange? {
        guard space != .cluster else { return nil }
        return try? KeyRange(key: key, rangeEnd: rangeEnd)
    }
}
