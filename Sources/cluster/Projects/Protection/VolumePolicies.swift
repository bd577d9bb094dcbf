internal import UnitFiles
internal import Volumes
internal import Wire

/// The standby copies and the backups that a project's units ask for.
struct VolumePolicies {
    private let units: [ServiceUnit]
    private var groups: [UnitVolume: VolumeGroup] = [:]

    init(_ units: [ServiceUnit]) {
        self.units = units
        let records = units.flatMap { unit in
            unit.volumes.map {
                VolumeRecord(
                    name: $0.name, kind: VolumeKind($0.kind), unit: unit.instance.description)
            }
        }
        let files = Dictionary(units.map { ($0.name.description, $0.text) }) { first, _ in first }
        for group in VolumeGroup.all(records, files: files) {
            for volume in group.records.compactMap(\.volume) { groups[volume] = group }
        }
    }

    /// A phrase for each protection that a volume loses. One that no unit has any more keeps its copies.
    func losses(to next: VolumePolicies, existing: Set<UnitVolume>) -> [String] {
        let volumes = units.flatMap { unit in
            unit.spec.keeping(where: existing.contains).volumes.map {
                $0.resolved(for: unit.instance)
            }
        }
        return Set(volumes).sorted().flatMap { volume -> [String] in
            guard let old = groups[volume], let new = next.groups[volume] else { return [] }
            let losesCopy = old.standby != nil && new.standby == nil
            return [
                losesCopy ? "deletes the standby copy of the \(volume)" : nil,
                VolumePolicies.lossOfBackups(of: volume, from: old, to: new),
            ].compactMap { $0 }
        }
    }

    private static func lossOfBackups(
        of volume: UnitVolume, from old: VolumeGroup, to new: VolumeGroup
    ) -> String? {
        guard old.wantsBackups(hasTarget: true) else { return nil }
        guard new.wantsBackups(hasTarget: true) else {
            return "turns off the backups of the \(volume)"
        }
        let (before, after) = (old.backup ?? BackupPolicy(), new.backup ?? BackupPolicy())
        guard after.keep < before.keep || after.keepDays < before.keepDays else { return nil }
        return "shortens the retention of the \(volume) from keep=\(before.keep) "
            + "keep_days=\(before.keepDays) to keep=\(after.keep) keep_days=\(after.keepDays), so "
            + "its next backup deletes the older ones"
    }

    /// The values of `Standby=` and `Backup=` with which one of the `earlier` units leaves its volumes
    /// as they are. It takes over those of a unit that leaves them. Empty if no unit has them now.
    func options(for unit: ServiceUnit, among earlier: [ServiceUnit])
        -> [(key: String, values: [String])]
    {
        let volumes = Set(unit.volumes)
        guard !volumes.isEmpty else { return [] }
        let shares = { (other: ServiceUnit) in !volumes.isDisjoint(with: other.volumes) }
        let (sharing, staying) = (units.filter(shares), Set(earlier.filter(shares).map(\.service)))
        guard !sharing.isEmpty else { return [] }
        let own = sharing.first { $0.service == unit.service }
        let sources = own.map { [$0] + sharing.filter { !staying.contains($0.service) } } ?? sharing
        let standby = sources.first {
            $0.spec.standby != nil && $0.spec.standby == groups[$0.volumes[0]]?.standby
        }
        let backup = sources.first {
            $0.spec.backup != nil && $0.spec.backup == groups[$0.volumes[0]]?.backup
        }
        return [("Standby", standby), ("Backup", backup)].map { key, source in
            (key, (source ?? own)?.options(key).map(\.value) ?? [])
        }
    }
}
