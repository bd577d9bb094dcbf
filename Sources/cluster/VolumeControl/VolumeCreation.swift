internal import Base
package import ClusterModel
package import Records
internal import UnitFiles
internal import Volumes
package import Wire

/// Volumes that are made before any unit has them: their records, and a restore that fills them.
package struct VolumeCreation {
    /// Its archives have yet to be staged.
    package let operation: VolumeOperation
    private let records: [VolumeRecord]

    package var machine: String { operation.target }

    /// `units` are the files, by name, of units that will use them. The machine is chosen to suit those.
    package init(
        _ names: [VolumeName], namespace: String, machine: String?, units: [String: String] = [:],
        in view: ClusterView
    ) throws(RequestError) {
        precondition(!names.isEmpty, "a creation has a volume")
        let site = Site(names: names, namespace: namespace, files: units, view: view)
        try site.checkNames()
        let target = try site.choose(machine)
        records = site.records(of: site.placeholder, on: target)
        operation = VolumeOperation(
            .restore, of: VolumeGroup.all(records, files: [:])[0], to: target, in: view)
    }

    /// To be stored with the operation. The records hold back a unit that comes before the data.
    package func writes(in view: ClusterView) throws(RequestError) -> [GuardedWrite] {
        try Site(
            names: operation.contents.volumes, namespace: records[0].namespace, files: [:],
            view: view
        ).checkNames()
        return records.map {
            var held = $0
            held.movingTo = machine
            return view.writeVolumeKey(held.key, held.encoded)
        } + [.volumeRevision]
    }

    /// To be stored if the operation has failed.
    package var undoing: [GuardedWrite] {
        records.map { GuardedWrite(key: $0.key, operation: .delete($0.key)) }
    }
}

extension GuardedWrite {
    /// It fails the assignments that the leader has decided on earlier records.
    static var volumeRevision: GuardedWrite {
        GuardedWrite(key: SystemKeys.volumeRevision, operation: .put(SystemKeys.volumeRevision, []))
    }
}

/// Chooses the machine of new volumes.
private struct Site {
    let names: [VolumeName]
    let namespace: String
    let files: [String: String]
    let view: ClusterView

    var placeholder: String { VolumeRecord.placeholder(for: names.map(\.name), in: namespace) }

    private var current: [VolumeRecord] { (view.volumes ?? []).filter { !$0.abandoned } }

    private var units: [String] {
        files.keys.sorted().compactMap { try? UnitName($0) }.map {
            ($0.isTemplate ? $0.instance(1) : $0).description
        }
    }

    func records(of unit: String, on machine: String) -> [VolumeRecord] {
        names.map {
            VolumeRecord(
                name: $0.name, kind: VolumeKind($0.volume.kind), namespace: namespace, unit: unit,
                machine: machine,
                machineID: view.machines[machine]?.id ?? "")
        }
    }

    func checkNames() throws(RequestError) {
        guard namespace.isEmpty || Site.isValid(namespace), (try? UnitName(placeholder)) != nil
        else { throw .invalid("invalid namespace '\(namespace)'") }
        for volume in names.map(\.volume) {
            let name = volume.name
            guard Site.isValid(name), VolumeSurvey.isNamedVolume(name) else {
                throw .invalid(
                    "invalid volume name '\(name)': use up to \(Limits.name) letters, digits and "
                        + "'_.-', and begin with a letter or a digit")
            }
            guard let other = current.first(where: { $0.volume == volume }) else { continue }
            throw refusal("'\(volume.fullName(in: other.namespace))' exists on '\(other.machine)'")
        }
    }

    private static func isValid(_ name: String) -> Bool {
        let isPlain = { (letter: Character) in
            letter.isASCII && (letter.isLetter || letter.isNumber)
        }
        return name.first.map(isPlain) == true && name.count <= Limits.name
            && name.allSatisfy { isPlain($0) || "_.-".contains($0) }
    }

    private func refusal(_ reason: String) -> RequestError {
        .failed("cannot create '\(names[0].volume.fullName(in: namespace))': \(reason)")
    }

    func choose(_ wanted: String?) throws(RequestError) -> String {
        let units = units
        let sibling = current.first { units.contains($0.unit) }?.machine
        let found = names.flatMap { view.machines(withUnrecorded: $0.volume) }
        guard let name = wanted ?? sibling ?? found.first else { return try chooseFreely() }
        guard let machine = view.machines[name] else { throw refusal("'\(name)' is offline") }
        guard machine.copiesVolumes else {
            throw refusal("'\(name)' runs an earlier release, or its scheduler has --user")
        }
        return name
    }

    /// Volumes that wait for unknown units gather on one machine, since one unit may need them all.
    /// A unit that fits nowhere says so itself once it is started.
    private func chooseFreely() throws(RequestError) -> String {
        let near =
            units.isEmpty
            ? current.first { $0.isPlaceholder && $0.namespace == namespace }?.machine
            : units.compactMap { view.locations[$0]?.first?.machine }.first
        var deployed = view
        for unit in files.keys.sorted() {
            deployed.apply(.unit(unit, DesiredUnitRecord(text: files[unit]!, target: .launched)))
        }
        var reason = ""
        for (view, users) in [(deployed, units), (view, units), (view, [])] {
            let records = ([placeholder] + users).flatMap { self.records(of: $0, on: "") }
            let group = VolumeGroup.all(records, files: files)[0]
            switch VolumeTargets(view).choose(for: group, near: near) {
            case .machine(let name): return name
            case .refused(let text): reason = text.replacing("no other", with: "no")
            }
        }
        throw refusal(reason)
    }
}

extension CopyUpkeep {
    /// A placeholder ends when a unit has the volume.
    func releasePlaceholders() {
        let records = (draft.view.volumes ?? []).filter { !$0.abandoned }
        for record in records where record.isPlaceholder {
            let operations = draft.transfers.operations.filter { $0.contents.contains(record) }
            let isTaken = records.contains {
                !$0.isPlaceholder && $0.volume == record.volume && $0.machine == record.machine
            }
            if isTaken, operations.allSatisfy({ $0.isOver || $0.kind == .replicate }) {
                draft.set(record, isStored: false)
            }
        }
    }
}
