import Client
import ClusterModel
import Daemon
import EventLoop
import Join
import Wire

/// Keeps each worker's user and role in step with its identity, assignments and requests.
///
/// It runs on every member, without an election. A pass reads the current state and corrects the
/// difference. If the state changes during a pass, the watch event causes another one, so a late write
/// is undone by the member that made it.
final class AccessController {
    /// Nil until they have been read.
    private(set) var identities: [String: Identity]?
    private let client: Client
    private let users: StoreUsers
    private let log: Log
    /// Of this member's own settings.
    private let token: JoinToken
    private let trust: TrustFollower
    private var replicas: [Replica] = []
    private var running: Set<String> = []
    /// Machines that need another pass, and who waits for it.
    private var queued: [String: [Completion]] = [:]
    private var failed: Set<String> = []
    private var needsSweep = false
    private var ingress = IngressHead()
    private var retry: Timer?

    init(_ client: Client, token: JoinToken, trust: TrustFollower, _ log: Log) {
        self.trust = trust
        self.token = token
        self.client = client
        self.log = log
        users = StoreUsers(client: client)
        retry = Timer(on: client.loop) { [weak self] _ in self?.tryAgain() }
        replicas = [SystemKeys.identities, SystemKeys.assignments, SystemKeys.requests].map {
            prefix in
            client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in
                self?.receive($0, under: prefix)
            }
        }
        replicas.append(
            client.replica(SystemKeys.ingressHead, to: []) { [weak self] in self?.receive(head: $0)
            })
    }

    var workers: [String] { (identities ?? [:]).filter { $0.value.role == .worker }.keys.sorted() }

    func close() {
        for replica in replicas { replica.cancel() }
        retry?.close()
        retry = nil
    }

    /// `done` is called after a pass that began after this call.
    func reconcile(_ machine: String, then done: Completion? = nil) {
        queued[machine, default: []] += done.map { [$0] } ?? []
        client.loop.nextTurn { [weak self] in self?.startPass(machine) }
    }

    // MARK: Changes

    private func receive(_ notice: Replica.Notice, under prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, _):
            if prefix == SystemKeys.identities {
                identities = [:]
                for pair in pairs {
                    identities?[name(in: pair.key, prefix)] = Identity(decoding: pair.value)
                }
                sweep()
            }
            for worker in workers { reconcile(worker) }
        case .changed(let events, _):
            for event in events { receive(event, under: prefix) }
        case .stale, .fresh: break
        }
    }

    private func receive(_ event: Event, under prefix: [UInt8]) {
        guard let pair = event.kv else { return }
        let machine = name(in: pair.key, prefix)
        let wasWorker = identities?[machine]?.role == .worker
        if prefix == SystemKeys.identities {
            identities?[machine] = event.type == .put ? Identity(decoding: pair.value) : nil
        }
        // A request is written again with each change of its record, and grants nothing new then.
        let isRepeat = prefix == SystemKeys.requests && event.type == .put && pair.version > 1
        guard !isRepeat || pair.lease == 0 else { return }
        if wasWorker || identities?[machine]?.role == .worker { reconcile(machine) }
    }

    private func receive(head notice: Replica.Notice) {
        let before = ingress
        notice.replay(
            reset: { ingress = IngressHead() },
            apply: { ingress = IngressHead(stored: $1) ?? IngressHead() })
        let needs = { (head: IngressHead, worker: String) in
            head.machines.contains(worker) ? head.secrets : nil
        }
        for worker in workers where needs(before, worker) != needs(ingress, worker) {
            reconcile(worker)
        }
    }

    private func name(in key: [UInt8], _ prefix: [UInt8]) -> String {
        String(decoding: key.dropFirst(prefix.count).prefix { $0 != 0x2F }, as: UTF8.self)
    }

    /// Completes the shared role, and finds workers that were removed while no member was watching.
    private func sweep() {
        let prefix = MachineRole.worker.user("")
        let list = storeCall { [client] in
            client.users($0, then: $1)
        } use: { [weak self] answer in
            for user in answer.names where user.hasPrefix(prefix) {
                self?.reconcile(String(user.dropFirst(prefix.count)))
            }
        }
        inOrder([users.sharedRole(), registerToken(), list]) { [weak self] failure in
            self?.needsSweep = failure != nil
            if failure != nil { self?.retry?.start(after: Limits.accessRetry) }
        }
    }

    /// Lets `martlet cluster token` list and revoke it.
    private func registerToken() -> Action {
        guard !token.isForOneMachine else { return { $0(nil) } }
        var record = TokenRecord(token, note: "from the cloud-config", created: MachineFiles.now)
        record.isFromConfig = true
        record.generation =
            (try? trust.trust())?.authorities.authority(token.caHash)?.generation ?? 1
        return storeCall { [client, record] in client.transact(record.creation, $0, then: $1) }
    }

    private func tryAgain() {
        if needsSweep { sweep() }
        for machine in failed.sorted() { reconcile(machine) }
    }

    // MARK: A pass

    private func startPass(_ machine: String) {
        guard retry != nil, !running.contains(machine),
            let waiting = queued.removeValue(forKey: machine)
        else { return }
        running.insert(machine)
        pass(machine) { [weak self] failure in
            for done in waiting { done(failure) }
            self?.finishPass(machine, failure)
        }
    }

    private func finishPass(_ machine: String, _ failure: JoinFailure?) {
        running.remove(machine)
        if let failure, let retry {
            if failed.insert(machine).inserted {
                log.warning("cannot update the permissions of '\(machine)': \(failure); retrying")
            }
            retry.start(after: Limits.accessRetry)
        } else {
            failed.remove(machine)
        }
        startPass(machine)
    }

    private func pass(_ machine: String, _ done: @escaping Completion) {
        var record: KeyValue?
        let read = storeCall { [client] in
            client.range(RangeRequest(key: Identity.key(of: machine)), $0, then: $1)
        } use: {
            record = $0.kvs.first
        }
        let update: Action = { [self] done in
            guard let record else {
                return inOrder(users.remove(MachineRole.worker.user(machine)), done)
            }
            guard Identity(decoding: record.value)?.role == .worker else { return done(nil) }
            updateAccess(of: machine, done)
        }
        inOrder([read, update], done)
    }

    private func updateAccess(of machine: String, _ done: @escaping Completion) {
        let name = MachineRole.worker.user(machine)
        var held: [Permission] = []
        var work: [KeyValue] = []
        var requests: [KeyValue] = []
        var head: IngressHead?
        let correct: Action = { [self] done in
            let access = WorkerAccess(
                of: machine, work: work, requests: requests, held: held,
                isIngress: head?.machines.contains(machine) == true, passwords: head?.secrets ?? [])
            if access.isOverLimit {
                log.warning("'\(machine)' needs more permissions than a role can have")
            }
            inOrder(actions(access, role: name), done)
        }
        inOrder(
            [
                users.role(name) { held = $0 },
                scan(WorkerAccess.workPrefix(of: machine)) { work += $0 },
                scan(SystemKeys.request(by: machine, for: [])) { requests += $0 },
                scan(SystemKeys.ingressHead) {
                    head = IngressHead(stored: $0.first?.value) ?? head
                },
                correct, users.user(name, roles: [WorkerAccess.sharedRole, name]),
            ], done)
    }

    private func actions(_ access: WorkerAccess, role: String) -> [Action] {
        access.revocations.map { users.revoke($0, from: role) }
            + access.grants.map { users.grant($0, to: role) }
            + access.releases.map { release in
                storeCall { [client] in client.transact(release, $0, then: $1) }
            }
    }

    private func scan(_ prefix: [UInt8], use: @escaping ([KeyValue]) -> Void) -> Action {
        let range = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        return storeCall { [client] in client.scan(range, $0, onPart: { use($0.kvs) }, then: $1) }
    }
}
