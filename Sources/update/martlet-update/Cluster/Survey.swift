import Base
import Client
import ClusterModel
import ClusterOperations
import EventLoop
import UnitFiles
import UpdateEngine
import Wire

/// Reads a `RebootSurvey` from the store, the members and a peer; and answers a peer's probe.
extension ClusterLink {
    /// `forReboot` adds the members and the other machines' services.
    func survey(forReboot: Bool, then done: @escaping Completion) {
        var survey = RebootSurvey()
        var outcome = UpdateAgent.Outcome.done
        var open = 1
        let finish = { (result: UpdateAgent.Outcome) in
            if result != .done { outcome = result }
            open -= 1
            if open == 0 { done(outcome == .done ? .surveyed(survey) : outcome) }
        }
        func read(_ key: [UInt8], isPrefix: Bool = true, each: @escaping (KeyValue) -> Void) {
            open += 1
            let range = RangeRequest(key: key, rangeEnd: isPrefix ? SystemKeys.end(of: key) : [])
            client.scan(
                range, onPart: { $0.kvs.forEach(each) },
                then: { finish($0.outcome("read the store")) })
        }
        let work = SystemKeys.assignments + Array("\(machine)/".utf8)
        read(work) {
            let unit = String(decoding: $0.key.dropFirst(work.count), as: UTF8.self)
            guard let assignment = try? Assignment(decoding: $0.value.span) else { return }
            survey.assignments[unit] = assignment.target
            if let name = try? UnitName(unit),
                UnitSpec(assignment.text, of: name).keeping(where: { volume in
                    assignment.volumes.contains { $0.name == volume.name }
                }).keepsData
            {
                survey.unitsWithData.insert(unit)
            }
        }
        if forReboot {
            read(lockKey, isPrefix: false) {
                survey.lock = try? RebootRecord(decoding: $0.value.span)
            }
            read(SystemKeys.services) { survey.instances += $0.instance.map { [$0] } ?? [] }
        }
        if forReboot, workerName == nil {
            open += 1
            StoreSurvey.run(with: client) { [self] findings in
                let voters = findings.report.voters(on: cluster?.machines ?? [:])
                survey.voters = voters ?? []
                finish(voters == nil ? .unavailable("cannot list the store's members") : .done)
            }
        }
        let peers = (cluster?.updateRecords ?? [:]).filter { $0.key != machine }.compactMap {
            try? Address($0.value.address)
        }
        askForProbe(peers.shuffled().prefix(Limits.peerAttempts)) { services in
            survey.probe = services ?? []
            finish(services == nil && !forReboot ? .unavailable("no other machine answers") : .done)
        }
    }

    /// The first peer that answers counts; nil if none does.
    private func askForProbe(
        _ peers: ArraySlice<Address>, then done: @escaping ([ProbedService]?) -> Void
    ) {
        guard let address = peers.first else { return done(nil) }
        let connection = client.machine(at: address)
        connection.probe(UpdateProbeRequest(machine: machine), within: Limits.healthTimeout) {
            [self] result in
            client.loop.nextTurn { [self] in
                connection.close()
                guard let answer = try? result.get() else {
                    return askForProbe(peers.dropFirst(), then: done)
                }
                done(answer.services)
            }
        }
    }

    /// Connects only to the addresses that the machine has registered in the store.
    func probe(
        _ machine: String, then done: @escaping (Result<UpdateProbeResponse, UpdateError>) -> Void
    ) {
        var instances: [Instance] = []
        let range = RangeRequest(
            key: SystemKeys.services, rangeEnd: SystemKeys.end(of: SystemKeys.services))
        client.scan(
            range,
            onPart: { instances += $0.kvs.compactMap(\.instance).filter { $0.machine == machine } },
            then: { [self] result in
                if case .failure(let failure) = result {
                    return done(.failure(.failed(failure.message)))
                }
                let daemon = (
                    ProbedService(service: "martlet-update"),
                    try? Address(cluster?.updateRecords[machine]?.address ?? "")
                )
                connect(to: [daemon] + instances.prefix(Limits.probedInstances).map(\.probeTarget))
                {
                    done(.success(UpdateProbeResponse(services: $0)))
                }
            })
    }

    private func connect(
        to targets: [(ProbedService, Address?)], then done: @escaping ([ProbedService]) -> Void
    ) {
        var services = targets.map(\.0)
        var open = targets.count { $0.1 != nil }
        if open == 0 { return done(services) }
        for (index, target) in targets.enumerated() {
            guard let address = target.1 else { continue }
            Connect.start(on: client.loop, to: address, limit: Limits.probeTimeout) { result in
                switch result {
                case .success(let stream): stream.close()
                case .failure(let failure): services[index].failure = failure.description
                }
                open -= 1
                if open == 0 { done(services) }
            }
        }
    }
}

extension KeyValue {
    fileprivate var instance: Instance? { try? Instance(decoding: value.span) }
}

extension Instance {
    /// Without an address if a connection would tell nothing more.
    fileprivate var probeTarget: (ProbedService, Address?) {
        let failure = condition == .healthy ? "" : reason.isEmpty ? "not healthy" : reason
        let target = Address.host(address, port: UInt16(clamping: port))
        let connects = failure.isEmpty && transport == .tcp && port != 0 && !target.isLoopback
        return (
            ProbedService(service: service, unit: unit, failure: failure), connects ? target : nil
        )
    }
}
