internal import Base
internal import Client
internal import ClusterModel
package import CommandBase
package import Records
internal import Wire

/// The revocations that the cluster's folder keeps, so that the restore of an earlier backup does not
/// take them back.
package struct KeptRevocations {
    private struct Entry {
        /// A record of the store.
        let key: [UInt8]
        let value: String
        /// The user that was deleted with it.
        var user: String?
    }

    private let path: String
    private var entries: [Entry] = []

    private static let version: Int64 = 1

    package init(in folder: String) throws(CommandError) {
        path = "\(folder)/revoked.json"
        guard Descriptor.exists(path) else { return }
        guard let json = try? JSON(parsing: Descriptor.readText(path: path)),
            json["version"]?.integer == KeptRevocations.version, let items = json["entries"]?.items
        else { throw .failed("'\(path)' is damaged, or from a newer release") }
        entries = items.compactMap { item in
            guard let key = item["key"]?.text, let value = item["value"]?.text else { return nil }
            return Entry(key: SystemKeys.key(key), value: value, user: item["user"]?.text)
        }
    }

    /// Keeps the revocations and tokens among writes that the store has taken. The revocation holds
    /// without the folder, so a failure is only reported.
    package static func keep(
        _ writes: [GuardedWrite], user: String? = nil, _ session: CommandContext
    ) {
        let entries = writes.compactMap { write -> Entry? in
            guard case .put(let put)? = write.operation?.operation,
                [SystemKeys.revocations, SystemKeys.joinTokens].contains(where: {
                    put.key.starts(with: $0)
                })
            else { return nil }
            return Entry(
                key: put.key, value: String(decoding: put.value, as: UTF8.self), user: user)
        }
        guard !entries.isEmpty else { return }
        change(session) { kept in
            kept = kept.filter { old in !entries.contains { $0.key == old.key } } + entries
        }
    }

    /// A new user of that name is not deleted for the earlier one.
    package static func forget(user: String, _ session: CommandContext) {
        change(session) { kept in
            for index in kept.indices where kept[index].user == user { kept[index].user = nil }
        }
    }

    private static func change(_ session: CommandContext, _ body: (inout [Entry]) -> Void) {
        guard let folder = OperatorFolder.find(session) else { return }
        do throws(CommandError) {
            var kept = try KeptRevocations(in: folder.path)
            let before = kept.encoded
            body(&kept.entries)
            if kept.encoded != before {
                try Descriptor.replace(kept.path, kept.encoded, mode: 0o644)
            }
        } catch {
            session.note(
                "warning: the cluster's folder does not have this change: \(error.message)")
        }
    }

    private var encoded: [UInt8] {
        let items = entries.map {
            JSON([
                "key": .string(String(decoding: $0.key.dropFirst(), as: UTF8.self)),
                "value": .string($0.value), "user": $0.user.map(JSON.string) ?? .null,
            ])
        }
        let json = JSON(["version": .integer(KeptRevocations.version), "entries": .array(items)])
        return Array((json.line + "\n").utf8)
    }

    /// Repeats what the store does not have. The user goes first, so that this can be repeated.
    package func apply(_ session: CommandContext) throws(CommandError) {
        let what = "repeat the revocations of '\(path)'"
        for entry in entries
        where try session.readKey(entry.key, what)?.value != Array(entry.value.utf8) {
            if let user = entry.user, try UserDeleteRequest(name: user).send(session) {
                session.note("deleted the user '\(user.printable)' again")
            }
            let put = Operation.put(entry.key, Array(entry.value.utf8))
            _ = try session.commit(what, [GuardedWrite(key: entry.key, operation: put)])
        }
    }
}
