internal import UnitFiles

/// Decides which `VOLUME`s of a service's image are kept.
///
/// Docker keeps such a volume although the file does not name it, and many files rely on that. One that
/// is not kept here is still a volume of podman, which ends with the container.
struct ImageVolumes {
    /// By the Filesystem Hierarchy Standard, a program must do without what is below these.
    private static let temporary = [
        "/tmp", "/var/tmp", "/run", "/var/run", "/var/lock", "/var/cache", "/dev", "/proc", "/sys",
    ]

    let project: ComposeProject
    let inputs: ComposeConversion.Inputs
    let messages: Messages

    /// The paths that get a volume besides the service's own mounts.
    func paths(of service: Service, besides mounts: [Mount]) throws -> [String] {
        guard !service.isJob, let image = inputs.images[service.name] else { return [] }
        let (mounted, memory) = (mounts.map { Path.resolve($0.target) }, service.tmpfsPaths)
        let open = Set(image.config.volumes.map { Path.resolve($0) }).sorted().filter { path in
            path != "/" && !mounted.contains(path)
                && !memory.contains { Path.contains(Path.resolve($0), path) }
        }
        guard open.count + mounts.count <= Limits.list else {
            throw service.node.error(
                "with the volumes of its image, the service has more than \(Limits.list) mounts")
        }
        return open.filter { isKept($0, of: service) }
    }

    /// A volume that has data stays, whatever else has changed.
    private func isKept(_ path: String, of service: Service) -> Bool {
        let name = VolumeNames.anonymous(path, of: service, in: project) + "-1"
        if inputs.volumes.contains(UnitVolume(.podman, name)) { return true }
        guard !ImageVolumes.temporary.contains(where: { Path.contains($0, path) }),
            !service.options.isOn("Ephemeral")
        else { return false }
        let isValid = (try? Mount.checked(path, service.node)) != nil
        // A volume would restart the replica that stays when the service is scaled down.
        let wasUnkept = inputs.unkeptVolumes[service.name]?.contains { Path.resolve($0) == path }
        if isValid, service.replicas <= 1 && wasUnkept != true || service.isGlobal { return true }
        messages.warn(
            "service '\(service.name)': the volume '\(path)' of its image is emptied at each restart, "
                + (isValid
                    ? "so that its replicas can run anywhere; add that path to 'volumes' to keep it"
                    : "because that path cannot be mounted"),
            at: service.node.place)
        return false
    }
}

extension Service {
    fileprivate var tmpfsPaths: [String] {
        (node["tmpfs"].map { $0.list ?? [$0] } ?? []).compactMap { $0.scalar?.fields(":")[0] }
    }
}
