package import ArgumentParser
package import CommandBase
internal import Compose

package struct ComposeBuildVerb: Verb {
    package static let examples = [
        Example("Build one image afresh", "martlet compose build --no-cache web")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "build", "Build the images of a Compose project, and push them to the cluster.",
            more: """
                Nothing is deployed. 'up' and 'run' build again without these options, unless they \
                get --no-build. An image that no unit uses is deleted after an hour.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Build only these services.") package var services: [String] = []
    @Option(help: ArgumentHelp("Set a build argument. May be repeated.", valueName: "name=value"))
    package var buildArg: [String] = []
    @Flag(help: "Do not use the builder's cache.") package var noCache = false
    @Flag(help: "Pull the base images again.") package var pull = false
    @Flag(name: .shortAndLong, help: "Print nothing unless a build fails.") package var quiet =
        false
    /// Docker's flag for what this command does anyway.
    @Flag(help: .hidden) package var push = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var project = try project.load(session, services: services)
        project.addToBuilds(
            arguments: buildArg, options: (noCache ? ["--no-cache"] : []) + (pull ? ["--pull"] : [])
        )
        let built = project.builds.map(\.service).filter {
            services.isEmpty || services.contains($0)
        }
        guard !built.isEmpty else { return session.note("no service has an image to build") }
        var draft = try DeploymentDraft(
            project, only: built, ProjectClient(project.name, session), readsSecrets: false)
        draft.buildOptions = .init(isForced: true, progress: quiet ? .quiet : self.project.progress)
        try draft.findImages(building: true, mayBeMissing: false)
    }
}
