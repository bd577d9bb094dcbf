internal import Base
internal import ClusterModel
internal import ImageCatalog
internal import UnitFiles
internal import Wire

/// The digests that wait for a project's next deployment. Each tag has at most one.
extension ProjectRecord {
    func pendingDigest(of name: ImageName) -> String? {
        pendingImages.lazy.map { ImageName($0) }.first {
            $0.tagged == name.tagged && [nil, $0.digest].contains(name.digest)
        }?.digest
    }

    /// Of several digests for one tag, the first counts.
    mutating func setPending(_ names: [ImageName]) {
        var tags: Set<String> = []
        pendingImages = (names + pendingImages.map { ImageName($0) })
            .filter { $0.digest != nil && tags.insert($0.tagged).inserted }
            .prefix(Limits.pendingImages).map(\.origin)
    }

    /// After a deployment, a digest waits only while a service has its tag with another digest, or
    /// none has had that tag.
    mutating func endWaitOfDeployedImages(_ view: ClusterView) {
        guard !pendingImages.isEmpty else { return }
        let present = services.filter { $0.change != .remove }.compactMap {
            ImageName(of: view.state(ofUnit: $0.unit))
        }
        let earlier = services.compactMap { ImageName(of: view.projectUnits[$0.unit]?.before) }
        let (tags, users) = (
            Set((present + earlier).map(\.tagged)), Dictionary(grouping: present, by: \.tagged)
        )
        pendingImages.removeAll { text in
            let name = ImageName(text)
            return tags.contains(name.tagged)
                && (users[name.tagged] ?? []).allSatisfy { $0 == name }
        }
    }

    /// The next `up` must not bring back the image that an operator's rollback has left.
    mutating func endWait(forTagsOf entries: ArraySlice<DeploymentPlan.Entry>) {
        let tags = Set(entries.compactMap { ImageName(of: $0.wanted ?? $0.stored)?.tagged })
        pendingImages.removeAll { tags.contains(ImageName($0).tagged) }
    }

    /// The new images of a failed service and of its dependencies are not tried again until the next
    /// pull. A new service has no digest to return to, and its volume may be an old one.
    mutating func rejectImages(of failed: ProjectService, _ view: ClusterView) {
        let suspects = services.closure(of: [failed.name])
        let rejected = services.filter { suspects.contains($0.name) && $0.step == .applied }
            .compactMap { service in
                let old = services.filter { $0.name == service.name }.compactMap {
                    ImageName(of: view.projectUnits[$0.unit]?.before)
                }
                let new = ImageName(of: view.projectUnits[service.unit]?.wanted)
                return old.isEmpty || old.first == new ? nil : new
            }
        pendingImages.removeAll { rejected.contains(ImageName($0)) }
        rejectUpdates(
            suspects: services.filter { suspects.contains($0.name) && $0.step == .applied }, view)
    }

    /// The same for automatic updates. One that fails rejects all of its images if none is suspect, so
    /// that it is never repeated as it was.
    mutating func rejectUpdates(suspects: [ProjectService], _ view: ClusterView) {
        let changes = services.compactMap { service -> (name: String, old: String, new: String)? in
            let texts = view.projectUnits[service.unit]
            let images = [texts?.before, texts?.wanted].compactMap {
                ServiceImage(UnitFile($0?.text ?? ""))
            }
            guard images.count == 2, images[0].name == images[1].name,
                images[0].reference != images[1].reference
            else { return nil }
            return (service.name, images[0].reference, images[1].reference)
        }
        let blamed = changes.filter { suspects.map(\.name).contains($0.name) }.map(\.new)
        for change in changes
        where blamed.contains(change.new) || blamed.isEmpty && autoUpdated.contains(change.name) {
            guard
                let index = tags.firstIndex(where: { $0.service == change.name && $0.isAutomatic })
            else { continue }
            tags[index] = tags[index].about(change.old)
            tags[index].reject(change.new, cause)
        }
    }
}

extension DeploymentPlan.Entry {
    /// The digest that this deployment has pulled for the service's tag. It waits as one of
    /// `martlet compose pull` does, so that the other services of that tag get it too.
    func pulledImage(after previous: ProjectRecord) -> ImageName? {
        guard let name = ImageName(of: wanted), let digest = name.digest,
            ServiceImage(UnitFile(wanted?.text ?? ""))?.followsTag == true
        else { return nil }
        let old = ImageName(of: stored).flatMap { $0.tagged == name.tagged ? $0.digest : nil }
        let known = previous.pendingDigest(of: ImageName(name.tagged)) ?? old
        return known == nil || known == digest ? nil : name
    }
}

extension ServiceImage {
    /// A digest that the file itself names says nothing about the tag.
    var followsTag: Bool { name?.contains("@") == false }
}

extension ImageName {
    /// Nil also for an image that no registry has.
    fileprivate init?(of state: ProjectUnitState?) {
        guard let reference = UnitFile(state?.text ?? "").value("Container", "Image"),
            !reference.hasPrefix("localhost/")
        else { return nil }
        self.init(reference)
    }
}
