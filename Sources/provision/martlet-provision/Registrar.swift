import Base
import Client
import ClusterModel
import Daemon
import EventLoop
import Join
import Plans
import TLS
import Wire

/// Enters an admitted machine into the store, and signs a worker's certificate.
final class Registrar {
    let access: AccessController
    private let client: Client
    private let log: Log
    private let trust: TrustFollower
    private let listed: [ClusterMember]
    private let certificateLifetime: Int64
    /// When each removed machine was last reported.
    private var reported: [String: Instant] = [:]

    init(
        _ client: Client, listed: [ClusterMember], token: JoinToken, trust: TrustFollower,
        certificateLifetime: Int64,
        _ log: Log
    ) {
        self.client = client
        self.log = log
        self.trust = trust
        self.listed = listed
        self.certificateLifetime = certificateLifetime
        access = AccessController(client, token: token, trust: trust, log)
    }

    func close() { access.close() }

    /// `check` gets the store's record of `token`.
    func admit(
        withToken token: JoinToken?,
        _ check: @escaping (TokenRecord?) throws(JoinFailure) -> Admission,
        then done: @escaping (Result<JoinResponse, JoinFailure>) -> Void
    ) {
        var stored: KeyValue?
        inOrder(token.map { [read(TokenRecord.key(of: $0.id)) { stored = $0 }] } ?? []) {
            [self] failure in
            do throws(JoinFailure) {
                if let failure { throw failure }
                let record = stored.flatMap { TokenRecord(decoding: $0.value) }
                if stored != nil, record == nil {
                    throw .transient("this member cannot read the token's record")
                }
                admit(try check(record), then: done)
            } catch {
                done(.failure(error))
            }
        }
    }

    private func read(_ key: [UInt8], use: @escaping (KeyValue?) -> Void) -> Action {
        storeCall(
            { [client] in client.range(RangeRequest(key: key), $0, then: $1) },
            use: { use($0.kvs.first) })
    }

    private func admit(
        _ admission: Admission, then done: @escaping (Result<JoinResponse, JoinFailure>) -> Void
    ) {
        var isOnline = false
        var members: [MemberInfo] = []
        var record: KeyValue?
        var response = JoinResponse()
        let list = storeCall { [client] in
            client.members($0, then: $1)
        } use: {
            members = $0.members
        }
        let reads = [
            read(Identity.key(of: admission.machine)) { record = $0 },
            read(SystemKeys.machines + Array(admission.machine.utf8)) { isOnline = $0 != nil },
        ]
        let register: Action = { [self] done in
            do throws(JoinFailure) {
                let cluster = try cluster(members, without: admission.machine)
                var identity = try admission.decide(existing: record?.value, in: cluster)
                if identity.role == .worker {
                    let known = record.flatMap { Identity(decoding: $0.value) }
                    identity.expires = max(
                        known?.expires ?? 0, MachineFiles.now + certificateLifetime)
                }
                response = JoinResponse(
                    certificate: try certificate(admission.machine, identity),
                    endpoints: members.flatMap(\.clientAddresses))
                let old = try admission.replaced(
                    among: members, existing: record?.value, isOnline: isOnline)
                let removal =
                    old.map { [remove($0, for: admission.machine, machineID: identity.machineID)] }
                    ?? []
                inOrder(removal + actions(admission.machine, identity, replacing: record), done)
            } catch {
                if let conflict = admission.conflict(error, among: members) {
                    publish(conflict.encoded, as: SystemKeys.nameConflicts + admission.machine.utf8)
                }
                done(error)
            }
        }
        let config = cloudConfig(for: admission) { response.cloudConfig = $0 }
        inOrder([list] + reads + [register, config]) {
            done($0.map { .failure($0) } ?? .success(response))
        }
    }

    /// Reads the cluster's cloud-config for a machine that has not run its scheduler yet.
    private func cloudConfig(for admission: Admission, use: @escaping ([UInt8]) -> Void) -> Action {
        var (configs, mark) = ([ClusterConfig](), MachineMark?.none)
        let reads = [
            read(SystemKeys.clusterConfigs) {
                configs = ClusterConfigs(stored: $0?.value)?.configs ?? []
            },
            read(SystemKeys.machineMarks + admission.machine.utf8) {
                mark = MachineMark(stored: $0?.value)
            },
        ]
        let text: Action = { [self] done in
            let labels = MachineRecord(labels: admission.labels).labels(marked: mark)
            guard
                let config = configs.wanted(
                    by: admission.machine, labels: labels, isMember: admission.isMember)
            else { return done(nil) }
            read(ClusterConfig.textKey(config.textID)) { use($0?.value ?? []) }(done)
        }
        return { admission.takesCloudConfig ? inOrder(reads + [text], $0) : $0(nil) }
    }

    /// The caller has proven nothing, so it cannot make this member write often.
    func report(removed machine: String, at address: String) {
        let now = client.loop.now
        if let last = reported[machine], now.since(last) < Limits.removalReport { return }
        reported[machine] = now
        publish(Array(address.utf8), as: SystemKeys.removedMachines + machine.utf8)
    }

    /// The record outlasts the refused machine's pause, so it exists for as long as that keeps asking.
    private func publish(_ value: [UInt8], as key: [UInt8]) {
        client.grant(LeaseGrantRequest(ttl: Limits.conflictTTL)) { [client] outcome in
            guard let lease = try? outcome.get().id else { return }
            client.put(PutRequest(key: key, value: value, lease: lease)) { _ in }
        }
    }

    /// Unless the member is this machine before its reset, its disk still has the CA's key.
    private func remove(_ member: MemberInfo, for machine: String, machineID: String) -> Action {
        log.notice(
            "removing the member '\(member.name)', which the new machine '\(machine)' replaces")
        let removal = storeCall(tolerating: .memberNotFound) { [client] in
            client.removeMember(MemberRemoveRequest(id: member.id), $0, then: $1)
        }
        guard access.identities?[member.name]?.machineID != machineID else { return removal }
        let exposure = PutRequest(key: SystemKeys.exposedKeys + member.name.utf8)
        let record = storeCall { [client] in client.put(exposure, $0, then: $1) }
        return { inOrder([record, removal], $0) }
    }

    private func cluster(
        _ members: [MemberInfo], without machine: String
    ) throws(JoinFailure) -> Admission.Cluster {
        guard let others = access.identities?.filter({ $0.key != machine }) else {
            throw .transient("this member has not read the list of machines yet")
        }
        let endpoints = members.flatMap { $0.clientAddresses + [$0.peerAddress] }
        return Admission.Cluster(
            names: members.map(\.name) + others.keys,
            memberAddresses: endpoints.compactMap(Join.host),
            otherAddresses: listed.map(\.address) + others.values.flatMap(\.addresses))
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
        let write = IdentityRecords(client: client, trust: trust)
            .write(identity, of: machine, replacing: record)
        let user: Action =
            identity.role == .member
            ? StoreUsers(client: client).member(machine)
            : { [access] in access.reconcile(machine, then: $0) }
        return [write, user]
    }
}
