internal import UnitFiles

/// Keeps the bindings of units to the machines of their data.
///
/// A binding is decided before the assignment that needs it, so the store never has the assignment
/// alone. A unit that an earlier release has assigned is adopted where it is.
extension Placement {
    /// A binding as the store has it, or its removal.
    package mutating func set(_ binding: VolumeBinding, isStored: Bool) {
        guard !isStored || !volumeTable.bindings(of: binding.unit).contains(binding) else { return }
        volumeTable.set(binding, isStored: isStored)
        free(machines.place(of: binding.machine))
        // It may have kept a unit from every machine; see `VolumeTable.kindMismatch`.
        if binding.volume.kind == .podman, binding.isAbandoned || !isStored {
            for host in machines.hosts.indices { free(host) }
        }
        guard let job = places[binding.unit.description].map({ Int($0) }) else { return }
        touch(job)
        touchFollowers(of: job)
        touchLeaders(of: job)
    }

    /// Those that the unit must be beside, recursively, since its data holds them too.
    mutating func touchLeaders(of job: Int) {
        var (open, seen) = ([job], Set([job]))
        while let member = open.popLast() {
            for other in jobs[member].kind.map({ kinds[$0].need.beside }) ?? [] {
                guard let other = places[other.description].map({ Int($0) }),
                    seen.insert(other).inserted
                else { continue }
                touch(other)
                open.append(other)
            }
        }
    }

    /// The ID that the machine must have to carry out the unit's assignment; empty for any.
    package func requiredID(of machine: String, for unit: String) -> String {
        guard let job = places[unit], jobs[Int(job)].hasExtras, extras[Int(job)]?.keepsData == true
        else { return "" }
        return machines.known(machine).flatMap { machines.hosts[$0].machine?.id } ?? ""
    }

    // MARK: Adoption

    /// Comes before all other decisions, which must know where the data is.
    mutating func adoptUnits(_ decisions: inout [Decision]) {
        for job in adoptions where extras[job]?.keepsData == true { adopt(job, &decisions) }
        adoptions.removeAll(keepingCapacity: true)
    }

    private mutating func adopt(_ job: Int, _ decisions: inout [Decision]) {
        let known = volumeTable.bindings(of: jobs[job].name)
        for volume in volumes(of: job, as: jobs[job].kind!)
        where !known.contains(where: { $0.volume == volume }) {
            if latentVolumes.isShared(volume, with: jobs[job].name, volumeTable) { continue }
            let users = jobs[job].assignments.filter { assignment in
                guard assignment.isAssigned, let kind = assignment.kind else { return false }
                // The copy of a cache or a global unit gives way to one that others keep. So does a
                // unit that runs a file which a restored store does not know.
                let isKnown = assignment.assigned != nil || assignment.version == jobs[job].version
                return volumes(of: job, as: kind).contains(volume)
                    && (kinds[kind].need.keepsData && isKnown
                        || volumeTable.shared(volume, with: jobs[job].name) == nil)
            }
            guard let host = (users.first(where: \.isRunning) ?? users.first).map({ Int($0.host) }),
                known.allSatisfy({ $0.isAbandoned || $0.machine == machines.hosts[host].name })
            else { continue }
            bind(volume, of: job, to: host, &decisions)
        }
    }

    /// Binds a unit that looks for a machine to the unrecorded copies that hold it. The unit may have
    /// to wait, and a machine that goes offline meanwhile no longer lists what it has.
    mutating func recordFoundCopies(of job: Int, _ decisions: inout [Decision]) {
        guard !volumeTable.isEmpty, extras[job]?.keepsData == true else { return }
        for site in ownSites(of: job)
        where volumeTable.copy(of: site.volume, on: site.machine)?.isRecorded == false {
            guard let host = machines.known(site.machine) else { continue }
            bind(site.volume, of: job, to: host, &decisions)
        }
    }

    // MARK: Assignments

    /// Records what follows from assigning the unit's desired file to the machine.
    mutating func recordVolumes(of job: Int, on host: Int, _ decisions: inout [Decision]) {
        let kind = jobs[job].kind!
        if kinds[kind].need.keepsData {
            for volume in volumes(of: job, as: kind) { bind(volume, of: job, to: host, &decisions) }
        } else if !volumeTable.isEmpty, !kinds[kind].need.isGlobal {
            // The file allows these to be left behind. A volume that it does not name may come back.
            let left = volumes(of: job, as: kind)
            for binding in volumeTable.bindings(of: jobs[job].name)
            where binding.machine != machines.hosts[host].name
                && (binding.volume.kind == .sticky || left.contains(binding.volume))
            {
                unbind(binding, &decisions)
            }
        }
    }

    private mutating func bind(
        _ volume: UnitVolume, of job: Int, to host: Int, _ decisions: inout [Decision]
    ) {
        let (name, machine) = (jobs[job].name, machines.hosts[host].name)
        let id = machines.hosts[host].machine?.id ?? ""
        var binding = VolumeBinding(name, volume, on: machine, machineID: id)
        binding.isInDoubt =
            volumeTable.copy(of: volume, on: machine)?.current.first?.isInDoubt == true
        guard !volumeTable.bindings(of: name).contains(binding) else { return }
        // The abandoned copy is gone, or the unit could not be here.
        for old in volumeTable.copy(of: volume, on: machine)?.abandoned ?? [] where old.unit != name
        {
            // Without its binding, nothing would show that the other unit is assigned with that copy.
            if let other = places[old.unit.description].map({ Int($0) }) {
                leaveWrongCopies(other, &decisions)
                touch(other)
            }
            unbind(old, &decisions)
        }
        volumeTable.set(binding, isStored: true)
        decisions.append(.bind(binding))
    }

    private mutating func unbind(_ binding: VolumeBinding, _ decisions: inout [Decision]) {
        volumeTable.set(binding, isStored: false)
        decisions.append(.unbind(binding))
    }

    /// Stops the unit at once wherever it is assigned without its data: after an operator has chosen
    /// another copy, on a machine that was installed again, or where an earlier release has moved it.
    /// It also stops a unit that a move holds.
    mutating func leaveWrongCopies(_ job: Int, _ decisions: inout [Decision]) {
        let own = volumeTable.bindings(of: jobs[job].name)
        for assignment in jobs[job].assignments where assignment.isAssigned {
            let host = machines.hosts[Int(assignment.host)]
            guard let kind = assignment.kind, kinds[kind].need.keepsData else { continue }
            let isWrong = volumes(of: job, as: kind).contains { volume in
                let bindings = own.filter { $0.volume == volume }
                guard let current = bindings.first(where: { !$0.isAbandoned }) else {
                    return bindings.contains { $0.machine == host.name && !host.mayHold($0) }
                }
                return !host.mayHold(current)
            }
            let isHeld = volumeTable.hold(of: jobs[job].name) != nil
            if isWrong || isHeld { release(job, Int(assignment.host), &decisions) }
        }
    }
}

extension Host {
    fileprivate func mayHold(_ binding: VolumeBinding) -> Bool {
        machine.map(binding.isOn) ?? (binding.machine == name)
    }
}
