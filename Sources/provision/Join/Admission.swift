internal import Base
package import TLS
package import Wire

/// A JOIN request whose form and credentials are in order.
package struct Admission: Equatable, Sendable {
    /// What a member knows about the other end of the connection.
    package struct Caller: Equatable, Sendable {
        package var address: String
        /// Of its client certificate, which TLS has verified.
        package var commonName: String?
        package var publicKey: [UInt8]?

        package init(address: String, commonName: String? = nil, publicKey: [UInt8]? = nil) {
            self.address = address
            self.commonName = commonName
            self.publicKey = publicKey
        }
    }

    /// The names and addresses that are in use.
    package struct Cluster: Equatable, Sendable {
        /// Of the store's members and all machines with other names.
        package var names: [String]
        /// Of the store's members.
        package var memberAddresses: [String]
        /// Of all machines with other names, and of the listed members, which may have left long ago.
        package var otherAddresses: [String]

        package init(names: [String], memberAddresses: [String], otherAddresses: [String]) {
            self.names = names
            self.memberAddresses = memberAddresses
            self.otherAddresses = otherAddresses
        }
    }

    package let machine: String
    package let labels: [MachineLabel]
    private let wanted: Identity
    private let source: String?
    private let hasToken: Bool
    /// Why the token admits no new machine.
    private let lapse: String?
    private let isProven: Bool

    /// `token` is this member's own, and `record` what the store has under the ID of the request's.
    /// `issuer` has the CA's key.
    package init(
        _ request: JoinRequest, from caller: Caller, token: JoinToken, record: TokenRecord? = nil,
        trust: MachineTrust? = nil, issuer: Issuer? = nil, now: Int64 = 0
    ) throws(JoinFailure) {
        hasToken = !request.token.isEmpty
        let signed = JoinToken(request.token).flatMap { shown in
            let isOurs = ([token.caHash] + (trust?.fingerprints ?? [])).contains(shown.caHash)
            return isOurs && shown.end != nil ? shown : nil
        }
        let isRetired =
            hasToken && signed == nil
            ? try Admission.check(request.token, token, record, trust) : false
        if let fault = Join.fault(inName: request.machine) { throw .refused(fault) }
        machine = request.machine
        labels = request.labels.prefix(Limits.labels).map {
            let name = $0.prefix { $0 != "=" }
            return MachineLabel(name: String(name), value: String($0.dropFirst(name.count + 1)))
        }
        source = Join.unicastAddress(caller.address)
        wanted = try Admission.identity(request)
        isProven =
            caller.commonName == wanted.role.user(machine)
            && caller.publicKey == Array(wanted.publicKey.utf8)
        if trust?.denyList.entries.contains(.holder(wanted.holderID(of: machine))) == true {
            throw .refused(
                "this machine was removed from the cluster. To join again, run 'martlet machine reset --local' on it"
            )
        }
        let state = record?.state(at: now) ?? (now >= signed?.end ?? .max ? "expired" : "valid")
        if isProven, state != "revoked" {
            // It has the token that it came with, and a recovered store may have forgotten it.
            lapse = nil
        } else if let signed, issuer.map({ signed.isSigned(by: $0, for: request.machine) }) != true
        {
            lapse =
                "the token is for another machine, is damaged, or is from before the CA was rotated"
        } else {
            lapse = Admission.lapse(state, isRetired: isRetired && !isProven)
        }
        switch wanted.role {
        case .member where !(isProven && hasToken):
            throw .refused("a member needs the token, and a certificate signed with the CA's key")
        case .worker where !(isProven || hasToken):
            throw .refused("a worker needs the token, or its current certificate")
        case .member, .worker: break
        }
    }

    package var isMember: Bool { wanted.role == .member }

    /// A renewal gets none, nor does whoever only knows a machine's public key.
    package var takesCloudConfig: Bool { hasToken && (lapse == nil || isProven) }

    private static let retirement =
        "the token is from before the CA was rotated; use the current cloud-config"

    /// Throws unless the token is one of this cluster's. Returns whether it is from before a rotation.
    private static func check(
        _ text: String, _ own: JoinToken, _ stored: TokenRecord?, _ trust: MachineTrust?
    ) throws(JoinFailure) -> Bool {
        var (shown, record) = (text, stored)
        // A machine that does not recognise the CA sends its token without the secret.
        if let authorities = trust?.authorities,
            authorities.chain.contains(where: {
                authorities.hasRetired($0.generation)
                    && text == own.pinned(to: $0.fingerprint).withoutSecret
            })
        {
            throw .refused(retirement)
        }
        if let token = JoinToken(text), trust?.fingerprints.contains(token.caHash) == true {
            shown = token.pinned(to: own.caHash).text
        }
        let isRetired = record.flatMap { trust?.authorities.hasRetired($0.generation) } == true
        // No member may have it in its settings any more, but a worker that was off does.
        if isRetired { record?.isFromConfig = false }
        if let mismatch = own.mismatch(shown, record: record) { throw .refused(mismatch) }
        return isRetired
    }

    private static func lapse(_ state: String, isRetired: Bool) -> String? {
        if isRetired { return retirement }
        return state == "valid"
            ? nil : "the token is \(state); 'martlet cluster token create' makes a new one"
    }

    private static func identity(_ request: JoinRequest) throws(JoinFailure) -> Identity {
        let role: MachineRole
        switch request.role {
        case .roleMember: role = .member
        case .roleWorker: role = .worker
        case .unrecognized: throw .refused("the role is unknown to this member")
        }
        let text = request.publicKey
        guard let key = PublicKey(pem: text.span) else {
            throw .refused("the public key is not an elliptic-curve key in PEM form")
        }
        guard request.addresses.count <= Limits.addresses, request.machineID.utf8.count <= 64 else {
            throw .refused(
                "a machine has at most \(Limits.addresses) addresses and an id of 64 bytes")
        }
        return Identity(
            role: role, machineID: request.machineID,
            publicKey: String(decoding: key.pem, as: UTF8.self),
            addresses: request.addresses.compactMap(Join.unicastAddress))
    }

    /// The record to write in place of `existing`. A worker's certificate is made from it.
    package func decide(existing: [UInt8]?, in cluster: Cluster) throws(JoinFailure) -> Identity {
        let known = existing.flatMap(Identity.init(decoding:))
        let isPromotion = wanted.role == .member && known?.publicKey == wanted.publicKey
        if let lapse, known?.publicKey != wanted.publicKey { throw .refused(lapse) }
        guard existing == nil || known?.role == wanted.role || isPromotion else { throw nameTaken }
        // A machine whose certificate has run out shows its old token, and gets a certificate that
        // only the holder of its key can use.
        if lapse != nil, !isProven, let known { return known }
        // Whoever has the CA's key could make any certificate; the store refuses a second member.
        guard wanted.role == .worker else { return wanted }
        // DNS does not tell upper case from lower.
        guard !cluster.names.contains(where: { $0.lowercased() == machine.lowercased() }) else {
            throw nameTaken
        }
        guard known == nil || known?.publicKey == wanted.publicKey else { throw nameTaken }
        guard known != nil || hasToken else {
            throw .refused("the worker '\(machine)' was removed from the cluster")
        }
        var identity = wanted
        // Clients know a server by its address, so a worker must not get that of another machine.
        let claimed = wanted.addresses.filter { !cluster.otherAddresses.contains($0) }
        identity.addresses = (claimed + [source].compactMap { $0 }).withoutRepeats
            .filter { !cluster.memberAddresses.contains($0) }
        guard !identity.addresses.isEmpty else {
            throw .refused("a worker needs an address that is not a member's")
        }
        return identity
    }

    /// The store member that this machine replaces: one with its name or address, but another key.
    /// `isOnline` is whether a scheduler runs under this machine's name.
    package func replaced(among members: [MemberInfo], existing: [UInt8]?, isOnline: Bool)
        throws(JoinFailure) -> MemberInfo?
    {
        guard wanted.role == .member,
            existing.flatMap(Identity.init(decoding:))?.publicKey != wanted.publicKey
        else { return nil }
        // The machine that had this address is gone, or the request could not have come from it.
        if let old = members.first(where: { Join.host(of: $0.peerAddress) == source }) {
            return old
        }
        guard let old = members.first(where: { $0.name == machine }) else { return nil }
        guard !isOnline, !old.reachable else { throw stillRunning(old) }
        return old
    }

    /// The record for operators, if `failure` says that another machine has this one's name.
    package func conflict(_ failure: JoinFailure, among members: [MemberInfo]) -> NameConflict? {
        guard failure == nameTaken || members.map(stillRunning).contains(failure) else {
            return nil
        }
        return NameConflict(address: source ?? "an unknown address", reason: failure.description)
    }

    private func stillRunning(_ member: MemberInfo) -> JoinFailure {
        .refused(
            "the member '\(machine)' is still running at \(member.peerAddress); choose another host name"
        )
    }

    private var nameTaken: JoinFailure {
        .refused(
            "the name '\(machine)' belongs to another machine. Choose another host name or, if that "
                + "machine is gone, run 'martlet machine remove \(machine)'")
    }
}
