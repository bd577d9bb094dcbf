internal import UnitFiles

/// Decides where a unit with data can be: only where that data is.
///
/// For each volume of its file, a unit's data is, in this order:
/// 1. where the unit has a binding for it;
/// 2. where another unit of the namespace has one, unless that is an instance of the same template;
/// 3. where a machine has found a copy without a binding on its disk.
///
/// If that names no machine, the unit stays where it has a binding from an earlier file. Only a unit
/// with none of these is free, and it avoids the copies that it must not start from.
///
/// A unit that others name in `MachineOf=` is held by their data too.
extension Placement {
    /// The volumes of the unit's file, with the unit's name filled in.
    mutating func volumes(of job: Int, as kind: Int32) -> [UnitVolume] {
        let name = jobs[job].name
        guard kinds[kind].need.volumes.isEmpty else {
            return kinds[kind].need.volumes.map { $0.resolved(for: name) }
        }
        return kinds[kind].need.keepsData ? [UnitVolume(.sticky, name.description)] : []
    }

    /// The unit and, recursively, those that must be beside it, as far as they keep data.
    mutating func dataKeepers(of job: Int) -> [Int] {
        guard jobs[job].hasExtras, let kind = jobs[job].kind, !kinds[kind].need.isGlobal else {
            return []
        }
        guard !volumeTable.isEmpty else { return kinds[kind].need.keepsData ? [job] : [] }
        var (group, seen, next) = ([job], Set([job]), 0)
        while next < group.count {
            for follower in extras[group[next]]?.followers ?? []
            where jobs[follower].isWanted && seen.insert(follower).inserted {
                group.append(follower)
            }
            next += 1
        }
        return group.filter { extras[$0]?.keepsData == true }
    }

    /// Where the data is that holds the unit. It can start only if these are all on one machine.
    mutating func dataSites(of job: Int) -> [VolumeBinding] {
        for keeper in dataKeepers(of: job) {
            let sites = ownSites(of: keeper)
            if !sites.isEmpty { return sites }
        }
        return []
    }

    mutating func ownSites(of job: Int) -> [VolumeBinding] {
        let (name, kind) = (jobs[job].name, jobs[job].kind!)
        let own = volumeTable.bindings(of: name).filter { !$0.isAbandoned }
        let volumes = volumes(of: job, as: kind)
        var sites = volumes.compactMap { volume in
            own.first { $0.volume == volume } ?? volumeTable.shared(volume, with: name)
        }
        if kinds[kind].need.isSticky { sites += own }
        if let hold = volumeTable.hold(of: name) { sites.append(hold) }
        for volume in volumes where !sites.contains(where: { $0.volume == volume }) {
            if let site = unrecordedSite(of: volume, for: job, near: sites.first?.machine) {
                sites.append(site)
            }
        }
        return sites.isEmpty ? own : sites
    }

    /// A copy from a time when no record was kept: that beside the unit's other data, that on its
    /// machine, or else the newest. If the volume was abandoned, or another namespace has its name,
    /// nobody knows whose the copy is.
    private mutating func unrecordedSite(
        of volume: UnitVolume, for job: Int, near home: String?
    ) -> VolumeBinding? {
        let (name, kind) = (jobs[job].name, jobs[job].kind!)
        var best: (rank: Int, modified: UInt64, machine: String)?
        for copy in volumeTable.copies(of: volume) {
            guard copy.abandoned.isEmpty,
                copy.current.first.map({ $0.unit.namespace == name.namespace }) ?? true
            else { return nil }
            guard !copy.isRecorded, let modified = copy.modified,
                let host = machines.known(copy.machine), isSelected(host, by: kind)
            else { continue }
            let isAssigned = jobs[job].assignments[on: host]?.isAssigned == true
            let rank = copy.machine == home ? 2 : isAssigned ? 1 : 0
            guard best.map({ (rank, modified) > ($0.rank, $0.modified) }) ?? true
            else { continue }
            best = (rank, modified, copy.machine)
        }
        return best.map { VolumeBinding(name, volume, on: $0.machine) }
    }

    // MARK: Obstacles

    /// Why the data of the unit, or of those beside it, rules out this machine.
    mutating func dataObstacle(_ job: Int, _ host: Int) -> Obstacle? {
        guard let machine = machines.hosts[host].machine else { return nil }
        let sites = dataSites(of: job)
        guard sites.allSatisfy({ $0.isOn(machine) && $0.movingTo.isEmpty }) else {
            return .withoutData
        }
        if extras[job]?.keepsData == true, let kind = jobs[job].kind {
            let named = volumes(of: job, as: kind)
            guard volumeTable.kindMismatch(for: jobs[job].name, using: named, sites: sites) == nil
            else { return .withoutData }
        }
        // The followers of a unit that has data of its own cannot drive it away.
        let isHeld = extras[job]?.keepsData == true && !ownSites(of: job).isEmpty
        for keeper in isHeld ? [job] : dataKeepers(of: job) {
            for volume in volumes(of: keeper, as: jobs[keeper].kind!) {
                if let obstacle = wrongCopy(of: volume, for: keeper, on: host) { return obstacle }
            }
        }
        return nil
    }

    /// Whether the unit would find data on the machine that it must not start from.
    private mutating func wrongCopy(of volume: UnitVolume, for job: Int, on host: Int) -> Obstacle?
    {
        let (name, machine) = (jobs[job].name, machines.hosts[host].machine!)
        guard let copy = volumeTable.copy(of: volume, on: machine.name) else { return nil }
        let current = copy.current.filter { $0.isOn(machine) }
        if current.contains(where: { $0.unit == name }) { return nil }
        if current.contains(where: { !$0.admits(name) }) {
            return .foreignVolume
        }
        if copy.abandoned.contains(where: { $0.isOn(machine) }) {
            let isUnknown = volume.kind != .sticky && !machine.listsAllVolumes
            let isInUse = copy.abandoned.contains { isPresent($0.unit, on: host) }
            if copy.modified != nil || isUnknown || isInUse { return .oldCopy }
        }
        guard current.isEmpty else {
            // An instance that was told to start empty must not write to the data of another.
            let startsEmpty = volumeTable.bindings(of: name).contains {
                $0.volume == volume && $0.isAbandoned
            }
            return startsEmpty && !copy.isShared(with: name) ? .oldCopy : nil
        }
        guard copy.modified != nil else { return nil }
        return volumeTable.copies(of: volume).contains { !$0.abandoned.isEmpty } ? .oldCopy : nil
    }

    private func isPresent(_ unit: UnitName, on host: Int) -> Bool {
        places[unit.description].flatMap { jobs[Int($0)].assignments[on: host] }?.usesCapacity
            ?? false
    }

    /// A unit without data so far prefers a machine on which its volumes would be new.
    mutating func sharingPenalty(_ job: Int, _ host: Int) -> Double {
        guard extras[job]?.keepsData == true else { return 0 }
        let isTaken = volumes(of: job, as: jobs[job].kind!).contains { volume in
            let copy = volumeTable.copy(of: volume, on: machines.hosts[host].name)
            // A unit that has stopped first could otherwise return to the host path that it gave up.
            return copy.map {
                !$0.current.isEmpty || $0.modified != nil
                    || volume.kind == .sticky && !$0.abandoned.isEmpty
            } ?? false
        }
        return isTaken ? Limits.sharedVolume : 0
    }

    // MARK: Drains

    /// The data for which the unit stays on the machine: its own, or that of a unit beside it.
    mutating func anchor(of job: Int, on host: Int) -> UnitVolume? {
        guard !volumeTable.isEmpty, let machine = machines.hosts[host].machine else { return nil }
        var (group, seen, next) = ([job], Set([job]), 0)
        while next < group.count {
            let member = group[next]
            if let site = dataSites(of: member).first {
                return site.isOn(machine) ? site.volume : nil
            }
            for other in jobs[member].kind.map({ kinds[$0].need.beside }) ?? [] {
                guard let other = places[other.description].map({ Int($0) }),
                    seen.insert(other).inserted
                else { continue }
                group.append(other)
            }
            next += 1
        }
        return nil
    }

    /// The data for which the unit stays on the machine, even if that is drained.
    mutating func anchor(of unit: UnitName, on machine: String) -> UnitVolume? {
        guard let job = places[unit.description], let host = machines.known(machine) else {
            return nil
        }
        return anchor(of: Int(job), on: host)
    }

    // MARK: Reasons

    /// What a pending unit's data has to do with it, and the way out.
    mutating func dataReason(_ job: Int) -> String? {
        let sites = dataSites(of: job)
        if extras[job]?.keepsData == true, let kind = jobs[job].kind {
            let named = volumes(of: job, as: kind)
            let reason = volumeTable.kindMismatch(for: jobs[job].name, using: named, sites: sites)
            if let reason { return reason }
        }
        guard let site = sites.first else { return oldCopyReason(job) }
        if let held = sites.first(where: { !$0.movingTo.isEmpty }) {
            return "the \(held.volume) is switching to a copy on '\(held.movingTo)'"
        }
        let place = "the \(site.volume) is on '\(site.machine)'"
        let command = site.abandonCommand
        if let other = sites.first(where: { $0.machine != site.machine }) {
            return "\(place), but the \(other.volume) on '\(other.machine)'. Copy the latter to "
                + "'\(site.machine)', and run '\(other.abandonCommand) --use \(site.machine)'"
        }
        guard let machine = machines.known(site.machine).flatMap({ machines.hosts[$0].machine })
        else {
            return "\(place), which is offline. The unit starts when that machine returns, or when "
                + "a standby copy is promoted ('martlet volume promote'). If neither can happen, use "
                + "'martlet volume restore', or give the data up with '\(command)'"
        }
        guard !sites.allSatisfy({ $0.isOn(machine) }) else { return place }
        return "the \(site.volume) was on '\(site.machine)', which now has another machine ID. "
            + "'martlet volume restore --lost' takes its backup. To start without the data, use "
            + "'\(command)'; if the machine still has it, add '--use \(site.machine)'"
    }

    private mutating func oldCopyReason(_ job: Int) -> String? {
        for keeper in dataKeepers(of: job) {
            for volume in volumes(of: keeper, as: jobs[keeper].kind!)
            where volumeTable.copies(of: volume).contains(where: { !$0.abandoned.isEmpty }) {
                return "the \(volume) was abandoned, so the unit needs a machine without a copy; "
                    + "see 'martlet volume list'"
            }
        }
        return nil
    }
}
