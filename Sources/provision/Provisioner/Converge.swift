internal import CloudConfig
internal import Daemon
internal import Glibc

/// Brings files, host name, enabled units and daemons in line with one valid cloud-config.
extension Provisioner {
    enum Mode {
        /// `martlet provision apply`
        case manual
        /// A boot with a cloud-config that this machine has not applied yet.
        case firstBoot
        /// A boot with the stored cloud-config: only what a reboot undoes is restored.
        case laterBoot
    }

    /// What one run is going to do.
    private struct Change {
        var config: CloudConfig
        var machine: MachineFacts
        /// The entries of the plan that differ from the disk.
        var writes: [Plan.Entry]
        /// The host name, if the kernel has another one.
        var newName: String?
        var variables: [String: String]
        var runsDaemons: Bool

        /// Daemons that run under the old name, or outside the new cluster, must stop first.
        var stopsDaemons: Bool {
            newName.map { Names.short($0) != Names.short(machine.hostName) } == true
                || config.cluster != nil && machine.clusterRole == nil
        }
    }

    /// Returns the unit jobs that remain, or nil if errors, which are in `outcome`, prevented every
    /// change. `validated` is `Validation.read(text)`. The lock must be held.
    func converge(
        _ text: [UInt8], _ validated: Reading, source: String, mode: Mode
    ) throws(Diagnostic) -> UnitRequests? {
        guard let change = try prepare(text, validated, mode) else { return nil }
        if !outcome.hasFailed { state.source = source }
        if mode != .laterBoot, !change.writes.isEmpty || change.newName != nil {
            try saveState(.applying)
        }
        let wasActive = try stopDaemons(for: change)
        try write(change.writes)
        if let name = change.newName { try setHostName(name) }
        state.variables = change.variables
        if mode != .laterBoot {
            try records.save(text, as: .applied)
            state.appliedSource = source
        }
        let hasNewLinks = try enable(change.config.units, mode: mode, target: change.runsDaemons)
        if isLive {
            try notifySystemd(change, mode, hasNewLinks: hasNewLinks, wasActive: wasActive)
        }
        if mode != .laterBoot { state.isBootPending = false }
        let requests = UnitRequests(
            isLive ? change.config.units : [], changed: Set(change.writes.compactMap(\.unit)),
            log: try records.commandLog())
        if !requests.units.isEmpty { try saveState(outcome.hasFailed ? .failed : .starting) }
        return requests
    }

    private func prepare(_ text: [UInt8], _ validated: Reading, _ mode: Mode) throws(Diagnostic)
        -> Change?
    {
        let values = variableValues(validated.usedVariables, mode: mode)
        let reading =
            validated.usedVariables.isEmpty
            ? validated : Reading(text, variables: Variables(addresses: [], environment: values))
        guard let config = reading.config else {
            outcome.diagnostics += reading.diagnostics
            return nil
        }
        let machine = try facts(for: config)
        let runsDaemons = isLive && runsDaemons(config, mode)
        let plan = Plan(
            config, for: machine,
            naming: mode == .laterBoot ? .verify : runsDaemons ? .ensure : .leave)
        if plan.abandonsData, mode == .laterBoot {
            try systemctl.stopDaemons(hostName: machine.hostName)
        }
        let isRestoring = mode == .laterBoot && values == state.variables
        var diagnostics = validated.diagnostics + plan.diagnostics + notes(config, plan, mode)
        let writes = differing(plan.entries.filter { !isRestoring || $0.isVolatile }, &diagnostics)
        if !isLive, config.units.contains(where: \.isEnabled) { diagnostics += linksOutOfTree() }
        outcome.diagnostics += diagnostics
        guard !diagnostics.contains(where: { $0.kind == .error }) else { return nil }
        return Change(
            config: config, machine: machine, writes: writes,
            newName: isLive && plan.hostName != machine.hostName ? plan.hostName : nil,
            variables: values, runsDaemons: runsDaemons)
    }

    // MARK: Deciding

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
        return !isDeclined && (mode != .manual || config.cluster != nil || hasBootFailed)
    }

    /// Warnings about what this machine or tree cannot provide.
    private func notes(_ config: CloudConfig, _ plan: Plan, _ mode: Mode) -> [Diagnostic] {
        var notes: [String] = []
        if !tree.setsOwners, plan.entries.contains(where: { $0.owner != .root }) {
            notes.append("owners are not set, because this is not run as root")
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

    private func differing(_ entries: [Plan.Entry], _ diagnostics: inout [Diagnostic]) -> [Plan
        .Entry]
    {
        entries.filter { entry in
            do throws(Diagnostic) {
                return try tree.differs(entry)
            } catch {
                diagnostics.append(error)
                return false
            }
        }
    }

    /// `systemctl --root` creates its links by plain paths, so it would follow these.
    private func linksOutOfTree() -> [Diagnostic] {
        let paths = ["/etc", "/run"].flatMap { top in
            let units = top + "/systemd/system"
            let below = ((try? tree.names(in: units)) ?? []).filter { name in
                [".wants", ".requires", ".upholds"].contains(where: name.hasSuffix)
            }
            return [top, top + "/systemd", units] + below.map { "\(units)/\($0)" }
        }
        return paths.filter { path in
            var info = stat()
            return unsafe lstat(tree.outside(path), &info) == 0 && info.st_mode & S_IFMT == S_IFLNK
        }.map {
            Diagnostic(.error, "cannot enable units: '\(tree.outside($0))' is a symbolic link")
        }
    }

    // MARK: Performing

    func write(_ entries: [Plan.Entry]) throws(Diagnostic) {
        for entry in entries {
            try tree.write(entry)
            let verb =
                entry.content == .mask ? "mask" : entry.content == .noMask ? "unmask" : "write"
            outcome.changes.append("\(verb) \(entry.path)")
        }
    }

    private func setHostName(_ name: String) throws(Diagnostic) {
        guard unsafe sethostname(name, name.utf8.count) == 0 else {
            throw SystemError().diagnostic("set the host name to", name)
        }
        outcome.changes.append("hostname \(name)")
    }

    /// Whether martlet.target was active, if the daemons had to be stopped.
    private func stopDaemons(for change: Change) throws(Diagnostic) -> Bool {
        guard isLive, change.stopsDaemons else { return false }
        let wasActive = try systemctl.isRunning(Systemctl.target)
        try systemctl.stopDaemons(hostName: change.machine.hostName)
        return wasActive
    }

    /// A new host name needs a reload too: systemd expands `%l` when it loads a unit.
    private func notifySystemd(
        _ change: Change, _ mode: Mode, hasNewLinks: Bool, wasActive: Bool
    ) throws(Diagnostic) {
        let isRepeating = isRecovering && mode == .manual
        try reload(
            after: change.writes, always: hasNewLinks || change.newName != nil || isRepeating)
        guard change.runsDaemons || wasActive else { return }
        let isJoinChanged = change.writes.contains(where: \.isJoinSetting) || isRepeating
        try startDaemons(restartsJoin: change.config.cluster != nil && isJoinChanged, mode: mode)
    }

    /// Whether links were made. A unit that cannot be enabled does not hold up the others.
    private func enable(
        _ units: [CloudConfig.Unit], mode: Mode, target: Bool
    ) throws(Diagnostic) -> Bool {
        var enabled: [String] = []
        for unit in units
        where unit.isEnabled && (mode != .laterBoot || unit.isRuntime || isRecovering) {
            do throws(Diagnostic) {
                let isNew = try systemctl.enable(
                    unit.name, isRuntime: unit.isRuntime, line: unit.line)
                if isNew { enabled.append(unit.name) }
            } catch {
                outcome.diagnostics.append(error)
            }
        }
        let needsReload = !enabled.isEmpty
        // This link matters only at the next boot, so it needs no reload.
        if target, !tree.exists("/etc/systemd/system/multi-user.target.wants/\(Systemctl.target)"),
            try systemctl.enable(Systemctl.target)
        {
            enabled.append(Systemctl.target)
        }
        outcome.changes += enabled.map { "enable \($0)" }
        return needsReload
    }

    func reload(after writes: [Plan.Entry], always: Bool = false) throws(Diagnostic) {
        if always || writes.contains(where: \.needsReload) {
            try systemctl.run(["daemon-reload"]).check("reload systemd")
        }
        guard writes.contains(where: \.isNetworkFile) else { return }
        let network = "systemd-networkd.service"
        guard try systemctl.isRunning(network) else {
            let message = "the network files have no effect yet, because \(network) is not running"
            return outcome.diagnostics.append(Diagnostic(.warning, message))
        }
        try systemctl.run(["reload-or-restart"], [network]).check("reload '\(network)'")
    }

    /// Never waits: the daemons are ready only when enough other machines are up.
    private func startDaemons(restartsJoin: Bool, mode: Mode) throws(Diagnostic) {
        if restartsJoin {
            try systemctl.run(["restart", "--no-block"], [Systemctl.joinService])
                .check("restart '\(Systemctl.joinService)'")
            outcome.changes.append("restart \(Systemctl.joinService)")
        }
        if mode == .manual, outcome.changes.isEmpty, try systemctl.isRunning(Systemctl.target) {
            return
        }
        try systemctl.run(["start", "--no-block"], [Systemctl.target]).check(
            "start '\(Systemctl.target)'")
    }
}
