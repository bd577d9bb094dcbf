package import Base
package import UnitFiles
package import Wire

/// Every copy of the cluster's volumes: those that units use, and those that they do not.
package struct VolumeList: Equatable, Sendable {
    /// The raw value is shown to users.
    package enum State: String, Sendable {
        /// Its units run on it.
        case current
        /// It has the name of a volume that is used on another machine, and other data.
        case diverged
        /// An operator has given it up. It is still on its machine.
        case abandoned
        /// It follows the current one at an interval.
        case standby
        /// A move has left it behind, and it is kept until the units are healthy.
        case previous
    }

    /// One volume on one machine.
    package struct Copy: Equatable, Sendable {
        package var volume: UnitVolume
        /// Empty for the default namespace.
        package var namespace: String
        package var machine: String
        /// Whether the machine that has the data is registered.
        package var isOnline: Bool
        package var state: State
        /// The units that are bound to it, or were until it was abandoned.
        package var units: [String]
        /// Nil unless the machine has measured it.
        package var usage: VolumeUsage?
        /// The machine has looked for it, and has not found it.
        package var isMissing = false
        /// For a copy that is kept aside, its record.
        package var kept: VolumeCopy?
        /// These three are set for the current copy.
        package var standby: VolumeCopy?
        package var backup: VolumeBackup?
        package var operation: VolumeOperation?

        package var data: VolumeSet {
            VolumeSet(
                namespace: namespace, volumes: VolumeName(volume).map { [$0] } ?? [], units: units)
        }

        /// Whether several instances of one template write to it.
        package var isSharedByInstances: Bool {
            state != .abandoned && templates.count < units.count
        }

        fileprivate var templates: Set<String> {
            Set(units.map { (try? UnitName($0))?.template?.description ?? $0 })
        }

        package var json: JSON {
            let kinds: [UnitVolume.Kind: String] = [
                .podman: "volume", .stateDirectory: "state-directory", .sticky: "sticky",
            ]
            let number = { (value: UInt64?) in value.map { JSON.integer(Int64(clamping: $0)) } }
            let members: [(String, JSON)] = [
                ("name", .string(volume.name)), ("namespace", .string(namespace)),
                ("kind", .string(kinds[volume.kind]!)), ("machine", .string(machine)),
                ("online", .bool(isOnline)), ("state", .string(state.rawValue)),
                ("units", .array(users.map(JSON.string))), ("size", number(usage?.size) ?? .null),
                ("modified", number(usage?.modified) ?? .null),
                ("copied", number(kept.map { $0.time / 1_000_000_000 }) ?? .null),
                ("pause_ms", number(kept?.progress.map { UInt64($0.pauseMs) }) ?? .null),
                ("network_bytes", number(kept?.progress?.networkBytes) ?? .null),
                ("standby_machine", standby.map { .string($0.machine) } ?? .null),
                ("standby_time", number(standby.map { $0.time / 1_000_000_000 }) ?? .null),
                ("backup_time", number(backup?.time) ?? .null),
                ("activity", operation.map { .string($0.activity) } ?? .null),
            ]
            return .object(members.map { JSON.Member($0.0, $0.1) })
        }
    }

    private struct Place: Hashable {
        var volume: UnitVolume
        var machine: String
    }

    /// Sorted by namespace, name and machine.
    package private(set) var copies: [Copy] = []

    /// `machines` are those that are online.
    package init(
        _ records: [VolumeRecord], machines: [String: MachineRecord],
        transfers: VolumeTransfers = .init()
    ) {
        var found: [Place: VolumeUsage] = [:]
        for (machine, record) in machines {
            for usage in record.inventory?.volumes ?? [] {
                if let volume = usage.volume {
                    found[Place(volume: volume, machine: machine)] = usage
                }
            }
        }
        let groups = Dictionary(grouping: records) {
            [$0.namespace, $0.machine, "\($0.kind.rawValue)", $0.name]
        }
        copies = groups.values.compactMap { VolumeList.copy($0, machines, found) }
        copies.sort { $0.order < $1.order }
        markSplitVolumes()
        addUnrecorded(found)
        add(transfers, machines)
        copies.sort { $0.order < $1.order }
    }

    private mutating func add(_ transfers: VolumeTransfers, _ machines: [String: MachineRecord]) {
        for (index, copy) in copies.enumerated() where copy.state == .current {
            let operations = transfers.operations(on: copy.data)
            copies[index].standby = transfers.copies(of: copy.data).first { $0.role == .standby }
            copies[index].backup = transfers.backup(of: copy.data).flatMap {
                $0.time == 0 ? nil : $0
            }
            copies[index].operation =
                operations.last { !$0.isOver } ?? operations.last { $0.kind == .replicate }
        }
        let states: [VolumeRole: State] = [
            .standby: .standby, .previous: .previous, .diverged: .diverged,
        ]
        for kept in transfers.copies {
            let (data, isLeaving) = (kept.contents, kept.place != .aside || kept.role == .previous)
            for volume in data.volumes.map(\.volume) {
                copies.removeAll {
                    isLeaving && $0.kept == nil && $0.state != .current && $0.volume == volume
                        && $0.machine == kept.machine
                }
                guard let state = states[kept.role] else { continue }
                let size = data.volumes.count == 1 ? kept.progress?.totalBytes : nil
                copies.append(
                    Copy(
                        volume: volume, namespace: data.namespace, machine: kept.machine,
                        isOnline: machines[kept.machine] != nil, state: state, units: [],
                        usage: size.map {
                            VolumeUsage(size: $0, modified: kept.time / 1_000_000_000)
                        }, kept: kept))
            }
        }
    }

    /// Nil for an abandoned copy that no longer exists.
    private static func copy(
        _ records: [VolumeRecord], _ machines: [String: MachineRecord],
        _ found: [Place: VolumeUsage]
    ) -> Copy? {
        let current = records.filter { !$0.abandoned }
        let first = current.first ?? records[0]
        guard let volume = first.volume else { return nil }
        let machine = machines[first.machine]
        let isOnline = machine.map { first.machineID.isEmpty || $0.id == first.machineID } ?? false
        let usage = isOnline ? found[Place(volume: volume, machine: first.machine)] : nil
        let isGone = machine != nil && (!isOnline || machine?.inventory?.truncated == false)
        if current.isEmpty, usage == nil, isGone { return nil }
        return Copy(
            volume: volume, namespace: first.namespace, machine: first.machine, isOnline: isOnline,
            state: current.isEmpty ? .abandoned : .current,
            units: (current.isEmpty ? records : current).map(\.unit).sorted(), usage: usage,
            isMissing: isGone && usage == nil && volume.kind != .sticky)
    }

    /// Units that name one volume, and were adopted on different machines, do not see each other's data.
    private mutating func markSplitVolumes() {
        let current = copies.indices.filter { copies[$0].state == .current }
        let volumes = Dictionary(grouping: current) {
            [copies[$0].namespace, "\(copies[$0].volume)"]
        }
        for indices in volumes.values where indices.count > 1 {
            let templates = indices.map { copies[$0].templates }
            guard templates.dropFirst().reduce(templates[0], { $0.intersection($1) }).isEmpty else {
                continue
            }
            for index in indices { copies[index].state = .diverged }
        }
    }

    private mutating func addUnrecorded(_ found: [Place: VolumeUsage]) {
        let namespaces = Dictionary(copies.map { ($0.volume, $0.namespace) }) { first, _ in first }
        let recorded = Set(
            copies.filter(\.isOnline).map { Place(volume: $0.volume, machine: $0.machine) })
        for (place, usage) in found where !recorded.contains(place) {
            guard let namespace = namespaces[place.volume] else { continue }
            copies.append(
                Copy(
                    volume: place.volume, namespace: namespace, machine: place.machine,
                    isOnline: true, state: .diverged, units: [], usage: usage))
        }
    }
}

extension VolumeList.Copy {
    /// A volume's copies in use come first.
    fileprivate var order: (String, UnitVolume, Int, String) {
        (namespace, volume, state == .current ? 0 : units.isEmpty ? 2 : 1, machine)
    }
}
