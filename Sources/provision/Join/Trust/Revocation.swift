internal import Base
internal import ClusterModel
package import TLS
package import Wire

/// An entry of the deny list that all machines of a cluster share. It lasts until its certificates have
/// expired or their CA is retired.
package struct Revocation: Equatable, Sendable {
    package let entry: DenyList.Entry
    /// Of the cluster's newest CA when it was made.
    let generation: Int64
    /// Seconds since 1970.
    let created: Int64
    /// Nil if nobody knows when the last of its certificates ends.
    let expires: Int64?

    /// The cluster keeps this many. Beyond that it drops the oldest.
    package static let limit = Limits.revocations
    private static let version: Int64 = 1

    private init(
        _ entry: DenyList.Entry, _ authorities: Authorities?, _ now: Int64, expires: Int64?
    ) {
        (self.entry, generation) = (entry, authorities?.newest.generation ?? 1)
        (created, self.expires) = (now, expires)
    }

    package init(of certificate: Certificate, in authorities: Authorities?, at now: Int64) {
        self.init(.serial(certificate.serial), authorities, now, expires: certificate.notAfter)
    }

    /// All certificates for the machine's key. A member signs its own, so they have no last one.
    package init(
        of machine: String, _ identity: Identity, in authorities: Authorities?, at now: Int64
    ) {
        let end = max(identity.expires ?? 0, now + Limits.certificateLifetime)
        self.init(
            .holder(identity.holderID(of: machine)), authorities, now,
            expires: identity.role == .worker ? end : nil)
    }

    /// The user's certificates that are valid from `notBefore` or earlier. Nil for `root` and for the users of
    /// machines, without whose certificates the cluster could not be reached.
    package init?(
        ofUser name: String, notBefore: Int64, in authorities: Authorities?, at now: Int64
    ) {
        guard name != Join.root, MachineRole(ofUser: name) == nil,
            Issuer.Subject.fault(in: name) == nil
        else { return nil }
        self.init(.user(name, notBefore: notBefore), authorities, now, expires: nil)
    }

    func isNeeded(in authorities: Authorities, at now: Int64) -> Bool {
        !authorities.hasRetired(generation) && now - Limits.clockSkew < expires ?? .max
    }

    // MARK: Format

    package var key: [UInt8] { SystemKeys.revocations + Array(entry.text.utf8) }

    package var put: Operation {
        Operation(operation: .put(PutRequest(key: key, value: Array(json.line.utf8))))
    }

    var json: JSON {
        JSON([
            "version": .integer(Revocation.version), "entry": .string(entry.text),
            "generation": .integer(generation), "created": .integer(created),
            "expires": expires.map(JSON.integer) ?? .null,
        ])
    }

    init?(_ json: JSON) {
        guard json["version"]?.integer == Revocation.version,
            let entry = json["entry"]?.text.flatMap(DenyList.Entry.init),
            let generation = json["generation"]?.integer, let created = json["created"]?.integer
        else { return nil }
        (self.entry, self.generation, self.created) = (entry, generation, created)
        expires = json["expires"]?.integer
    }
}
