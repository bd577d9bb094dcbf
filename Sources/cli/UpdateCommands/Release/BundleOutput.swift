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
        return try Descriptor.readAll(from: file, name: "'\(path)'", limit: Int(size))
    }

    /// Writes what `build` returns, and prints its header.
    static func write(
        to output: String, _ session: CommandContext,
        _ build: () throws(BundleError) -> (header: BundleHeader, pieces: [[UInt8]])
    ) throws(CommandError) {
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
        session.print(bundle.header.json(file: output), or: bundle.header.text(file: output))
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
        return ([title] + parts + (versions ?? [])).joined(separator: "\n")
    }
}
