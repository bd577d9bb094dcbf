internal import Containers

/// The settings that give a container its secrets and files, and that report its health.
struct QuadletAdditions {
    private(set) var lines: [(section: String, line: String)] = []
    /// Below `%t`. Only root can enter it, and systemd removes it when the unit stops, so each start
    /// gets fresh copies and a running container keeps those that it has.
    private let folder: String

    init(container: String) { folder = "containers/\(container)" }

    private mutating func addFolder() {
        guard lines.isEmpty else { return }
        lines += [
            ("Service", "RuntimeDirectory=\(folder)"), ("Service", "RuntimeDirectoryMode=0700"),
        ]
    }

    private mutating func addVolume(_ copy: String, at target: String, _ options: String) {
        let literal = target.replacing("%", with: "%%").replacing("$", with: "$$")
        lines.append(("Container", "Volume=%t/\(folder)/\(copy):\(literal):\(options)"))
    }

    /// The helper writes the values to a file that only podman reads; see `SecretValues`.
    mutating func add(_ variables: [SecretVariable]) {
        guard !variables.isEmpty else { return }
        addFolder()
        let (module, keys) = ("%t/\(folder)/environment.conf", variables.map(\.key))
        let words = ([ContainerPaths.helper, "variables", module] + keys).joined(separator: " ")
        lines += [
            ("Service", "ExecStartPre=\(words)"), ("Container", "ContainersConfModule=\(module)"),
        ]
        lines += variables.indices.map {
            ("Container", "PodmanArgs=\(SecretValues.arguments(at: $0))")
        }
        // podman would prefer the machine's own proxy.
        lines += keys.filter { QuadletAdditions.proxies.contains($0.lowercased()) }.map {
            ("Service", "UnsetEnvironment=\($0)")
        }
    }

    private static let proxies = ["http_proxy", "https_proxy", "ftp_proxy", "no_proxy"]

    /// The container gets a copy that any of its users can read.
    mutating func add(_ all: [SecretMount]) {
        let secrets = all.filter { $0.target != SecretVariable.credential }
        guard !secrets.isEmpty else { return }
        addFolder()
        lines.append(
            ("Service", "ExecStartPre=/bin/cp -rT --no-preserve=mode %d %t/\(folder)/secrets"))
        if secrets != all {
            let copy = "%t/\(folder)/secrets/\(SecretVariable.credential)"
            lines.append(("Service", "ExecStartPre=/bin/rm \(copy)"))
        }
        addVolume("secrets", at: SecretMount.directory, "ro")
        lines.append(("Container", "Environment=CREDENTIALS_DIRECTORY=\(SecretMount.directory)"))
        for secret in secrets where secret.hasPath {
            let copy = "%t/\(folder)/secrets/\(secret.credential)"
            lines.append(("Service", "ExecStartPre=/bin/mv \(copy) %t/\(folder)/"))
            addVolume(secret.credential, at: secret.target, "ro")
        }
    }

    /// `sources` is the directory in which the agent keeps the submitted files. `scheduler` is the
    /// program that keeps what is written to relative mounts; without it, each start gets fresh copies.
    mutating func add(filesOf file: UnitFile, sources: String, scheduler: String?) {
        let paths = UnitWords.quote("\(sources)/%n") + " %t/\(folder)/files"
        let kept = scheduler == nil ? [] : RelativeMount.all(in: file).map(\.target)
        if file.settings.contains(where: \.isFileOption) {
            addFolder()
            // The helper reads the same text, and fails the start if that is not valid.
            lines.append(("Service", "ExecStartPre=\(ContainerPaths.helper) unpack \(paths)"))
        }
        for mount in (try? FileMount.all(in: file)) ?? [] {
            let changesOwner = mount.needsContainerOwner && !kept.contains(mount.target)
            let options = (mount.isReadOnly ? "ro" : "rw") + ",exec" + (changesOwner ? ",U" : "")
            addVolume("files/\(mount.copyName)", at: mount.target, options)
        }
        guard let scheduler, !kept.isEmpty else { return }
        // A write during the stop is found before the unit counts as stopped.
        lines += [
            ("Service", "ExecStartPre=\(scheduler) mounts prepare %n \(paths)"),
            ("Service", "ExecStopPost=-\(scheduler) mounts check"),
        ]
    }

    /// For `Check=container`. The helper stays in the unit's cgroup, and ends with the container.
    mutating func addHealthReport(container: String, ports: [UInt16]) {
        let ready = Quadlet.readyFile(of: "%n")
        let helper =
            "\(ContainerPaths.helper) health \(UnitWords.quote(container)) \(ready)"
            + ports.map { " \($0)" }.joined()
        lines += [
            ("Service", "ExecStartPost=/usr/bin/setsid --fork \(helper)"),
            ("Service", "ExecStopPost=/usr/bin/rm -f \(ready)"),
        ]
    }
}

extension Quadlet {
    /// The file that exists while the container of a unit with `Check=container` is healthy.
    package static func readyFile(of unit: String) -> String {
        "\(ContainerPaths.readiness)/\(unit)"
    }
}

extension UnitFile {
    /// The first `Check=container` of the `[X-Service]` sections.
    package var containerCheck: Setting? {
        settings.first { $0.isServiceOption && $0.key == "Check" && $0.value == "container" }
    }
}
