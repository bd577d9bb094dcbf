internal import CommandBase
internal import ImageFormat

/// The workstation's podman, buildah or docker.
struct LocalTool {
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

    /// Returns the image's ID, with "sha256:".
    func build(_ build: ImagePush.Build, as name: String) throws(CommandError) -> String {
        let scratch = try ScratchFolder(session)
        defer { withExtendedLifetime(scratch) {} }
        var words = ["build", "--tag=\(name)", "--iidfile=\(scratch.path)/id"]
        // The cache keeps the digest of an unchanged build, and Docker's format keeps HEALTHCHECK.
        if kind != .docker { words += ["--layers", "--format=docker"] }
        words += try dockerfile(build.dockerfile, in: scratch).map { ["--file=\($0)"] } ?? []
        words += build.arguments.map { "--build-arg=\($0)" }
        words += build.target.map { ["--target=\($0)"] } ?? []
        words +=
            build.options + [build.context.hasPrefix("-") ? "./" + build.context : build.context]
        var program = LocalProgram([kind.rawValue] + words, session)
        program.showsErrors = true
        // An attestation has the time of the build, and would change the digest.
        program.environment = [("BUILDX_NO_DEFAULT_ATTESTATIONS", "1")]
        try explaining("build '\(name)'") { () throws(CommandError) in
            try program.run { [session] in _ = session.terminal.err.write($0) }
        }
        let id = try Descriptor.readAll(path: scratch.path + "/id")
        return LocalTool.digest(String(decoding: id, as: UTF8.self))
    }

    private func dockerfile(_ file: ImagePush.Build.Dockerfile, in scratch: ScratchFolder)
        throws(CommandError) -> String?
    {
        switch file {
        case .standard: return nil
        case .path(let path): return path
        case .inline(let text):
            try Descriptor.replace(scratch.path + "/Dockerfile", Array(text.utf8), mode: 0o600)
            return scratch.path + "/Dockerfile"
        }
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
