extension SystemdBus {
    /// The groups of signals that a connection may have asked for.
    enum Signals { case units, failures, jobs, reloads }

    /// Starts the calls of `onUnit` and `onReload`. Call `listUnits` afterwards for the current state.
    package func subscribe() {
        guard signals.insert(.units).inserted else { return }
        matchChanges(of: "Unit") { [weak self] in self?.handleChange($0) }
        watchReloads()
        enableSignals()
    }

    /// Makes `onUnit` report how a service has ended. Call it before `subscribe`.
    ///
    /// A query would be too late, since an automatic restart resets the result.
    package func watchFailures() {
        guard signals.insert(.failures).inserted else { return }
        matchChanges(of: "Service") { [weak self] signal in
            signal.skip("s")
            self?.lastService = (signal.path, UnitStatus(properties: signal))
        }
    }

    private func matchChanges(of interface: String, _ onSignal: @escaping (Reply) -> Void) {
        match(
            "sender='\(SystemdBus.manager)',interface='org.freedesktop.DBus.Properties',"
                + "member='PropertiesChanged',path_namespace='\(SystemdBus.root)/unit',"
                + "arg0='\(SystemdBus.manager).\(interface)'", onSignal)
    }

    /// systemd reports the end of a job to the client that queued it, also without `Subscribe`.
    func watchJobs() {
        guard signals.insert(.jobs).inserted else { return }
        matchManager("JobRemoved") { [weak self] signal in
            signal.skip("u")
            guard let job = signal.text("o"), signal.text() != nil, let result = signal.text()
            else {
                return self?.lose("systemd sent a malformed JobRemoved signal") ?? ()
            }
            self?.finishJob(job, .success(result))
        }
        watchReloads()
    }

    private func watchReloads() {
        guard signals.insert(.reloads).inserted else { return }
        // The argument is true at the beginning of a reload.
        matchManager("Reloading") { [weak self] in if $0.flag() == false { self?.handleReload() } }
        // systemd leaves the bus while it is re-executed.
        match(
            "sender='org.freedesktop.DBus',member='NameOwnerChanged',arg0='\(SystemdBus.manager)'"
        ) { [weak self] signal in
            signal.skip("ss")
            guard let self, signal.text()?.isEmpty == false else { return }
            if signals.contains(.units) { enableSignals() }
            handleReload()
        }
    }

    private func matchManager(_ member: String, _ onSignal: @escaping (Reply) -> Void) {
        let manager = SystemdBus.manager
        match("sender='\(manager)',interface='\(manager).Manager',member='\(member)'", onSignal)
    }

    private func enableSignals() {
        call("Subscribe", read: Reply.nothing) { [weak self] result in
            guard let failure = result.failure,
                failure.kind != .rejected("\(SystemdBus.manager).AlreadySubscribed")
            else { return }
            self?.lose("cannot subscribe to systemd's signals: \(failure)")
        }
    }

    private func handleReload() {
        verifyJobs()
        onReload?()
    }

    private func handleChange(_ signal: Reply) {
        guard let name = SystemdBus.name(of: signal.path) else { return }
        _ = signal.text()
        var unit = Unit(name: name, active: "", sub: "")
        if let last = lastService.take(), last.path == signal.path {
            (unit.failure, unit.exit) = (last.status.failure ?? "", last.status.exit)
        }
        signal.dictionary { key in
            switch key {
            case "ActiveState": unit.active = signal.variant() ?? ""
            case "SubState": unit.sub = signal.variant() ?? ""
            default: signal.skip("v")
            }
        }
        if !unit.active.isEmpty { onUnit?(unit) }
    }
}
