internal import Base
internal import CommandBase
internal import ImageFormat

/// The workstation's podman, buildah or docker.
struct LocalTool {
    struct Image: Equatable {
        let id: String
        /// Whether it may have ONBUILD instructions.
        let hasTriggers: Bool
    }

    private enum Kind: String, CaseIterable { case podman, buildah, docker }

    private let kind: Kind
    private let session: CommandContext

    private static let variable = "MARTLET_BUILDER"

    /// Takes the first one that works, or the one that the environment names.
    init(_ session: CommandContext) throws(CommandError) {
        let wanted = session.variable(LocalTool.variable)
        let kinds = Kind.allCases.filter { wanted == nil || $0.rawValue == wanted }
        guard !kinds.isEmpty else {
            throw .usage("\(LocalTool.variable) must be 'podman', 'buildah' or 'docker'")
        }
        var reasons: [String] = []
        for kind in kinds {
            do throws(CommandError) {
                try LocalProgram([kind.rawValue, "images", "--quiet"], session).run { _ in }
                (self.kind, self.session) = (kind, session)
                return
            } catch {
                guard error.kind == .failed else { throw error }
                reasons.append(error.message)
            }
        }
        throw .failed(
            "local images need a working podman, buildah or docker on this machine "
                + "(\(reasons.joined(separator: "; ")))")
    }

    var isDocker: Bool { kind == .docker }

    /// Returns the image's ID, with "sha256:".
    func build(_ build: ImagePush.Build, as names: [String], _ display: BuildDisplay)
        throws(CommandError) -> String
    {
        let scratch = try ScratchFolder(session)
        defer { withExtendedLifetime(scratch) {} }
        var words = ["build", "--iidfile=\(scratch.path)/id", "--platform=\(build.platform)"]
        words += names.map { "--tag=\($0)" }
        // The cache keeps the digest of an unchanged build, and Docker's format keeps HEALTHCHECK.
        if kind != .docker { words += ["--layers", "--format=docker"] }
        words += ["--file=\(try dockerfile(build.dockerfile, in: scratch))"]
        words += build.arguments.map { "--build-arg=\($0)" }
        words += build.target.map { ["--target=\($0)"] } ?? []
        words +=
            build.options + [build.context.hasPrefix("-") ? "./" + build.context : build.context]
        try explaining("build '\(names[0])'") { () throws(CommandError) in
            try run(words, display)
        }
        let id = try Descriptor.readAll(path: scratch.path + "/id")
        return LocalTool.digest(String(decoding: id, as: UTF8.self))
    }

    private func run(_ words: [String], _ display: BuildDisplay) throws(CommandError) {
        var program = LocalProgram([kind.rawValue] + words, session)
        program.onErrors = display.add
        // An attestation has the time of the build, and would change the digest.
        program.environment = [("BUILDX_NO_DEFAULT_ATTESTATIONS", "1")]
        display.begin()
        do { try program.run { display.add($0) } } catch {
            display.end(hasFailed: error.kind == .failed)
            throw error
        }
        display.end(hasFailed: false)
    }

    /// The files of which the tool takes one as .dockerignore. A missing one leaves out nothing.
    func ignoreFiles(of build: ImagePush.Build) -> [String] {
        let suffixes = isDocker ? [".dockerignore"] : [".containerignore", ".dockerignore"]
        let common = suffixes.map { "\(build.context)/\($0)" }
        let own: [String] =
            if case .path(let path) = build.dockerfile { suffixes.map { path + $0 } } else { [] }
        // Docker reads a Dockerfile's own only with BuildKit.
        return isDocker
            ? own.filter(Descriptor.exists) + common
            : Array((own.reversed() + common).filter(Descriptor.exists).prefix(1))
    }

    private func dockerfile(_ file: ImagePush.Build.Dockerfile, in scratch: ScratchFolder)
        throws(CommandError) -> String
    {
        switch file {
        case .path(let path): return path
        case .inline(let bytes):
            try Descriptor.replace(scratch.path + "/Dockerfile", bytes, mode: 0o600)
            return scratch.path + "/Dockerfile"
        }
    }

    /// Nil if the tool does not have the image.
    func find(_ image: String) throws(CommandError) -> Image? {
        let words = kind == .buildah ? ["inspect", "--type=image"] : ["image", "inspect"]
        var output: [UInt8] = []
        do {
            try LocalProgram([kind.rawValue] + words + ["--", image], session).run { output += $0 }
        } catch {
            guard error.kind == .failed else { throw error }
            return nil
        }
        let facts = (try? JSON(parsing: output)).map { $0.items?.first ?? $0 }
        guard let facts, let id = (facts["Id"] ?? facts["FromImageID"])?.text else {
            throw .failed("cannot read what '\(kind)' says about the local image '\(image)'")
        }
        // podman shows the triggers only in the history.
        let triggers = (facts["Docker"]?["config"] ?? facts["Config"])?["OnBuild"]?.items ?? []
        let hasTriggers = !triggers.isEmpty || output.contains(Array("ONBUILD".utf8))
        return Image(id: LocalTool.digest(id), hasTriggers: hasTriggers)
    }

    func id(of image: String) throws(CommandError) -> String {
        let words =
            kind == .buildah
            ? ["inspect", "--type=image", "--format={{.FromImageID}}"]
            : ["image", "inspect", "--format={{.Id}}"]
        return try explaining("find the local image '\(image)'") { () throws(CommandError) in
            LocalTool.digest(
                try LocalProgram([kind.rawValue] + words + ["--", image], session).firstLine())
        }
    }

    func save(_ id: String) throws(CommandError) -> ImageArchive {
        let scratch = try ScratchFolder(session)
        defer { withExtendedLifetime(scratch) {} }
        let (path, hex) = (scratch.path + "/image.tar", String(id.dropFirst("sha256:".count)))
        let words: [String] =
            switch kind {
            case .podman: ["save", "--quiet", "--format=docker-archive", "--output=\(path)", hex]
            case .buildah: ["push", "--quiet", hex, "docker-archive:\(path)"]
            case .docker: ["save", "--output=\(path)", id]
            }
        try explaining("save the local image") { () throws(CommandError) in
            try LocalProgram([kind.rawValue] + words, session).run { _ in }
        }
        return try ArchiveFile.read(path, session)
    }

    private static func digest(_ id: String) -> String {
        (id.hasPrefix("sha256:") ? "" : "sha256:") + id.prefix { !$0.isWhitespace }
    }

    private func explaining<Value>(_ what: String, _ body: () throws(CommandError) -> Value)
        throws(CommandError) -> Value
    {
        do { return try body() } catch {
            throw CommandError(error.kind, "cannot \(what): \(error.message)")
        }
    }
}
