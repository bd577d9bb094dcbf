package import Passwords
package import Wire

/// Which member has which secrets keys, and what to send until all have the same.
package struct KeyExchange: Equatable, Sendable {
    /// The keys that are durable on this member.
    package var keyring = SecretsKeyring()
    /// The IDs of all members, voters and learners.
    package var members: [UInt64] = []
    private let member: UInt64
    /// The key IDs in the last message of each peer.
    private var reports: [UInt64: [UInt64]] = [:]
    /// The peers whose last message came from a release that cannot rotate keys.
    private var oldPeers: Set<UInt64> = []

    package init(member: UInt64) { self.member = member }

    /// Takes a peer's report, and returns the response, if one is due.
    package mutating func receive(
        _ message: SecretsKeyExchange, from peer: UInt64
    ) -> SecretsKeyExchange? {
        let held = message.held.map(UInt64.init(bitPattern:))
        let isNews = reports.updateValue(held, forKey: peer) != held
        if message.members.isEmpty { oldPeers.insert(peer) } else { oldPeers.remove(peer) }
        var response = report(to: peer)
        response.reply = true
        return !message.reply || (isNews && !response.keys.isEmpty) ? response : nil
    }

    package func report(to peer: UInt64) -> SecretsKeyExchange {
        let lacking = reports[peer].map { held in keyring.keys.filter { !held.contains($0.id) } }
        return SecretsKeyExchange(
            held: keyring.ids.map(Int64.init(bitPattern:)), keys: (lacking ?? []).map(\.bytes),
            members: members.map(Int64.init(bitPattern:)))
    }

    /// Whether the keys in a peer's message may be saved. The peer sends them again until they are.
    package func acceptsKeys(of message: SecretsKeyExchange) -> Bool {
        message.members.isEmpty
            || members.allSatisfy { message.members.contains(Int64(bitPattern: $0)) }
    }

    /// What is known about the keys of a member, which may be this one.
    package func holding(of id: UInt64) -> MemberSecretsKeys {
        guard let held = id == member ? keyring.ids : reports[id] else { return .init() }
        return MemberSecretsKeys(
            reported: true, rotates: !oldPeers.contains(id), held: held.map(Int64.init(bitPattern:))
        )
    }

    package func agrees(with peer: UInt64) -> Bool { reports[peer] == keyring.ids }

    /// The key to encrypt with, of those that this member and a majority of the voters have: the
    /// rotation's active key, or else the first. A replaced key comes last.
    package func activeKey(voters: [UInt64], rotation: KeyRotation? = nil) -> SecretsKey? {
        let preferred = rotation.map { rotation in
            [rotation.active] + keyring.ids.filter { !rotation.replaced.contains($0) }
        }
        return ((preferred ?? []) + keyring.ids).lazy.compactMap { durableKey($0, voters: voters) }
            .first
    }

    /// The key with this ID, if this member and a majority of the voters have it.
    package func durableKey(_ id: UInt64, voters: [UInt64]) -> SecretsKey? {
        isMajority(of: voters) { $0.contains(id) } ? keyring[id] : nil
    }

    /// Whether the leader must generate a key: a majority has answered, and nobody has one.
    package func needsNewKey(voters: [UInt64]) -> Bool {
        keyring.isEmpty && voters.allSatisfy { reports[$0]?.isEmpty ?? true }
            && isMajority(of: voters) { $0.isEmpty }
    }

    private func isMajority(of voters: [UInt64], where holds: ([UInt64]) -> Bool) -> Bool {
        let known = voters.compactMap { $0 == member ? keyring.ids : reports[$0] }
        return known.count(where: holds) > voters.count / 2
    }
}
