internal import Base
internal import ClusterQueries
internal import CommandBase
internal import Compose

/// Gets the images of a project's `build` sections into the cluster.
struct ProjectBuilds {
    struct Options {
        /// The builder runs even if nothing has changed.
        var isForced = false
        var progress = ProgressChoice.auto
    }

    private let project: ComposeProject
    private let builds: [ComposeBuild]
    private let push: ImagePush
    private let session: CommandContext

    init(
        _ project: ComposeProject, only services: Set<String>, _ push: ImagePush,
        _ session: CommandContext
    ) {
        (self.project, self.push, self.session) = (project, push, session)
        builds = project.builds.filter { services.contains($0.service) }
    }

    /// Builds and pushes what has changed, and returns the references by service. Equal sections are
    /// built once.
    func build(_ options: Options) throws(CommandError) -> [String: String] {
        let platform = try builds.contains { $0.platform == nil } ? clusterPlatform() : ""
        let recipe = { ImagePush.Build($0, defaultPlatform: platform) }
        var references: [String: String] = [:]
        for first in builds where references[first.service] == nil {
            let equal = builds.filter { recipe($0) == recipe(first) }
            let outcome = try build(recipe(first), for: equal, options)
            for build in equal {
                references[build.service] = outcome.reference(as: project.imageName(of: build))
            }
        }
        return references
    }

    private func build(_ recipe: ImagePush.Build, for builds: [ComposeBuild], _ options: Options)
        throws(CommandError) -> ImagePush.Outcome
    {
        let subject = Formatting.names(builds.map(\.service))
        let outcome = try push.build(
            recipe, as: builds.map(project.imageName).withoutRepeats, isForced: options.isForced,
            BuildDisplay(subject, options.progress.style, session))
        if !outcome.wasThere, options.progress != .quiet {
            session.note("pushed the image of \(subject): \(outcome.summary)")
        }
        return outcome
    }

    private func clusterPlatform() throws(CommandError) -> String {
        let all = try push.architectures()
        if all.count > 1 {
            session.note(
                "warning: images are built for \(all[0]), and do not run on the machines with "
                    + "\(all.dropFirst().joined(separator: " or ")). A service's 'platform' "
                    + "chooses another")
        }
        return "linux/\(all[0])"
    }
}

extension ProgressChoice {
    fileprivate var style: BuildDisplay.Style {
        switch self {
        case .auto, .tty, .json: .brief
        case .plain: .plain
        case .quiet: .quiet
        }
    }
}

extension ImagePush.Build {
    fileprivate init(_ build: ComposeBuild, defaultPlatform: String) {
        self.init(
            context: build.context,
            dockerfile: build.dockerfile.map { .path($0) }
                ?? .inline(Array((build.inlineDockerfile ?? "").utf8)),
            arguments: build.arguments, target: build.target,
            platform: build.platform ?? defaultPlatform, options: build.options)
    }
}
