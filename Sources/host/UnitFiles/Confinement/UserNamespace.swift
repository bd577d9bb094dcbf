internal import Base
internal import Containers

/// Runs a container with user IDs of its own, so that its root is nobody on the machine.
///
/// Its mounts are ID-mapped: the owners on the disk stay those that the container sees. Volumes
/// therefore need no conversion when this is turned on or off, or when they move.
struct UserNamespace {
    typealias Line = (section: String, line: String)

    /// The value of `--userns`.
    private let mode: String
    private let isConfined: Bool
    /// NFS and CIFS cannot map IDs.
    private let remoteVolumes: [String]
    /// The files of relative mounts, each in its own state directory.
    private let stateFiles: [String]

    /// podman's default size is too small for `nobody`.
    private static let automatic = "auto:size=65536"
    /// The other file systems of the image cannot map IDs, or hold no data.
    private static let mappedPaths = [
        "%t/containers/", "/home/", "/media/", "/mnt/", "/opt/", "/run/martlet-paths/", "/srv/",
        "/var/",
    ]

    /// Nil if the container has the machine's IDs, or the file maps them in a way of its own.
    init?(_ file: UnitFile, of unit: UnitName, isConfined: Bool) {
        let arguments = file.settings.filter { $0.section == "Container" && $0.key == "PodmanArgs" }
            .flatMap { UnitWords($0.value).all.compactMap(\.text) }
        let written =
            arguments.compactMap { $0.after("--userns=") }.last ?? file.value("Container", "UserNS")
        guard written == "auto" || isConfined && written == nil else { return nil }
        let modes =
            arguments.compactMap { $0.after("--pid=") ?? $0.after("--ipc=") }
            + file.settings.filter { $0.section == "Container" && $0.key == "Network" }.map(\.value)
        // The namespaces of another container can be joined only from its user namespace.
        mode = modes.first { $0.hasPrefix("container:") } ?? UserNamespace.automatic
        self.isConfined = isConfined
        remoteVolumes = file.settings.compactMap {
            guard case .createVolume(let name, let options)? = HostCommand($0, of: unit),
                options.contains(where: { $0.hasPrefix("type=nfs") || $0 == "type=cifs" })
            else { return nil }
            return name
        }
        let mounted = file.settings.filter { $0.key == "Volume" }.compactMap {
            unit.literal($0.value)?.after("/var/lib/")?.fields(separatedBy: "/")[0]
        }
        stateFiles = (mounted + RelativeMount.all(in: file).filter(\.isFile).map(\.volume.name))
            .filter { $0.isPlain(with: "_.-") }.withoutRepeats.map(HostCommand.file(in:))
    }

    /// `lines` are all others that podman's generator gets.
    func applied(to lines: [Line]) -> [Line] {
        // A restore could have put a link to any file of the machine there.
        let guards: [Line] = stateFiles.map { ("Service", "ExecStartPre=/usr/bin/test ! -L \($0)") }
        return (isConfined ? guards : []) + lines.map(mapped) + [
            ("Service", "ExecStartPre=\(ContainerPaths.userNamespaceRuntime) --reserve-ids"),
            ("Container", "PodmanArgs=--userns=\(mode)"),
            ("Container", "PodmanArgs=--runtime=\(ContainerPaths.userNamespaceRuntime)"),
        ]
    }

    private func mapped(_ line: Line) -> Line {
        guard line.section == "Container" else { return line }
        // The kernel refuses Docker's range, of which the namespace has only the first groups.
        if line.line.hasPrefix("PodmanArgs=\"--sysctl=net.ipv4.ping_group_range=0 2147483647") {
            return (line.section, line.line.replacing("2147483647", with: "65535"))
        }
        if let value = line.line.after("Volume=") {
            let parts = value.fields(separatedBy: ":")
            // With the option U, podman gives the files to the container's own IDs.
            let options = parts.count > 2 ? parts[2].fields(separatedBy: ",") : []
            guard parts.count > 1, isMapped(parts[0]),
                !options.contains(where: { ["U", "O"].contains($0) || $0.hasPrefix("idmap") })
            else { return line }
            return (line.section, line.line + (options.isEmpty ? ":" : ",") + "idmap")
        }
        guard let value = line.line.after("Mount="), !value.contains("idmap") else { return line }
        let words = UnitWords(value).all.map { word -> String in
            let source = word.text?.after("type=volume,source=")?.fields(separatedBy: ",")[0]
            guard let text = word.text, source.map(isMapped) == true else { return word.spelling }
            return UnitWords.quote(text + ",idmap")
        }
        return (line.section, "Mount=" + words.joined(separator: " "))
    }

    private func isMapped(_ source: String) -> Bool {
        guard source.hasAny(of: "/") else {
            return !remoteVolumes.contains(source)
                && !source.hasPrefix(ContainerPaths.fileVolumePrefix)
        }
        return UserNamespace.mappedPaths.contains(where: source.hasPrefix)
            && !source.hasPrefix("/var/run/")
    }
}
