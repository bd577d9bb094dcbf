internal import Base
internal import ClusterModel
internal import ImageCatalog
internal import UnitFiles
internal import Wire

/// A service whose image has a tag: when a machine is asked about that, and what its answer means.
struct FollowedService {
    let service: ProjectService
    var tag: FollowedTag
    /// Nil unless it is due.
    private(set) var query: TagQuery?
    /// The backups that it has asked for are neither complete nor known to have failed.
    var awaitsBackup = false

    private let image: ServiceImage
    private let patches: PatchState
    /// In seconds since 1970.
    private let now: UInt64

    /// Nil if the service has neither a tag nor `auto_update`.
    init?(
        _ service: ProjectService, of project: String, _ images: ProjectImages, _ view: ClusterView,
        at time: Instant
    ) {
        let known = view.projects[project]?.tags.first { $0.service == service.name }
        let deployed = images.image(of: service.name).flatMap {
            // `x-martlet` can override `Image=`.
            $0.followsTag && ImageName($0.name ?? "").tagged == ImageName($0.reference).tagged
                ? $0 : nil
        }
        guard deployed != nil || known?.isAutomatic == true else { return nil }
        image = deployed ?? ServiceImage(nil, reference: "", config: ImageConfig(volumes: []))
        (self.service, patches, now) = (service, view.patches, time.wholeSeconds)
        tag = (known ?? FollowedTag(service: service.name)).about(image.reference)
        let (name, reference) = (image.name ?? "", ImageName(image.reference))
        if let pushed = view.pushedImages.find(ImageName(name), in: project) {
            let digest = pushed.content.root.digest
            follow(pushed: ImageName(name).reference(to: digest, withTag: true), in: project)
        } else if reference.digest == nil || image.reference.hasPrefix("localhost/") {
            if tag.isAutomatic { fail("it is neither from a registry nor pushed to the cluster") }
        } else {
            let pulled = view.pushedImages.find(reference, in: project)?.content.pushed ?? 0
            let since = pulled > 0 ? pulled : service.changedAt / 1_000_000_000
            guard isDue(deployedAt: since) else { return }
            query =
                tag.isAutomatic
                ? makeQuery(.pull, name, in: project)
                : makeQuery(.check, image.reference, in: project)
        }
    }

    /// Without `auto_update` there is nothing to record: `ProjectImages.next` knows of a push.
    private mutating func follow(pushed reference: String, in project: String) {
        guard tag.isAutomatic else {
            tag = FollowedTag(service: tag.service)
            return
        }
        if reference == image.reference || reference == tag.newest {
            return found(reference, differences: tag.differences)
        }
        (tag.newest, tag.differences) = ("", [])
        if tag.failure.isEmpty || hasPassed(Limits.tagRetry, since: tag.checked) {
            query = makeQuery(.config, reference, in: project)
        }
    }

    private func makeQuery(_ kind: TagQuery.Kind, _ image: String, in project: String) -> TagQuery {
        TagQuery(
            project: project, kind: kind, image: image, generation: patches.settings.generation)
    }

    /// A pull has just seen the tag, so the first check waits. A window begins with the latest news.
    private func isDue(deployedAt: UInt64) -> Bool {
        guard tag.checked != 0 else {
            return tag.isAutomatic || hasPassed(Limits.tagCheck, since: deployedAt)
        }
        if hasPassed(Limits.tagCheck, since: tag.checked) { return true }
        if tag.generation != patches.settings.generation { return true }
        guard tag.isAutomatic else { return false }
        return !tag.failure.isEmpty && hasPassed(Limits.tagRetry, since: tag.checked)
            || patches.isWindowOpen(at: now) && !patches.isWindowOpen(at: tag.checked)
    }

    /// A time far ahead is from a wrong clock.
    private func hasPassed(_ seconds: UInt64, since time: UInt64) -> Bool {
        max(now, time) - min(now, time) >= seconds
    }

    mutating func record(_ answer: TagAnswer) {
        guard let query = query.take() else { return }
        (tag.checked, tag.generation) = (now, patches.settings.generation)
        switch answer {
        case .failed(let reason): fail(reason)
        case .found(let digest, let config):
            found(
                ProjectImages.pinned(query.image, to: digest),
                differences: query.kind == .check ? [] : config.differences(from: image.config))
        }
    }

    private mutating func found(_ reference: String, differences: [String]) {
        let isNew = ImageName(reference).digest != ImageName(image.reference).digest
        (tag.failure, tag.failingSince) = ("", 0)
        if reference != tag.newest { (tag.backupRequested, tag.backedUp) = (0, 0) }
        (tag.newest, tag.differences) = isNew ? (reference, differences) : ("", [])
        if ImageName(tag.rejected) != ImageName(tag.newest) { tag.reject("", "") }
        if !tag.isDeployable { (tag.backupRequested, tag.backedUp, tag.backupFailure) = (0, 0, "") }
    }

    private mutating func fail(_ reason: String) {
        tag.failure = String(reason.prefix(Limits.tagReason))
        if tag.failingSince == 0 { tag.failingSince = now }
        (tag.backupRequested, tag.backedUp) = (0, 0)
    }
}

extension FollowedTag {
    /// Whether it has a new image that the cluster is to deploy, given a window and a backup.
    var isDeployable: Bool {
        isAutomatic && !newest.isEmpty && differences.isEmpty && failure.isEmpty && rejected.isEmpty
    }

    /// What still holds for a service that runs `reference`.
    func about(_ reference: String) -> FollowedTag {
        guard reference != deployed else { return self }
        var next = FollowedTag(service: service, isAutomatic: isAutomatic, deployed: reference)
        if reference == newest { (next.checked, next.generation) = (checked, generation) }
        return next
    }

    mutating func reject(_ reference: String, _ cause: String) {
        (rejected, rejection) = (reference, String(cause.prefix(Limits.tagReason)))
        if !reference.isEmpty { (backupRequested, backedUp, backupFailure) = (0, 0, "") }
    }
}

extension ImageConfig {
    /// The unit is derived from these and from the Compose file, which the cluster does not have.
    fileprivate func differences(from old: ImageConfig) -> [String] {
        [
            ("VOLUME", volumes != old.volumes), ("EXPOSE", ports != old.ports),
            ("HEALTHCHECK", healthCheck != old.healthCheck),
        ].filter(\.1).map(\.0)
    }
}
