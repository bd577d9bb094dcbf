package import ClusterModel
internal import ImageCatalog
internal import Placement
internal import Records
internal import UnitFiles
internal import VolumeControl
internal import Volumes
package import Wire

/// Decides the next step by which a machine leaves the cluster.
package struct Retirement: Sendable {
    package enum Step: Equatable, Sendable {
        /// `machine drain --move-volumes`.
        case drain
        /// The machine is dead. These two lose what was written since the copy or the backup.
        case promoteCopy(volume: String)
        case restore(volume: String)
        /// Makes a worker a member.
        case promote(String)
        case removeMember
        /// Tells the machine to stop its daemons and units.
        case stop
        /// Deletes its records and revokes its certificate. This is the last step.
        case forget
        case wait(String)
        case refuse(String)
    }

    package let machine: String
    /// It was offline when the operator agreed, and not for a reboot. Only then may its data be given up.
    package let isDead: Bool
    /// The domains whose DNS records lead to this machine alone.
    package var soleDomains: [String] = []
    private let isForced: Bool
    private let mayPromote: Bool
    /// The steps that have succeeded. None is taken twice.
    private var taken: [Step] = []

    /// Without `mayPromote`, no worker takes the machine's place in the store.
    package init(of machine: String, _ view: ClusterView, isForced: Bool, mayPromote: Bool) {
        (self.machine, self.isForced, self.mayPromote) = (machine, isForced, mayPromote)
        isDead = view.machines[machine] == nil && !PlannedChanges(view: view).isRebooting(machine)
    }

    package mutating func finished(_ step: Step) { taken.append(step) }

    /// What the operator agrees to lose.
    package func losses(in view: ClusterView) -> [String] {
        (isDead && !view.isEmptying(machine) ? lostVolumes(view) : []).map { name, source in
            source == .nothing
                ? "'\(name)', which has no standby copy and no backup, is only on its disk"
                : "'\(name)' continues from its \(source == .copy ? "standby copy" : "newest backup"), "
                    + "without what was written since"
        }
    }

    package func next(_ view: ClusterView, members: [MemberInfo]) -> Step {
        let isOnline = view.machines[machine] != nil
        if isOnline, isDead { return .refuse("it is online again. Run this command again") }
        if let change = awaitedChange(view, members) { return .wait(change) }
        if isOnline, let other = downMember(view, members) {
            return .refuse(
                "the member '\(other)' is down. Start it or retire it, and run this command again")
        }
        if let step = isOnline ? emptying(view) : salvaging(view) { return step }
        if !isForced, let reason = MachineVolumes(on: machine, view).refusal {
            return .refuse("\(reason), or add --force")
        }
        if let step = handingOver(view, members, isOnline: isOnline) { return step }
        guard isOnline else { return .forget }
        return taken.contains(.stop) ? .wait("'\(machine)' to stop") : .stop
    }

    /// A rollout or a reboot that has reached the machine goes first. So does one that has reached
    /// another member, while this machine still votes.
    private func awaitedChange(_ view: ClusterView, _ members: [MemberInfo]) -> String? {
        guard !isDead, !taken.contains(.stop) else { return nil }
        let (changes, names) = (PlannedChanges(view: view), members.map(\.name))
        let others = names.contains(machine) && view.machines[machine] != nil ? names : []
        return changes.awaited(on: machine, includingTrial: true)
            ?? others.lazy.compactMap { changes.awaited(on: $0, includingTrial: false) }.first
    }

    // MARK: Data

    private func emptying(_ view: ClusterView) -> Step? {
        guard view.machines.count > 1 else {
            return .refuse("no other machine is online. Try 'martlet machine replace'")
        }
        guard taken.contains(.drain) else { return .drain }
        guard view.isEmptying(machine) else { return .refuse("its drain was called off") }
        let left = MachineVolumes(on: machine, view).pending + view.toMove(from: machine)
        if let first = left.first { return .wait("the drain: \(first)") }
        // A move that chose the machine before its drain ends there, and the drain then takes the data on.
        let arriving = view.volumeTransfers.operations.first {
            $0.target == machine && $0.kind != .replicate && !$0.isOver
        }
        if let arriving { return .wait("\(arriving.contents.names), on the way to '\(machine)'") }
        if hasOnlyCopyOfImage(view) { return .wait("other machines to copy its pushed images") }
        guard isForced || soleDomains.isEmpty else {
            return .refuse(
                "the DNS records of \(soleDomains.joined(separator: ", ")) lead only to it. It is "
                    + "empty, and forwards their requests. Change the records, and run this command again"
            )
        }
        return nil
    }

    private func hasOnlyCopyOfImage(_ view: ClusterView) -> Bool {
        let placement = BlobPlacement(view.pushedImages.inventories)
        return view.pushedImages.images.values.flatMap(\.blobs).contains { blob in
            let holders = placement.holders(of: blob.sha256).map(\.name)
            return holders.filter { view.machines[$0] != nil } == [machine]
        }
    }

    private func salvaging(_ view: ClusterView) -> Step? {
        guard let (name, source) = lostVolumes(view).first else { return nil }
        let remedy = "'martlet volume \(source.rawValue) \(name)'"
        guard isDead || view.isEmptying(machine) else {
            return .refuse(
                "it has gone offline with '\(name)'. Run this command again when it is back"
                    + (source == .nothing ? "" : ", or to go on without it"))
        }
        // A machine that fails while it is being emptied is likely to return, with all its data.
        guard isDead, !view.isEmptying(machine) || !taken.isEmpty else {
            return .refuse(
                "it has gone offline before '\(name)' had moved. The move continues when it returns. If "
                    + "it is lost, run \(remedy)")
        }
        guard source != .nothing else {
            return isForced
                ? nil
                : .refuse(
                    "it has the only copy of '\(name)'. Bring it back, or give the data up with \(remedy)"
                )
        }
        let step: Step = source == .copy ? .promoteCopy(volume: name) : .restore(volume: name)
        return taken.contains(step) ? .wait("'\(name)' to start on another machine") : step
    }

    /// What else has a volume's data, and the verb that goes on without the machine.
    private enum Source: String, CaseIterable {
        case copy = "promote"
        case backup = "restore"
        case nothing = "abandon"
    }

    /// One volume of each group that the machine has the current copy of, in the order of their sources.
    private func lostVolumes(_ view: ClusterView) -> [(name: String, source: Source)] {
        let transfers = view.volumeTransfers
        let all = MachineVolumes(on: machine, view).groups.compactMap { group in
            let hasBackup = transfers.backup(of: group.data)?.time ?? 0 > 0
            let source: Source =
                transfers.standby(of: group.data) != nil ? .copy : hasBackup ? .backup : .nothing
            return VolumeBinding(group.records[0]).map {
                (name: $0.volume.fullName(in: group.data.namespace), source: source)
            }
        }
        return Source.allCases.flatMap { source in all.filter { $0.source == source } }
    }

    // MARK: The store

    /// A live member leaves after its successor votes. A dead one leaves first, or it would count
    /// against the larger quorum.
    private func handingOver(_ view: ClusterView, _ members: [MemberInfo], isOnline: Bool) -> Step?
    {
        guard members.contains(where: { $0.name == machine }) else { return nil }
        let membership = Membership(view, members: members, leaving: machine)
        guard isOnline else { return .removeMember }
        if let learner = membership.members.first(where: \.learner) {
            return .wait("'\(learner.name)' to catch up with the store")
        }
        if mayPromote, let worker = membership.changes().promotions.first {
            return taken.contains(.promote(worker))
                ? .wait("'\(worker)' to become a member") : .promote(worker)
        }
        guard !membership.members.isEmpty else {
            return .refuse("it is the only member, and no worker can take its place")
        }
        return .removeMember
    }

    /// Another voter that does not respond, while the machine still votes.
    private func downMember(_ view: ClusterView, _ members: [MemberInfo]) -> String? {
        guard !isForced, members.contains(where: { $0.name == machine }) else { return nil }
        return view.store?.members.first { member in
            guard case .unreachable = member.response else { return false }
            return member.name != machine && !member.isLearner
                && members.contains { $0.id == member.id }
        }?.name
    }
}
