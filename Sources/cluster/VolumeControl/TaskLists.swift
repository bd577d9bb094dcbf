internal import Base
internal import ClusterModel
internal import Containers
internal import UnitFiles
internal import Volumes
internal import Wire

/// Derives each machine's tasks from the operations and the copies.
struct TaskLists {
    let draft: Draft

    func write() {
        var lists: [String: [VolumeTask]] = [:]
        for copy in draft.transfers.copies {
            guard let task = upkeep(of: copy) ?? search(for: copy) else { continue }
            lists[copy.machine, default: []].append(task)
        }
        for operation in draft.transfers.operations where operation.isUnderWay {
            for (machine, task) in tasks(of: operation) { lists[machine, default: []].append(task) }
        }
        // A task may delete any copy that no record names.
        for machine in draft.unrecalled.sorted() { lists[machine] = nil }
        let (images, notes) = (standbyImages, MachineNotes(draft: draft).updates)
        lists.merge(notes.mapValues { _ in [] }, uniquingKeysWith: +)
        lists.merge(images.mapValues { _ in [] }, uniquingKeysWith: +)
        for machine in Set(lists.keys).union(draft.work.revisions.keys).sorted() {
            let list = lists[machine].map {
                VolumeTasks(
                    tasks: $0, cluster: draft.context.cluster, standbyImages: images[machine] ?? [],
                    notes: notes[machine])
            }
            guard list != draft.work.tasks[machine] else { continue }
            draft.write(
                SystemKeys.volumeTasks + machine.utf8, list?.encoded,
                revision: draft.work.revisions[machine] ?? 0)
        }
    }

    private func kept(_ data: VolumeSet, on machine: String) -> [VolumeCopy] {
        draft.transfers.copies.filter {
            $0.machine == machine && $0.action != .discard && $0.contents.overlaps(data)
        }
    }

    private func upkeep(of copy: VolumeCopy) -> VolumeTask? {
        guard let action = copy.action, draft.view.machines[copy.machine] != nil else { return nil }
        let isReceiving = draft.transfers.operations.contains {
            $0.isUnderWay && $0.phase != .starting && $0.target == copy.machine
                && $0.contents.overlaps(copy.contents)
        }
        let isStopping = copy.contents.units.contains {
            draft.location(of: $0, on: copy.machine)?.assignment?.target == .gone
        }
        guard !isReceiving, action != .retire || !isStopping else { return nil }
        let others = kept(copy.contents, on: copy.machine)
        return VolumeTask(
            name: copy.taskName(action), action: action, data: copy.data, copy: copy.id,
            keep: others.map { Hex.id($0.id) }, peer: copy.source,
            protects: copy.role == .diverged, deletes: copy.role == .discarded,
            keepsSpare: others.contains { $0.role == .standby })
    }

    /// The machine does it once for as long as it is listed, and before any copy that it receives.
    private func search(for copy: VolumeCopy) -> VolumeTask? {
        guard draft.isSought(copy), draft.view.machines[copy.machine] != nil else { return nil }
        let recorded = draft.transfers.copies(of: copy.contents).map(\.id)
        let arriving = draft.transfers.operations(on: copy.contents).filter { !$0.isOver }
        return VolumeTask(
            name: copy.taskName(.find), action: .find, data: copy.data, copy: copy.id,
            keep: (recorded + arriving.map(\.copy)).map { Hex.id($0) })
    }

    private func tasks(of operation: VolumeOperation) -> [(machine: String, VolumeTask)] {
        var task = VolumeTask(name: operation.taskName, data: operation.data, copy: operation.copy)
        guard draft.view.machines.has(operation.target, id: operation.targetID) else { return [] }
        if operation.phase == .installing {
            (task.action, task.aside) = (.install, operation.id &+ 1)
            return [(operation.target, task)]
        }
        guard operation.sends, operation.phase != .starting,
            let group = draft.group(of: operation.contents, on: operation.source)
        else { return [] }
        let receiver = receiver(of: operation, group)
        guard operation.phase == .copying || operation.phase == .finishing else {
            return [(operation.target, receiver)]
        }
        task.action =
            operation.kind == .replicate
            ? .sendFrozen : operation.phase == .copying ? .send : .sendStopped
        task.data?.units = group.data.units
        let standby = draft.transfers.standby(of: group.data)
        task.lastFrozenAt = standby?.progress?.frozenAt ?? 0
        task.lastAbsent = standby?.progress?.absent ?? []
        // A drain also moves the volumes of units that have never run.
        task.mustExist =
            !operation.automatic || standby != nil || draft.transfers.backup(of: group.data) != nil
        (task.peer, task.peerTask, task.secret) = (operation.target, receiver.name, receiver.secret)
        (task.address, task.rate) = (
            draft.view.machines[operation.target]?.listen ?? "", operation.rate
        )
        task.maxPauseMs = UInt32(clamping: (group.standby?.pause.nanoseconds ?? 0) / 1_000_000)
        return [(operation.target, receiver), (operation.source, task)]
    }

    private func receiver(of operation: VolumeOperation, _ group: VolumeGroup) -> VolumeTask {
        let name = operation.receiverName
        if let known = draft.work.tasks[operation.target]?.tasks.first(where: { $0.name == name }) {
            return known
        }
        let others = kept(operation.contents, on: operation.target)
        let standby = others.last { $0.role != .diverged && $0.contents.isRelated(to: group.data) }
        return VolumeTask(
            name: name, action: .receive, data: operation.data, copy: operation.copy,
            keep: others.map { Hex.id($0.id) }, baseCopy: standby?.id ?? 0,
            secret: draft.context.secret(),
            images: operation.kind == .move ? images(of: group) : [])
    }

    /// By machine. They follow the unit files, and do not wait for the next copy.
    private var standbyImages: [String: [VolumeImage]] {
        var found: [String: [VolumeImage]] = [:]
        for copy in draft.transfers.copies
        where copy.role == .standby && draft.view.machines[copy.machine] != nil {
            guard let group = draft.group(of: copy.contents, on: copy.source) else { continue }
            for image in images(of: group) { found[copy.machine, default: []].append(image) }
        }
        // The order of the copies changes with each new one.
        return found.mapValues { $0.sorted { $0.unit < $1.unit } }
    }

    private func images(of group: VolumeGroup) -> [VolumeImage] {
        draft.view.runningUnits(of: group).flatMap { unit -> [VolumeImage] in
            guard let spec = group.specs[unit], let name = UnitName(exactly: unit) else {
                return []
            }
            let text = draft.view.desiredState(of: unit)?.text ?? ""
            return UnitImage.all(spec, UnitFile(text), text: text, of: name).map { image in
                let pin = draft.view.imagePins[String(image.pinKey.drop { $0 != "/" }.dropFirst())]
                let pinned = pin.flatMap {
                    ImageReference.isDigest($0)
                        ? ImageReference(image.reference).pinned(to: $0) : nil
                }
                return VolumeImage(unit: unit, image: pinned ?? image.reference)
            }
        }
    }
}

extension VolumeOperation {
    var taskName: String { "\(Hex.id(id))-\(step)" }
    var receiverName: String { "\(taskName.prefix(16))-\(Hex.id(copy))" }
}

extension VolumeCopy {
    func taskName(_ action: VolumeAction) -> String { "\(Hex.id(id))-copy-\(action.rawValue)" }
}
