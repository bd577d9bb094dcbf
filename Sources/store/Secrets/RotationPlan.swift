internal import Base
package import Wire

/// The next step of `martlet secret rotate-key`, from the members' status.
///
/// The command only hands out a key and writes the `KeyRotation`. The members do the rest, and a run
/// that finds them at work waits for them instead of starting again.
package struct RotationPlan: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        case refuse(String)
        /// Give the new key to a member.
        case addKey
        /// What is waited for; it completes "waiting for".
        case wait(String)
        /// Write the record, if it still has the revision of the status.
        case activate(KeyRotation)
        /// The members in `absent` drop the replaced keys when they return.
        case done(KeyRotation, absent: [String])
    }

    private let newKey: UInt64
    /// The key that this run waits for: the new one, or that of an unfinished rotation.
    private var target: UInt64?

    package init(newKey: UInt64) { self.newKey = newKey }

    /// Whether this run follows a rotation that another one began.
    package var isResumed: Bool { target != nil && target != newKey }

    package mutating func next(_ status: SecretsKeysStatusResponse) -> Step {
        if let obstacle = RotationPlan.obstacle(in: status.members) { return obstacle }
        let record = KeyRotation(decoding: status.rotation)
        guard record != nil || status.rotation.isEmpty else {
            return .refuse("a newer release rotated it last; use that release's 'martlet'")
        }
        let wanted = chooseTarget(record, status)
        target = wanted
        guard let record, record.active == wanted else { return distribute(record, status.members) }
        if let work = RotationPlan.remainingWork(record, status) { return .wait(work) }
        // A member may have received an old key after its last report.
        let absent = status.members.filter {
            !$0.reachable && (!$0.holds(anyOf: [record.active]) || $0.holds(anyOf: record.replaced))
        }
        return .done(record, absent: absent.map(\.name))
    }

    private static func obstacle(in members: [MemberSecretsKeys]) -> Step? {
        let old = members.filter { $0.reported && !$0.rotates }
        guard old.isEmpty else {
            return .refuse(
                "the release on \(old.names) would keep the old key; upgrade all members first")
        }
        let silent = members.filter { $0.reachable && !$0.reported }
        return silent.isEmpty ? nil : .wait("\(silent.names) to report the keys there")
    }

    private func chooseTarget(_ record: KeyRotation?, _ status: SecretsKeysStatusResponse) -> UInt64
    {
        // A restore can leave a record whose key nobody has.
        guard let record,
            status.members.contains(where: { $0.reachable && $0.holds(anyOf: [record.active]) })
        else { return record?.active == target ? target ?? newKey : newKey }
        guard let target else {
            return RotationPlan.remainingWork(record, status) == nil ? newKey : record.active
        }
        return target == newKey && !record.replaced.contains(newKey) ? newKey : record.active
    }

    private func distribute(_ record: KeyRotation?, _ members: [MemberSecretsKeys]) -> Step {
        let reachable = members.filter(\.reachable)
        let lacking = reachable.filter { !$0.holds(anyOf: [newKey]) }
        guard lacking.count < reachable.count else { return .addKey }
        guard lacking.isEmpty else {
            return .wait("\(lacking.names) to save the new key; the log there says why it cannot")
        }
        guard reachable.count(where: \.isVoter) > members.count(where: \.isVoter) / 2 else {
            return .wait("a majority of the members to be reachable")
        }
        let held = members.flatMap(\.held).map(UInt64.init(bitPattern:))
        let earlier = record.map { $0.replaced + [$0.active] } ?? []
        return .activate(KeyRotation(active: newKey, replaced: held + earlier))
    }

    private static func remainingWork(
        _ record: KeyRotation, _ status: SecretsKeysStatusResponse
    ) -> String? {
        guard status.pending == 0 else {
            let names = status.pendingNames.map { "'\(TerminalText.escape($0))'" }
            let rest = Int(status.pending) - names.count
            return "the leader to encrypt " + names.joined(separator: ", ")
                + (rest > 0 ? " and \(rest) more" : "") + " with the new key"
        }
        let holders = status.members.filter { $0.reachable && $0.holds(anyOf: record.replaced) }
        return holders.isEmpty ? nil : "\(holders.names) to drop the old key"
    }
}

extension MemberSecretsKeys {
    fileprivate func holds(anyOf ids: [UInt64]) -> Bool {
        held.contains { ids.contains(UInt64(bitPattern: $0)) }
    }
}

extension [MemberSecretsKeys] {
    fileprivate var names: String { map { "'\($0.name)'" }.joined(separator: ", ") }
}
