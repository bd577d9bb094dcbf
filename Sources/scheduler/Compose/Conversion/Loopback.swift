internal import UnitFiles

/// A container has etcd's APIs at 127.0.0.1:4001, unless an annotation says that this port is its own,
/// as in Docker. The hook `container-network` reads that.
extension ServiceConverter {
    private static let annotation = "martlet.loopback"

    func convertLoopback() throws {
        if hasOwnNetwork,
            let port = try declaredPorts().first(where: { $0.container.numbers.contains(53) })
        {
            warn(
                "unlike in Docker, 127.0.0.1:53 is the cluster's DNS; it reaches its own server at 127.0.0.2",
                port.node)
        }
        if let chosen = node["annotations"]?[ServiceConverter.annotation] {
            _ = try chosen.choice(["own", "cluster"])
        } else if hasOwnNetwork {
            add("Container", "Annotation", "\(ServiceConverter.annotation)=own", node)
            try reportUsesOfClusterPort()
        }
    }

    private func declaredPorts() throws -> [PortMapping] {
        try node.items("ports").map { try PortMapping(port: $0) }
            + node.items("expose").map { try PortMapping(exposed: $0) }
    }

    /// Earlier releases had the cluster at that address in every service.
    private func reportUsesOfClusterPort() throws {
        guard try !declaredPorts().contains(where: { $0.container.numbers.contains(4001) }) else {
            return
        }
        let values =
            try node.entries("environment").map(\.value)
            + ["entrypoint", "command"].flatMap { try node.items($0) }
        for value in values where ServiceConverter.namesClusterPort(value.scalar ?? "") {
            note(
                "port 4001 of the loopback is the container's own; the cluster's etcd API is at "
                    + "127.0.0.11:4001, with 'cluster_apis: true' in 'x-martlet'", value)
        }
    }

    private static func namesClusterPort(_ text: String) -> Bool {
        text.split { !$0.isLetter && !$0.isNumber && !".:".contains($0) }
            .contains { ["127.0.0.1:4001", "localhost:4001"].contains($0) }
    }
}
