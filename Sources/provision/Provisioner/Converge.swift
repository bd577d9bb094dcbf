internal import CloudConfig
internal import Daemon
internal import DataSources
internal import Glibc

/// Brings users, files, host name, enabled units and daemons in line with one valid cloud-config.
extension Provisioner {
    /// Returns the unit jobs that remain, or nil if errors, which are in `outcome`, prevented every
    /// change. `validated` is `Validation.read(text)`. The lock must be held.
    func converge(
        _ text: [UInt8], _ validated: Reading, source: String, mode: Mode, generation: Int? = nil
    ) throws(Diagnostic) -> UnitRequests? {
        if let generation { restoredStoreOptions = try storeOptions(ofGeneration: generation) }
        restoredNetworkSettings = generation.flatMap {
            $0 != history.current || inventory.isIncomplete
                ? history.networkSettings[$0] ?? [] : nil
        }
        var run = run(mode)
        (run.isNewText, run.isRollback) = (try records.text(.applied) != text, generation != nil)
        guard var change = try begin(text, validated, source: source, mode: mode) else {
            if run.importsKeys { fetchKeys(of: validated.draft.users) }
            if mode != .laterBoot { try addKeys(of: text) }
            return nil
        }
        for step in run.steps(for: change) {
            try attempt(isOptional: change.isRestoring) { () throws(Diagnostic) in
                try perform(step, of: run, &change, (text, source, generation))
            }
        }
        if mode != .laterBoot { state.isBootPending = false }
        return try unitRequests(after: change)
    }

    private func perform(
        _ step: ProvisionRun.Step, of run: ProvisionRun, _ change: inout PlannedChange,
        _ generation: (text: [UInt8], source: String, number: Int?)
    ) throws(Diagnostic) {
        switch step {
        case .recordLastingSettings: try recordLastingSettings()
        case .recordChange: try record(change)
        case .stopDaemons: try stopDaemons(for: &change)
        case .retireUnits: try retireUnits(of: change)
        case .writeFiles: try writeFiles(of: change)
        case .setHostName: if let name = change.newName { try setHostName(name) }
        case .enableUnits: try enableUnits(of: change)
        case .saveGeneration:
            try saveGeneration(generation.text, source: generation.source, as: generation.number)
        case .followUp: try followUp(change, run)
        case .recordCompletion: try recordCompletion(of: change)
        case .startDaemons: try startDaemons(after: change, run)
        case .importKeys: try importKeys(of: change.config)
        }
    }

    /// The failure of an optional part fails the run, but does not end it.
    func attempt(isOptional: Bool, _ body: () throws(Diagnostic) -> Void) throws(Diagnostic) {
        do {
            try body()
        } catch {
            guard isOptional else { throw error }
            outcome.noteFault(error)
        }
    }

    private func unitRequests(after change: PlannedChange) throws(Diagnostic) -> UnitRequests {
        let requests = UnitRequests(
            isLive ? change.config.units : [], changed: change.changedUnits,
            log: try records.commandLog())
        try attempt(isOptional: change.isRestoring) { () throws(Diagnostic) in
            if !requests.units.isEmpty { try saveState(outcome.hasFailed ? .failed : .starting) }
        }
        return requests
    }

    /// Checks everything, and creates the users, whose IDs the rest of the plan needs.
    private func begin(_ text: [UInt8], _ validated: Reading, source: String, mode: Mode)
        throws(Diagnostic) -> PlannedChange?
    {
        var change = try prepare(text, validated, mode)
        if let change, change.plan.abandonsData, mode == .laterBoot {
            try systemctl.stopDaemons(hostName: change.machine.hostName)
        }
        guard let first = change, !first.hasErrors else {
            outcome.diagnostics += change?.diagnostics ?? []
            return nil
        }
        if !outcome.hasFailed { state.source = source }
        if mode != .laterBoot,
            !first.accounts.isEmpty || !first.writes.isEmpty || !first.removals.isEmpty
                || first.newName != nil
        {
            try saveState(.applying)
        }
        if !first.accounts.isEmpty {
            let accounts = try facts().accounts
            inventory.grants?.willGive(to: first.config.users, accounts)
            try records.save(inventory)
            for account in first.accounts { try perform(account) }
            change = try prepare(text, validated, mode)
        }
        outcome.diagnostics += change?.diagnostics ?? []
        return change?.hasErrors == false ? change : nil
    }

    private func perform(_ account: AccountChange) throws(Diagnostic) {
        // chpasswd has no --prefix before shadow 4.14, and its --root needs privileges.
        let place =
            isLive ? [] : [account.program == "chpasswd" ? "--root" : "--prefix", tree.path]
        try Subprocess(
            [account.program] + place + account.arguments,
            input: account.input.map { Array($0.utf8) }, on: loop
        )
        .check(account.summary, line: account.line)
        outcome.changes.append(account.summary)
    }

    /// Saves what is about to be written, and the files that it replaces.
    private func record(_ change: PlannedChange) throws(Diagnostic) {
        try recordWrites(change.writes)
        let entries = change.writes + change.removals
        inventory.schedule(after: isLive ? entries : entries.filter(\.isTrustedCertificate))
        if !change.unitsToEnable.isEmpty {
            let linked = linkedUnits(in: "/etc").union(linkedUnits(in: "/run"))
            for unit in change.unitsToEnable where !linked.contains(unit.name) {
                inventory.enabledUnits[unit.name] = unit.isRuntime
            }
        }
        if !change.isRestoring, !change.writes.isEmpty || !change.removals.isEmpty {
            inventory.isIncomplete = true
            inventory.users += change.config.users.map(\.name).filter {
                !inventory.users.contains($0)
            }
        }
        try records.save(inventory)
    }

    func recordWrites(_ entries: [Plan.Entry]) throws(Diagnostic) {
        for entry in entries where !entry.isPermanent {
            let present = try tree.entry(at: entry.path)
            if inventory.willWrite(entry, over: present) {
                try records.saveOriginal(present?.bytes ?? [], of: entry.path)
            }
        }
    }

    private func recordCompletion(of change: PlannedChange) throws(Diagnostic) {
        var released: [String] = []
        if !change.isRestoring {
            released = inventory.didApply(change.plan)
            inventory.users = change.config.users.map(\.name)
            inventory.grants?.didApply(change.config.users)
        }
        try records.save(inventory)
        for path in released { try records.removeOriginal(of: path) }
    }

    private func writeFiles(of change: PlannedChange) throws(Diagnostic) {
        try write(change.writes)
        for entry in change.removals {
            try tree.write(entry)
            outcome.changes.append(entry.removalSummary)
        }
        state.variables = change.variables
    }

    func write(_ entries: [Plan.Entry]) throws(Diagnostic) {
        try tree.write(entries) { outcome.changes.append($0.summary) }
    }

    func setHostName(_ name: String) throws(Diagnostic) {
        guard unsafe sethostname(name, name.utf8.count) == 0 else {
            throw FileError.system(errno).diagnostic("set the host name to", name)
        }
        outcome.changes.append("hostname \(name)")
    }

    // MARK: Units

    private func stopDaemons(for change: inout PlannedChange) throws(Diagnostic) {
        change.hasStoppedDaemons = try systemctl.isRunning(Systemctl.target)
        try systemctl.stopDaemons(hostName: change.machine.hostName)
    }

    /// While their files exist: systemd needs them for `ExecStop=` and `[Install]`.
    func retireUnits(of change: PlannedChange) throws(Diagnostic) {
        for unit in change.unitsToDisable {
            let runtime =
                inventory.enabledUnits.removeValue(forKey: unit) == true ? ["--runtime"] : []
            let done = systemctl.run(["disable", "--no-reload"] + runtime, [unit])
            if done.errors.contains("Removed") { outcome.changes.append("disable \(unit)") }
            if done.status != 0 { outcome.diagnostics.append(Diagnostic(.warning, done.errors)) }
        }
        guard isLive, !change.unitsToStop.isEmpty else { return }
        let done = systemctl.run(["stop"], change.unitsToStop)
        if done.status != Systemctl.notInstalled {
            try done.check("stop the units that are no longer listed")
        }
        outcome.changes += change.unitsToStop.map { "stop \($0)" }
    }

    /// A unit that cannot be enabled does not hold up the others.
    private func enableUnits(of change: PlannedChange) throws(Diagnostic) {
        for isRuntime in [false, true] {
            let units = change.unitsToEnable.filter { $0.isRuntime == isRuntime }
            var enabled =
                units.isEmpty ? [] : try? systemctl.enable(units.map(\.name), isRuntime: isRuntime)
            for unit in enabled == nil ? units : [] {
                do throws(Diagnostic) {
                    enabled =
                        (enabled ?? [])
                        + (try systemctl.enable([unit.name], isRuntime: isRuntime, line: unit.line))
                } catch {
                    outcome.diagnostics.append(error)
                }
            }
            outcome.changes += (enabled ?? []).map { "enable \($0)" }
            if isLive, enabled?.isEmpty == false, !inventory.pending.contains(.reloadSystemd) {
                inventory.pending.insert(.reloadSystemd, at: 0)
            }
        }
        // This link matters only at the next boot, so it needs no reload.
        if change.runsDaemons, !tree.exists(Systemctl.targetLink) {
            outcome.changes += try systemctl.enable([Systemctl.target]).map { "enable \($0)" }
        }
    }
}

extension Plan.Entry {
    /// For one of `PlannedChange.removals`.
    var removalSummary: String { "\(content == .absent ? "remove" : "restore") \(path)" }

    /// As `plan` and `apply` print it.
    var summary: String {
        guard content != .absent else { return removalSummary }
        return "\(content == .mask ? "mask" : content == .noMask ? "unmask" : "write") \(path)"
    }
}
