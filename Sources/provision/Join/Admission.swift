internal import TLS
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
        /// Of the listed members, the store's members and all machines with other names.
        package var names: [String]
        /// Of the listed members and the store's members.
        package var memberAddresses: [String]
        /// Of all machines with other names.
        package var otherAddresses: [String]

        package init(names: [String], memberAddresses: [String], otherAddresses: [String]) {
            self.names = names
            self.memberAddresses = memberAddresses
            self.otherAddresses = otherAddresses
        }
    }

    package let machine: String
    private let wanted: Identity
    private let source: String?
    private let hasToken: Bool

    /// Checks what needs no store.
    package init(_ request: JoinRequest, from caller: Caller, token: JoinToken) throws(JoinFailure)
    {
        hasToken = !request.token.isEmpty
        if hasToken, let mismatch = token.mismatch(request.token) { throw .refused(mismatch) }
        if let fault = Join.fault(inName: request.machine) { throw .refused(fault) }
        machine = request.machine
        source = Join.unicastAddress(caller.address)
        wanted = try Admission.identity(request)
        let isProven =
            caller.commonName == wanted.role.user(machine)
            && caller.publicKey == Array(wanted.publicKey.utf8)
        switch wanted.role {
        case .member where !(isProven && hasToken):
            throw .refused("a member needs the token, and a certificate signed with the CA's key")
        case .worker where !(isProven || hasToken):
            throw .refused("a worker needs the token, or its current certificate")
        case .member, .worker: break
        }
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
        guard existing == nil || known?.role == wanted.role else { throw nameTaken }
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

    private var nameTaken: JoinFailure {
        .refused(
            "the name '\(machine)' belongs to another machine. Choose another host name or, if that "
                + "machine is gone, run 'martlet cluster forget \(machine)'")
    }
}
