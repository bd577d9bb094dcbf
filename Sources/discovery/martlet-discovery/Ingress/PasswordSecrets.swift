import Base
import Client
import Daemon
import EventLoop
import NetworkModel
import ServiceRegistration
import Wire

/// Follows the secrets that hold the domains' passwords, and saves them for a start without the store.
final class PasswordSecrets {
    var onChange: () -> Void = {}
    /// By name. One that has yet to be read is missing.
    private(set) var all: [String: Passwords] = [:]

    private let client: Client
    private var replicas: [String: (replica: Replica, since: Instant)] = [:]
    private var values: [String: [UInt8]] = [:]
    private var isSaved = true

    private static let file = IngressHost.stateFolder + "/passwords"
    /// A worker gets the right to read a secret moments after the plan names it.
    private static let readTimeout = Instant.Span.seconds(20)

    init(_ client: Client) {
        self.client = client
        for record in NetworkFiles.records(at: PasswordSecrets.file)?.records ?? [] {
            let name = String(decoding: record.key, as: UTF8.self)
            (values[name], all[name]) = (record.value, Passwords(record.value))
        }
    }

    func follow(_ names: [String]) {
        for name in Set(replicas.keys).union(all.keys).subtracting(names) {
            replicas.removeValue(forKey: name)?.replica.cancel()
            (values[name], all[name], isSaved) = (nil, nil, false)
        }
        for name in names where replicas[name] == nil {
            let replica = client.replica(SystemKeys.secrets + name.utf8, to: []) { [weak self] in
                self?.receive($0, of: name)
            }
            replicas[name] = (replica, client.loop.now)
        }
        for (name, entry) in replicas
        where all[name] == nil && client.loop.now.since(entry.since) > PasswordSecrets.readTimeout {
            all[name] = .unusable("cannot be read from the store")
        }
    }

    private func receive(_ notice: Replica.Notice, of name: String) {
        let set = { [self] (value: [UInt8]?) in
            (values[name], all[name], isSaved) = (value, Passwords(value), false)
        }
        notice.replay(reset: { set(nil) }, apply: { set($1) })
        onChange()
    }

    /// `IngressFiles` reports a disk that cannot be written.
    func save() {
        guard !isSaved else { return }
        let records = values.sorted { $0.key < $1.key }.map {
            SavedRecord(key: Array($0.key.utf8), value: $0.value)
        }
        let path = PasswordSecrets.file
        let result: Void? =
            records.isEmpty
            ? try? SmallFile.remove(path)
            : try? SmallFile.replace(path, SavedRecords(records: records).encoded, mode: 0o600)
        isSaved = result != nil || records.isEmpty
    }

    func close() {
        for entry in replicas.values { entry.replica.cancel() }
    }
}
