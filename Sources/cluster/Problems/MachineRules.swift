internal import Base
internal import ClusterModel
internal import Plans
internal import UnitFiles
internal import Volumes
internal import Wire

extension ClusterView {
    func machineFindings(_ reboots: PlannedReboots, at now: Instant) -> [Finding] {
        let ofEach = machineNames.flatMap { name in
            let isRebooting = reboots.machines.contains(name)
            let transient = machines[name].map { daemons(of: name, $0) } ?? [offline(name, at: now)]
            return transient.map { $0.excused(if: isRebooting) } + disks(of: name)
                + (machines[name]?.health?.limits ?? []).map { $0.finding(on: name) }
                + [
                    clock(of: name), provisioningFailure(of: name),
                    Problem(cloudConfigOf: name, in: self),
                    updateAlarms(of: name),
                ]
                .compactMap { $0.map { Finding($0) } }
        }
        let rebooting = reboots.machines.filter { machines[$0] != nil }.map {
            let problem = problem(
                "reboot/\($0)", .machineOffline, .warning, on: $0, "holds the reboot lock",
                run: "martlet update status --all")
            return Finding(problem, after: nil)
        }
        let unstable = outages.keys.sorted().compactMap { instability(of: $0, at: now) }
        return ofEach + unstable + rebooting + removed + duplicateNames + duplicateAddresses
            + lostVolumes(reboots)
    }

    private func problem(
        _ id: String, _ kind: Problem.Kind, _ severity: Problem.Severity, on machine: String,
        _ cause: String, run command: String
    ) -> Problem {
        Problem(id, kind, severity, .init(.machine, machine), cause, run: command)
    }

    private func shell(_ machine: String, _ words: String) -> String {
        "martlet machine shell \(machine.shellWord) -- \(words)"
    }

    /// A machine that was drained first is expected to go, but is not forgotten.
    private func offline(_ name: String, at now: Instant) -> Finding {
        let isDrained = marks[name]?.draining == true
        var cause = isDrained ? "is offline, and has been told to drain" : "is offline"
        if rebootLocks[name]?.granted ?? 0 != 0 { cause = "has not come back from its reboot" }
        if let earlier = outages[name]?.earlier(at: now), earlier > 0 {
            cause += ", after \(counted(earlier, "outage")) in the \(outageWindow) before"
        }
        if nodes[name] != nil {
            // Each daemon has its own lease, so this also holds for a moment after a crash or a boot.
            cause += ", though martlet-discovery is still registered. If that lasts for a minute, "
            cause += "start martlet-scheduler there, or units may run twice"
        }
        let problem = problem(
            "machine/\(name)", .machineOffline, isDrained ? .warning : .error, on: name, cause,
            run: "martlet events --machine \(name.shellWord)")
        // A machine that joins publishes its provisioning before its scheduler starts.
        let isJoining = updateRecords[name] == nil && provisioning[name] != nil
        return Finding(problem, after: isJoining ? Limits.reaction : .seconds(0))
    }

    private var outageWindow: String { "\(Limits.outageWindow.wholeSeconds / 60) minutes" }

    /// It lasts through the outages and between them. Units with data cannot leave by themselves.
    private func instability(of name: String, at now: Instant) -> Finding? {
        let count = outages[name]?.recent(at: now).count ?? 0
        guard count >= Limits.unstableOutages else { return nil }
        var cause = "keeps dropping out: it went offline \(count) times in \(outageWindow)"
        var command = "martlet events --machine \(name.shellWord)"
        let standby = volumeTransfers.copies.first {
            $0.role == .standby && $0.source == name && machines[$0.machine] != nil
        }
        if let standby {
            let volume = standby.contents.name
            cause += "; move volume '\(volume)' to its standby copy on '\(standby.machine)'"
            command = "martlet volume move \(volume.shellWord) \(standby.machine.shellWord)"
        }
        return Finding(
            problem("outages/\(name)", .machineUnstable, .warning, on: name, cause, run: command))
    }

    private func daemons(of name: String, _ record: MachineRecord) -> [Finding] {
        (record.health?.daemons ?? []).filter { !$0.failure.isEmpty }.map { daemon in
            let verb = daemon.failure == MachineMonitor.stopped ? "start" : "status"
            let problem = problem(
                "daemon/\(name)/\(daemon.unit)", .daemonFailed, .error, on: name,
                "has a failed daemon, \(daemon.unit): \(daemon.failure)",
                run: shell(name, "systemctl \(verb) \(daemon.unit.shellWord)"))
            return Finding(problem, since: daemon.since)
        }
    }

    private func disks(of name: String) -> [Finding] {
        (machines[name]?.health?.disks ?? []).compactMap { disk in
            guard disk.isFilling else { return nil }
            let user =
                "; of the units, '\(disk.largestUnit)' has the most, \(disk.largestBytes >> 20) MiB"
            return Finding(
                problem(
                    "disk/\(name)\(disk.path)", .diskFilling,
                    disk.isFull ? .error : .warning, on: name,
                    "has a disk that is \(disk.usedPercent)% full: \(disk.path), with \(disk.freeBytes >> 20) MiB free"
                        + (disk.largestUnit.isEmpty ? "" : user),
                    run: shell(name, "du -xh --max-depth=3 \(disk.path.shellWord)")))
        }
    }

    private func clock(of name: String) -> Problem? {
        let offset = machines[name]?.health?.clockOffset ?? 0
        guard offset.magnitude >= Limits.clockWarning else { return nil }
        return problem(
            "clock/\(name)", .clockWrong, offset.magnitude >= Limits.clockError ? .error : .warning,
            on: name,
            "has a clock that is \(offset.magnitude) s \(offset > 0 ? "ahead of" : "behind") the store members'",
            run: shell(name, "timedatectl timesync-status"))
    }

    private func provisioningFailure(of name: String) -> Problem? {
        provisioning[name]?.failure.map {
            problem(
                "provisioning/\(name)", .provisioningFailed, .error, on: name,
                "could not apply its cloud-config: \($0)",
                run: "martlet provision status --machines \(name.shellWord)")
        }
    }

    private func updateAlarms(of name: String) -> Problem? {
        guard let alarms = updateRecords[name]?.alarms, !alarms.isEmpty else { return nil }
        return problem(
            "update-alarm/\(name)", .updateAlarm, .warning, on: name,
            "may miss updates: \(alarms.joined(separator: "; "))",
            run: "martlet update why --machine \(name.shellWord)")
    }

    /// The record outlasts the last call, so the machine may have been reset and have joined since.
    private var removed: [Finding] {
        removedMachines.filter { machines[$0.key]?.address != $0.value }.map { name, address in
            Finding(
                problem(
                    "removed/\(name)", .machineRemoved, .warning, on: name,
                    "was removed, but still calls from \(address). Shut it down, or run "
                        + "'martlet machine reset --local' on it",
                    run: "martlet machine reset --help"))
        }
    }

    private var duplicateNames: [Finding] {
        nameConflicts.map { name, conflict in
            // The conflict outlasts the earlier registration until the machine tries again.
            let addresses = machines[name].map { [$0.address] } ?? nodes[name]?.addresses ?? []
            let isSuccessor = addresses.contains(conflict.address)
            return Finding(
                problem(
                    "name/\(name)", .duplicateName, .error, on: name,
                    "has a duplicate at \(conflict.address): \(conflict.reason)",
                    run: "martlet machine list"),
                after: isSuccessor ? Limits.oldRegistration : .seconds(0))
        }
    }

    /// Schedulers on one kernel may share an address.
    private var duplicateAddresses: [Finding] {
        Dictionary(grouping: machines, by: \.value.reachableHost).compactMap { address, sharing in
            guard Set(sharing.map(\.value.boot)).count > 1, !address.isEmpty,
                !address.hasPrefix("127.")
            else { return nil }
            let names = sharing.map(\.key).sorted()
            let others = names.dropFirst().map { "'\($0)'" }.joined(separator: ", ")
            return Finding(
                problem(
                    "address/\(address)", .duplicateAddress, .error, on: names[0],
                    "has the same address as \(others): \(address)", run: "martlet machine list"))
        }
    }

    /// It is an error if a unit that should run needs the data.
    private func lostVolumes(_ reboots: PlannedReboots) -> [Finding] {
        let absent = (volumes ?? []).filter { record in
            machines[record.machine].map { !record.machineID.isEmpty && $0.id != record.machineID }
                ?? true
        }
        var specs = SpecCache(self)
        return VolumeList(absent, machines: [:]).copies.filter { $0.state != .abandoned }.map {
            copy in
            let name =
                (copy.namespace.isEmpty || copy.volume.kind == .sticky ? "" : copy.namespace + ":")
                + copy.volume.name
            let isNeeded = copy.units.contains { desiredState(of: $0)?.target == .launched }
            let users = copy.users.isEmpty ? "no unit" : copy.users.joined(separator: ", ")
            let state = machines[copy.machine] == nil ? "is offline" : "was installed again"
            let problem = Problem(
                "volume/\(copy.machine)/\(name)", .volumeLost, isNeeded ? .error : .warning,
                .init(.volume, name),
                "is on '\(copy.machine)', which \(state); used by \(users)"
                    + (isNeeded ? promotionNotice(for: copy.data, on: copy.machine, &specs) : ""),
                run: remedy(forLost: copy.data))
            return Finding(problem).excused(if: reboots.machines.contains(copy.machine))
        }
    }
}

extension Problem {
    fileprivate init?(cloudConfigOf name: String, in view: ClusterView) {
        guard view.configRollout?.hasEnded != false,
            let config = ClusterConfig.missing(on: name, marked: view.marks[name], in: view)
        else { return nil }
        let file = String(config.source.trimmingPrefix("martlet provision apply ")).replacing(
            " --machines", with: "")
        self.init(
            "cloud-config/\(name)", .cloudConfigDiffers, .warning, .init(.machine, name),
            "does not have the cloud-config '\(file)', which the cluster has for '\(config.selector)'",
            run: "martlet provision apply \(file.shellWord) --machines \(config.selector.shellWord)"
        )
    }
}
