internal import Base
internal import Client
internal import ClusterModel
internal import Daemon
internal import EventLoop
internal import RPC
internal import TLS
internal import Wire

/// Makes sure that the addresses in a config file lead to one cluster, and to the same as before.
///
/// Clusters that are founded with the same cloud-config have the same CA, so TLS does not tell them
/// apart. A file beside the config file has the CA's fingerprint and the ID of the last store.
package struct ClusterCheck {
    /// What a command does if the check fails.
    package enum Policy: Sendable {
        case refuse
        /// For the commands by which an operator finds out what is wrong.
        case note
    }

    private let config: String
    private let remembers: Bool
    private let authority: String
    private let access: ClusterAccess
    private let session: CommandContext

    private var path: String { config + ".cluster-id" }

    /// Nil without TLS, and for a machine's own file, which follows the machine's cluster.
    init?(_ config: ClientConfig, _ access: ClusterAccess, _ session: CommandContext)
        throws(CommandError)
    {
        guard config.path != ClientConfig.machinePath else {
            if Descriptor.exists(RemovedMachine.marker) { throw .failed(RemovedMachine.notice) }
            return nil
        }
        guard let authority = access.keyring?.context.authorities.first else { return nil }
        (self.config, self.authority) = (config.path, authority.fingerprint)
        (self.access, self.session, remembers) = (access, session, config.isUsersFile)
    }

    /// The ID of the cluster to use; 0 if none is known and no member responds.
    func cluster() throws(CommandError) -> UInt64 {
        let (known, answers) = (remembered, survey())
        guard let first = answers.first else { return known }
        if let other = answers.first(where: { $0.id != first.id }) {
            throw .failed(
                "the addresses in '\(config)' lead to two clusters: \(Hex.id(first.id)) at "
                    + "\(first.host), and \(Hex.id(other.id)) at \(other.host)"
                    + (known == 0 ? "" : ". It was last used with \(Hex.id(known))")
                    + ". Take the wrong address out of 'store', and shut that machine down")
        }
        guard first.id != known, remembers else { return first.id }
        if known != 0 { try checkFounding(of: first.id, at: first.host, known: known) }
        // A config file in a read-only place works without the memory.
        try? SmallFile.replace(path, Array("\(authority) \(Hex.id(first.id))\n".utf8))
        return first.id
    }

    private var remembered: UInt64 {
        let bytes = (try? Descriptor.readAll(path: path)) ?? []
        let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        return words.count == 2 && words[0] == authority ? UInt64(words[1], radix: 16) ?? 0 : 0
    }

    /// The clusters that the members name in their handshakes, in the order of the addresses.
    private func survey() -> [(host: Address, id: UInt64)] {
        let limit = min(session.retryPolicy.timeout ?? Limits.timeout, Limits.memberTimeout)
        return access.greet(on: session.loop, within: limit, othersWithin: Limits.otherMembers)
            .map { (host: $0.host, id: $0.hello.clusterID) }
    }

    private func checkFounding(of id: UInt64, at host: Address, known: UInt64) throws(CommandError)
    {
        let client = access.client(on: session.loop, as: session.usedCredentials)
        defer { client.close() }
        client.firstCluster = id
        let request = RangeRequest(key: SystemKeys.founding, serializable: true)
        let outcome: Result<RangeResponse, ClientFailure> = client.wait {
            client.range(request, session.retryPolicy, then: $0)
        }
        let reason: String
        switch outcome {
        case .success(let answer):
            guard Founding(cluster: id, record: answer.kvs.first?.value).isStranger(to: known)
            else { return }
            reason =
                "It was founded separately, and has none of that one's data. Correct 'store' or, if "
                + "all members were lost, run 'martlet cluster recover DIR --backup latest'"
        case .failure(let failure):
            reason = "Whether it was restored from that one cannot be read: \(failure.message)"
        }
        throw .failed(
            "\(host) is in the cluster \(Hex.id(id)), but '\(config)' was last used with "
                + "\(Hex.id(known)). \(reason). To use it as it is, delete '\(path)'")
    }
}
