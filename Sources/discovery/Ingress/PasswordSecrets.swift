package import Base
package import ServiceRegistration
package import Wire

/// The secrets that hold the domains' passwords, as far as they have been read.
package struct PasswordSecrets: Sendable {
    private enum Secret {
        case awaited(since: Instant)
        case read([UInt8]?, Passwords)
    }

    private var secrets: [String: Secret] = [:]

    package init() {}

    /// Forgets the others, and begins to wait for those that are new.
    package mutating func follow(_ names: [String], at now: Instant) {
        secrets = Dictionary(
            names.map { ($0, secrets[$0] ?? .awaited(since: now)) },
            uniquingKeysWith: { first, _ in first })
    }

    /// `value` is nil if there is no such secret.
    package mutating func set(_ name: String, _ value: [UInt8]?) {
        secrets[name] = .read(value, Passwords(value))
    }

    /// By name. One that may still arrive is missing.
    package func passwords(at now: Instant) -> [String: Passwords] {
        secrets.compactMapValues { secret in
            switch secret {
            case .read(_, let passwords): passwords
            case .awaited(let since):
                now.since(since) > Limits.secretWait
                    ? .unusable("cannot be read from the store") : nil
            }
        }
    }

    /// What a start without the store needs.
    package var saved: SavedRecords {
        let records = secrets.sorted { $0.key < $1.key }.compactMap { name, secret in
            switch secret {
            case .read(let value?, _): SavedRecord(key: Array(name.utf8), value: value)
            case .read(nil, _), .awaited: nil
            }
        }
        return SavedRecords(records: records)
    }

    package mutating func restore(_ saved: SavedRecords) {
        for record in saved.records {
            set(String(decoding: record.key, as: UTF8.self), record.value)
        }
    }
}
