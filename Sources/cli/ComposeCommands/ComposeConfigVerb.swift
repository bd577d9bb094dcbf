package import ArgumentParser
internal import Base
package import CommandBase
internal import Compose
internal import Daemon
internal import Glibc

package struct ComposeConfigVerb: Verb {
    package static let examples = [
        Example("Print the project as one file", "martlet compose config"),
        Example("Only check it", "martlet compose config -q"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "config", "Check a Compose project, and print it after interpolation and merging.",
            more: "Needs no cluster. It fails for whatever 'martlet compose convert' refuses.")
    }

    package enum Format: String, CaseIterable, ExpressibleByArgument { case yaml, json }
    package enum List: String, EnumerableFlag {
        case services, volumes, networks, profiles, images

        package static func help(for value: List) -> ArgumentHelp? {
            "Print only the names of the \(value.rawValue)."
        }
    }

    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Print only these services and their dependencies.")
    package var selected: [String] = []
    @Flag(name: .shortAndLong, help: "Print nothing but errors and warnings.")
    package var quiet = false
    @Flag package var list: List?
    @Option(help: "The format of the output.") package var format = Format.yaml
    @Option(name: [.short, .long], help: ArgumentHelp("Write to this file.", valueName: "file"))
    package var output: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let project = try project.load(session, services: selected)
        _ = try reporting(session) { () throws(ComposeError) in try project.convert() }
        guard !quiet else { return }
        let config = ComposeConfig(project, only: selected)
        let names = list.map { self.names(of: $0, in: config) }
        let json = names.map { JSON.array($0.map(JSON.string)) } ?? config.json
        let bytes =
            session.isJSON || format == .json && names == nil
            ? Array((json.line + "\n").utf8)
            : names.map { Array($0.map { $0 + "\n" }.joined().utf8) } ?? config.yaml
        guard let output else { return session.terminal.print(bytes) }
        do throws(FileError) {
            // The variables may have passwords.
            try FileDescriptor(opening: output, O_WRONLY | O_CREAT | O_TRUNC, mode: 0o600)
                .writeAll(bytes)
        } catch {
            throw .failed("cannot write '\(output)': \(error)")
        }
    }

    private func names(of list: List, in config: ComposeConfig) -> [String] {
        switch list {
        case .services: config.serviceNames
        case .volumes, .networks: config.names(of: list.rawValue)
        case .profiles: config.profiles
        case .images: config.images
        }
    }
}
