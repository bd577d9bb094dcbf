package import ArgumentParser
package import CommandBase
package import Compose
internal import Wire

/// The options that say which project a verb of `martlet compose` is about.
package struct ComposeOptions: ParsableArguments {
    @Option(
        name: .customLong("file"),
        help: ArgumentHelp(
            "A Compose file, or '-' for standard input; also -f. May be repeated, and later files "
                + "override "
                + "earlier ones. Default: COMPOSE_FILE, then compose.yaml or docker-compose.yml "
                + "with its override file.",
            valueName: "file"))
    package var files: [String] = []

    @Option(
        name: [.customShort("p"), .customLong("project-name")],
        help: ArgumentHelp(
            "The project's name, which is its namespace. Default: --namespace, "
                + "COMPOSE_PROJECT_NAME, the file's "
                + "'name', then the name of the project's directory.", valueName: "name"))
    package var projectName: String?

    @Option(
        name: .customLong("env-file"),
        help: ArgumentHelp(
            "A file of variables for the Compose files. May be repeated. Default: .env in the "
                + "project's directory.",
            valueName: "file"))
    package var environmentFiles: [String] = []

    @Option(
        name: .customLong("profile"),
        help: ArgumentHelp(
            "Include the services of this profile. May be repeated. Default: COMPOSE_PROFILES.",
            valueName: "name"))
    package var profiles: [String] = []

    @Option(
        help: ArgumentHelp(
            "The directory that relative paths start from. Default: that of the first file.",
            valueName: "directory"))
    package var projectDirectory: String?

    @Option(
        help: ArgumentHelp(
            "How builds are shown. 'plain' prints the builder's output, and 'quiet' nothing. "
                + "The others show its current step, and its output if it fails.",
            valueName: "style"))
    package var progress = ProgressChoice.auto

    package init() {}

    /// Reads the project, and prints its warnings. The profiles of `services` are active too.
    package func load(
        _ session: CommandContext, services: [String] = [], scale: [String: Int] = [:]
    )
        throws(CommandError) -> ComposeProject
    {
        var request = request(session)
        (request.services, request.scale) = (services, scale)
        let workstation = try Workstation(session)
        let project = try reporting(session) { () throws(ComposeError) in
            try ComposeProject.load(request, from: workstation)
        }
        for warning in project.warnings { session.note("warning: \(warning)") }
        return project
    }

    /// The project's name. With `-p`, no file is read.
    package func name(_ session: CommandContext) throws(CommandError) -> String {
        let (request, workstation) = (request(session), try Workstation(session))
        return try reporting(session) { () throws(ComposeError) in
            try ComposeProject.name(request, from: workstation)
        }
    }

    /// Where the project's files are, if only their directory says which project is meant.
    func namingSource(_ session: CommandContext) throws(CommandError) -> ProjectSource? {
        let (request, workstation) = (request(session), try Workstation(session))
        return try reporting(session) { () throws(ComposeError) in
            try ComposeProject.namingDirectory(request, from: workstation)
        }.map { GitCommit.source(of: $0, session) }
    }

    /// The name of the project whose file is in this directory or above it.
    static func projectHere(_ session: CommandContext) -> String? {
        (try? Workstation(session)).flatMap { try? ComposeProject.name(ComposeRequest(), from: $0) }
    }

    private func request(_ session: CommandContext) -> ComposeRequest {
        var request = ComposeRequest()
        request.files = files
        request.name = projectName ?? session.globalOptions.namespace
        request.environmentFiles = environmentFiles
        request.profiles = profiles
        request.directory = projectDirectory
        return request
    }
}

/// The values of Docker's `--progress`.
package enum ProgressChoice: String, CaseIterable, ExpressibleByArgument, Sendable {
    case auto, tty, plain, json, quiet
}

/// Prints all messages of a failure but the last, which becomes the command's error.
func reporting<Value>(_ session: CommandContext, _ body: () throws(ComposeError) -> Value)
    throws(CommandError) -> Value
{
    do throws(ComposeError) {
        return try body()
    } catch {
        for message in error.messages.dropLast() { session.note(message.description) }
        throw .failed(error.messages.last?.description ?? "")
    }
}

extension ComposeProject {
    /// Converts the project, and prints the warnings and notices of that.
    func convert(_ inputs: ComposeConversion.Inputs, _ session: CommandContext) throws(CommandError)
        -> ComposeConversion
    {
        let conversion = try reporting(session) { () throws(ComposeError) in try convert(inputs) }
        for warning in conversion.warnings { session.note("warning: \(warning)") }
        for notice in conversion.notices { session.note(notice.description) }
        return conversion
    }
}
