/// The records of volumes (`proto/scheduler.proto`), and what operators see and do with them.
///
/// - `VolumeList` joins the records with what the machines have found on their disks.
/// - `Abandonment` plans the one change that lets a unit start without its data.
/// - `VolumeGroup` is what moves together, and `VolumeTransfers` has the records of moves and copies.
/// - `VolumeGrant` takes a record's generation to its machine, whose `VolumeLedger` keeps it.
/// - `VolumeSurvey` turns a machine's measurements into its inventory.
///
/// Invariants:
/// - A record that cannot be decoded still binds its unit, because its key says enough.
/// - Nothing here deletes data.
///
/// Imports: `UnitFiles`, `Wire`, `Base`. Never: the store, files, clocks.
internal import Base
package import UnitFiles
package import Wire

extension VolumeKind {
    package init(_ kind: UnitVolume.Kind) {
        switch kind {
        case .podman: self = .podmanVolume
        case .stateDirectory: self = .stateDirectory
        case .sticky: self = .stickyUnit
        }
    }

    func volume(_ name: String) -> UnitVolume? {
        switch self {
        case .podmanVolume: UnitVolume(.podman, name)
        case .stateDirectory: UnitVolume(.stateDirectory, name)
        case .stickyUnit: UnitVolume(.sticky, name)
        case .unrecognized: nil
        }
    }
}

extension VolumeUsage {
    /// Nil for a kind that this version does not know.
    package var volume: UnitVolume? { kind.volume(name) }
}

extension VolumeRecord {
    /// Nil for a kind that this version does not know.
    package var volume: UnitVolume? { kind.volume(name) }

    package var key: [UInt8] {
        SystemKeys.volumes + Array("\(unit)/\(machine)/\(kind.rawValue)/\(name)".utf8)
    }

    /// The record under `key`, or what the key says of it if `value` is nil or damaged.
    package init?(key: [UInt8], value: [UInt8]?) {
        let parts = key.dropFirst(SystemKeys.volumes.count)
            .split(separator: UInt8(ascii: "/"), maxSplits: 3)
            .map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 4, let unit = try? UnitName(parts[0]), let kind = Int32(parts[2])
        else { return nil }
        let stored = value.flatMap { try? VolumeRecord(decoding: $0.span) }
        self = stored ?? VolumeRecord()
        (self.unit, machine, name) = (parts[0], parts[1], parts[3])
        (self.kind, namespace) = (VolumeKind(rawValue: kind), String(unit.namespace ?? ""))
    }
}
