internal import Base
internal import Containers

/// What a unit prepares before podman runs: directories, and the files of ConfigMaps and Secrets.
extension Pod {
    /// `container` is the unit's own, and `part` its name if the Pod has several. The Pod's unit, which has
    /// no `part`, owns the volumes.
    func deriveFiles(
        _ unit: inout PodmanUnit, _ names: WorkloadNames, _ container: Container?,
        part: String? = nil
    ) {
        let own = part == nil ? volumes : []
        let environment = container?.environment ?? []
        let references = environment.compactMap { variable in
            variable.source?.keyReference.map { reference in
                let isSecret = variable.source?.secretKey != nil
                return (
                    variable.name, Configuration.secretName(reference.name, isSecret: isSecret),
                    reference.key
                )
            }
        }
        let secrets =
            (container?.sources.map(\.secretName) ?? []) + references.map(\.1)
            + own.compactMap(\.secretName)
        let unique = secrets.withoutRepeats
        unit.derived("X-Martlet/Secret", unique.isEmpty ? [] : [unique.joined(separator: " ")])

        // Only root can enter it. It stays while containers crash, and goes with the Pod.
        let folder = "pods/\(names.podman(part))"
        let hasFolder = !references.isEmpty || own.contains { $0.scratch != nil || $0.files != nil }
        unit.derived("Service/RuntimeDirectory", hasFolder ? [folder] : [])
        unit.derived("Service/RuntimeDirectoryMode", hasFolder ? ["0700"] : [])
        unit.derived("Service/RuntimeDirectoryPreserve", hasFolder ? ["restart"] : [])

        let file = "%t/\(folder)/.env"
        let hasAddress = environment.contains { $0.source?.field?.path == "status.hostIP" }
        // The scheduler writes it for the unit that has the Pod's network.
        let podAddress = "%t/systemd/martlet/addresses/\(names.sibling())"
        unit.derived(
            "Service/EnvironmentFile",
            (environment.contains(where: \.isPodAddress) ? [podAddress] : [])
                + (hasAddress ? ["/etc/environment"] : [])
                + (references.isEmpty ? [] : ["-" + file]))
        let assignments = references.map { "\($0)=\($1)/\($2)" }
        let commands =
            own.compactMap { $0.preparation(names) }
            + (references.isEmpty ? [] : [[ContainerPaths.helper, "env", file] + assignments])
        unit.derived(
            "Service/ExecStartPre",
            commands.map { $0.map(Quoting.quote).joined(separator: " ") }
                + (container?.mounts ?? []).compactMap { $0.preparation(names, self) })
    }
}

extension Volume {
    fileprivate var secretName: String? {
        files.map { Configuration.secretName($0.name, isSecret: secret != nil) }
    }

    fileprivate func preparation(_ names: WorkloadNames) -> [String]? {
        let path = "%t/" + folder(names)
        if scratch != nil { return ["/usr/bin/mkdir", "-p", "-m", "0777", path] }
        if let files, let secretName {
            let mode = { (mode: Int?) in mode.map { ":" + String($0, radix: 8) } ?? "" }
            let items = files.items.map { Literal.escape("\($0.key)=\($0.path)") + mode($0.mode) }
            return [ContainerPaths.helper, "files", path, secretName]
                + (files.mode == nil ? [] : [mode(files.mode)]) + items
        }
        return switch host?.type {
        case "DirectoryOrCreate": ["/usr/bin/mkdir", "-p", Literal.escape(host!.path)]
        case "FileOrCreate": ["/usr/bin/touch", "-a", Literal.escape(host!.path)]
        default: nil
        }
    }
}
