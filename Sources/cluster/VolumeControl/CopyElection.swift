internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
internal import Volumes
internal import Wire

/// Finds the newest copy of one volume in what the machines have stamped on their disks.
///
/// A copy is stamped before a unit writes to it, and its stamp names the machines that could take
/// over from it. So the highest generation is the newest once those machines have reported.
struct CopyElection {
    struct Candidate: Equatable {
        let machine: String
        let generation: UInt64
    }

    struct Doubt {
        let reason: String
        /// The online machine to choose; empty for none.
        var best = ""
    }

    /// The current records of the volume on one machine, one for each unit.
    let records: [VolumeRecord]
    let draft: Draft

    var home: String { records[0].machine }
    var generation: UInt64 { records.map(\.generation).max() ?? 0 }
    private var volume: UnitVolume? { records[0].volume }
    private var machines: [String: MachineRecord] { draft.view.machines }

    // MARK: Reports

    /// A machine of an earlier release has only its inventory.
    func hasReported(_ name: String) -> Bool {
        guard let machine = machines[name] else { return false }
        return machine.ledger.map { $0.cluster == draft.context.cluster }
            ?? (machine.inventory != nil)
    }

    func hasCopy(_ name: String) -> Bool {
        hasReported(name) && machines[name]?.hasInPlace(volume) == true && !isForeign(name)
    }

    private func anyStamp(on name: String) -> VolumeStamp? { draft.stamps[volume]?[name] }

    func stamp(on name: String) -> VolumeStamp? {
        anyStamp(on: name).flatMap { $0.isOfData(of: records.map(\.unit)) ? $0 : nil }
    }

    /// Whether the machine's volume of this name is that of other units.
    private func isForeign(_ name: String) -> Bool {
        guard let found = anyStamp(on: name), found.isInPlace else { return false }
        return stamp(on: name) == nil
    }

    func records(on name: String, abandoned: Bool) -> [VolumeRecord] {
        (draft.view.volumes ?? []).filter {
            $0.machine == name && $0.abandoned == abandoned && $0.volume == volume
        }
    }

    /// Whether other units have a record of the volume there.
    func isTaken(_ name: String) -> Bool {
        name != home && !records(on: name, abandoned: false).isEmpty
    }

    /// The stamps of this data, by the machines' names.
    var stamps: [(machine: String, stamp: VolumeStamp)] {
        (draft.stamps[volume] ?? [:]).keys.sorted().compactMap { name in
            guard let stamp = stamp(on: name),
                records.contains(where: { stamp.units.contains($0.unit) }) || !isTaken(name)
            else { return nil }
            return (name, stamp)
        }
    }

    var highest: Candidate? {
        stamps.map { Candidate(machine: $0.machine, generation: $0.stamp.generation) }
            .max { $0.generation < $1.generation }
    }

    // MARK: The result

    /// The newest copy that is known. A volume that has moved while no unit ran has no new stamp, and
    /// is found by its departures.
    var winner: Candidate {
        var best = Candidate(machine: home, generation: generation)
        if let highest, highest.generation > generation { best = highest }
        var path = [best.machine]
        while let next = successor(of: path[path.count - 1]), !path.contains(next) {
            path.append(next)
        }
        let last = path[path.count - 1]
        guard path.count > 1, successor(of: last) == nil, stamp(on: last)?.tenure != .owned,
            hasCopy(last) || stamp(on: last)?.tenure == .arrived
        else { return best }
        return Candidate(machine: last, generation: min(best.generation, .max - 1) + 1)
    }

    private func successor(of name: String) -> String? {
        guard let stamp = stamp(on: name), stamp.tenure == .departed else { return nil }
        return ["", name].contains(stamp.successor) ? nil : stamp.successor
    }

    /// What the reports say against the winner.
    func conflict(with winner: Candidate) -> Doubt? {
        let name = winner.machine
        if let next = successor(of: name) {
            let state =
                hasCopy(next) ? "has an older generation" : "has not reported a copy of it"
            return Doubt(
                reason: "it has moved from '\(name)' to '\(next)', which \(state)",
                best: [next, name].first(where: hasCopy) ?? "")
        }
        guard !isTaken(name), !isForeign(name) else {
            return Doubt(
                reason: "it was last on '\(name)', where another unit has a volume of its name")
        }
        let followers = followers(of: winner)
        let rivals = machines.keys.sorted().filter { other in
            other != name && hasCopy(other) && !isTaken(other)
                && mayBeNewer(on: other, than: winner, isFollower: followers.contains(other))
        }
        return rivals.isEmpty ? nil : doubt(among: [name] + rivals)
    }

    /// Reported times of files lag behind, so only a long lead speaks for a copy.
    private func doubt(among names: [String]) -> Doubt {
        let reason =
            "it is not known whether \(names.map(describe).joined(separator: " or ")) is newer"
        let present = names.filter(hasCopy)
        let best = present.first { name in
            present.allSatisfy { $0 == name || isClearlyNewer(on: name, than: $0) }
        }
        if let best { return Doubt(reason: reason, best: best) }
        let command = VolumeBinding(records[0])?.abandonCommand ?? "martlet volume abandon"
        return Doubt(
            reason: "\(reason). The reported times do not decide that, so compare the files, "
                + "and run '\(command) --use MACHINE'")
    }

    private func isClearlyNewer(on name: String, than other: String) -> Bool {
        let (time, rival) = (modified(on: name), modified(on: other))
        return rival != 0 && time > rival && time - rival > VolumeSurvey.lagSeconds
    }

    /// An earlier release hands a volume over without a stamp, and a reset deletes the stamps.
    private func mayBeNewer(on name: String, than winner: Candidate, isFollower: Bool) -> Bool {
        guard let stamp = stamp(on: name), stamp.tenure != .unstamped else {
            return isFollower || name != home && records(on: name, abandoned: true).isEmpty
        }
        guard stamp.tenure == .owned else { return stamp.tenure != .arrived }
        let isGone = self.stamp(on: winner.machine).map { $0.wasFound && !$0.exists } ?? false
        return stamp.generation == winner.generation || name == home && isGone
    }

    /// The machines that may have taken over from the winner.
    private func followers(of winner: Candidate) -> [String] {
        let latest = stamps.filter {
            $0.machine == winner.machine || $0.stamp.generation >= max(winner.generation, 1) - 1
        }
        var names = latest.flatMap { $0.stamp.followers + [$0.stamp.successor] }
        if winner.machine == home {
            let data = records[0].data
            names += draft.transfers.copies(of: data).filter { $0.role == .standby }.map(\.machine)
            names += draft.transfers.operations(on: data).filter {
                $0.cluster != draft.context.cluster && $0.needsLostSource && $0.source == home
                    && $0.id / 1_000_000 >= winner.generation
            }.map(\.target)
        }
        return Set(names).subtracting(["", winner.machine]).sorted()
    }

    /// The machine on which the store before the restore has installed a copy that is newer than all
    /// that are recorded. No unit has written to it.
    var arrival: String? {
        let recorded = draft.transfers.copies(of: records[0].data).map(\.id) + records.map(\.copy)
        return stamps.filter { name, stamp in
            name != home && stamp.tenure == .arrived && draft.isOutdated(stamp) && !isTaken(name)
                && recorded.allSatisfy { $0 <= stamp.copy }
        }.max { $0.stamp.copy < $1.stamp.copy }?.machine
    }

    /// The report that is missing before the recorded copy is known to be the newest.
    var silence: Doubt? {
        guard machines.has(home, id: records[0].machineID), hasReported(home) else {
            let reason = "'\(home)' has not reported its copy"
            return Doubt(
                reason: reason + (arrival.map { ", and '\($0)' was to take over from it" } ?? ""),
                best: arrival ?? "")
        }
        let followers = followers(of: Candidate(machine: home, generation: generation))
        let outdated = machines.keys.filter { machines[$0]?.ledger != nil }.sorted()
        let best = hasCopy(home) ? home : ""
        if let name = (followers + outdated).first(where: { !hasReported($0) }) {
            return Doubt(
                reason: "'\(name)' has not reported, and may have a newer copy than '\(home)'",
                best: best)
        }
        return followers.first { machines[$0]?.ledger != nil && anyStamp(on: $0) == nil }.map {
            Doubt(
                reason:
                    "'\($0)' no longer knows of its copy, which may have been newer than that on '\(home)'",
                best: best)
        }
    }

    private func modified(on name: String) -> UInt64 {
        machines[name]?.inventory?.volumes.first { $0.volume == volume }?.modified ?? 0
    }

    private func describe(_ name: String) -> String {
        let time = modified(on: name)
        return "the copy on '\(name)'"
            + (time == 0 ? "" : " (changed at \(UTC.text(seconds: time)) or later)")
    }
}

extension Draft {
    /// One for each volume of the group.
    func elections(of group: VolumeGroup) -> [CopyElection] {
        Set(group.records.compactMap(\.volume)).sorted().map { volume in
            CopyElection(records: group.records.filter { $0.volume == volume }, draft: self)
        }
    }
}

extension VolumeStamp {
    var isInPlace: Bool { tenure == .owned || tenure == .arrived }
}

extension ClusterView {
    /// The stamps that were reported to this store, by volume and machine.
    func stamps(in cluster: UInt64) -> [UnitVolume?: [String: VolumeStamp]] {
        var all: [UnitVolume?: [String: VolumeStamp]] = [:]
        for name in machines.keys.sorted() {
            guard let ledger = machines[name]?.ledger, ledger.cluster == cluster else { continue }
            for stamp in ledger.stamps { all[stamp.volume, default: [:]][name] = stamp }
        }
        return all
    }
}
