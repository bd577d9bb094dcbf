internal import Base
internal import Wire

/// The layout of `docker save`. It has no manifest of the registry's kind, so one is written that
/// depends only on the config and the layers.
extension ArchiveFiles {
    private mutating func dockerEntries() throws(ImageFormatError) -> [JSON] {
        let manifest = try json(at: "manifest.json")
        return try list(manifest, of: "images", limit: Limits.images)
    }

    private func layerPaths(of entry: JSON) throws(ImageFormatError) -> [String] {
        try list(entry["Layers"], of: "layers", limit: Limits.layers).map { $0.text ?? "" }
    }

    mutating func hasPlainDockerLayers() throws(ImageFormatError) -> Bool {
        guard contains("manifest.json") else { return false }
        let entries = try dockerEntries()
        for entry in entries {
            for path in try layerPaths(of: entry) where try Compression(of: start(of: path)) != nil
            {
                return false
            }
        }
        return !entries.isEmpty
    }

    mutating func dockerImages() throws(ImageFormatError) -> [ImageArchive.Image] {
        var images: [ImageArchive.Image] = []
        for entry in try dockerEntries() {
            let names = try list(entry["RepoTags"] ?? .null, of: "names", limit: Limits.images)
            let content = PushedImage(platforms: [try dockerPlatform(entry)])
            images.append(.init(names: names.compactMap(\.text), content: content))
        }
        return images
    }

    private mutating func dockerPlatform(_ entry: JSON) throws(ImageFormatError) -> ImagePlatform {
        let (configPath, paths) = (entry["Config"]?.text ?? "", try layerPaths(of: entry))
        let (settings, config) = (try json(at: configPath), try blob(at: configPath))
        let architecture = try architecture(in: settings, layers: paths.count)
        var layers: [(blob: ImageBlob, type: String)] = []
        for (path, expected) in zip(paths, settings["rootfs"]?["diff_ids"]?.items ?? []) {
            layers.append(try dockerLayer(at: path, expected: expected.text))
        }
        let manifest = JSON.object([
            .init("schemaVersion", .integer(2)),
            .init("mediaType", .string("application/vnd.docker.distribution.manifest.v2+json")),
            .init("config", config.descriptor("application/vnd.docker.container.image.v1+json")),
            .init("layers", .array(layers.map { $0.blob.descriptor($0.type) })),
        ])
        return ImagePlatform(
            architecture: architecture, manifest: try add(ByteSource(Array(manifest.line.utf8))),
            config: config, layers: layers.map(\.blob))
    }

    /// `expected` is the digest of the layer without compression.
    private mutating func dockerLayer(at path: String, expected: String?) throws(ImageFormatError)
        -> (blob: ImageBlob, type: String)
    {
        let (layer, type) = (try blob(at: path), "application/vnd.docker.image.rootfs.diff.tar")
        if layer.digestText == expected { return (layer, type) }
        guard let compression = Compression(of: try start(of: path)) else {
            throw .init("the layer \(quoted(path)) is damaged: it does not have its digest")
        }
        guard compression == .gzip else {
            throw .init("the layer \(quoted(path)) is compressed with \(compression), not gzip")
        }
        return (layer, type + ".gzip")
    }
}

extension ImageBlob {
    fileprivate func descriptor(_ type: String) -> JSON {
        .object([
            .init("mediaType", .string(type)), .init("size", .integer(Int64(clamping: size))),
            .init("digest", .string(digestText)),
        ])
    }
}
