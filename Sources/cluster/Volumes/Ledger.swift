internal import Base
package import UnitFiles
package import Wire

/// What a machine writes down about its volumes, and which starts that forbids.
///
/// Invariants:
/// - The generation of a volume's data never falls.
/// - Only a new generation lets a unit start without a volume that was found.
extension VolumeLedger {
    package var volumes: [UnitVolume] { stamps.compactMap(\.volume) }

    package func stamp(of volume: UnitVolume?) -> VolumeStamp? {
        stamps.first { $0.volume == volume }
    }

    /// Takes the assignment of a unit whose file names these volumes. The `latent` ones may have no record.
    package mutating func accept(
        _ grants: [VolumeGrant], for unit: String, using named: [UnitVolume], latent: [UnitVolume]
    ) {
        for grant in grants {
            guard let volume = grant.volume else { continue }
            change(volume) { [cluster] in
                $0.awaitsLeader = grant.cluster != cluster || cluster == 0
                if !$0.awaitsLeader { $0.take(grant, for: unit) }
            }
        }
        // A leader of an earlier release does not say whether the volume is meant to be new.
        for volume in named
        where stamp(of: volume) != nil && !grants.contains(where: { $0.volume == volume }) {
            change(volume) { [cluster] in
                // Neither does its backup, in which the volume may still be here.
                $0.awaitsLeader = ![0, cluster].contains($0.cluster) && !latent.contains(volume)
                guard !$0.awaitsLeader else { return }
                $0.wasFound = false
                if $0.tenure == .arrived { $0.tenure = .unstamped }
            }
        }
    }

    /// Takes a task before its job begins, and again when that has succeeded.
    package mutating func record(_ task: VolumeTask, isDone: Bool) {
        for name in task.data?.volumes ?? [] {
            change(name.volume) { [cluster] in
                // What an earlier store has installed is not what this one undoes.
                guard task.action != .uninstall || $0.cluster == cluster else { return }
                // A store that was restored while the task ran has not ordered it.
                $0.record(
                    task, isDone: isDone, in: isDone && $0.cluster != 0 ? $0.cluster : cluster)
            }
        }
    }

    package mutating func observe(_ sought: [UnitVolume], found: (UnitVolume) -> Bool) {
        let sought = Set(sought)
        for (index, stamp) in stamps.enumerated() {
            guard let volume = stamp.volume, sought.contains(volume) else { continue }
            stamps[index].exists = volume.kind == .sticky || found(volume)
            if stamps[index].exists { stamps[index].wasFound = true }
        }
    }

    /// Why a unit with these volumes must not start.
    package func obstacle(to volumes: [UnitVolume]) -> String? {
        for volume in volumes {
            guard let stamp = stamp(of: volume) else { continue }
            if stamp.awaitsLeader {
                return "waiting until this copy of the \(volume) is known to be the newest"
            }
            if stamp.mustExist, !stamp.exists {
                return "the \(volume) has vanished, and the unit does not start empty; "
                    + "see 'martlet health'"
            }
        }
        return nil
    }

    private mutating func change(_ volume: UnitVolume, _ body: (inout VolumeStamp) -> Void) {
        if let index = stamps.firstIndex(where: { $0.volume == volume }) {
            return body(&stamps[index])
        }
        if stamps.count >= Limits.stamps,
            let oldest = stamps.firstIndex(where: { !$0.exists || $0.kind == .stickyUnit })
        {
            stamps.remove(at: oldest)
        }
        stamps.append(VolumeStamp(name: volume.name, kind: VolumeKind(volume.kind)))
        body(&stamps[stamps.count - 1])
    }
}

extension VolumeStamp {
    /// Nil for a kind that this version does not know.
    package var volume: UnitVolume? { kind.volume(name) }

    package var mustExist: Bool { tenure == .owned && wasFound }

    /// Units of one namespace share a volume, but the instances of a template each have their own.
    package func isOfData(of others: [String]) -> Bool {
        let namespaces = { (units: [String]) in
            units.compactMap { try? UnitName($0) }.filter { $0.template == nil }.map(\.namespace)
        }
        return units.contains(where: others.contains)
            || namespaces(units).contains(where: namespaces(others).contains)
    }

    fileprivate mutating func take(_ grant: VolumeGrant, for unit: String) {
        if grant.generation > generation {
            wasFound = wasFound && tenure == .arrived && copy != 0 && copy == grant.copy
            (generation, units) = (grant.generation, [])
        }
        (tenure, cluster, followers) = (.owned, grant.cluster, grant.followers)
        (copy, successor, units) = (grant.copy, "", Set(units + [unit]).sorted())
    }

    fileprivate mutating func record(_ task: VolumeTask, isDone: Bool, in cluster: UInt64) {
        switch task.action {
        case .install:
            assign(to: task.data?.units ?? [], in: cluster)
            (tenure, copy) = (.arrived, task.copy)
            // The copy may be of a volume that has never been made.
            if isDone { wasFound = false }
        case .uninstall where tenure == .arrived && isDone:
            (tenure, copy) = (successor.isEmpty ? .unstamped : .departed, 0)
            // The copy that is back in place was current in an earlier store, and has yet to be set aside.
            if tenure == .unstamped, generation != 0 { (tenure, self.cluster) = (.owned, 0) }
        case .retire:
            assign(to: task.data?.units ?? [], in: cluster)
            (tenure, successor, copy) = (.departed, task.peer, task.protects ? task.copy : 0)
        case .discard where tenure == .departed && copy == task.copy: copy = 0
        case .uninstall, .discard, .find, .receive, .send, .sendFrozen, .sendStopped, .unrecognized:
            break
        }
    }

    private mutating func assign(to new: [String], in cluster: UInt64) {
        if !isOfData(of: new) { (generation, followers, successor) = (0, [], "") }
        (units, self.cluster) = (new, cluster)
    }
}
