package import Base
package import ClusterModel
internal import Plans
internal import Records
package import Wire

/// New connections to a machine, from another one. Only a probe with the same `moment` counts, so
/// that none from before a change proves it.
package struct RolloutProbe: Hashable, Sendable {
    package var machine: String
    package var addresses: [String]
    var moment: String
}

/// What the stored rollout of a cloud-config needs done. It is derived again each time, so a lost
/// write is repeated, and a write is valid only while the record is unchanged.
package struct RolloutEffects: Equatable, Sendable {
    package enum Write: Equatable, Sendable {
        /// Unless the machine has a reboot record.
        case requestLock(String, wave: UInt64)
        case releaseLock(String, RebootRecord)
        /// With the rollout's text, if the machine does not have that yet.
        case request(String, ChangeRequest, sendsText: Bool)
        /// Deletes the machine's text too.
        case withdraw(String)
    }

    package private(set) var writes: [Write] = []
    package private(set) var probes: [RolloutProbe] = []

    /// `time` is in seconds since 1970.
    package init(_ cluster: ClusterView, _ inputs: RolloutInputs, at time: UInt64) {
        guard let rollout = cluster.configRollout else { return }
        let wave = rollout.machines.filter {
            !rollout.hasEnded && $0.stage.isChanging
                && ($0.stage != .changing || rollout.phase == .running)
        }
        probes = wave.compactMap { cluster.probe(of: $0, inputs) }
        lock(wave, rollout, cluster, inputs, at: time)
        var requests: [String: ChangeRequest] = [:]
        for machine in wave { requests[machine.name] = rollout.request(to: machine, inputs) }
        for name in Set(requests.keys).union(inputs.requests.keys).sorted() {
            let stored = inputs.requests[name]
            let isForeign = stored.map { RolloutRequestID($0.id) == nil } == true
            guard !isForeign, stored != requests[name] else { continue }
            let request = requests[name].map {
                Write.request(name, $0, sendsText: $0.action == .apply && stored?.id != $0.id)
            }
            writes.append(request ?? .withdraw(name))
        }
    }

    /// A machine keeps its lock for as long as it is offline or may still be on trial.
    private mutating func lock(
        _ wave: [RolloutMachine], _ rollout: ReleaseRollout, _ cluster: ClusterView,
        _ inputs: RolloutInputs, at time: UInt64
    ) {
        for machine in wave
        where machine.stage == .changing && cluster.rebootLocks[machine.name] == nil {
            writes.append(.requestLock(machine.name, wave: rollout.waveID))
        }
        for (name, lock) in cluster.rebootLocks.sorted(by: { $0.key < $1.key })
        where lock.keepsUnits {
            guard lock.wave != rollout.waveID || !wave.contains(where: { $0.name == name }) else {
                continue
            }
            let isOnTrial =
                [.accepted, .trial].contains(inputs.reports[name]?.state)
                && time < lock.granted / 1_000_000_000 + rollout.reportSeconds
            if lock.granted == 0 || cluster.machines[name] != nil && !isOnTrial {
                writes.append(.releaseLock(name, lock))
            }
        }
    }
}

extension RolloutEffects.Write {
    /// `text` is the cloud-config, for a request that sends it. `time` counts from 1970.
    package func transaction(text: [UInt8]?, at time: Instant) -> TxnRequest {
        let lockKey = { (machine: String) in SystemKeys.reboots + Array(machine.utf8) }
        switch self {
        case .requestLock(let machine, let wave):
            let record = RebootRecord(asked: time.nanoseconds, wave: wave, keepsUnits: true)
            return TxnRequest(
                compare: [Compare(target: .mod, key: lockKey(machine), number: 0)],
                success: [.put(lockKey(machine), record.encoded)])
        case .releaseLock(let machine, let record):
            // The machine may have asked for a reboot since.
            return TxnRequest(
                compare: [Compare(target: .value, key: lockKey(machine), value: record.encoded)],
                success: [.delete(lockKey(machine))])
        case .request(let machine, let request, _):
            let copy = text.map { [Operation.put(ChangeRequest.textKey(of: machine), $0)] } ?? []
            return TxnRequest(
                success: [.put(ChangeRequest.key(of: machine), request.encoded)] + copy)
        case .withdraw(let machine):
            return TxnRequest(
                success: [ChangeRequest.key, ChangeRequest.textKey].map { .delete($0(machine)) })
        }
    }
}

extension ReleaseRollout {
    /// What stores the record in place of that of `cluster`. The rollout's own text is kept only until
    /// it ends.
    package func writes(in cluster: ClusterView) -> [Operation] {
        guard kind == .config else { return [.put(kind.key, encoded)] }
        return [.put(kind.key, encoded)] + (hasEnded ? [.delete(SystemKeys.rolloutText)] : [])
            + ClusterConfig.writes(with: self, in: cluster)
    }

    /// Nil if the machine should have none. One that is withdrawn during its trial is reverted.
    fileprivate func request(to machine: RolloutMachine, _ inputs: RolloutInputs) -> ChangeRequest?
    {
        guard let config, [.trying, .confirmed, .rebooting].contains(machine.stage) else {
            return nil
        }
        let isUndo = machine.changed
        if rollingBack, !isUndo, machine.stage == .trying, inputs.report(to: machine) != nil {
            return nil
        }
        let action: ChangeRequest.Action =
            machine.stage == .rebooting ? .reboot : isUndo || config.rollback ? .rollback : .apply
        var request = ChangeRequest(id: machine.request, action: action)
        request.source = isUndo ? "the rollback of a rollout" : config.source
        request.generation =
            isUndo ? Int64(machine.previous) : config.generation == 0 ? nil : config.generation
        request.jobSeconds = Int64(config.jobSeconds)
        request.confirmationSeconds = Int64(config.confirmationSeconds)
        request.isConfirmed = machine.stage == .confirmed
        return request
    }
}

extension ClusterView {
    /// Nil unless the machine's stage needs one. Its scheduler, its update daemon, its store
    /// member and its services must all accept connections.
    func probe(of machine: RolloutMachine, _ inputs: RolloutInputs) -> RolloutProbe? {
        let state = inputs.report(to: machine)?.state
        guard machines[machine.name] != nil,
            [.changing, .reverted].contains(machine.stage)
                || machine.stage == .trying && state == .trial
                || machine.stage == .rebooting && state == .done
        else { return nil }
        let member = store?.members.first {
            machines.machine(ofMember: $0.name, at: $0.peerAddress) == machine.name
        }
        let own = [machines[machine.name]?.listen, updateRecords[machine.name]?.address]
        let addresses =
            (own + [member?.peerAddress]).compactMap { $0 } + (member?.clientAddresses ?? [])
            + serviceAddresses(on: machine.name).map(\.address)
        return RolloutProbe(
            machine: machine.name, addresses: addresses.filter { !$0.isEmpty }.withoutRepeats,
            moment: "\(machine.stage.rawValue) \(machine.since) \(machine.request)")
    }

    /// One healthy instance of each of the machine's TCP services.
    func serviceAddresses(on machine: String) -> [(service: String, address: String)] {
        var seen: Set<String> = []
        let own = instances.filter {
            $0.key.machine == machine && $0.value.condition == .healthy
                && $0.value.transport == .tcp && $0.value.port != 0
        }
        return own.sorted { $0.key < $1.key }.filter { seen.insert($0.key.service).inserted }
            .prefix(RolloutLimits.probedServices).map { id, instance in
                let host =
                    instance.address.contains(":") ? "[\(instance.address)]" : instance.address
                return (id.service, "\(host):\(instance.port)")
            }
    }
}
