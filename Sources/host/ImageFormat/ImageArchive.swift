internal import Base
package import Wire

/// The images of an OCI or Docker archive, verified.
package struct ImageArchive {
    package struct Image: Equatable {
        /// As the archive has them. They may be invalid, and there may be none.
        package var names: [String]
        package var content: PushedImage
    }

    package let images: [Image]
    /// By their SHA-256 digests.
    package let blobs: [[UInt8]: ByteSource]

    /// The archive itself must not be compressed.
    package init(_ source: ByteSource) throws(ImageFormatError) {
        var files = try ArchiveFiles(source)
        // Docker's older storage writes both layouts. Only its own manifest keeps a HEALTHCHECK.
        if files.contains("index.json"), try !files.hasPlainDockerLayers() {
            images = try files.ociImages()
        } else if files.contains("manifest.json") {
            images = try files.dockerImages()
        } else {
            throw .init(
                "it has neither 'index.json' nor 'manifest.json'; write it with 'docker save' or "
                    + "'podman save', not with 'export'")
        }
        guard !images.isEmpty else { throw .init("it contains no image") }
        blobs = files.blobs
    }
}

/// The formats that a file's first bytes reveal. Each is named after its program.
package enum Compression: String, Sendable {
    case gzip, zstd, xz, bzip2

    package init?(of start: [UInt8]) {
        let formats: [(Compression, [UInt8])] = [
            (.gzip, [0x1F, 0x8B]), (.zstd, [0x28, 0xB5, 0x2F, 0xFD]),
            (.xz, [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0]), (.bzip2, Array("BZh91AY&".utf8)),
        ]
        guard let found = formats.first(where: { start.starts(with: $0.1) }) else { return nil }
        self = found.0
    }
}

extension ArchiveFiles {
    /// Checks a config against the number of layers, and returns the image's architecture.
    func architecture(in config: JSON, layers: Int) throws(ImageFormatError) -> String {
        guard config["rootfs"]?["diff_ids"]?.items?.count ?? 0 == layers, config["rootfs"] != nil
        else { throw .init("a config in it does not describe the layers of its image") }
        if let system = config["os"]?.text, !["linux", ""].contains(system) {
            throw .init("an image in it is for \(quoted(system)), not for Linux")
        }
        let name = config["architecture"]?.text ?? ""
        let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
        guard isPlain, name.count <= 32 else {
            throw .init("an image in it has the invalid architecture \(quoted(name))")
        }
        return name
    }

    func list(_ json: JSON?, of noun: String, limit: Int) throws(ImageFormatError) -> [JSON] {
        guard let items = json == .null ? [] : json?.items else {
            throw .init("a list of \(noun) in it is missing or invalid")
        }
        guard items.count <= limit else { throw .init("it has more than \(limit) \(noun)") }
        return items
    }
}
