package import UnitFiles

/// The record that a unit keeps a volume on a machine.
package struct VolumeBinding: Equatable, Sendable {
    package var unit: UnitName
    package var volume: UnitVolume
    package var machine: String
    /// Empty if it was not known.
    package var machineID: String
    /// An operator has given up this copy.
    package var isAbandoned: Bool
    /// The unit runs nowhere while this machine's copy becomes the current one; empty otherwise.
    package var movingTo = ""
    /// That hold has ended, and the unit may return even to a cordoned machine.
    package var resumes = false
    /// No unit has had the volume yet.
    package var isPlaceholder = false
    /// The store was restored, and another machine may have a newer copy.
    package var isInDoubt = false

    package init(
        _ unit: UnitName, _ volume: UnitVolume, on machine: String, machineID: String = "",
        isAbandoned: Bool = false
    ) {
        self.unit = unit
        self.volume = volume
        self.machine = machine
        self.machineID = machineID
        self.isAbandoned = isAbandoned
    }

    /// The command by which an operator lets the unit start without this copy.
    package var abandonCommand: String {
        "martlet volume abandon \(volume.fullName(in: String(unit.namespace ?? "")))"
            + (unit.template == nil || volume.kind == .sticky ? "" : " --machine \(machine)")
    }

    /// A volume that was made without a namespace may join any.
    func admits(_ other: UnitName) -> Bool {
        isPlaceholder && unit.namespace == nil || unit.namespace == other.namespace
    }

    /// False for a machine that was installed again under the same name.
    func isOn(_ machine: Machine) -> Bool {
        self.machine == machine.name
            && (machineID.isEmpty || machine.id.isEmpty || machineID == machine.id)
    }
}

/// All bindings, by unit and by volume, and the volumes that machines have found on their disks.
struct VolumeTable: Equatable, Sendable {
    /// One volume on one machine.
    struct Copy: Equatable, Sendable {
        let machine: String
        var current: [VolumeBinding] = []
        var abandoned: [VolumeBinding] = []
        /// When it last changed, in seconds since 1970; nil unless the machine lists it.
        var modified: UInt64?

        var isRecorded: Bool { !current.isEmpty || !abandoned.isEmpty }

        /// The instances of a template each keep their own copy, and other units share theirs.
        func isShared(with unit: UnitName) -> Bool {
            let template = unit.template
            return abandoned.isEmpty && current.allSatisfy { $0.admits(unit) }
                && !current.isEmpty
                && (template == nil || !current.contains { $0.unit.template == template })
        }
    }

    private var byUnit: [UnitName: [VolumeBinding]] = [:]
    /// Each list is sorted by machine.
    private var byVolume: [UnitVolume: [Copy]] = [:]

    var isEmpty: Bool { byVolume.isEmpty }

    func bindings(of unit: UnitName) -> [VolumeBinding] { byUnit[unit] ?? [] }

    /// The binding by which a move holds the unit.
    func hold(of unit: UnitName) -> VolumeBinding? {
        byUnit[unit]?.first { !$0.movingTo.isEmpty && !$0.isAbandoned }
    }

    /// Whether a unit that runs on this machine, away from its records, may be on the newest copy.
    func mayBeNewest(on machine: String, for unit: UnitName) -> Bool {
        let doubtful = bindings(of: unit).filter(\.isInDoubt)
        return hold(of: unit) == nil
            && doubtful.contains { !$0.isAbandoned && $0.machine != machine }
    }

    func copies(of volume: UnitVolume) -> [Copy] { byVolume[volume] ?? [] }

    func copy(of volume: UnitVolume, on machine: String) -> Copy? {
        byVolume[volume]?.first { $0.machine == machine }
    }

    /// The binding of another unit whose copy this one would share. The same instance comes first.
    func shared(_ volume: UnitVolume, with unit: UnitName) -> VolumeBinding? {
        let bindings = copies(of: volume).filter { $0.isShared(with: unit) }.flatMap(\.current)
        return bindings.first { $0.unit.instance == unit.instance } ?? bindings.first
    }

    /// Why a unit with these volumes must wait: an unused podman volume has the name of one of its state
    /// directories that is not among `sites`, and was probably meant for that.
    func kindMismatch(for unit: UnitName, using volumes: [UnitVolume], sites: [VolumeBinding])
        -> String?
    {
        for volume in volumes
        where volume.kind == .stateDirectory && !sites.contains(where: { $0.volume == volume }) {
            let twin = UnitVolume(.podman, volume.name)
            guard !volumes.contains(twin), let made = shared(twin, with: unit), made.isPlaceholder
            else { continue }
            let name = twin.fullName(in: String(made.unit.namespace ?? ""))
            return "'\(name)' was made as a podman volume, so the \(volume) would start empty. "
                + "If it should, run 'martlet volume remove \(name)'. To keep the data, export the "
                + "volume, destroy the unit, remove the volume, run 'martlet unit load', and import it"
        }
        return nil
    }

    /// Stores or removes the binding with this unit, volume and machine.
    mutating func set(_ binding: VolumeBinding, isStored: Bool) {
        var own = bindings(of: binding.unit)
        own.removeAll { $0.volume == binding.volume && $0.machine == binding.machine }
        if isStored { own.append(binding) }
        own.sort { ($0.volume, $0.machine) < ($1.volume, $1.machine) }
        byUnit[binding.unit] = own.isEmpty ? nil : own
        update(binding.volume, on: binding.machine) { copy in
            copy.current.removeAll { $0.unit == binding.unit }
            copy.abandoned.removeAll { $0.unit == binding.unit }
            guard isStored else { return }
            binding.isAbandoned ? copy.abandoned.append(binding) : copy.current.append(binding)
        }
    }

    mutating func replace(
        _ old: [Machine.Volume], by new: [Machine.Volume], on machine: String
    ) {
        for found in old { update(found.volume, on: machine) { $0.modified = nil } }
        for found in new { update(found.volume, on: machine) { $0.modified = found.modified } }
    }

    private mutating func update(
        _ volume: UnitVolume, on machine: String, _ body: (inout Copy) -> Void
    ) {
        var copies = byVolume.removeValue(forKey: volume) ?? []
        let index = copies.firstIndex { $0.machine >= machine } ?? copies.count
        if index == copies.count || copies[index].machine != machine {
            copies.insert(Copy(machine: machine), at: index)
        }
        body(&copies[index])
        if !copies[index].isRecorded, copies[index].modified == nil { copies.remove(at: index) }
        byVolume[volume] = copies.isEmpty ? nil : copies
    }
}
