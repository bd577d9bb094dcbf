internal import Base
internal import UnitFiles
package import Wire

/// What a set of volumes has lost, as far as its backups are concerned.
package struct LossHistory: Equatable, Sendable {
    /// Oldest first, with those that were accepted.
    package let losses: [VolumeLoss]
    /// No backup may be deleted, because an operator has yet to look at a loss or a diverged copy.
    package let holdsRetention: Bool

    /// `found` is what a machine has just reported, which the leader may not have recorded yet.
    package init(of data: VolumeSet, _ transfers: VolumeTransfers, found: [VolumeLoss] = []) {
        let recorded = transfers.losses(of: data)
        let unrecorded = found.filter { new in !transfers.losses.contains { $0.id == new.id } }
        losses = (recorded + unrecorded).sorted { $0.since < $1.since }
        holdsRetention =
            losses.contains { !$0.accepted }
            || transfers.copies(of: data).contains { $0.role == .diverged }
    }
}

extension VolumeGroup {
    /// Each has the same ID however often its machine reports it.
    package func losses(from starts: [VolumeFreshStart]) -> [VolumeLoss] {
        starts.compactMap { start in
            guard let volume = start.volume, data.volumes.contains(volume) else { return nil }
            return VolumeLoss(
                id: Hash64.of(Array("\(machine) \(volume.volume) \(start.lastIntact)".utf8)),
                kind: .beganAgain,
                data: VolumeSet(namespace: data.namespace, volumes: [volume], units: data.units),
                machine: machine, since: start.lastIntact, until: start.beganAgain)
        }
    }
}

extension VolumeInventory {
    package var freshStarts: [VolumeFreshStart] {
        volumes.filter { $0.beganAgain != 0 }.map {
            VolumeFreshStart(
                volume: $0.volume.flatMap { VolumeName($0) }, lastIntact: $0.lastIntact,
                beganAgain: $0.beganAgain)
        }
    }
}

extension VolumeTransfers {
    /// Oldest first. That has the original data, and the others only what was made in its place.
    package func copiesBeforeFreshStarts(of data: VolumeSet) -> [VolumeCopy] {
        losses(of: data).filter { !$0.accepted && $0.kind == .beganAgain }.compactMap(copy(with:))
    }

    /// The copy that has the missing data; nil if none is left.
    package func copy(with loss: VolumeLoss) -> VolumeCopy? {
        copies(of: loss.contents).first { $0.id == loss.copy }
    }
}

extension VolumeLoss {
    /// Such as "what was written on 'm1' from … to …".
    package var missingData: String {
        let second: UInt64 = 1_000_000_000
        let first = UTC.text(seconds: since / second)
        let last = UTC.text(seconds: until / second + (until % second == 0 ? 0 : 1))
        return kind == .beganAgain
            ? "all its files, which vanished on '\(machine)' between \(first) and \(last)"
            : "what was written on '\(machine)' from \(first) to \(last)"
    }
}
