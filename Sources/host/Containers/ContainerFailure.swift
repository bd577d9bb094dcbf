/// Explains why podman could not pull an image or start a container.
package enum ContainerFailure {
    /// The first entry with a matching phrase applies.
    private static let causes: [(phrases: [String], cause: String)] = [
        (["no space left on device", "disk is full", "disk quota exceeded"], "the disk is full"),
        (["address already in use", "port is already allocated"], "a port is already in use"),
        (["source image rejected"], "the signature policy rejects the image"),
        (
            ["toomanyrequests", "too many requests"],
            "the registry's rate limit is reached; add credentials or a mirror to "
                + "'martlet.registries'"
        ),
        (["error getting credentials"], "the registry's credential helper failed"),
        (
            ["invalid username/password", "token has expired"],
            "the registry rejects the credentials; see 'martlet.registries'"
        ),
        (
            ["authentication required", "unauthorized", "access to the resource is denied"],
            "the registry requires credentials, or the image does not exist"
        ),
        (
            ["x509:", "http response to https client"],
            "the registry's TLS certificate is missing or not trusted; see 'martlet.registries'"
        ),
        (["unexpected http status: 5", "status code from registry 5"], "the registry is failing"),
        (["for architecture"], "the image is not built for this machine's architecture"),
        (["pinging container registry"], "the registry is unreachable"),
        (["does not match", "invalid checksum digest"], "the digest does not match"),
        (["manifest sha256:"], "the registry has no image with this digest"),
        (["manifest unknown", "name unknown", "image not known"], "the image does not exist"),
        (["invalid reference format"], "the image name is invalid"),
        (["executable file"], "the command does not exist in the image"),
    ]

    private static let detailLength = 300

    /// The cause, followed by podman's last error that has a known one. Nil if there is none.
    package static func cause(in output: String) -> String? {
        for line in output.split(whereSeparator: \.isNewline).reversed() {
            guard let start = line.firstRange(of: "Error: ")?.upperBound else { continue }
            let detail = line[start...]
            let lowered = detail.lowercased()
            guard let found = causes.first(where: { $0.phrases.contains { lowered.contains($0) } })
            else { continue }
            return "\(found.cause) (\(shortened(detail)))"
        }
        return nil
    }

    /// podman's errors begin with what was tried and end with the reason.
    package static func shortened(_ detail: Substring) -> String {
        guard detail.count > detailLength else { return String(detail) }
        return "\(detail.prefix(detailLength / 2))…\(detail.suffix(detailLength / 2))"
    }
}
