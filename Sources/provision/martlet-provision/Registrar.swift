import Client
import Daemon
import Join
import TLS
import Wire

/// Enters an admitted machine into the store, and signs a worker's certificate.
final class Registrar {
    let access: AccessController
    private let client: Client
    private let listed: [ClusterMember]
    private let certificateLifetime: Int64

    init(_ client: Client, listed: [ClusterMember], certificateLifetime: Int64, _ log: Log) {
        self.client = client
        self.listed = listed
        self.certificateLifetime = certificateLifetime
        access = AccessController(client, log)
    }

    func close() { access.close() }

    func admit(
        _ admission: Admission, then done: @escaping (Result<JoinResponse, JoinFailure>) -> Void
    ) {
        var members: [MemberInfo] = []
        var record: KeyValue?
        var response = JoinResponse()
        let list = storeCall { [client] in
            client.members($0, then: $1)
        } use: {
            members = $0.members
        }
        let read = storeCall { [client] in
            client.range(RangeRequest(key: Identity.key(of: admission.machine)), $0, then: $1)
        } use: {
            record = $0.kvs.first
        }
        let register: Action = { [self] done in
            do throws(JoinFailure) {
                let cluster = try cluster(members, without: admission.machine)
                let identity = try admission.decide(existing: record?.value, in: cluster)
                response = JoinResponse(
                    certificate: try certificate(admission.machine, identity),
                    endpoints: members.flatMap(\.clientAddresses))
                inOrder(actions(admission.machine, identity, replacing: record), done)
            } catch {
                done(error)
            }
        }
        inOrder([list, read, register]) { done($0.map { .failure($0) } ?? .success(response)) }
    }

    private func cluster(
        _ members: [MemberInfo], without machine: String
    ) throws(JoinFailure) -> Admission.Cluster {
        guard let others = access.identities?.filter({ $0.key != machine }) else {
            throw .transient("this member has not read the list of machines yet")
        }
        let endpoints = members.flatMap { $0.clientAddresses + [$0.peerAddress] }
        return Admission.Cluster(
            names: listed.compactMap(\.name) + members.map(\.name) + others.keys,
            memberAddresses: listed.map(\.address) + endpoints.compactMap(Join.host),
            otherAddresses: others.values.flatMap(\.addresses))
    }

    /// Empty for a member, which has signed its own.
    private func certificate(
        _ machine: String, _ identity: Identity
    ) throws(JoinFailure) -> [UInt8] {
        let pem = Array(identity.publicKey.utf8)
        guard identity.role == .worker, let key = PublicKey(pem: pem.span) else { return [] }
        return try MachineFiles.issuer().issue(
            .worker(machine, addresses: identity.addresses), for: key, lifetime: certificateLifetime
        ).pem
    }

    /// The record comes first: of two machines that ask for one name, only one can write it.
    private func actions(
        _ machine: String, _ identity: Identity, replacing record: KeyValue?
    ) -> [Action] {
        let key = Identity.key(of: machine)
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: key, number: record?.modRevision ?? 0)],
            success: [Operation(operation: .put(PutRequest(key: key, value: identity.encoded)))])
        var isWritten = false
        let write = storeCall { [client] in
            client.transact(request, $0, then: $1)
        } use: {
            isWritten = $0.succeeded
        }
        let check: Action = { $0(isWritten ? nil : .transient("the name was requested twice")) }
        let user: Action =
            identity.role == .member
            ? StoreUsers(client: client).member(machine)
            : { [access] in access.reconcile(machine, then: $0) }
        return [write, check, user]
    }
}
