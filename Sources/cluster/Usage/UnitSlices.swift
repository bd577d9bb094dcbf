internal import Base
package import UnitFiles
package import Wire

/// The slices in which a machine runs the cluster's units: one for all, in it one for each namespace,
/// and in those one for each template.
///
/// They are below system.slice, so that the weights of the daemons and of background jobs count
/// against the units.
package enum UnitSlices {
    package static let all = "system-units.slice"
    /// A namespace may have one file for so many bytes of its disk limit, as ext4 has by default.
    package static let bytesPerFile: UInt64 = 16 << 10

    /// The file of `all`. It leaves the machine 256 MiB and a sixteenth of its memory, but no more than
    /// 1 GiB or a third. The kernel keeps about 120 MiB of that. With less, the daemons' code is evicted
    /// before the units reach their limit, and the machine thrashes. No unit reaches a cloud's
    /// metadata, not even as root on the machine's network.
    package static func file(memory: UInt64) -> String {
        let reserve = min(256 << 20 + memory / 16, 1 << 30, memory / 3)
        return "[Unit]\nDescription=The cluster's units\n[Slice]\n"
            + "MemoryMax=\(memory - reserve)\nTasksMax=80%\n"
            + "IPAddressDeny=\(IPAddress.metadataRanges.joined(separator: " "))\n"
    }

    package static func name(of namespace: Substring) -> String { child(of: all, namespace) }

    /// Below the root of the cgroups.
    package static func controlGroup(of namespace: Substring) -> String {
        "/system.slice/\(all)/\(name(of: namespace))"
    }

    /// The instances of a template have their own, as in systemd, which tells `MemoryKills` whose a kill was.
    package static func name(for unit: UnitName) -> String {
        let parent = unit.namespace.map(name(of:)) ?? all
        guard unit.instance != nil else { return parent }
        let own = child(of: parent, unit.prefix.dropFirst((unit.namespace?.count ?? -1) + 1) + "@")
        return own.utf8.count < 256 ? own : parent
    }

    private static func child(of parent: String, _ word: Substring) -> String {
        let escaped = word.utf8.map { byte in
            let isPlain = !"-@:\\.".utf8.contains(byte)
            return isPlain ? String(UnicodeScalar(byte)) : "\\x" + String(byte, radix: 16)
        }
        return parent.dropLast(".slice".count) + "-" + escaped.joined() + ".slice"
    }

    /// The file of a confined namespace's slice. systemd ignores `Disk=`, which is for the quota.
    package static func file(_ limits: Confinement) -> String {
        let lines = [
            limits.memory > 0 ? "MemoryMax=\(limits.memory)\nMemorySwapMax=0\n" : "",
            limits.cpu > 0 ? "CPUQuota=\(limits.cpu / 10).\(limits.cpu % 10)%\n" : "",
            limits.processes > 0 ? "TasksMax=\(limits.processes)\n" : "",
        ]
        return "[Slice]\n\(lines.joined())[X-Martlet]\nDisk=\(limits.disk)\n"
    }

    /// Reads that file, except for the CPU.
    package static func limits(in text: String) -> Confinement {
        let file = UnitFile(text)
        let number = { file.value($0, $1).flatMap { UInt64($0) } ?? 0 }
        return Confinement(
            memory: number("Slice", "MemoryMax"), disk: number("X-Martlet", "Disk"),
            processes: UInt32(clamping: number("Slice", "TasksMax")))
    }
}
