import Base
import Client
import Daemon
import DaemonMain
import Join
import TLS
import Wire

/// Keeps this machine's CA file and deny list in step with the store, and reports how far it has followed a
/// rotation. On a member it also corrects the store; see `MachineTrust`.
final class TrustFollower {
    /// Called when the files have changed.
    var onChange: () -> Void = {}
    private let settings: JoinSettings
    private let log: Log
    /// What the files say; nil until they have been read.
    private var loaded: MachineTrust?
    private var client: Client?
    private var replicas: [Replica] = []
    /// Nil until it has been read.
    private var stored: MachineTrust.Stored?
    /// The outer value is nil until the key has been read.
    private var storedReport: [UInt8]??
    private var certificateStamp: FileStamp?
    /// When to compare with the store again, in seconds since 1970.
    private var nextCheck: Int64 = 0
    private var isWriting = false
    private var lastFailure: JoinFailure?

    init(_ settings: JoinSettings, _ log: Log) { (self.settings, self.log) = (settings, log) }

    /// Nil while the machine has no CA that its token names.
    func trust() throws(JoinFailure) -> MachineTrust? {
        if loaded == nil, let trust = try TrustFiles.load(for: settings.token) {
            try TrustFiles.write(trust)
            loaded = trust
        }
        return loaded
    }

    /// Adds what a rotation changes about an observation.
    func amend(_ machine: inout MachineState) throws(JoinFailure) {
        guard let trust = try trust(), trust.authorities.newest.generation > 1 else { return }
        machine.hasPinnedCA = true
        guard let certificate = try MachineFiles.certificate(at: MachineFiles.certificate) else {
            return
        }
        let hasKey = try TrustFiles.hasKey(of: trust.authorities.signer)
        machine.certificate?.standing = trust.standing(
            of: certificate, canSign: settings.role == .worker || hasKey)
        if settings.role == .member, machine.cluster != nil,
            trust.hasLeftBehind(member: certificate, hasSignersKey: hasKey)
        {
            machine.isRemoved = true
        }
    }

    /// Takes the record of a member whose certificate has been verified.
    func adopt(_ authorities: Authorities) throws(JoinFailure) {
        // A machine that has joined with another CA than its token names is in another cluster.
        guard try trust() != nil || FileStamp(of: StoreSettings.clusterFile) == nil else { return }
        var next = loaded ?? MachineTrust(authorities)
        next.adopt(authorities)
        try save(next)
    }

    /// Takes the key of the newest CA. Whoever has that key needs no other permission.
    func accept(_ request: JoinNewCaRequest) throws(JoinFailure) {
        let (pem, record) = (request.key, Authorities(decoding: request.authorities))
        guard let key = try? PrivateKey(pem: pem.span),
            let trust = try trust()?.accepting(key, with: record)
        else { throw .refused("this is not the key of the newest CA that this member knows") }
        try MachineFiles.write(key.pem, to: TrustFiles.nextKey, mode: 0o600)
        try save(trust)
        // The key may belong to a record that was saved before.
        try TrustFiles.write(trust)
        onChange()
        check()
    }

    private func save(_ next: MachineTrust) throws(JoinFailure) {
        guard next != loaded else { return }
        try TrustFiles.write(next)
        if next.authorities.position != loaded?.authorities.position {
            let trusted = next.authorities.trusted.map { String($0.generation) }.joined(
                separator: " and ")
            log.notice(
                "trusting the CA of generation \(trusted) (rotation: \(next.authorities.phase))")
        }
        (loaded, nextCheck) = (next, 0)
        onChange()
    }

    // MARK: The store

    /// Follows the store through this client, in place of the previous one.
    func attach(_ client: Client?) {
        for replica in replicas { replica.cancel() }
        (self.client, replicas, stored, storedReport, isWriting) = (client, [], nil, nil, false)
        guard let client else { return }
        let replica = client.replica(SystemKeys.trust, to: SystemKeys.end(of: SystemKeys.trust)) {
            [weak self] notice in
            guard let self else { return }
            notice.replay(
                reset: { stored = MachineTrust.Stored() }, apply: { stored?.apply($0, $1) })
            check()
        }
        replicas = [replica]
    }

    func tick() {
        let stamp = FileStamp(of: MachineFiles.certificate)
        guard stamp != certificateStamp || MachineFiles.now >= nextCheck else { return }
        certificateStamp = stamp
        check()
    }

    private func check() {
        guard let stored else { return }
        do throws(JoinFailure) {
            guard var next = try trust() else { return }
            let now = MachineFiles.now
            next.follow(stored, at: now)
            try save(next)
            (nextCheck, lastFailure) = (now + Limits.trustCheck, nil)
            if settings.role == .member, let correction = next.correction(of: stored, at: now) {
                return send(correction)
            }
            if stored.authorities != nil { try report(next.authorities) }
        } catch {
            if error != lastFailure {
                log.error("cannot update the trusted certificates: \(error); retrying")
            }
            (nextCheck, lastFailure) = (0, error)
        }
    }

    /// A write that timed out can still be committed after a newer one, so the stored value is compared.
    private func report(_ authorities: Authorities) throws(JoinFailure) {
        let key = TrustReport.key(of: ThisMachine.name)
        if replicas.count == 1, let client { replicas.append(followReport(key, client)) }
        guard let storedReport,
            let certificate = try MachineFiles.certificate(at: MachineFiles.certificate)
        else { return }
        let hasKey = try TrustFiles.hasKey(of: authorities.newest)
        let value = TrustReport(authorities, certificate: certificate, hasKey: hasKey).encoded
        guard value != storedReport else { return }
        send(TxnRequest(success: [Operation(operation: .put(PutRequest(key: key, value: value)))]))
    }

    /// A deleted report is not written again: `martlet machine remove` deletes it.
    private func followReport(_ key: [UInt8], _ client: Client) -> Replica {
        client.replica(key, to: []) { [weak self] notice in
            guard let self else { return }
            notice.replay(
                reset: { storedReport = .some(nil) },
                apply: { storedReport = $1 == nil ? .none : .some($1) })
            check()
        }
    }

    /// One write is under way at a time. The next tick finds out whether another is needed.
    private func send(_ request: TxnRequest) {
        guard let client, !isWriting else { return }
        isWriting = true
        let write = storeCall { client.transact(request, $0, then: $1) }
        write { [weak self] _ in
            guard let self, self.client === client else { return }
            (isWriting, nextCheck) = (false, 0)
        }
    }
}
