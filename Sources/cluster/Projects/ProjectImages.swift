package import Base
package import ClusterModel
internal import Containers
internal import ImageCatalog
package import Records
package import UnitFiles
package import Wire

/// Decides which image each service of a project runs.
///
/// A service keeps its digest until its `image` changes, another image is pushed under that name, or
/// the user pulls.
package struct ProjectImages {
    /// What a machine is asked to do.
    package struct Pull: Hashable, Sendable {
        package let reference: String
        /// With `missing`, the machine's own copy serves if the registry fails.
        package let policy: PullPolicy
    }

    package enum Source: Equatable {
        case deployed(ServiceImage)
        /// The cluster has the image, and its config is to be read.
        case cluster(reference: String, PushedImage)
        /// `otherwise` serves if the pull fails.
        case machine(Pull, otherwise: ServiceImage?)
    }

    private let project: String
    private let view: ClusterView
    private let stored: ProjectRecord
    /// The files that the project's services have or are about to get, in the order of the record.
    private let units: [(service: String, unit: UnitName, text: String)]
    private let deployed: [(service: String, image: ServiceImage)]

    private var records: ImageRecords { view.pushedImages }

    /// What the view must have besides the project.
    package static let kinds: [RecordKind] = [.pushedImages, .imagePins]

    package init(of project: String, _ view: ClusterView) {
        (self.project, self.view) = (project, view)
        let record = view.projects[project] ?? ProjectRecord(phase: .deployed)
        stored = record
        units = record.services.compactMap { service in
            let change = record.isActive ? view.projectUnits[service.unit] : nil
            let planned = change.map { (record.phase == .deploying ? $0.wanted : $0.before)?.text }
            guard let text = planned ?? view.desiredStates[service.unit]?.text,
                let unit = UnitName(exactly: service.unit)
            else { return nil }
            return (service.name, unit, text)
        }
        deployed = units.compactMap { unit in
            ServiceImage(UnitFile(unit.text)).map { (unit.service, $0) }
        }
    }

    /// `name` is the service's `image`, and `now` counts from 1970.
    package func source(of service: String, _ name: String, _ policy: PullPolicy, at now: Instant)
        -> Source
    {
        guard rejectedPush(for: service, name, policy) != nil, let own = image(of: service) else {
            return latestSource(of: service, name, policy, at: now)
        }
        return .deployed(own)
    }

    /// The image that was pushed to the tag and then rolled back. Like one from a registry, it is
    /// tried again only after a pull.
    package func rejectedPush(for service: String, _ name: String, _ policy: PullPolicy) -> String?
    {
        guard policy != .always, image(of: service)?.name == name, let tag = tag(of: service),
            tag.isAutomatic, let digest = ImageName(tag.rejected).digest,
            records.find(ImageName(name), in: project)?.content.root.digest == digest
        else { return nil }
        return tag.rejected
    }

    private func latestSource(
        of service: String, _ name: String, _ policy: PullPolicy, at now: Instant
    ) -> Source {
        let wanted = ImageName(name)
        if wanted.digest == nil, let image = records.find(wanted, in: project),
            records.hasCopy(of: image.content)
        {
            let reference = wanted.reference(to: image.content.root.digest, withTag: true)
            return source(of: name, reference, image.content)
        }
        let current = current(of: service, name)
        if wanted.digest == nil, isDue(policy, current, at: now) {
            let pull = Pull(reference: name, policy: .always)
            // A refresh that the file asks for from time to time can wait for the registry.
            return .machine(pull, otherwise: policy == .always ? nil : current)
        }
        let policy: PullPolicy = policy == .never ? .never : .missing
        if let digest = stored.pendingDigest(of: wanted),
            digest != current.flatMap({ ImageName($0.reference).digest })
        {
            return source(of: name, ProjectImages.pinned(name, to: digest), policy)
        }
        guard let current else {
            let earlier = earlierDigest(of: service, name)
            return source(
                of: name, earlier.map { ProjectImages.pinned(name, to: $0) } ?? name, policy)
        }
        return isKept(current)
            ? .deployed(current)
            : .machine(Pull(reference: current.reference, policy: policy), otherwise: current)
    }

    /// The source of an image that has just been built and pushed. `reference` has its digest.
    package func source(ofBuilt name: String, _ reference: String) -> Source? {
        records.find(ImageName(reference), in: project).map {
            let tagged = ImageName(name).reference(to: $0.content.root.digest, withTag: true)
            return source(of: name, tagged, $0.content)
        }
    }

    /// Stands in for an image that has not been looked at. The service keeps the volumes that it has.
    package func guess(for service: String, _ name: String) -> ServiceImage {
        if let current = current(of: service, name) { return current }
        let mounts = units.filter { $0.service == service }.flatMap { UnitFile($0.text).settings }
            .filter { $0.key == "Volume" && $0.value.hasPrefix("\(project)..") }
        let paths = mounts.compactMap { $0.value.split(separator: ":").dropFirst().first }
        return ServiceImage(
            nil, reference: name, config: ImageConfig(volumes: paths.map(String.init)))
    }

    /// By service, the `VOLUME`s of its image that its running replicas do not keep.
    package var unkeptVolumes: [String: [String]] {
        var paths: [String: [String]] = [:]
        for (service, unit, text) in units where unit.isTemplate {
            let (file, spec) = (UnitFile(text), UnitSpec(text, of: unit))
            guard let image = ServiceImage(file), !spec.isJob, !spec.isEphemeral else { continue }
            let mounts = file.settings.filter { ["Volume", "Mount", "Tmpfs"].contains($0.key) }
            let targets = mounts.flatMap { $0.value.split { ":=,\"".contains($0) } }.map {
                $0.split(separator: "/")
            }
            paths[service] = image.config.volumes.filter { path in
                !targets.contains { !$0.isEmpty && path.split(separator: "/").starts(with: $0) }
            }
        }
        return paths
    }

    /// The name as it was written, with a digest in place of any other.
    package static func pinned(_ name: String, to digest: String) -> String {
        "\(name.prefix { $0 != "@" })@\(digest)"
    }

    /// The machines to ask for a pull, in order. Only a member can keep the image in the cluster, but
    /// it may be that only the service's own machine still has it, or that only workers have credentials.
    package func machines(toPull pull: Pull, for services: [String], members: Set<String>)
        -> [String]
    {
        let able = view.machines.filter(\.value.takesContainerCalls).keys.sorted()
        let members = members.union(records.inventories.keys.filter { !$0.isWorker }.map(\.machine))
        let own = (view.projects[project]?.services ?? []).filter { services.contains($0.name) }
            .flatMap(view.machines(of:)).filter(able.contains)
        let isLocal = pull.policy == .never || pull.reference.hasPrefix("localhost/")
        let count = isLocal ? Limits.localImageMachines : Limits.pullingMachines
        let first = Array((own + able).withoutRepeats.filter(members.contains).prefix(count))
        let others = able.filter { !members.contains($0) }
        return (first + Array(own.prefix(count)) + Array(others.prefix(count))).withoutRepeats
    }

    // MARK: What waits for a deployment

    func image(of service: String) -> ServiceImage? {
        deployed.first { $0.service == service }?.image
    }

    /// What the leading scheduler knows about the tag of the service's present image.
    package func tag(of service: String) -> FollowedTag? {
        stored.tags.first { $0.service == service }?.about(image(of: service)?.reference ?? "")
    }

    /// Whether the service would change with this image.
    package func isNew(_ image: ServiceImage, for service: String) -> Bool {
        image.reference != self.image(of: service)?.reference
    }

    /// The reference that the service's tag has got since its deployment, by a pull or a push.
    package func next(for service: String) -> String? {
        guard let own = image(of: service) else { return nil }
        let reference =
            switch latestSource(of: service, own.name ?? "", .missing, at: .zero) {
            case .deployed(let image): image.reference
            case .cluster(let reference, _): reference
            case .machine(let pull, _): pull.reference
            }
        return reference == own.reference ? nil : reference
    }

    /// The same, or else the one that the leading scheduler has seen in the registry.
    package func newer(for service: String) -> String? {
        next(for: service) ?? tag(of: service).flatMap { $0.newest.isEmpty ? nil : $0.newest }
    }

    /// What `martlet compose ps` says about the service's tag.
    package func note(on service: String) -> String? {
        let tag = tag(of: service) ?? FollowedTag()
        let text: String
        if !tag.rejected.isEmpty {
            text = "the image \(tag.rejected) of '\(service)' was rolled back: \(tag.rejection)"
        } else if tag.isDeployable, tag.backupFailure.isEmpty, tag.backupRequested != 0,
            tag.backedUp == 0
        {
            text =
                "'\(service)' gets \(tag.newest) after a backup of its volumes, which begins within about five minutes"
        } else if tag.isDeployable, tag.backupFailure.isEmpty {
            // A role that is limited to the project cannot read the window.
            let window = view.patches == PatchState() ? "" : " (\(view.patches.windowText))"
            text =
                "'\(service)' gets \(tag.newest) in the cluster's window\(window), if the project is healthy"
        } else if let next = next(for: service) {
            text = "the tag of '\(service)' has moved; 'martlet compose up' deploys \(next)"
        } else if !tag.newest.isEmpty {
            text =
                "'\(service)' has a newer image, \(tag.newest); 'martlet compose up --pull always' deploys it"
        } else if tag.isAutomatic, !tag.failure.isEmpty {
            text = "cannot check the image of '\(service)' for updates: \(tag.failure)"
        } else {
            return nil
        }
        return ServiceImage.shortened(text)
    }

    /// Makes the next deployment take these images, which are given by service.
    package func writes(afterPulling images: [String: ServiceImage]) -> [GuardedWrite] {
        var next = stored
        next.setPending(fromRegistry(images.values.filter(\.followsTag).map(\.reference).sorted()))
        return Set(next.pendingImages) == Set(stored.pendingImages)
            ? [] : [view.write(next, ProjectKeys(project: project))]
    }

    /// A run that migrates a database is followed by a deployment, which must get the same digest.
    package func writes(beforeRunning images: [String: ServiceImage]) -> [GuardedWrite] {
        writes(afterPulling: images.filter { current(of: $0, $1.name ?? "") != $1 })
    }

    /// What waits while the project is down, so that a database does not get another version on its
    /// old volume. If services differ in the digest of one tag, that of a service with data counts.
    var retained: [ImageName] {
        let withData = units.filter { UnitSpec($0.text, of: $0.unit).keepsData }
        let references = (withData + units).filter {
            ServiceImage(UnitFile($0.text))?.followsTag != false
        }.compactMap { service, _, text in
            UnitFile(text).value("Container", "Image").map { name in
                earlierDigest(of: service, name).map { ProjectImages.pinned(name, to: $0) } ?? name
            }
        }
        return stored.pendingImages.map { ImageName($0) } + fromRegistry(references)
    }

    /// A pushed image has a tag in the cluster, which says what is next.
    private func fromRegistry(_ references: [String]) -> [ImageName] {
        references.filter { !$0.hasPrefix("localhost/") }.map { ImageName($0) }.filter {
            records.find(ImageName($0.tagged), in: project) == nil
        }
    }

    // MARK: What is deployed

    /// Services that name one image get one digest, unless they already differ.
    private func current(of service: String, _ name: String) -> ServiceImage? {
        let wanted = ImageName(name)
        let same = deployed.filter { $0.image.name.map { ImageName($0) } == wanted }
        if let own = same.first(where: { $0.service == service }) { return own.image }
        return earlierDigest(of: service, name) == nil ? same.first?.image : nil
    }

    /// No registry is asked for a digest that the cluster has.
    private func source(of name: String, _ reference: String, _ policy: PullPolicy) -> Source {
        guard let image = record(of: reference), records.hasCopy(of: image) else {
            return .machine(Pull(reference: reference, policy: policy), otherwise: nil)
        }
        return source(of: name, reference, image)
    }

    private func source(of name: String, _ reference: String, _ image: PushedImage) -> Source {
        guard let known = deployed.first(where: { $0.image.reference == reference })?.image else {
            return .cluster(reference: reference, image)
        }
        return .deployed(ServiceImage(name, reference: reference, config: known.config))
    }

    /// A unit without `[X-Image]` has its digest in the store.
    private func earlierDigest(of service: String, _ name: String) -> String? {
        for (owner, unit, text) in units where owner == service {
            guard let image = UnitImage(UnitSpec(text, of: unit), text: text, of: unit),
                ImageName(image.reference) == ImageName(name), let pin = view.pin(of: image),
                ImageReference.isDigest(pin)
            else { continue }
            return pin
        }
        return nil
    }

    private func record(of reference: String) -> PushedImage? {
        let name = ImageName(reference)
        return name.digest == nil ? nil : records.find(name, in: project)?.content
    }

    /// No registry has a pushed image, so only its owner can bring it back.
    private func isKept(_ image: ServiceImage) -> Bool {
        let name = ImageReference(image.reference)
        return name.digest != nil && name.repository.hasPrefix("localhost/")
            || record(of: image.reference).map(records.hasCopy) == true
    }

    private func isDue(_ policy: PullPolicy, _ current: ServiceImage?, at now: Instant) -> Bool {
        guard case .every(let seconds) = policy, let current else { return policy == .always }
        let (pulled, time) = (
            record(of: current.reference)?.pushed ?? 0, now.nanoseconds / 1_000_000_000
        )
        return time >= pulled && time - pulled >= seconds
    }
}
