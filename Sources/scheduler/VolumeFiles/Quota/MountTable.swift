internal import Daemon

/// The mounts that a process sees; proc_pid_mountinfo(5).
package struct MountTable {
    private let mounts:
        [(point: Substring, type: Substring, source: Substring, options: [Substring])]

    package init(process: String = "self") {
        let bytes = try? SmallFile.read("/proc/\(process)/mountinfo", limit: 16 << 20)
        self.init(text: String(decoding: bytes ?? [], as: UTF8.self))
    }

    init(text: String) {
        mounts = text.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ")
            let rest = Array(words.drop { $0 != "-" })
            guard words.count > 4, rest.count == 4 else { return nil }
            return (words[4], rest[1], rest[2], rest[3].split(separator: ","))
        }
    }

    /// The folders that take the writes to the container's file system at `point`.
    package func writableLayer(at point: String) -> [String] {
        let options = mounts.last { $0.point == point && $0.type == "overlay" }?.options ?? []
        return options.filter { $0.hasPrefix("upperdir=") || $0.hasPrefix("workdir=") }.map {
            let path = $0.drop { $0 != "=" }.dropFirst()
            // podman shortens the options of an image with many layers.
            return (path.hasPrefix("/") ? "" : ProjectQuota.storage + "/overlay/") + path
        }
    }

    /// The device of /var, if it is mounted for project quotas.
    var quotaDevice: String? {
        mounts.last { $0.point == "/var" && $0.type == "ext4" && $0.options.contains("prjquota") }
            .map { String($0.source) }
    }
}
