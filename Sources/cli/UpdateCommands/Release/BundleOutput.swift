internal import Base
internal import CommandBase
internal import ReleaseBundle
internal import UpdateOperations

extension BundleFile {
    static func readWhole(_ path: String) throws(CommandError) -> [UInt8] {
        let file = try Descriptor.openToRead(path)
        defer { Descriptor.close(file) }
        guard let size = Descriptor.size(of: file), size > 0, size <= BundleLimits.partSize else {
            throw .failed(
                "cannot bundle '\(path)': it must be a regular file of 1 byte to "
                    + Formatting.size(Int64(BundleLimits.partSize)))
        }
        return try Descriptor.read(Int(size), from: file, name: "'\(path)'")
    }

    /// Writes what `build` returns, and prints its header.
    static func write(
        to output: String, _ session: CommandContext,
        _ build: () throws(BundleError) -> (header: BundleHeader, pieces: [[UInt8]])
    ) throws(CommandError) {
        let header = try write(to: output, build)
        session.print(header.json(file: output), or: header.text(file: output))
    }

    static func write(
        to output: String,
        _ build: () throws(BundleError) -> (header: BundleHeader, pieces: [[UInt8]])
    ) throws(CommandError) -> BundleHeader {
        let bundle = try Result(catching: build).mapError {
            CommandError.failed("cannot build '\(output)': \($0)")
        }.get()
        let temporary = output + ".partial"
        let file = try Descriptor.create(temporary, mode: 0o644)
        defer { Descriptor.remove(temporary) }
        for piece in bundle.pieces {
            guard let reason = Descriptor.write(piece, to: file) else { continue }
            Descriptor.close(file)
            throw .failed("cannot write '\(output)': \(reason)")
        }
        try Descriptor.finish(file, temporary, as: output)
        return bundle.header
    }
}

extension Descriptor {
    /// It allocates only `count` bytes, because a root is a large part of the memory that a build may use.
    static func read(_ count: Int, from file: Int32, name: String) throws(CommandError) -> [UInt8] {
        var content: [UInt8] = []
        content.reserveCapacity(count)
        while content.count < count {
            switch read(from: file, limit: min(count - content.count, 1 << 20)) {
            case .success(let bytes) where !bytes.isEmpty: content += bytes
            case .success: throw .failed("cannot read \(name): it ends early")
            case .failure(let reason): throw .failed("cannot read \(name): \(reason.message)")
            }
        }
        return content
    }
}

extension BundleHeader {
    func json(file: String) -> JSON {
        let parts = manifest.parts.map { part in
            Rendering.object([
                ("name", .string(part.name)), ("size", .integer(Int64(part.size))),
                ("stored_size", .integer(Int64(part.storedSize))), ("sha256", .string(part.sha256)),
                ("segments", .integer(Int64(part.segments.count))),
            ])
        }
        let versions = manifest.clusterVersions.map {
            Rendering.object([
                ("lowest", .integer(Int64($0.lowerBound))),
                ("highest", .integer(Int64($0.upperBound))),
            ])
        }
        return Rendering.object([
            ("file", .string(file)), ("size", .integer(Int64(bundleSize))),
            ("product", .string(manifest.product)), ("version", .string(manifest.version)),
            ("architecture", .string(manifest.architecture)),
            ("signers", .array(signers.map { .string($0.fingerprint) })), ("parts", .array(parts)),
            ("base_version", .string(manifest.baseVersion ?? "")),
            ("expires", .string(manifest.expires.map(UTC.text(seconds:)) ?? "")),
            ("cluster_versions", versions ?? .null),
            ("packages", manifest.packages?.json["list"] ?? .null),
        ])
    }

    func text(file: String) -> String {
        let title =
            "\(file.printable): \(manifest.product) \(manifest.version) for \(manifest.architecture), "
            + (manifest.baseVersion.map { "a delta from version \($0), " } ?? "")
            + "\(Formatting.size(Int64(bundleSize))), signed by "
            + signers.map(\.fingerprint).joined(separator: ", ")
            + (manifest.expires.map { ", expires at \(UTC.text(seconds: $0))" } ?? "")
        let parts = manifest.parts.map { part in
            "  \(part.name): \(Formatting.size(Int64(part.size))), compressed to "
                + "\(Formatting.size(Int64(part.storedSize))) in "
                + "\(Formatting.count(part.segments.count, "segment")), sha256 \(part.sha256)"
        }
        let versions = manifest.clusterVersions.map {
            ["  cluster versions: 0.\($0.lowerBound) to 0.\($0.upperBound)"]
        }
        let packages = manifest.packages.map {
            [
                "  \(Formatting.count($0.packages.count, "Debian package")), the newest of "
                    + UTC.text(seconds: $0.newest).prefix(10)
                    + ($0.kernel.map { "; Linux \($0.sourceVersion)" } ?? "")
            ]
        }
        return ([title] + parts + (versions ?? []) + (packages ?? [])).joined(separator: "\n")
    }
}
