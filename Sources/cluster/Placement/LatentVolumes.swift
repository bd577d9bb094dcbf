internal import UnitFiles

/// Ties the units of a relative mount to the machine on which it was first written.
///
/// That machine lists the mount as a volume from then on. The units are bound to it wherever they are
/// assigned, because one may have written as it left. Like Docker's replicas, they all share it.
struct LatentVolumes: Equatable, Sendable {
    private struct User: Equatable, Sendable {
        let name: UnitName
        /// As its file has them.
        let spec: UnitSpec
    }

    private var users: [User] = []
    private var positions: [UnitName: Int] = [:]

    /// Takes the options that a unit is wanted with.
    mutating func set(_ spec: UnitSpec, of name: UnitName) {
        if !positions.isEmpty, let position = positions[name] {
            users[position] = User(name: name, spec: spec)
        } else if !spec.latentVolumes.isEmpty {
            positions[name] = users.count
            users.append(User(name: name, spec: spec))
        }
    }

    /// Whether the unit must use another service's copy, and so cannot be adopted with its own.
    func isShared(_ volume: UnitVolume, with name: UnitName, _ table: VolumeTable) -> Bool {
        positions[name].map { users[$0].spec.latentVolumes.contains(volume) } == true
            && table.shared(volume, with: name) != nil
    }

    /// Comes before the adoption of units where they run.
    static func update(_ placement: inout Placement, _ decisions: inout [Placement.Decision]) {
        var kept: [User] = []
        for user in placement.latentVolumes.users where !user.spec.latentVolumes.isEmpty {
            guard let job = placement.places[user.name.description].map({ Int($0) }),
                let kind = placement.jobs[job].kind
            else { continue }
            kept.append(user)
            let spec = placement.volumeTable.completing(user.spec)
            if spec.volumes != placement.kinds[kind].need.volumes {
                let new = placement.kind(spec, user.name)
                placement.turn(job, into: new)
                placement.adoptions.append(job)
                placement.touch(job)
            }
            for volume in spec.volumes.dropFirst(user.spec.volumes.count) where spec.keepsData {
                guard let binding = binding(of: volume, for: user, in: placement) else { continue }
                placement.set(binding, isStored: true)
                decisions.append(.bind(binding))
            }
        }
        guard kept.count < placement.latentVolumes.users.count else { return }
        placement.latentVolumes = LatentVolumes()
        for user in kept { placement.latentVolumes.set(user.spec, of: user.name) }
    }

    /// Nil if the unit has one, or cannot join the copy: it then has other data elsewhere, or is one
    /// of several replicas that need a machine each.
    private static func binding(of volume: UnitVolume, for user: User, in placement: Placement)
        -> VolumeBinding?
    {
        let own = placement.volumeTable.bindings(of: user.name)
        guard !own.contains(where: { $0.volume == volume }) else { return nil }
        let assigned = placement.statuses(of: user.name).filter { $0.assigned?.target != nil }
        let runsOn = { (machine: String) in assigned.contains { $0.machine == machine } }
        guard let copy = placement.volumeTable.firstCopy(of: volume),
            copy.current.allSatisfy({ $0.admits(user.name) }),
            own.allSatisfy({ $0.isAbandoned || $0.machine == copy.machine }),
            runsOn(copy.machine) || mayJoin(user, on: copy.machine, in: placement)
        else { return nil }
        let machine = placement.machines.known(copy.machine).flatMap {
            placement.machines.hosts[$0].machine
        }
        var binding = VolumeBinding(
            user.name, volume, on: copy.machine,
            machineID: copy.current.first?.machineID ?? machine?.id ?? "")
        binding.movingTo = copy.current.first?.movingTo ?? ""
        binding.isInDoubt = copy.current.first?.isInDoubt == true
        // The drain would not have moved the unit if it had known of the data.
        binding.resumes = machine?.isCordoned == true && !runsOn(copy.machine)
        return binding
    }

    /// A replica stays away if it has a place of its own, or if another is there that it must
    /// not run beside.
    private static func mayJoin(_ user: User, on machine: String, in placement: Placement) -> Bool {
        guard user.spec.conflicts.allSatisfy({ $0.matches(user.name) }) else { return false }
        guard let template = user.name.template else { return true }
        let spec = user.spec
        let hasNetwork = placement.machines.known(machine).map {
            placement.machines.hosts[$0].hasNetwork
        }
        let hasPorts = spec.ports.contains {
            hasNetwork != true || !spec.optionalPorts.contains($0)
        }
        return !placement.latentVolumes.users.contains { other in
            guard other.name != user.name, other.name.template == template else { return false }
            let isPlacedAlike =
                other.spec.machine == spec.machine && other.spec.machineOf == spec.machineOf
                && other.spec.metadata == spec.metadata
            guard hasPorts || !spec.conflicts.isEmpty || !isPlacedAlike else { return false }
            return placement.statuses(of: other.name).contains {
                $0.machine == machine && $0.assigned?.target != nil
            }
                || placement.volumeTable.bindings(of: other.name).contains {
                    $0.machine == machine && !$0.isAbandoned
                }
        }
    }
}

extension VolumeTable {
    /// The options with the latent volumes of which some machine has a copy.
    func completing(_ spec: UnitSpec) -> UnitSpec {
        spec.latentVolumes.isEmpty ? spec : spec.keeping { !copies(of: $0).isEmpty }
    }

    /// The recorded copy, or else the newest. After an abandonment only a record counts.
    fileprivate func firstCopy(of volume: UnitVolume) -> Copy? {
        let all = copies(of: volume)
        guard !all.contains(where: \.isRecorded) else { return all.first { !$0.current.isEmpty } }
        return all.max { $0.modified ?? 0 < $1.modified ?? 0 }
    }
}
