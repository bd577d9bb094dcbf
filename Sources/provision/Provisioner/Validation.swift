package import CloudConfig
package import Daemon
internal import Join
internal import TLS

/// All checks of a cloud-config that need no machine.
package enum Validation {
    /// Without `parsers`, as at boot, a daemon's values are not checked: a bad one fails only that daemon.
    package static func read(
        _ text: [UInt8], variables: Variables = .examples, parsers: DaemonParsers? = nil
    ) -> Reading {
        var reading = Reading(text, variables: variables)
        reading.add(reading.draft.pathConflicts)
        reading.add(reading.draft.cluster.map(checkAuthority) ?? [])
        // Only when nothing else is wrong, because it would repeat the errors in the section.
        reading.add(reading.config?.cluster.map(checkSettings) ?? [])
        reading.add(parsers?.errors(in: reading.draft) ?? [])
        return reading
    }

    /// What the join daemon would refuse.
    private static func checkSettings(_ cluster: CloudConfig.Cluster) -> [Diagnostic] {
        do throws(JoinFailure) {
            _ = try JoinSettings(
                role: cluster.role.rawValue, members: cluster.members.map(\.description),
                token: cluster.token, storeOptions: cluster.storeOptions)
            return []
        } catch {
            return [Diagnostic(.error, line: cluster.line, error.description)]
        }
    }

    private static func checkAuthority(_ cluster: CloudConfig.Cluster) -> [Diagnostic] {
        guard let pem = cluster.caCertificate else { return [] }
        let chain: [Certificate]
        do throws(CertificateError) {
            chain = try Certificate.all(pem: pem.bytes.span)
        } catch {
            return [Diagnostic(.error, line: pem.line, "invalid 'ca-cert': \(error)")]
        }
        guard chain[0].isAuthority else {
            return [Diagnostic(.error, line: pem.line, "'ca-cert' is not the certificate of a CA")]
        }
        guard let key = cluster.caKey else { return [] }
        do throws(CertificateError) {
            _ = try CertifiedKey(chain: chain, key: try PrivateKey(pem: key.bytes.span))
            return []
        } catch {
            return [Diagnostic(.error, line: key.line, "invalid 'ca-key': \(error)")]
        }
    }
}
