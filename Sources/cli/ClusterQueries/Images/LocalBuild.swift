internal import CommandBase
internal import Daemon
internal import ImageBuilds
internal import ReleaseBundle

/// Builds one image with the workstation's tool, unless that has it from the same inputs.
struct LocalBuild {
    /// The fingerprint of the inputs, and the local images that are among them.
    private struct Inputs {
        let fingerprint: String
        let bases: [LocalTool.Image?]
    }

    private let recipe: ImagePush.Build
    private let names: [String]
    private let tool: LocalTool
    private let session: CommandContext

    /// With these, the image depends on more than can be seen here.
    private static let openOptions = ["--no-cache", "--pull", "--build-context"]
    private static let fileBytes = 4 << 20

    #if arch(arm64)
        private static let ownPlatform = "linux/arm64"
    #else
        private static let ownPlatform = "linux/amd64"
    #endif

    init(
        _ recipe: ImagePush.Build, as names: [String], _ tool: LocalTool, _ session: CommandContext
    ) {
        (self.recipe, self.names, self.tool, self.session) = (recipe, names, tool, session)
    }

    /// Returns the image's ID, with "sha256:".
    func run(isForced: Bool, _ display: BuildDisplay) throws(CommandError) -> String {
        let (cache, before) = (WorkstationCache(session), try inputs())
        if !isForced, let before, let id = try tool.find(names[0])?.id,
            cache.note(on: names[0]) == "\(before.fingerprint) \(id)"
        {
            return id
        }
        let built = try tool.build(correctedRecipe(), as: names, display)
        if let before, let after = try inputs(after: before),
            let id = try tool.find(names[0])?.id
        {
            for name in names { cache.keep("\(after.fingerprint) \(id)", on: name) }
        }
        return built
    }

    /// Nil if only the builder can tell whether something has changed.
    private func inputs(assuming assumed: [LocalTool.Image?]? = nil) throws(CommandError) -> Inputs?
    {
        guard
            !recipe.options.contains(where: { LocalBuild.openOptions.contains(where: $0.hasPrefix) }
            ),
            let file = dockerfile(),
            let sources = BuildSources(file, target: recipe.target, arguments: recipe.arguments)
        else { return nil }
        let bases: [LocalTool.Image?] =
            if let assumed { assumed } else { try sources.images.map(tool.find) }
        // The ONBUILD instructions of a base image may copy anything.
        let paths = bases.allSatisfy { $0?.hasTriggers == false } ? sources.paths : ["."]
        let files = try BlockingCalls(session).run { [context] in context.fingerprint(of: paths) }
        guard let files else { return nil }
        let parts =
            [[files, SHA256.of(file.bytes), recipe.target ?? "", recipe.platform]]
            + [recipe.arguments, recipe.options, bases.map { $0?.id ?? "" }]
        return Inputs(fingerprint: SHA256.of(Array("\(parts)".utf8)), bases: bases)
    }

    /// Nil if something was changed during the build, other than by the pull of a missing base image.
    private func inputs(after before: Inputs) throws(CommandError) -> Inputs? {
        guard let now = try inputs() else { return nil }
        guard now.fingerprint != before.fingerprint else { return now }
        let isPull = zip(before.bases, now.bases).allSatisfy { $0 == nil || $0 == $1 }
        guard isPull else { return nil }
        return try inputs(assuming: before.bases)?.fingerprint == before.fingerprint ? now : nil
    }

    private var context: BuildContext {
        let files = tool.ignoreFiles(of: recipe).map { LocalBuild.read($0) ?? [] }
        return BuildContext(recipe.context, ignoreFiles: files)
    }

    /// Nil for one in a remote context, and for one that buildah gives to the C preprocessor.
    private func dockerfile() -> Dockerfile? {
        switch recipe.dockerfile {
        case .inline(let bytes): Dockerfile(bytes)
        case .path(let path):
            path.hasPrefix("/") && !path.hasSuffix(".in")
                ? LocalBuild.read(path).map(Dockerfile.init) : nil
        }
    }

    /// Keeps podman and buildah from using layers of other arguments, files or platforms.
    private func correctedRecipe() throws(CommandError) -> ImagePush.Build {
        guard !tool.isDocker else { return recipe }
        var corrected = recipe
        let platform = recipe.platform == LocalBuild.ownPlatform ? nil : recipe.platform
        guard let file = dockerfile() else {
            if !recipe.arguments.isEmpty || platform != nil { corrected.options += ["--no-cache"] }
            return corrected
        }
        let keys = CacheKeys(
            file, in: context, arguments: recipe.arguments, foreignPlatform: platform)
        let keyed = try BlockingCalls(session).run { keys.keyedFile }
        corrected.dockerfile = keyed.map { .inline($0) } ?? recipe.dockerfile
        corrected.options += tool.ignoreFiles(of: recipe).map { "--ignorefile=\($0)" }
        return corrected
    }

    private static func read(_ path: String) -> [UInt8]? {
        try? SmallFile.read(path, limit: fileBytes)
    }
}
