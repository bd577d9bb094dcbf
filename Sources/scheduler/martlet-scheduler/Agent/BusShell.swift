import EventLoop
import Placement
import Problems
import Scheduling
import SystemdBus

/// Performs the agent's requests to systemd.
final class BusShell {
    /// Called with the status of each of Martlet's daemons, whenever it may have changed.
    var onDaemon: (String, SystemdBus.UnitStatus) -> Void = { _, _ in }
    /// Called before `onDaemon`, with whether the machine is shutting down.
    var onShutdown: (Bool) -> Void = { _ in }
    private let loop: Loop
    private let owner: SystemdBus.Owner
    private let groups: UnitGroups
    private let send: (BusEvent) -> Void
    private var bus: SystemdBus?
    private var daemonStates: [String: String] = [:]

    init(
        on loop: Loop, of owner: SystemdBus.Owner, _ groups: UnitGroups,
        send: @escaping (BusEvent) -> Void
    ) {
        self.groups = groups
        self.loop = loop
        self.owner = owner
        self.send = send
    }

    func perform(_ effect: BusEffect) {
        switch effect {
        case .connect: connect()
        case .disconnect: bus.take()?.close()
        case .listUnits:
            bus?.listUnits(
                then: report { [weak self] result in
                    for unit in (try? result.get()) ?? [] {
                        self?.readIfDaemon(unit)
                        self?.findGroup(of: unit)
                    }
                    return .listed(result.map { $0.map(UnitState.init) })
                })
        case .reload(let purpose):
            bus?.daemonReload(
                then: report { result in
                    guard case .failure(let failure) = result else {
                        return .reloaded(purpose, nil)
                    }
                    return .reloaded(purpose, failure)
                })
        case .enqueue(let job): enqueue(job)
        case .resetFailed(let unit): bus?.resetFailed(unit)
        case .readExit(let unit): readExit(of: unit)
        }
    }

    private func readExit(of unit: String) {
        bus?.status(
            of: unit,
            then: report { result in
                guard case .success(let status) = result else { return .changesMissed }
                var state = UnitState(unit, .init(active: status.active, sub: status.sub))
                state.exitCode = status.exit?.shellStatus ?? 0
                return .changed(state)
            })
    }

    /// `then` is called only if the service has a control group, and it could be read.
    func controlGroup(of service: String, then: @escaping (String) -> Void) {
        bus?.controlGroup(of: service) { if case .success(let group?) = $0 { then(group) } }
    }

    private func findGroup(of unit: SystemdBus.Unit) {
        guard groups.observe(unit) else { return }
        bus?.status(of: unit.name) { [groups] in
            if case .success(let status) = $0 { groups.set(status, of: unit.name) }
        }
    }

    /// A list follows every reload, and is worth a query only if it shows a state that is new.
    private func readIfDaemon(_ unit: SystemdBus.Unit, hasChanged: Bool = false) {
        guard MachineMonitor.isDaemon(unit.name),
            daemonStates.updateValue(unit.sub, forKey: unit.name) != unit.sub || hasChanged
        else { return }
        read(daemon: unit.name)
    }

    /// systemd sends no signal for a unit that it has never started.
    func read(daemon unit: String) {
        bus?.status(of: "shutdown.target") { [weak self] in
            if case .success(let status) = $0 { self?.onShutdown(status.hasJob) }
        }
        bus?.status(of: unit) { [weak self] result in
            guard case .success(let status) = result else {
                self?.daemonStates[unit] = nil
                return
            }
            self?.onDaemon(unit, status)
        }
    }

    private func connect() {
        daemonStates = [:]
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: loop, of: owner)
            self.bus = bus
            bus.onUnit = { [weak self, send, groups] unit in
                self?.readIfDaemon(unit, hasChanged: true)
                var state = UnitState(unit)
                state.failure = groups.explain(unit.failure, of: unit.name)
                self?.findGroup(of: unit)
                send(.changed(state))
            }
            bus.onReload = { [send] in send(.changesMissed) }
            bus.onLost = { [send] in send(.lost($0)) }
            bus.watchFailures()
            bus.subscribe()
        } catch {
            send(.lost(error.description))
        }
    }

    private func enqueue(_ job: SystemdJob) {
        let type: SystemdBus.JobType =
            switch job.kind {
            case .start: .start
            case .stop: .stop
            case .restart: .restart
            }
        guard let bus else { return }
        let onQueued = { [send] in send(.queued(job)) }
        let then: SystemdBus.Completion<SystemdBus.JobResult> = report { [groups] result in
            switch result {
            case .success(let end):
                .finished(job, failure: end.reason.map { groups.explain($0, of: job.unit) })
            case .failure(let failure): .failed(job, failure)
            }
        }
        if let timer = FenceTimer(restartedBy: job, on: bus) {
            timer.restart(onQueued: onQueued, then: then)
        } else {
            bus.runJob(type, job.unit, onQueued: onQueued, then: then)
        }
    }

    /// A call that fails with its connection gets no event of its own, since `lost` follows.
    private func report<Value>(
        _ event: @escaping (Result<Value, BusFailure>) -> BusEvent
    ) -> SystemdBus.Completion<Value> {
        { [send] result in
            if result.failure?.kind != .disconnected {
                send(event(result.mapError(BusFailure.init)))
            }
        }
    }
}

extension UnitState {
    fileprivate init(_ unit: SystemdBus.Unit) {
        self.init(unit.name, Reconciler.SystemdState(active: unit.active, sub: unit.sub))
        (failure, exitCode) = (unit.failure, unit.exit?.shellStatus)
    }
}

extension BusFailure {
    fileprivate init(_ failure: SystemdBus.Failure) {
        guard case .rejected = failure.kind else {
            self.init(.unconfirmed, failure.description)
            return
        }
        self.init(failure.isNoSuchUnit ? .noSuchUnit : .rejected, failure.description)
    }
}
