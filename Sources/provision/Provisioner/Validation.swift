package import CloudConfig
internal import TLS

/// All checks of a cloud-config that need no machine.
package enum Validation {
    package static func read(_ text: [UInt8]) -> Reading {
        var reading = Reading(text, variables: .examples)
        reading.add(reading.draft.pathConflicts)
        reading.add(reading.draft.cluster.map(checkAuthority) ?? [])
        return reading
    }

    private static func checkAuthority(_ cluster: CloudConfig.Cluster) -> [Diagnostic] {
        guard let pem = cluster.caCertificate else { return [] }
        let chain: [Certificate]
        do throws(PaperFault) {
            chain = try Certificate.all(pem: pem.bytes.span)
        } catch {
            return [Diagnostic(.error, line: pem.line, "invalid 'ca-cert': \(error)")]
        }
        guard chain[0].isAuthority else {
            return [Diagnostic(.error, line: pem.line, "'ca-cert' is not the certificate of a CA")]
        }
        guard let key = cluster.caKey else { return [] }
        do throws(PaperFault) {
            _ = try Papers(chain: chain, key: try PrivateKey(pem: key.bytes.span))
            return []
        } catch {
            return [Diagnostic(.error, line: key.line, "invalid 'ca-key': \(error)")]
        }
    }
}
