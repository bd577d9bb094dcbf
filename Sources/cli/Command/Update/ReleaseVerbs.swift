package import ArgumentParser
internal import Base
internal import ReleaseBundle

package struct ReleaseNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "release", "Build and inspect signed release bundles.",
            [ReleaseBuildVerb.self, ReleaseInspectVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct ReleaseBuildVerb: Verb {
    package static let examples = [
        Example(
            "Bundle version 2",
            "martlet release build --root root.img --uki martlet.efi --version 2 --key release.pem "
                + "--output martlet-2.update")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "build", "Compress and sign a root file system and its kernel image.",
            more: """
                Here --key names the release key: an Ed25519 private key in PEM form, as \
                'openssl genpkey -algorithm ed25519' writes it.
                """)
    }

    @Option(
        help: ArgumentHelp(
            "The content of a slot: the erofs image and its dm-verity tree.", valueName: "file"))
    package var root: String
    @Option(help: ArgumentHelp("The unified kernel image.", valueName: "file"))
    package var uki: String
    @Option(help: ArgumentHelp("The version of the release.", valueName: "version"))
    package var version: String
    @Option(help: ArgumentHelp("The zstd level, from 1 (fast) to 19 (small).", valueName: "level"))
    package var level = BundleLimits.defaultLevel
    @Option(help: ArgumentHelp("Where to write the bundle.", valueName: "file"))
    package var output: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard BundleLimits.levels.contains(level) else {
            throw .usage("--level is \(level); it must be 1 to \(BundleLimits.levels.upperBound)")
        }
        guard ReleaseManifest.isValidName(version) else {
            throw .usage("--version must be \(ReleaseManifest.nameRule)")
        }
        let key = try signingKey()
        let (rootContent, ukiContent) = (try Self.read(root), try Self.read(uki))
        var builder = BundleBuilder(level: level)
        builder.add(part: ReleaseManifest.Part.root, content: rootContent)
        builder.add(part: ReleaseManifest.Part.uki, content: ukiContent)
        let bundle: (header: BundleHeader, pieces: [[UInt8]])
        do {
            bundle = try builder.finish(version: version, keys: [key])
        } catch {
            throw .failed("cannot build '\(output)': \(error)")
        }
        try write(bundle.pieces)
        session.print(bundle.header.json(file: output), or: bundle.header.text(file: output))
    }

    private func signingKey() throws(CommandError) -> SigningKey {
        guard let path = globalOptions.key else {
            throw .usage("specify the release key with --key")
        }
        guard let key = SigningKey(pem: try Descriptor.readText(path: path)) else {
            throw .failed(
                "cannot sign with '\(path)': it is not an Ed25519 private key in PEM form without "
                    + "a password. Try 'openssl genpkey -algorithm ed25519'")
        }
        return key
    }

    private static func read(_ path: String) throws(CommandError) -> [UInt8] {
        let file = try Descriptor.openToRead(path)
        defer { Descriptor.close(file) }
        guard let size = Descriptor.size(of: file), size > 0, size <= BundleLimits.partSize else {
            throw .failed(
                "cannot bundle '\(path)': it must be a regular file of 1 byte to "
                    + Formatting.size(Int64(BundleLimits.partSize)))
        }
        return try Descriptor.readAll(from: file, name: "'\(path)'", limit: Int(size))
    }

    private func write(_ pieces: [[UInt8]]) throws(CommandError) {
        let temporary = output + ".partial"
        let file = try Descriptor.create(temporary, mode: 0o644)
        defer { Descriptor.remove(temporary) }
        for piece in pieces {
            guard let reason = Descriptor.write(piece, to: file) else { continue }
            Descriptor.close(file)
            throw .failed("cannot write '\(output)': \(reason)")
        }
        try Descriptor.finish(file, temporary, as: output)
    }
}

package struct ReleaseInspectVerb: Verb {
    package static let examples = [
        Example("Check a download", "martlet release inspect martlet-2.update"),
        Example(
            "Also require a signer", "martlet release inspect martlet-2.update --trust release.pub"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "inspect", "Verify every byte of a bundle, and show its version and its signer.",
            more: """
                Without --trust any signer is accepted. A key is shown as the first 16 digits of \
                'openssl pkey -pubin -in KEY.pub -outform DER | sha256sum'.
                """)
    }

    @Argument(help: "The bundle.")
    package var file: String
    @Option(
        help: ArgumentHelp(
            "Fail unless this public key signed the bundle. May be repeated; one must match.",
            valueName: "file"))
    package var trust: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let keys = try trust.map(Self.publicKey)
        var reader = BundleReader(trust: keys.isEmpty ? .anySigner : .keys(keys))
        let descriptor = try Descriptor.openToRead(file)
        defer { Descriptor.close(descriptor) }
        while true {
            let block = try Descriptor.read(from: descriptor, limit: Limits.inputBlock)
                .mapError { CommandError.failed("cannot read '\(file)': \($0.message)") }.get()
            if let header = try verify(block, with: &reader) {
                return session.print(header.json(file: file), or: header.text(file: file))
            }
        }
    }

    /// An empty block is the end of the file, and yields the header.
    private func verify(
        _ block: [UInt8], with reader: inout BundleReader
    ) throws(CommandError) -> BundleHeader? {
        do {
            if block.isEmpty { return try reader.finish() }
            var input = block[...]
            while try reader.next(from: &input) != nil {}
            return nil
        } catch {
            throw .failed("cannot verify '\(file)': \(error)")
        }
    }

    private static func publicKey(_ path: String) throws(CommandError) -> ReleaseKey {
        guard let key = ReleaseKey(pem: try Descriptor.readText(path: path)) else {
            throw .failed("cannot trust '\(path)': it is not an Ed25519 public key in PEM form")
        }
        return key
    }
}

extension BundleHeader {
    fileprivate func json(file: String) -> JSON {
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
        ])
    }

    fileprivate func text(file: String) -> String {
        let title =
            "\(Formatting.line(Array(file.utf8))): \(manifest.product) \(manifest.version) for "
            + "\(manifest.architecture), \(Formatting.size(Int64(bundleSize))), signed by "
            + signers.map(\.fingerprint).joined(separator: ", ")
        let parts = manifest.parts.map { part in
            "  \(part.name): \(Formatting.size(Int64(part.size))), compressed to "
                + "\(Formatting.size(Int64(part.storedSize))) in "
                + "\(Formatting.count(part.segments.count, "segment")), sha256 \(part.sha256)"
        }
        return ([title] + parts).joined(separator: "\n")
    }
}
