/// Decides what one run does with a valid cloud-config, and in which order.
package struct ProvisionRun: Equatable, Sendable {
    package enum Mode: Sendable {
        /// `martlet provision apply`
        case manual
        /// A boot with a cloud-config that this machine has not applied yet.
        case firstBoot
        /// A boot with the stored cloud-config: only what a reboot undoes is restored.
        case laterBoot
    }

    /// In the order in which they are performed, after the users have been created.
    package enum Step: CaseIterable, Sendable {
        /// The records precede the writes, so that the next run can complete or undo a killed one.
        case recordLastingSettings, recordChange
        /// Units stop while their files exist, and daemons under their old host name.
        case stopDaemons, retireUnits
        case writeFiles, setHostName, enableUnits, saveGeneration
        /// The running system takes up the files.
        case followUp
        case recordCompletion, startDaemons
        /// The download may need this cloud-config's network, proxy and CAs.
        case importKeys
    }

    package let mode: Mode
    package var state: ProvisionState
    package var inventory: Inventory
    /// False for a directory tree, where nothing is started.
    package var isLive = true
    /// The text is not the stored one.
    package var isNewText = false
    /// The text is an earlier generation.
    package var isRollback = false
    /// The previous run may have left systemd without its last changes.
    package var isRecovering = false

    package init(_ mode: Mode, _ state: ProvisionState, _ inventory: Inventory) {
        (self.mode, self.state, self.inventory) = (mode, state, inventory)
    }

    package var importsKeys: Bool { isLive && mode != .laterBoot && (isNewText || isRecovering) }

    /// After a reboot, systemd and the daemons have read their files anyway.
    private var repeatsReloads: Bool { isRecovering && mode == .manual }

    /// By their environment names. A later boot that finds no address keeps the previous one.
    package func values(of names: [Variables.Name], in present: Variables) -> [String: String] {
        var values: [String: String] = [:]
        for name in names {
            let previous = mode == .laterBoot ? state.variables[name.environment] : nil
            values[name.environment] = present.values[name] ?? previous
        }
        return values
    }

    /// The change before its plan is compared with the disk.
    package func change(to config: CloudConfig, on machine: MachineFacts, values: [String: String])
        -> PlannedChange
    {
        let runsDaemons = isLive && startsDaemons(for: config)
        let plan = Plan(
            config, for: machine,
            naming: mode == .laterBoot ? .verify : runsDaemons ? .ensure : .leave)
        return PlannedChange(
            config: config, machine: machine, plan: plan,
            newName: isLive && plan.hostName != machine.hostName ? plan.hostName : nil,
            variables: values, runsDaemons: runsDaemons,
            isRestoring: mode == .laterBoot && values == state.variables && !inventory.isIncomplete)
    }

    /// By hand, the daemons are started only for a cluster or to make up for a failed boot.
    private func startsDaemons(for config: CloudConfig) -> Bool {
        let isDeclined = config.units.contains {
            $0.name == "martlet.target" && ($0.isMasked == true || $0.command == .stop)
        }
        let hasBootFailed = state.isBootPending && state.appliedSource == nil
        let wantsDaemons = config.cluster != nil || config.usesLegacyDaemons
        return !isDeclined && (mode != .manual || wantsDaemons || hasBootFailed)
    }

    package func steps(for change: PlannedChange) -> [Step] {
        Step.allCases.filter { step in
            switch step {
            case .recordChange, .retireUnits, .writeFiles, .enableUnits, .recordCompletion: true
            case .recordLastingSettings: isNewText || isRollback
            case .stopDaemons: isLive && change.stopsDaemons
            case .setHostName: change.newName != nil
            case .saveGeneration: mode != .laterBoot
            case .followUp, .startDaemons: isLive
            case .importKeys: importsKeys
            }
        }
    }

    /// `pending` with what else is due. `release` identifies the running release: once the CA bundle
    /// was rebuilt in /etc, it hides that of every later release.
    package func followUps(_ pending: [Inventory.Step], for change: PlannedChange, release: String)
        -> [Inventory.Step]
    {
        let isBundleStale =
            inventory.certificateRelease.map { $0 != release }
            ?? change.plan.entries.contains(where: \.isTrustedCertificate)
        let due: [Inventory.Step] =
            (repeatsReloads || change.newName != nil ? [.reloadSystemd] : [])
            + (isBundleStale ? [.updateCertificates] : [])
        return due.filter { !pending.contains($0) } + pending
    }

    package func restartsJoin(for change: PlannedChange) -> Bool {
        change.joinsCluster && (change.writes.contains(where: \.isJoinSetting) || repeatsReloads)
    }
}
