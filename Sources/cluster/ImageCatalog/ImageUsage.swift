internal import Base
package import ClusterModel
package import UnitFiles
package import Wire

/// Which units need each pushed image, now or for a rollback.
package struct ImageUsage {
    /// What a view must have for a complete answer, as far as the user may read it.
    package static let kinds: [RecordKind] = [
        .pushedImages, .units, .imagePins, .rollingUpdates, .projects, .assignments, .reports,
    ]

    /// The collector also keeps what a history needs. An operator may remove that.
    package static let collectorKinds = kinds + [.history]

    private let records: ImageRecords
    private var units: [ImageKey: Set<String>] = [:]
    /// The images that wait for a project's next deployment, or that are in its history.
    private var pending: Set<ImageKey> = []

    package init(_ view: ClusterView) {
        records = view.pushedImages
        guard !records.images.isEmpty else { return }
        pending = Set(
            view.projects.flatMap { [records] project, record in
                let updates = record.tags.filter { $0.isAutomatic && $0.rejected.isEmpty }
                let earlier = (view.history[project] ?? [:]).values.flatMap(\.images)
                return
                    (record.pendingImages + updates.map(\.newest).filter { !$0.isEmpty } + earlier)
                    .compactMap { records.find(ImageName($0), in: project)?.key }
            })
        for need in ImageUsage.needs(in: view) {
            if let found = records.find(ImageName(need.reference), in: need.namespace) {
                units[found.key, default: []].insert(need.owner)
            }
        }
    }

    /// An image that a unit runs, or would after a rollback.
    struct Need {
        /// The unit, or its template.
        let owner: String
        let namespace: String
        /// As in the unit's file, with the digest that is pinned for it.
        let reference: String
    }

    static func needs(in view: ClusterView) -> [Need] {
        var parsed: Set<[String]> = []
        return files(in: view).flatMap { unit, text -> [Need] in
            guard let name = try? UnitName(unit) else { return [] }
            let owner = (name.template ?? name).description
            // Instances share their image, unless it has a specifier.
            guard
                parsed.insert([text.utf8.contains(UInt8(ascii: "%")) ? unit : owner, text])
                    .inserted
            else { return [] }
            let file = UnitFile(text)
            return UnitImage.all(UnitSpec(file, of: name), file, text: text, of: name).map {
                image in
                let pin = ImageName(image.reference).digest == nil ? view.pin(of: image) : nil
                return Need(
                    owner: owner, namespace: String(name.namespace ?? ""),
                    reference: image.reference + (pin.map { "@\($0)" } ?? ""))
            }
        }
    }

    private static func files(in view: ClusterView) -> [(unit: String, text: String)] {
        var files = view.desiredStates.map { (unit: $0.key, text: $0.value.text) }
        files += view.rollingUpdates.map { ($0.key, $0.value.before) }
        for (unit, change) in view.projectUnits {
            files += [change.wanted, change.before].compactMap { $0.map { (unit, $0.text) } }
        }
        for (unit, locations) in view.locations {
            let template = (try? UnitName(unit))?.template?.description ?? unit
            let texts =
                locations.map(\.assignment?.text)
                + [view.desiredState(of: unit)?.text, view.rollingUpdates[template]?.before]
            files += texts.compactMap { $0.map { (unit, $0) } }
        }
        return files
    }

    /// Sorted; a template stands for its instances.
    package func units(of image: ImageKey) -> [String] { units[image]?.sorted() ?? [] }

    /// Removes a tag, and its image if that has no other; or an image with all of its tags. A digest
    /// may be shortened. The view must have been read after `revision`.
    package func removal(of name: ImageName, in namespace: String, after revision: Int64)
        throws(RequestError) -> TxnRequest
    {
        let key = try image(named: name, in: namespace)
        guard units(of: key).isEmpty else {
            let names = units(of: key).prefix(5).map { "'\($0)'" }.joined(separator: ", ")
            throw .failed("it is in use by \(names), now or for a rollback")
        }
        let tags = records.tagsByImage[key] ?? []
        let isKept = name.digest == nil && tags.count > 1
        let keys = isKept ? [name.tagKey(in: namespace)] : [key] + tags
        return TxnRequest(
            compare: ImageUsage.unchanged(after: revision, in: namespace),
            success: keys.map { Operation.delete($0.key) })
    }

    private func image(named name: ImageName, in namespace: String) throws(RequestError) -> ImageKey
    {
        let digest = name.digest ?? records.tags[name.tagKey(in: namespace)]
        let found = records.images(of: name, in: namespace).filter { image in
            ([image.key.name] + image.content.origins).contains {
                ImageName($0).digest?.hasPrefix(digest ?? "") == true
            }
        }.map(\.key)
        guard let digest, digest.count > "sha256:".count, let key = found.first else {
            throw .failed("there is no such image. Try 'martlet image list'")
        }
        guard found.count == 1 else { throw .failed("several digests begin like this") }
        return key
    }

    /// Marks the images that nothing keeps, unmarks the others, and deletes those whose mark is old.
    /// Nil if there is nothing to do. `now` is in seconds since 1970.
    package func collection(at now: UInt64, after revision: Int64) -> TxnRequest? {
        let tags = records.tagsByImage
        var operations: [Operation] = []
        var bytes = 0
        for image in records.stored
        where operations.count < Limits.batch && bytes < Limits.batchBytes {
            var record = image.content
            let isKept =
                units[image.key] != nil || pending.contains(image.key)
                || (!record.isBuild && tags[image.key] != nil)
            if !isKept, record.unusedSince != 0, record.unusedSince <= now,
                now - record.unusedSince >= Limits.unusedSeconds
            {
                operations += ([image.key] + (tags[image.key] ?? [])).map {
                    Operation.delete($0.key)
                }
            } else if isKept != (record.unusedSince == 0) {
                record.unusedSince = isKept ? 0 : now
                let value = record.encoded
                operations.append(.put(image.key.key, value))
                bytes += value.count
            }
        }
        guard !operations.isEmpty else { return nil }
        return TxnRequest(
            compare: ImageUsage.unchanged(after: revision, in: ""), success: operations)
    }

    /// Nothing that could name an image has been written meanwhile.
    private static func unchanged(after revision: Int64, in namespace: String) -> [Compare] {
        let names = namespace.isEmpty ? SystemKeys.imageNames : ImageKey.prefix(of: namespace)
        let kinds: [RecordKind] = [.units, .projects]
        return (kinds.prefixes(of: namespace.isEmpty ? nil : namespace) + [names]).map {
            Compare(
                result: .less, target: .mod, key: $0, rangeEnd: SystemKeys.end(of: $0),
                number: revision + 1)
        }
    }
}

extension ClusterView {
    /// The digest that the first machine has found for this version of a unit.
    package func pin(of image: UnitImage) -> String? {
        imagePins[String(image.pinKey.drop { $0 != "/" }.dropFirst())]
    }
}
