/// The CAs of a machine whose cluster has had more than one. Its cloud-config may name any of them, and
/// martlet-provision, not the cloud-config, determines which of them it trusts.
package struct RotatedCA: Equatable, Sendable {
    /// The fingerprint of the one that signs.
    private let signer: String
    private let fingerprints: [String]

    package init(signer: String, fingerprints: [String]) {
        (self.signer, self.fingerprints) = (signer, fingerprints)
    }

    /// The section without its CA, and with a token that names the signer. That of another cluster is unchanged.
    func current(_ cluster: CloudConfig.Cluster) -> CloudConfig.Cluster {
        var parts = cluster.token.split(separator: ".", omittingEmptySubsequences: false).map(
            String.init)
        guard parts.count == 3, fingerprints.contains(parts[1].lowercased()) else { return cluster }
        parts[1] = signer
        var current = cluster
        (current.token, current.caCertificate, current.caKey) = (
            parts.joined(separator: "."), nil, nil
        )
        return current
    }
}
