package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import ReleaseBundle
internal import UpdateOperations

package struct ReleaseNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "release", "Build, sign and inspect release bundles and deltas.",
            [
                ReleaseBuildVerb.self, ReleaseDeltaVerb.self, ReleaseSignVerb.self,
                ReleaseInspectVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

private let keyHelp = """
    Here --key names the release key: an Ed25519 private key in PEM form, as \
    'openssl genpkey -algorithm ed25519' writes it.
    """

extension GlobalOptions {
    fileprivate func signingKey() throws(CommandError) -> SigningKey {
        guard let path = key else { throw .usage("specify the release key with --key") }
        guard let key = SigningKey(pem: try Descriptor.readText(path: path)) else {
            throw .failed(
                "cannot sign with '\(path)': it is not an Ed25519 private key in PEM form without "
                    + "a password. Try 'openssl genpkey -algorithm ed25519'")
        }
        return key
    }
}

private func check(level: Int) throws(CommandError) {
    guard BundleLimits.levels.contains(level) else {
        throw .usage("--level is \(level); it must be 1 to \(BundleLimits.levels.upperBound)")
    }
}

private func versionRange(_ text: String) throws(CommandError) -> ClosedRange<UInt32> {
    let ends = text.split(separator: "-", omittingEmptySubsequences: false).map { UInt32($0) }
    guard ends.count == 2, let lowest = ends[0], let highest = ends[1], lowest > 0,
        lowest <= highest
    else { throw .usage("--cluster-versions must be a range such as 1-3") }
    return lowest...highest
}

package struct ReleaseBuildVerb: Verb {
    package static let examples = [
        Example(
            "Bundle version 2",
            "martlet release build --root root.img --uki martlet.efi --version 2 --key release.pem "
                + "--output martlet-2.update")
    ]
    package static var configuration: CommandConfiguration {
        entry("build", "Compress and sign a root file system and its kernel image.", more: keyHelp)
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
    @Option(
        help: ArgumentHelp(
            "Machines raise an alarm if they still run the release after this day (YYYY-MM-DD, UTC).",
            valueName: "date"))
    package var expires: String?
    @Option(
        help: ArgumentHelp(
            "The cluster versions at which the release's store can run, such as 1-3 for 0.1 to 0.3. "
                + "Default: those of this program.",
            valueName: "range"))
    package var clusterVersions: String?
    @Option(
        help: ArgumentHelp(
            "The root's list of Debian packages, for 'martlet release inspect'.", valueName: "file")
    )
    package var packages: String?
    @Option(help: ArgumentHelp("Where to write the bundle.", valueName: "file"))
    package var output: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try check(level: level)
        guard ReleaseManifest.isValidName(version) else {
            throw .usage("--version must be \(ReleaseManifest.nameRule)")
        }
        let expiry = expires.flatMap { UTC.seconds($0 + "T23:59:59Z") }
        guard (expires == nil) == (expiry == nil) else {
            throw .usage("--expires must be a date such as 2030-01-31")
        }
        let versions = try clusterVersions.map(versionRange) ?? ReleaseBundle.clusterVersions
        let list = try packages.map(Descriptor.readText(path:)).map { PackageList($0) }
        if case .some(nil) = list {
            throw .failed(
                "cannot read '\(packages ?? "")': each line must have a package, its version, its source and that version, between tabs"
            )
        }
        let key = try globalOptions.signingKey()
        let (rootContent, ukiContent) = (
            try BundleFile.readWhole(root), try BundleFile.readWhole(uki)
        )
        var builder = BundleBuilder(level: level)
        builder.add(part: ReleaseManifest.Part.root, content: rootContent)
        builder.add(part: ReleaseManifest.Part.uki, content: ukiContent)
        try BundleFile.write(to: output, session) { () throws(BundleError) in
            try builder.finish(
                version: version, expires: expiry, clusterVersions: versions, packages: list ?? nil,
                keys: [key])
        }
    }
}

package struct ReleaseDeltaVerb: Verb {
    package static let examples = [
        Example(
            "Write martlet-2.update.from-1",
            "martlet release delta martlet-1.update martlet-2.update --key release.pem")
    ]
    package static var configuration: CommandConfiguration {
        entry("delta", "Make a small bundle for machines that run an older release.", more: keyHelp)
    }

    @Argument(help: "The full bundle of the release that the machines run.") package var old: String
    @Argument(help: "The full bundle of the new release.") package var new: String
    @Option(help: ArgumentHelp("The zstd level, from 1 (fast) to 19 (small).", valueName: "level"))
    package var level = BundleLimits.defaultLevel
    @Option(
        help: ArgumentHelp(
            "Where to write the delta. Default: NEW.from-OLDVERSION, where machines look for it.",
            valueName: "file"))
    package var output: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try check(level: level)
        let key = try globalOptions.signingKey()
        let (base, release) = (
            try CommandError.mapping(BundleFile.unpack(old)),
            try CommandError.mapping(BundleFile.unpack(new))
        )
        let (from, to) = (base.header.manifest, release.header.manifest)
        guard from.version != to.version else {
            throw .failed("both bundles have version \(to.version)")
        }
        var builder = BundleBuilder(level: level, segmentSize: BundleLimits.deltaSegmentSize)
        for part in [ReleaseManifest.Part.root, ReleaseManifest.Part.uki] {
            builder.add(part: part, content: release.parts[part]!, base: base.parts[part])
        }
        try BundleFile.write(to: output ?? "\(new).from-\(from.version)", session) {
            () throws(BundleError) in
            try builder.finish(
                version: to.version, product: to.product, architecture: to.architecture,
                baseVersion: from.version, expires: to.expires, clusterVersions: to.clusterVersions,
                keys: [key])
        }
    }
}

package struct ReleaseSignVerb: Verb {
    package static let examples = [
        Example(
            "Let machines that trust only the old key accept a release",
            "martlet release sign martlet-2.update --key old.pem")
    ]
    package static var configuration: CommandConfiguration {
        entry("sign", "Add a signature to a bundle or a delta, in place.", more: keyHelp)
    }

    @Argument(help: "The bundle.") package var file: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let key = try globalOptions.signingKey()
        let (header, bytes) = (
            try CommandError.mapping(BundleFile(file)).header, try BundleFile.readWhole(file)
        )
        try BundleFile.write(to: file, session) { () throws(BundleError) in
            try header.signing(bytes, with: key)
        }
    }
}

package struct ReleaseInspectVerb: Verb {
    package static let examples = [
        Example("Check a download", "martlet release inspect martlet-2.update"),
        Example(
            "Also require a signer", "martlet release inspect martlet-2.update --trust release.pub"),
        Example(
            "List its packages for a scanner", "martlet release inspect martlet-2.update --spdx"),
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
    @Option(
        help: ArgumentHelp(
            "For a delta: the full bundle that it applies to, to verify the result too.",
            valueName: "file"))
    package var base: String?
    @Flag(help: "Print the release's Debian packages as an SPDX 2.3 document in JSON.")
    package var spdx = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let keys = try trust.map(Self.publicKey)
        let unpacked = try CommandError.mapping(base.map(BundleFile.unpack))
        let header = try CommandError.mapping(
            BundleFile(
                file, trust: keys.isEmpty ? .anySigner : .keys(keys),
                base: unpacked)
        ).header
        if spdx {
            let now = Loop.wallClock.nanoseconds / 1_000_000_000
            guard let document = header.manifest.spdx(by: "martlet-\(Program.version)", at: now)
            else {
                throw .failed("'\(file)' lists no packages: it is a delta, or of an older release")
            }
            return session.print(document)
        }
        session.print(header.json(file: file), or: header.text(file: file))
        if let version = header.manifest.baseVersion, base == nil {
            session.note(
                "the file is intact. To verify what it produces, add --base with the bundle of version \(version)"
            )
        }
    }

    private static func publicKey(_ path: String) throws(CommandError) -> ReleaseKey {
        guard let key = ReleaseKey(pem: try Descriptor.readText(path: path)) else {
            throw .failed("cannot trust '\(path)': it is not an Ed25519 public key in PEM form")
        }
        return key
    }
}
