internal import Base
internal import Placement

/// Keeps the agent connected to systemd, and up to date with the state of its units.
extension Agent {
    mutating func connect() {
        connection = .listing
        effects += [.bus(.connect), .bus(.listUnits)]
    }

    mutating func handle(_ event: BusEvent, at now: Instant) {
        switch event {
        case .lost(let reason): disconnect(reason, at: now)
        case .listed(.failure(let failure)):
            disconnect("cannot list the units: \(failure.message)", at: now)
        case .listed(.success(let units)): synchronize(units, at: now)
        case .changed(let unit):
            guard connection == .ready else { return }
            update(unit, at: now)
            if unit.state.isFailing,
                reconciler.runtimeOptions(of: unit.name)?.runsContainers == true
            {
                effects.append(.image(.explain(unit.name)))
            }
        case .changesMissed: effects.append(.bus(.listUnits))
        case .reloaded(.fence, let failure): fence.handleReload(failure, at: now, &effects)
        case .reloaded(.units, let failure): handleReload(failure, at: now)
        case .queued(let job): handleQueued(job, at: now)
        case .finished(let job, let failure):
            if !passToFence(job, failure, at: now) { handleFinished(job, failure, at: now) }
        case .failed(let job, let failure):
            let isStopped = job.kind == .stop && failure.kind == .noSuchUnit
            guard !passToFence(job, isStopped ? nil : failure.message, at: now) else { return }
            handleFailed(job, failure, at: now)
        }
    }

    private mutating func passToFence(_ job: SystemdJob, _ failure: String?, at now: Instant)
        -> Bool
    {
        guard let unit = FenceUnits.unit(ofTimer: job.unit) ?? FenceUnits.unit(ofService: job.unit)
        else { return false }
        fence.handleJob(job, of: unit, failure: failure, at: now, &effects)
        return true
    }

    private mutating func disconnect(_ reason: String, at now: Instant) {
        effects.log(
            .warning, "lost the connection to systemd: \(reason); units keep running, reconnecting")
        effects.append(.bus(.disconnect))
        connection = .closed(retry: now + Limits.reconnectPause)
        fence.disconnected()
        abandonJobs()
    }

    private mutating func handleReload(_ failure: BusFailure?, at now: Instant) {
        planSoon()
        guard let failure else { return reconciler.reloaded() }
        let reason = "systemd daemon-reload failed: \(failure.message)"
        effects.log(.warning, reason)
        reconciler.reloadFailed(reason, at: now)
    }

    private mutating func synchronize(_ units: [UnitState], at now: Instant) {
        let states = Dictionary(units.map { ($0.name, $0.state) }) { $1 }
        if connection == .listing {
            connection = .ready
            reconciler.listed(states, at: now)
            fence.connected(units, at: now)
            for unit in units where unit.state.isUp {
                if let name = FenceUnits.unit(ofTimer: unit.name) { reconciler.foundFenced(name) }
            }
        }
        // systemd unloads a unit that has exited, even one that was never active, such as a oneshot
        // service.
        for name in up.union(reconciler.running).sorted() where states[name] == nil {
            update(UnitState(name, .none), at: now)
        }
        for unit in units { update(unit, at: now) }
        planSoon()
    }

    private mutating func update(_ unit: UnitState, at now: Instant) {
        let (name, isUp) = (unit.name, unit.state.isUp)
        planSoon()
        if let fenced = FenceUnits.unit(ofService: name) {
            if fence.handleService(unit.state.active, of: fenced, &effects) {
                reconciler.fenced(fenced)
            }
            return
        }
        reports.observe(unit, at: now)
        reconciler.heard(name, unit.state, failure: unit.failure, at: now)
        if let code = unit.exitCode {
            reconciler.heard(name, exitCode: code)
        } else if reconciler.awaitsExitCode(of: name) {
            effects.append(.bus(.readExit(name)))
        }
        guard let options = reconciler.runtimeOptions(of: name), isUp != up.contains(name) else {
            return
        }
        if isUp { up.insert(name) } else { up.remove(name) }
        effects.append(.monitor(name, isUp: isUp, options.health))
    }
}
