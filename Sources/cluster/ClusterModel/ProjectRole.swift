package import Wire

/// What the deployer of one project may do: the role of `martlet role add --units-of`.
///
/// Records that have no part for a namespace stay closed to it. A member shows it its share of those,
/// and changes its volumes, for the tickets of `ProjectCall`.
package enum ProjectRole {
    private static let calls = SystemKeys.tickets + "project/".utf8

    /// To manage a namespace's units, project and secrets, read their logs and run commands in them.
    package static func permissions(of namespace: String) -> [Permission] {
        let own = Array("\(namespace):".utf8)
        let tickets = [
            SystemKeys.tickets + "journal/".utf8, SystemKeys.tickets + "exec/".utf8, calls,
        ]
        let kinds =
            RecordKind.scheduling + RecordKind.progress
            + [.volumes, .projects, .history, .pushedImages, .imagePins, .confinements]
        let writable = [SystemKeys.units, SystemKeys.projects, ImageKey.prefix(of: namespace)]
        return kinds.prefixes(of: namespace).map {
            Permission(prefix: $0, writable.contains(where: $0.starts) ? .readWrite : .read)
        } + tickets.map { Permission(prefix: $0 + own, .write) } + [
            Permission(prefix: SystemKeys.isolation, .read),
            Permission(prefix: SystemKeys.historyUnits + own, .read),
            Permission(prefix: SystemKeys.secrets + own, .readWrite),
        ]
    }

    /// The projects for which these permissions have a `ProjectCall`, sorted.
    package static func projects(in permissions: [Permission]) -> [String] {
        let keys = permissions.map(\.key).filter {
            $0.starts(with: calls) && $0.last == UInt8(ascii: ":")
        }
        return Set(
            keys.map { String(decoding: $0.dropFirst(calls.count).dropLast(), as: UTF8.self) }
        )
        .sorted()
    }
}

extension Permission {
    package init(prefix: [UInt8], _ mode: PermissionMode) {
        self.init(space: .keys, mode: mode, key: prefix, rangeEnd: SystemKeys.end(of: prefix))
    }
}
