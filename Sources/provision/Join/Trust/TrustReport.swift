internal import Base
internal import ClusterModel
package import TLS
internal import Wire

/// How far a machine has followed a rotation. It reports only what is on its disk.
package struct TrustReport: Equatable, Sendable {
    /// Of its certificate. It tells the machine from an earlier one with the same name.
    var holderID: String
    var position: Authorities.Position
    /// The generation of the CA that has signed its certificate; 0 for an unknown one.
    var issuer: Int64
    /// It has the key of the newest CA.
    var hasKey: Bool

    private static let version: Int64 = 1

    package static func key(of machine: String) -> [UInt8] {
        SystemKeys.trustReports + Array(machine.utf8)
    }

    package init(_ authorities: Authorities, certificate: Certificate, hasKey: Bool) {
        (holderID, position) = (certificate.holderID ?? "", authorities.position)
        issuer = authorities.issuer(of: certificate)?.generation ?? 0
        self.hasKey = hasKey
    }

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == TrustReport.version,
            let holderID = json["holder"]?.text, let generation = json["generation"]?.integer,
            let phase = json["phase"]?.text.flatMap(Authorities.Phase.init)
        else { return nil }
        (self.holderID, position) = (holderID, .init(generation: generation, phase: phase))
        (issuer, hasKey) = (json["issuer"]?.integer ?? 0, json["has_key"]?.isTrue == true)
    }

    package var encoded: [UInt8] {
        let json = JSON([
            "version": .integer(TrustReport.version), "holder": .string(holderID),
            "generation": .integer(position.generation), "phase": .string(position.phase.rawValue),
            "issuer": .integer(issuer), "has_key": .bool(hasKey),
        ])
        return Array(json.line.utf8)
    }
}
