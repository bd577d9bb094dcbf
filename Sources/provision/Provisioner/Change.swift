internal import CloudConfig
internal import Daemon
internal import Glibc

/// What one run is going to do.
struct Change {
    var config: CloudConfig
    var machine: MachineFacts
    var plan: Plan
    var accounts: [AccountChange] = []
    /// The entries of the plan that differ from the disk.
    var writes: [Plan.Entry] = []
    /// They undo what an earlier cloud-config wrote.
    var removals: [Plan.Entry] = []
    var unitsToEnable: [CloudConfig.Unit] = []
    var unitsToDisable: [String] = []
    /// The host name, if the kernel has another one.
    var newName: String?
    var variables: [String: String]
    var runsDaemons: Bool
    /// Only what a reboot undoes is written.
    var isRestoring = false
    var diagnostics: [Diagnostic] = []

    var hasErrors: Bool { diagnostics.contains { $0.kind == .error } }
    var joinsCluster: Bool { config.cluster != nil || config.etcdCluster != nil }
    var changedUnits: Set<String> { Set((writes + removals).compactMap(\.unit)) }

    /// The units whose files are deleted. A template stands for its instances.
    var unitsToStop: [String] {
        removals.filter { $0.content == .absent && !$0.isNetworkFile }.compactMap { entry in
            entry.unit.flatMap {
                entry.path.hasSuffix("/system/" + $0) ? $0.replacing("@.", with: "@*.") : nil
            }
        }
    }

    /// Daemons that run under the old name, or outside the new cluster, must stop first.
    var stopsDaemons: Bool {
        newName.map { Names.short($0) != Names.short(machine.hostName) } == true
            || joinsCluster && machine.clusterRole == nil && !machine.isInEtcdCluster
    }
}

/// Compares a cloud-config with the machine. Nothing here writes.
extension Provisioner {
    enum Mode {
        /// `martlet provision apply`
        case manual
        /// A boot with a cloud-config that this machine has not applied yet.
        case firstBoot
        /// A boot with the stored cloud-config: only what a reboot undoes is restored.
        case laterBoot
    }

    /// Nil when an address is missing, which `outcome` then says. `validated` is `Validation.read(text)`.
    func prepare(_ text: [UInt8], _ validated: Reading, _ mode: Mode) throws(Diagnostic) -> Change?
    {
        let values = variableValues(validated.usedVariables, mode: mode)
        let reading =
            validated.usedVariables.isEmpty
            ? validated
            : Validation.read(text, variables: Variables(addresses: [], environment: values))
        guard let config = reading.config else {
            outcome.diagnostics += reading.diagnostics
            return nil
        }
        let isRestoring = mode == .laterBoot && values == state.variables && !inventory.isIncomplete
        var machine = try facts()
        let accounts = machine.accounts
        if accounts.isKnown { machine.accounts = accounts.adding(config.users) }
        machine = try addingFiles(of: config, to: machine)
        let runsDaemons = isLive && runsDaemons(config, mode)
        let plan = Plan(
            config, for: machine,
            naming: mode == .laterBoot ? .verify : runsDaemons ? .ensure : .leave)
        var change = Change(
            config: config, machine: machine, plan: plan,
            newName: isLive && plan.hostName != machine.hostName ? plan.hostName : nil,
            variables: values,
            runsDaemons: runsDaemons, isRestoring: isRestoring)
        change.diagnostics =
            reading.diagnostics + plan.diagnostics + notes(config, plan, accounts, mode)
        if !isRestoring, accounts.isKnown {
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

    /// A later boot that finds no address keeps the previous one.
    private func variableValues(_ names: [Variables.Name], mode: Mode) -> [String: String] {
        let present = variables.values
        var values: [String: String] = [:]
        for name in names {
            let previous = mode == .laterBoot ? state.variables[name.environment] : nil
            values[name.environment] = present[name] ?? previous
        }
        return values
    }

    /// By hand, the daemons are started only for a cluster or to make up for a failed boot.
    private func runsDaemons(_ config: CloudConfig, _ mode: Mode) -> Bool {
        let isDeclined = config.units.contains {
            $0.name == Systemctl.target && ($0.isMasked == true || $0.command == .stop)
        }
        let hasBootFailed = state.isBootPending && state.appliedSource == nil
        let wantsDaemons = config.cluster != nil || config.usesLegacyDaemons
        return !isDeclined && (mode != .manual || wantsDaemons || hasBootFailed)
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
        if isLive, mode == .manual, needsBoot, !tree.exists(Provisioner.bootMarker),
            systemctl.enablement(Systemctl.bootService) != "enabled"
        {
            notes.append(
                "unit commands and runtime files will not be repeated after a reboot, because "
                    + "\(Systemctl.bootService) is not enabled")
        }
        return notes.map { Diagnostic(.warning, $0) }
    }

    private func compareFiles(_ change: inout Change) throws(Diagnostic) {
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

    private func compareEnabledUnits(_ change: inout Change) {
        let wanted = change.config.units.filter(\.isEnabled)
        let linked =
            wanted.isEmpty ? [:] : [false: linkedUnits(in: "/etc"), true: linkedUnits(in: "/run")]
        let changed = change.changedUnits
        change.unitsToEnable = wanted.filter { unit in
            (unit.isRuntime || !change.isRestoring)
                && (changed.contains(unit.name)
                    || linked[unit.isRuntime]?.contains(unit.name) != true)
        }
        change.unitsToDisable = inventory.enabledUnits.keys.sorted().filter { name in
            !change.isRestoring && !wanted.contains { $0.name == name }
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
    private func linksOutOfTree(_ change: Change) -> [Diagnostic] {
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
