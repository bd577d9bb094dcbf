package import Wire

/// What the deployer of one project may do: the role of `martlet role add --units-of`.
package enum ProjectRole {
    /// To manage a namespace's units, project and secrets, read their logs and run commands in them.
    package static func permissions(of namespace: String) -> [Permission] {
        let tickets = ["journal", "exec"].map {
            Permission(prefix: SystemKeys.tickets + Array("\($0)/\(namespace):".utf8), .write)
        }
        let kinds = RecordKind.scheduling + RecordKind.progress + [.volumes, .projects, .history]
        let earlier = Permission(
            prefix: SystemKeys.historyUnits + Array("\(namespace):".utf8), .read)
        let secrets = Permission(
            prefix: SystemKeys.secrets + Array("\(namespace):".utf8), .readWrite)
        let writable = [SystemKeys.units, SystemKeys.projects]
        return kinds.prefixes(of: namespace).map {
            Permission(prefix: $0, writable.contains(where: $0.starts) ? .readWrite : .read)
        } + tickets + imagePermissions(of: namespace) + [earlier, secrets]
    }

    /// Every image can be read, but only those of the namespace can be pushed and removed.
    private static func imagePermissions(of namespace: String) -> [Permission] {
        let kinds: [RecordKind] = [.pushedImages, .imagePins]
        return kinds.prefixes(of: namespace).map { Permission(prefix: $0, .read) }
            + [Permission(prefix: ImageKey.prefix(of: namespace), .write)]
    }
}

extension Permission {
    package init(prefix: [UInt8], _ mode: PermissionMode) {
        self.init(space: .keys, mode: mode, key: prefix, rangeEnd: SystemKeys.end(of: prefix))
    }
}
