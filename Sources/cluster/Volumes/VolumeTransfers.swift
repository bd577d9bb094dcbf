internal import Base
package import UnitFiles
package import Wire

/// The operations, copies and backups of volumes; see proto/volume.proto.
package struct VolumeTransfers: Equatable, Sendable {
    /// The leader writes it with each of its steps, so that it never takes one on an old view.
    package static let stepKey = SystemKeys.volumes + Array("+step".utf8)

    private var operationTable = RecordTable<VolumeOperation>()
    private var copyTable = RecordTable<VolumeCopy>()
    private var backupTable = RecordTable<VolumeBackup>()
    private var lossTable = RecordTable<VolumeLoss>()

    /// Each list is sorted by key.
    package var operations: [VolumeOperation] { operationTable.all }
    package var copies: [VolumeCopy] { copyTable.all }
    package var backups: [VolumeBackup] { backupTable.all }
    package var losses: [VolumeLoss] { lossTable.all }

    package init() {}

    /// `value` is nil for a deleted key. A record under another key than its own is ignored.
    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        let kind = key.drop { $0 != UInt8(ascii: "+") }.prefix { $0 != UInt8(ascii: ".") }
        switch String(decoding: kind, as: UTF8.self) {
        case "+operation": operationTable.apply(key, value)
        case "+copy": copyTable.apply(key, value)
        case "+backup": backupTable.apply(key, value)
        case "+loss": lossTable.apply(key, value)
        default: break
        }
    }

    /// The copies of this data that are not being deleted, newest first.
    package func copies(of data: VolumeSet) -> [VolumeCopy] {
        copyTable.related(to: data).filter { $0.role != .discarded }
            .sorted { $0.time > $1.time }
    }

    /// The copy that a promotion would use.
    package func standby(of data: VolumeSet) -> VolumeCopy? {
        copies(of: data).first { $0.role == .standby || $0.role == .previous }
    }

    package func operations(on data: VolumeSet) -> [VolumeOperation] {
        operationTable.related(to: data)
    }

    /// Oldest first.
    package func losses(of data: VolumeSet) -> [VolumeLoss] {
        lossTable.related(to: data).sorted { $0.until < $1.until }
    }

    package func backup(of data: VolumeSet) -> VolumeBackup? {
        backupTable.related(to: data).first
    }
}

/// A record about a `VolumeSet`.
package protocol VolumeSetRecord: WireMessage {
    var data: VolumeSet? { get }
    var key: [UInt8] { get }
}

extension VolumeSetRecord {
    package var contents: VolumeSet { data ?? VolumeSet() }

    fileprivate func key(_ name: String) -> [UInt8] {
        let namespace = contents.namespace
        return SystemKeys.volumes + Array(((namespace.isEmpty ? "" : namespace + ":") + name).utf8)
    }
}

extension VolumeOperation: VolumeSetRecord {
    package var key: [UInt8] { key("+operation.\(Hex.id(id))") }
    package var isOver: Bool { phase == .done || phase == .failed }
    package var isUnderWay: Bool { !isOver && phase != .requested }
    package var holdsUnits: Bool { [.stopping, .finishing, .installing].contains(phase) }

    /// Why the data goes back, if this move undoes a planned switch.
    package var switchFailure: String? {
        guard let plannedSwitch, plannedSwitch.goesBack else { return nil }
        return "after the switch of \(contents.names) to '\(source)', \(plannedSwitch.fault)"
    }

    /// What it is doing, such as "copying to 'm2'".
    package var activity: String {
        switch phase {
        case .requested: "waiting" + (reason.isEmpty ? " for the scheduler" : ": \(reason)")
        case .preparing: "preparing '\(target)'"
        case .copying: "copying to '\(target)'"
        case .stopping: "stopping the units on '\(source)'"
        case .finishing: "copying the rest to '\(target)', and verifying it"
        case .installing: "switching to the copy on '\(target)'"
        case .starting: "waiting for the units on '\(target)'"
        case .done: "done"
        case .failed: "failed: \(reason)"
        case .unrecognized: "in a step of a later release"
        }
    }
}

extension VolumeCopy: VolumeSetRecord {
    package var key: [UInt8] { key("+copy.\(Hex.id(id)).\(machine)") }
}

extension VolumeBackup: VolumeSetRecord {
    package var key: [UInt8] { key("+backup.\(contents.id)") }
}

extension VolumeLoss: VolumeSetRecord {
    package var key: [UInt8] { key("+loss.\(Hex.id(id))") }
}

extension UnitVolume {
    /// Whether both are the same, or one is a state directory within the other.
    package func overlaps(_ other: UnitVolume) -> Bool {
        self == other
            || kind == .stateDirectory && other.kind == kind
                && (name.hasPrefix(other.name + "/") || other.name.hasPrefix(name + "/"))
    }
}

extension VolumeName {
    /// Nil for the data of a sticky unit, which has no directory.
    package init?(_ volume: UnitVolume) {
        guard volume.kind != .sticky else { return nil }
        self.init(name: volume.name, isStateDirectory: volume.kind == .stateDirectory)
    }

    package var volume: UnitVolume {
        UnitVolume(isStateDirectory ? .stateDirectory : .podman, name)
    }

    /// Compose keeps a service with a path of its machine by an empty directory of such a name.
    var standsForHostPath: Bool { isStateDirectory && name.contains("...") }
}

extension VolumeSet {
    /// Stays the same when the data moves, and differs between the instances of a template.
    package var id: String {
        let instance = units.compactMap { (try? UnitName($0))?.instance }.min() ?? ""
        let parts =
            [namespace, String(instance)] + volumes.map { "\($0.isStateDirectory) \($0.name)" }
        return Hex.id(Hash64.of(Array(parts.joined(separator: "\n").utf8)))
    }

    /// Those that are copied and archived. A state directory within another is part of that.
    package var outermostVolumes: [VolumeName] {
        volumes.filter { inner in
            !volumes.contains { $0.isStateDirectory && inner.name.hasPrefix($0.name + "/") }
        }
    }

    /// The name by which users address the first volume.
    package var name: String { volumes.first?.volume.fullName(in: namespace) ?? "" }

    /// Such as "'shop:data' and 'shop:logs'".
    package var names: String {
        volumes.map { "'\($0.volume.fullName(in: namespace))'" }.joined(separator: " and ")
    }

    /// Whether both would need the same directory on one machine.
    package func overlaps(_ other: VolumeSet) -> Bool {
        volumes.contains { own in other.volumes.contains { $0.volume.overlaps(own.volume) } }
    }

    package func overlaps(_ record: VolumeRecord) -> Bool {
        volumes.contains { record.volume?.overlaps($0.volume) == true }
    }

    /// Whether both are about the same data, and not only the same name.
    package func isRelated(to other: VolumeSet) -> Bool {
        overlaps(other) && units.contains(where: other.units.contains)
    }

    package func contains(_ record: VolumeRecord) -> Bool {
        volumes.contains { $0.name == record.name && $0.volume == record.volume }
    }
}
