internal import CloudConfig
internal import Daemon
internal import Glibc

/// Compares a cloud-config with the machine. Nothing here writes.
extension Provisioner {
    typealias Mode = ProvisionRun.Mode

    func run(_ mode: Mode) -> ProvisionRun {
        var run = ProvisionRun(mode, state, inventory)
        (run.isLive, run.isRecovering) = (isLive, isRecovering)
        return run
    }

    /// Nil when an address is missing, which `outcome` then says. `validated` is `Validation.read(text)`.
    func prepare(_ text: [UInt8], _ validated: Reading, _ mode: Mode) throws(Diagnostic)
        -> PlannedChange?
    {
        let values = run(mode).values(of: validated.usedVariables, in: variables)
        let reading =
            validated.usedVariables.isEmpty
            ? validated
            : Validation.read(text, variables: Variables(addresses: [], environment: values))
        guard let config = reading.config else {
            outcome.diagnostics += reading.diagnostics
            outcome.isInvalid = true
            return nil
        }
        var machine = try facts()
        let accounts = machine.accounts
        if accounts.isKnown { machine.accounts = accounts.adding(config.users) }
        machine = try addingFiles(of: config, to: machine)
        var change = run(mode).change(to: config, on: machine, values: values)
        let plan = change.plan
        change.diagnostics =
            reading.diagnostics + plan.diagnostics + notes(config, plan, accounts, mode)
        if !change.isRestoring, accounts.isKnown {
            change.accounts = AccountChange.needed(
                for: config.users, accounts, createsHomes: isLive)
            change.accounts += inventory.grants?.withdrawals(keeping: config.users, accounts) ?? []
        }
        try compareFiles(&change)
        try compareStoreOptions(&change, mode)
        compareEnabledUnits(&change)
        if !isLive { change.diagnostics += linksOutOfTree(change) }
        return change
    }

    /// Warnings about what this machine or tree cannot provide.
    private func notes(_ config: CloudConfig, _ plan: Plan, _ accounts: Accounts, _ mode: Mode)
        -> [Diagnostic]
    {
        var notes: [String] = []
        if !tree.setsOwners, plan.entries.contains(where: { $0.owner != .root }) {
            notes.append("owners are not set, because this is not run as root")
        }
        if !accounts.isKnown, !config.users.isEmpty {
            notes.append(
                "the users are created at the first boot, because there is no '/etc/passwd'")
        }
        let needsBoot =
            plan.entries.contains(where: \.isVolatile)
            || config.units.contains { $0.command == .start && !$0.isEnabled }
        if isLive, mode == .manual, needsBoot, !records.has(.booted),
            systemctl.enablement(Systemctl.bootService) != "enabled"
        {
            notes.append(
                "unit commands and runtime files will not be repeated after a reboot, because "
                    + "\(Systemctl.bootService) is not enabled")
        }
        return notes.map { Diagnostic(.warning, $0) }
    }

    private func compareFiles(_ change: inout PlannedChange) throws(Diagnostic) {
        for entry in change.plan.entries where !change.isRestoring || entry.isRefreshed {
            do throws(Diagnostic) {
                if try tree.differs(entry) { change.writes.append(entry) }
            } catch {
                change.diagnostics.append(error)
            }
        }
        for path in change.isRestoring ? [] : inventory.dropped(by: change.plan) {
            let original = try records.original(of: path)
            switch inventory.removal(
                of: path, present: try tree.entry(at: path), originalBytes: original)
            {
            case .restore(let entry): change.removals.append(entry)
            case .keep:
                let message =
                    "'\(path)' is no longer listed, but stays because it was changed after it was written"
                change.diagnostics.append(Diagnostic(.warning, message))
            case .alreadyDone: break
            }
        }
    }

    private func compareEnabledUnits(_ change: inout PlannedChange) {
        let linked =
            change.config.units.contains(where: \.isEnabled)
            ? [false: linkedUnits(in: "/etc"), true: linkedUnits(in: "/run")] : [:]
        change.compareEnabledUnits(with: inventory) {
            linked[$0.isRuntime]?.contains($0.name) == true
        }
    }

    /// The units that some other unit wants or requires through a link below `top`.
    func linkedUnits(in top: String) -> Set<String> {
        Set(dependencyDirectories(in: top).flatMap { (try? tree.names(in: $0)) ?? [] })
    }

    private func dependencyDirectories(in top: String) -> [String] {
        let units = top + "/systemd/system"
        return ((try? tree.names(in: units)) ?? []).filter { name in
            [".wants", ".requires", ".upholds"].contains(where: name.hasSuffix)
        }.map { "\(units)/\($0)" }
    }

    /// `systemctl --root` and the shadow tools open plain paths, so they would follow these.
    private func linksOutOfTree(_ change: PlannedChange) -> [Diagnostic] {
        var paths: [String] = []
        if !change.unitsToEnable.isEmpty || !change.unitsToDisable.isEmpty {
            paths += ["/etc", "/run"].flatMap {
                [$0, $0 + "/systemd", $0 + "/systemd/system"] + dependencyDirectories(in: $0)
            }
        }
        if !change.accounts.isEmpty {
            paths += ["", "/passwd", "/group", "/shadow", "/gshadow", "/subuid", "/subgid"].map {
                "/etc" + $0
            }
        }
        return paths.filter { path in
            var info = stat()
            return unsafe lstat(tree.outside(path), &info) == 0 && info.st_mode & S_IFMT == S_IFLNK
        }.map {
            Diagnostic(
                .error, "cannot enable units or add users: '\(tree.outside($0))' is a symbolic link"
            )
        }
    }
}
