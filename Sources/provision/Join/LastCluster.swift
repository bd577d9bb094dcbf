internal import Base
internal import ClusterModel
package import Wire

/// The cluster that a machine last belonged to. A reset keeps this record, so that the machine joins
/// that cluster again, whatever members its cloud-config lists, and founds no second one.
package struct LastCluster: Equatable, Sendable {
    /// The ID of its store; 0 if the machine has never reached it.
    package var id: UInt64
    /// The fingerprints of its CAs.
    package var authorities: [String]
    /// The addresses of its members.
    package var members: [String]

    private static let version: Int64 = 1

    package init(id: UInt64 = 0, authorities: [String] = [], members: [String] = []) {
        (self.id, self.authorities, self.members) = (id, authorities, members)
    }

    /// Nil if the token is for another CA: such a cloud-config is an order to begin elsewhere. A
    /// record that cannot be read still shows that there was a cluster.
    package init?(decoding bytes: [UInt8], for token: JoinToken) {
        self.init()
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == LastCluster.version
        else { return }
        id = json["id"]?.text.flatMap { UInt64($0, radix: 16) } ?? 0
        authorities = json["authorities"]?.items?.compactMap(\.text) ?? []
        members = json["members"]?.items?.compactMap(\.text) ?? []
        guard authorities.contains(token.caHash) else { return nil }
    }

    package var encoded: [UInt8] {
        let json = JSON([
            "version": .integer(LastCluster.version), "id": .string(Hex.id(id)),
            "authorities": .array(authorities.map(JSON.string)),
            "members": .array(members.map(JSON.string)),
        ])
        return Array(json.line.utf8)
    }
}

extension MachineState {
    /// The cluster that this machine has left, until it has joined again.
    package var formerCluster: LastCluster? { cluster == nil ? lastCluster : nil }

    /// The record to keep; nil unless the machine is in a cluster. `store` is nil while the machine
    /// cannot use the store.
    package func currentCluster(store: UInt64?, authorities: [String]) -> LastCluster? {
        guard let cluster, hasPinnedCA, !isRemoved || lastCluster == nil else { return nil }
        return LastCluster(
            id: store ?? lastCluster?.id ?? 0, authorities: authorities.withoutRepeats,
            members: (storeMembers + cluster).compactMap(Join.unicastAddress).withoutRepeats)
    }
}

extension Joiner.Probe {
    /// `status` is from a member with the right CA.
    package init(_ status: JoinStatusResponse, former: LastCluster?) {
        let founding = Founding(cluster: status.clusterID, id: status.foundingID)
        if founding.isStranger(to: former?.id ?? 0) {
            self = .otherFounding
        } else {
            self = status.joined ? .joined : status.knowsCluster ? .knowsCluster : .notJoined
        }
    }
}
