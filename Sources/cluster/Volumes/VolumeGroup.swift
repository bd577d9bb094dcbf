package import Base
package import UnitFiles
package import Wire

/// The current volumes of one machine that are copied together, because units tie them to each other.
package struct VolumeGroup: Equatable, Sendable {
    package let records: [VolumeRecord]
    package let data: VolumeSet
    /// The options of those of its units that exist, and keep data.
    package let specs: [String: UnitSpec]

    package var machine: String { records[0].machine }
    package var machineID: String { records.map(\.machineID).max() ?? "" }

    /// `files` are the stored unit files.
    package static func all(_ records: [VolumeRecord], files: [String: String]) -> [VolumeGroup] {
        let current = records.filter { !$0.abandoned && $0.volume != nil }
        return Dictionary(grouping: current, by: \.machine).sorted { $0.key < $1.key }.flatMap {
            let ties = VolumeTies($0.value, files)
            var seen: Set<[UInt8]> = []
            return $0.value.compactMap { record -> VolumeGroup? in
                guard !seen.contains(record.key) else { return nil }
                let group = ties.closure(of: [record], forCopy: true)
                seen.formUnion(group.map(\.key))
                return VolumeGroup(group, ties)
            }
        }
    }

    /// Those of one machine's units, by their files, for which a standby copy may take over.
    package static func unitsWithStandby(among files: [String: String]) -> Set<String> {
        guard files.values.contains(where: { $0.contains("Standby") }) else { return [] }
        let records = files.flatMap { unit, text -> [VolumeRecord] in
            guard let name = try? UnitName(unit) else { return [] }
            return UnitSpec(text, of: name).withLatentVolumes.volumes.map {
                VolumeRecord(
                    name: $0.resolved(for: name).name, kind: VolumeKind($0.kind), unit: unit)
            }
        }
        return Set(all(records, files: files).filter { $0.standby != nil }.flatMap(\.data.units))
    }

    private init(_ records: [VolumeRecord], _ ties: VolumeTies) {
        let names = Set(records.compactMap(\.volume)).sorted().compactMap { VolumeName($0) }
        let units = Set(records.map(\.unit)).sorted()
        self.records = records
        data = VolumeSet(
            namespace: records[0].namespace, volumes: names.filter { !$0.standsForHostPath },
            units: units)
        specs = units.reduce(into: [:]) {
            $0[$1] = ties.specs[$1].flatMap { $0.keepsData ? $0 : nil }
        }
    }

    private var orderedSpecs: [UnitSpec] { data.units.compactMap { specs[$0] } }

    package var standby: StandbyPolicy? { orderedSpecs.standby }

    /// Nil unless a unit sets one. `Backup=no` applies if no other unit asks for backups.
    package var backup: BackupPolicy? {
        let all = orderedSpecs.compactMap(\.backup)
        return all.filter(\.isEnabled).min { $0.interval < $1.interval } ?? all.first
    }

    /// A target is enough for that, as long as the units exist.
    package func wantsBackups(hasTarget: Bool) -> Bool {
        !data.volumes.isEmpty && !specs.isEmpty && backup?.isEnabled ?? hasTarget
    }

    /// How long the units may be frozen for an export or a backup.
    package var exportPause: Instant.Span { (backup ?? BackupPolicy()).pause }

    /// False until the machine has reported one of the volumes.
    package func exists(_ machines: [String: MachineRecord]) -> Bool {
        guard let inventory = machines[machine]?.inventory else { return false }
        return inventory.truncated
            || inventory.volumes.contains { usage in
                data.volumes.contains { $0.volume == usage.volume }
            }
    }

    /// Why the units can never run on another machine.
    package var anchor: String? {
        let sticky =
            records.first { !data.contains($0) }?.unit
            ?? data.units.first { specs[$0]?.sticky == .forever }
        return sticky.map {
            "'\($0)' has Sticky=yes or a path of its machine, and that data is not copied"
        }
    }

    package func isOnline(_ machines: [String: MachineRecord]) -> Bool {
        machines.has(machine, id: machineID)
    }
}

extension [UnitSpec] {
    /// Of several policies, the one with the shortest interval applies.
    package var standby: StandbyPolicy? { compactMap(\.standby).min { $0.interval < $1.interval } }
}

extension [String: MachineRecord] {
    /// Whether the machine is online, and has not been installed again.
    package func has(_ name: String, id: String) -> Bool {
        self[name].map { id.isEmpty || $0.id == id } ?? false
    }
}
