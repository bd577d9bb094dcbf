import Base
import Wire

/// A model of `CopyStore` for one volume. Each content is a number of `WriteHistory`.
struct SimulatedDisk {
    struct Copy {
        var content: Int?
        /// It is deleted only by its ID.
        var isKept = false
        /// While it is installed, the ID of what it has displaced.
        var displaced: UInt64?
    }

    /// What is in the volume's place.
    var current: Int?
    var incoming: Int?
    var copies: [UInt64: Copy] = [:]

    var contents: [Int] { ([current] + copies.values.map(\.content)).compactMap { $0 } }

    private func spares(_ task: VolumeTask) -> [UInt64] {
        copies.filter { !task.keep.contains(Hex.id($0.key)) && !$0.value.isKept }.keys.sorted()
    }

    private func resolve(_ id: UInt64, _ task: VolumeTask) -> UInt64? {
        copies[id] != nil ? id : spares(task).last { $0 > id }
    }

    mutating func prepare(_ task: VolumeTask) {
        guard copies[task.copy] == nil else { return }
        let base = task.baseCopy == 0 ? nil : resolve(task.baseCopy, task)
        for id in spares(task) where id != base { copies[id] = nil }
    }

    mutating func find(_ task: VolumeTask) -> Bool {
        guard let id = resolve(task.copy, task) else { return false }
        let found = copies.removeValue(forKey: id)
        copies[task.copy] = found
        return found?.content != nil
    }

    /// Returns whether there was data to set aside; nil if the copy is missing.
    mutating func install(_ task: VolumeTask) -> Bool? {
        guard let id = resolve(task.copy, task) else { return nil }
        if copies[id]!.displaced == nil {
            if current != nil { copies[task.aside] = Copy(content: current, isKept: true) }
            current = copies[id]!.content.take()
            copies[id]!.displaced = task.aside
        }
        return copies[task.aside]?.content != nil
    }

    mutating func uninstall(_ task: VolumeTask) {
        guard let id = resolve(task.copy, task), let aside = copies[id]!.displaced.take() else {
            return
        }
        copies[id]!.content = current
        current = copies.removeValue(forKey: aside)?.content
    }

    mutating func retire(_ task: VolumeTask) {
        guard copies[task.copy] == nil || copies[task.copy]?.displaced != nil else { return }
        let content = current.take()
        if !task.deletes { copies[task.copy] = Copy(content: content, isKept: task.protects) }
    }

    mutating func discard(_ task: VolumeTask) {
        for id in [task.copy] + (task.keepsSpare ? [] : spares(task)) { copies[id] = nil }
    }
}
