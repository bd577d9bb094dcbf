/// The command for a ticket that pulls an image into a namespace; see proto/image.proto.
package enum PullTicket {
    /// podman reads these from the machine's own files; containers-transports(5). The last is an ID.
    private static let localSources = [
        "containers-storage", "dir", "docker-archive", "docker-daemon", "oci", "oci-archive",
        "ostree", "sif", "tarball", "atomic", "sha256",
    ]

    /// Nil unless the arguments are a policy and the name of an image in a registry.
    package static func command(_ arguments: [String], for namespace: String) -> [String]? {
        guard arguments.count == 2, let first = arguments[1].first,
            first.isLetter || first.isNumber || first == "[",
            arguments[1].allSatisfy({
                $0.isASCII && ($0.isLetter || $0.isNumber || "._-/:@[]".contains($0))
            }),
            !localSources.contains(where: { arguments[1].hasPrefix($0 + ":") })
        else { return nil }
        // podman would take a name such as "db" for the beginning of any image's ID.
        let image = arguments[1] + (arguments[1].allSatisfy(\.isHexDigit) ? ":latest" : "")
        // Without HOME, the CLI reads the machine's config file and not one of root's own.
        let push = ["env", "-u", "HOME", "MARTLET_BUILDER=podman", "martlet", "image", "push"]
        return push + (namespace.isEmpty ? [] : ["--namespace=\(namespace)"])
            + ["--pull=\(arguments[0])", "--", image]
    }
}
