internal import Base

/// Finds ways in which a unit may leave its data behind, or share it by accident.
enum VolumeWarnings {
    static func all(in file: UnitFile, _ spec: UnitSpec, of name: UnitName) -> [UnitFault] {
        guard spec.keepsData else { return hostPath(in: file, spec).map { [$0] } ?? [] }
        var messages: [String] = []
        if name.isTemplate, spec.count ?? 0 > 1, spec.machine == nil,
            !spec.followsOwnInstance(name),
            let volume = spec.volumes.first(where: { !UnitName.dependsOnInstance($0.name) })
        {
            messages.append(
                "each machine has its own \(volume), and instances on the same machine share it; "
                    + "for one per instance, name it '\(volume.name)-%i'")
        }
        if let volume = spec.volumes.first, let sticky = spec.sticky, sticky != .forever {
            messages.append(
                "the duration in Sticky= has no effect: the unit stays with its \(volume), "
                    + "unless it has Ephemeral=yes")
        }
        if spec.update.surge > 0, !spec.lifecycle.surges {
            messages.append("'surge' in Update= has no effect: more instances would have no data")
        }
        return messages.map { UnitFault($0) }
    }

    static func plainMounts(in file: UnitFile) -> [UnitFault] {
        guard PlainMounts.areMerged(in: file) else { return [] }
        return RelativeMount.attached(in: file).map {
            UnitFault(
                "at the first write, '\($0.target)' becomes the \($0.volume), which keeps the unit on "
                    + "its machine. Your edits do not replace files that the container has changed; "
                    + "'martlet health' reports those. Use ':ro' if it only reads")
        }
    }

    private static func hostPath(in file: UnitFile, _ spec: UnitSpec) -> UnitFault? {
        guard !spec.isGlobal, !spec.isEphemeral, spec.machine == nil,
            let mount = UnitMounts(file).hostPaths.first
        else { return nil }
        return UnitFault(
            "data in '\(mount.path)' is left behind when the unit moves to another machine; set "
                + "Sticky=yes in [X-Martlet] to keep the unit with it, or Ephemeral=yes to allow that",
            line: mount.line)
    }
}
