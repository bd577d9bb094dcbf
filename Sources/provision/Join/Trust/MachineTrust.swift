internal import Base
internal import ClusterModel
package import TLS
package import Wire

/// Whom one machine trusts. It keeps this on its disk, and derives its CA file and deny list from it.
///
/// It only moves forward: a store that was restored from a backup brings back neither a retired CA nor a
/// revoked certificate, and the members correct that store.
package struct MachineTrust: Equatable, Sendable {
    /// What the store has under `SystemKeys.trust`.
    package struct Stored: Equatable, Sendable {
        package private(set) var authorities: Authorities?
        fileprivate var revision: Int64 = 0
        fileprivate var revocations: [[UInt8]: Revocation] = [:]

        package init() {}

        /// A nil `value` is a deletion.
        package mutating func apply(_ pair: KeyValue, _ value: [UInt8]?) {
            if pair.key == SystemKeys.authorities {
                authorities = value.flatMap(Authorities.init(decoding:))
                revision = value == nil ? 0 : pair.modRevision
            } else {
                let revocation = value.flatMap { try? JSON(parsing: $0) }.flatMap(Revocation.init)
                revocations[pair.key] = revocation?.key == pair.key ? revocation : nil
            }
        }
    }

    package private(set) var authorities: Authorities
    /// The fingerprints of all CAs of its cluster that it has heard of. Its cloud-config names one of them.
    package private(set) var fingerprints: [String]
    /// The oldest comes first.
    private var revocations: [Revocation] = []

    private static let version: Int64 = 1

    package init(_ authorities: Authorities) {
        self.authorities = authorities
        fingerprints = authorities.chain.map(\.fingerprint)
    }

    package var denyList: DenyList {
        DenyList(
            entries: Set(revocations.map(\.entry)),
            reissued: authorities.hasRetired(1) ? Set(authorities.reissued) : nil)
    }

    /// `other` must come from a member that has been verified.
    package mutating func adopt(_ other: Authorities) {
        guard other.supersedes(authorities) else { return }
        authorities = other
        fingerprints = (fingerprints + other.chain.map(\.fingerprint)).withoutRepeats
    }

    /// What a member trusts once it has taken `key`; nil unless that is the key of the newest CA.
    ///
    /// Anybody can send `record`. It counts only if it is of an unfinished rotation away from the one CA
    /// that this machine trusts, and that CA has endorsed the new one.
    package func accepting(_ key: PrivateKey, with record: Authorities?) -> MachineTrust? {
        var next = self
        let own = authorities.newest.fingerprint
        if let record, authorities.phase == .done, record.phase != .done,
            record.chain.dropLast().last?.fingerprint == own,
            record.leads(from: [own], to: record.newest.fingerprint)
        {
            next.adopt(record)
        }
        return next.authorities.newest.issuer(with: key) == nil ? nil : next
    }

    package mutating func follow(_ stored: Stored, at now: Int64) {
        if let other = stored.authorities { adopt(other) }
        var all = stored.revocations
        for own in revocations where all[own.key]?.created ?? .min < own.created {
            all[own.key] = own
        }
        revocations = all.values.filter { $0.isNeeded(in: authorities, at: now) }
            .sorted { ($0.created, $0.entry.text) < ($1.created, $1.entry.text) }
            .suffix(Limits.revocations)
    }

    /// The next write with which a member brings the store up to date; nil if it is. Call `follow` first.
    package func correction(of stored: Stored, at now: Int64) -> TxnRequest? {
        let isBehind =
            stored.authorities.map(authorities.supersedes)
            ?? (stored.revision == 0 && authorities.newest.generation > 1)
        if isBehind { return authorities.transaction(replacing: stored.revision) }
        // One that is about to be dropped is not put back, because the members' clocks differ.
        let missing = revocations.filter {
            stored.revocations[$0.key] == nil && now < $0.expires ?? .max
        }
        let kept = Set(revocations.map(\.key))
        let deletions = stored.revocations.keys.filter { !kept.contains($0) }
            .sorted { $0.lexicographicallyPrecedes($1) }
            .map { Operation(operation: .deleteRange(DeleteRangeRequest(key: $0))) }
        let operations = (missing.map(\.put) + deletions).prefix(Limits.corrections)
        return operations.isEmpty ? nil : TxnRequest(success: Array(operations))
    }

    /// `canSign` is false on a member that lacks the signer's key, and so could not replace its certificate.
    package func standing(of certificate: Certificate, canSign: Bool) -> CertificateState.Standing {
        guard authorities.newest.generation > 1 else { return .current }
        guard let issuer = authorities.issuer(of: certificate), authorities.trusted.contains(issuer)
        else { return .retired }
        return authorities.phase == .reissuing && issuer != authorities.signer && canSign
            ? .outgoing : .current
    }

    /// A rotation waits for every member, and ends the revocations by which a removed one would be told.
    /// So a member that one has passed by is none any more.
    package func hasLeftBehind(member certificate: Certificate, hasSignersKey: Bool) -> Bool {
        !hasSignersKey && standing(of: certificate, canSign: false) == .retired
    }

    // MARK: Format

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes),
            json["version"]?.integer == MachineTrust.version,
            let authorities = json["authorities"].flatMap(Authorities.init)
        else { return nil }
        self.authorities = authorities
        fingerprints = json["fingerprints"]?.items?.compactMap(\.text) ?? []
        revocations = json["revocations"]?.items?.compactMap(Revocation.init) ?? []
    }

    package var encoded: [UInt8] {
        let json = JSON([
            "version": .integer(MachineTrust.version), "authorities": authorities.json,
            "fingerprints": .strings(fingerprints), "revocations": .array(revocations.map(\.json)),
        ])
        return Array(json.line.utf8) + [0x0A]
    }
}

extension MachineTrust {
    /// The name of the machine that asks, if its key is revoked.
    package func removedMachine(in request: JoinStatusRequest) -> String? {
        guard let role = MachineRole(ofUser: request.user) else { return nil }
        let holder = Certificate.holderID(commonName: request.user, publicKey: request.publicKey)
        let name = String(request.user.dropFirst(role.user("").count))
        return Join.fault(inName: name) == nil && denyList.entries.contains(.holder(holder))
            ? name : nil
    }
}
