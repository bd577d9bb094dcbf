internal import Base
internal import ClusterModel
internal import Wire

/// Admits this machine to the cluster unless another one has its name or its machine ID.
///
/// Two machines with one name would run each other's units, and `MachineID=` would select both of
/// two with one ID. The name is checked against the machines' records. So is the ID, and it is also
/// held as a lease whose number derives from it: that decides between machines that start at the same
/// moment, and works for workers, which can read only their own record.
///
/// A machine that has rebooted, under any name, meets the record and the lease of its previous boot.
/// A conflict over the ID is therefore an error only when it has outlasted them.
struct Registration {
    typealias Effects = [Agent.Effect]

    private(set) var isAdmitted = false
    /// Whether another machine may have this one's name or ID.
    private(set) var hasConflict = false
    /// Whether the store still had the records of this machine's previous process.
    private(set) var isRestart = false
    private(set) var due = Instant.never
    /// Since when the lease has been renewed without a break; nil while it is lost.
    private(set) var connectedSince: Instant? = .zero
    private let name: String
    private let record: MachineRecord
    /// Whether it may read only its own record.
    private var isWorker: Bool
    private var conflicts = 0
    private var requested = Instant.zero

    init(_ name: String, _ record: MachineRecord, isWorker: Bool) {
        self.name = name
        self.record = record
        self.isWorker = isWorker
    }

    var key: [UInt8] { SystemKeys.machines + Array(name.utf8) }

    private var lease: Int64 { Int64(Hash64.of(Array("machine \(record.id)".utf8)) >> 1) | 1 }

    mutating func attempt(at now: Instant, _ effects: inout Effects) {
        due = .never
        guard !isAdmitted else { return claimID(at: now, &effects) }
        let request: StoreRequest = isWorker ? .get(key) : .scan(prefix: SystemKeys.machines)
        effects.append(.store(.call(.readMachines, request, .never)))
    }

    mutating func handleRecords(_ reply: StoreReply, at now: Instant, _ effects: inout Effects) {
        // A machine with a certificate from `martlet cert machine` has a worker's permissions.
        if case .failed(.notPermitted, _) = reply, !isWorker {
            isWorker = true
            return attempt(at: now, &effects)
        }
        guard case .pairs(let pairs) = reply else { return retry(reply, at: now, &effects) }
        let machines = pairs.compactMap { pair in
            MachineRecord(stored: pair.value).map { (pair.name(after: SystemKeys.machines), $0) }
        }
        if let (_, other) = machines.first(where: { $0 == name && $1.id != record.id }) {
            let reason =
                "machine name '\(name)' is already used by the machine at \(other.address); rename "
                + "one of them with --machine"
            return refuse(reason, at: now, &effects)
        }
        let sameID = machines.filter { $1.id == record.id && ($0 == name || !record.id.isEmpty) }
        // The boot ID alone is not enough: containers on one kernel may share it.
        if sameID.contains(where: { $1.boot == record.boot && $1.address == record.address }) {
            // Only the scheduler has restarted, and the lease is this machine's.
            isRestart = true
            admit(&effects)
        } else if let (holder, other) = sameID.first {
            return wait(for: (holder, other.address), at: now, &effects)
        }
        record.id.isEmpty ? admit(&effects) : claimID(at: now, &effects)
    }

    mutating func handleLease(_ reply: StoreReply, at now: Instant, _ effects: inout Effects) {
        switch reply {
        case .failed(.leaseExists, _) where !isAdmitted:
            wait(for: nil, at: now, &effects)
        case .granted, .failed(.leaseExists, _):
            effects.append(.store(.renew(lease: lease, ttl: Limits.machineIDTTL, since: requested)))
            connectedSince = now
            admit(&effects)
        default: retry(reply, at: now, &effects)
        }
    }

    /// The lease may have expired, or the store may never have had it.
    mutating func leaseLost(at now: Instant, _ effects: inout Effects) {
        guard isAdmitted, !record.id.isEmpty else { return }
        effects.append(.store(.stopRenewing))
        connectedSince = nil
        due = now + Limits.registrationPause
    }

    private mutating func claimID(at now: Instant, _ effects: inout Effects) {
        requested = now
        let request = StoreRequest.grant(ttl: Limits.machineIDTTL, id: lease)
        effects.append(.store(.call(.claimMachineID, request, .never)))
    }

    private mutating func admit(_ effects: inout Effects) {
        if hasConflict { effects.append(.admission(.admitted)) }
        isAdmitted = true
        hasConflict = false
    }

    /// `holder` is nil if only the lease shows that the ID is in use.
    private mutating func wait(
        for holder: (name: String, address: String)?, at now: Instant, _ effects: inout Effects
    ) {
        let other = holder.map { "machine '\($0.name)' at \($0.address)" } ?? "another machine"
        let conflict = "machine ID \(record.id) is already used by \(other)"
        conflicts += 1
        guard conflicts <= Limits.registrationAttempts else {
            let advice =
                holder?.name == name
                ? "if this machine is a clone, run 'martlet machine reset --local --new-name NAME'"
                : "if this machine is a clone, delete /etc/machine-id, run "
                    + "'systemd-machine-id-setup' and reboot"
            return refuse("\(conflict); \(advice)", at: now, &effects)
        }
        hasConflict = true
        due = now + Limits.registrationPause
        guard conflicts == 1 else { return }
        let status = "\(conflict); waiting in case that is this machine's previous boot"
        effects.log(.notice, status)
        effects.append(.admission(.waiting(status)))
    }

    private mutating func refuse(_ reason: String, at now: Instant, _ effects: inout Effects) {
        hasConflict = true
        due = now + Limits.registrationRetry
        effects.log(.error, "\(reason); no units are started here until then")
        effects.append(.admission(.refused("refused by the cluster: \(reason)")))
    }

    private mutating func retry(_ reply: StoreReply, at now: Instant, _ effects: inout Effects) {
        due = now + Limits.registrationRetry
        guard !isAdmitted, let failure = reply.failure else { return }
        effects.log(.warning, "cannot register this machine in the store: \(failure); retrying")
    }
}
