internal import Base
internal import CommandBase
internal import ReleaseBundle

/// A release bundle on this machine's disk.
struct BundleFile {
    let path: String
    let header: BundleHeader
    /// The content of each part, if it was asked for.
    let parts: [String: [UInt8]]

    /// Verifies the whole file. A delta's content is verified only with its `base`.
    init(
        _ path: String, trust: BundleHeader.Trust = .anySigner,
        depth: BundleReader.Depth = .content,
        base: BundleFile? = nil, keepsContent: Bool = false
    ) throws(CommandError) {
        var reader = BundleReader(trust: trust, depth: depth, base: base?.join)
        var parts: [String: [UInt8]] = [:]
        var failure: BundleError?
        try Self.forEachBlock(of: path) { block in
            var input = block[...]
            do throws(BundleError) {
                while let item = try reader.next(from: &input) {
                    if keepsContent, case .segment(let part, _, let content) = item {
                        parts[part, default: []] += content
                    }
                }
            } catch {
                failure = error
            }
            return failure == nil
        }
        let result =
            failure.map(Result.failure) ?? Result { () throws(BundleError) in try reader.finish() }
        header = try result.mapError { CommandError.failed("cannot verify '\(path)': \($0)") }.get()
        self.path = path
        self.parts = parts
    }

    /// A full bundle with its content.
    static func unpack(_ path: String) throws(CommandError) -> BundleFile {
        let file = try BundleFile(path, keepsContent: true)
        guard file.header.manifest.baseVersion == nil else {
            throw .failed("'\(path)' is a delta, and a full bundle is needed")
        }
        return file
    }

    private func join(_ part: String, _ extents: [Range<Int>]) -> [UInt8]? {
        guard let content = parts[part], extents.allSatisfy({ $0.upperBound <= content.count })
        else { return nil }
        return extents.reduce(into: []) { $0 += content[$1] }
    }

    /// Until the end of the file, or until `body` returns false.
    static func forEachBlock(of path: String, _ body: ([UInt8]) -> Bool) throws(CommandError) {
        let descriptor = try Descriptor.openToRead(path)
        defer { Descriptor.close(descriptor) }
        while true {
            let block = try Descriptor.read(from: descriptor, limit: CommandBase.Limits.inputBlock)
                .mapError { CommandError.failed("cannot read '\(path)': \($0.message)") }.get()
            guard !block.isEmpty, body(block) else { return }
        }
    }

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
        return Rendering.object([
            ("file", .string(file)), ("size", .integer(Int64(bundleSize))),
            ("product", .string(manifest.product)), ("version", .string(manifest.version)),
            ("architecture", .string(manifest.architecture)),
            ("signers", .array(signers.map { .string($0.fingerprint) })), ("parts", .array(parts)),
            ("base_version", .string(manifest.baseVersion ?? "")),
            ("expires", .string(manifest.expires.map(UTC.text(seconds:)) ?? "")),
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
        return ([title] + parts).joined(separator: "\n")
    }
}
