internal import Containers

/// What Docker gives to every container, and podman does not.
extension ServiceConverter {
    private static let networkSysctls = [
        ("net.ipv4.ip_unprivileged_port_start", "0"), ("net.ipv4.ping_group_range", "0 2147483647"),
    ]

    func addDockerDefaults() throws {
        add("Service", "EnvironmentFile", "-\(ContainerPaths.composeEnvironment)", node)
        // With `--passwd=false`, checks and `exec` would have an empty HOME.
        if let user = node["user"], let id = UInt32(try user.text().fields(":")[0]), id != 0 {
            note(
                "unless its image has the user \(id), that gets an account whose home is the "
                    + "working directory, and not '/' as in Docker", user)
        }
        for (name, value) in [("project", project.dockerName), ("service", service.name)] {
            add("Container", "Label", UnitText.word("com.docker.compose.\(name)=\(value)"), node)
        }
        guard hasOwnNetwork || node["network_mode"]?.scalar == "none" else { return }
        for (name, value) in ServiceConverter.networkSysctls where node["sysctls"]?[name] == nil {
            set("Sysctl", or: "--sysctl", "\(name)=\(value)", node)
        }
    }
}
