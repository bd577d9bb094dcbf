package import ArgumentParser
internal import Base
package import CommandBase
internal import Compose
internal import Daemon
internal import UnitFiles

package struct ComposeConvertVerb: Verb {
    package static let examples = [
        Example("Print the units of compose.yaml", "martlet compose convert"),
        Example(
            "Write those of another file to a folder",
            "martlet compose convert --file shop.yaml --output units"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "convert", "Print the Quadlet units of a Compose project.",
            more: """
                Needs no cluster, builds no image and reads no secret. The units do not have the \
                order of 'depends_on', which only 'martlet compose up' keeps; a comment shows it.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "Write one file for each unit to this directory.", valueName: "directory"))
    package var output: String?
    @Flag(help: "Print the project as JSON instead, after interpolation and merging.")
    package var model = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !model || output == nil else {
            throw .usage("--model and --output cannot be combined")
        }
        let project = try project.load(session)
        guard !model else { return session.print(project.model) }
        let units = try project.convert(ComposeConversion.Inputs(), session).units
        for (index, unit) in units.enumerated() {
            let text = comment(on: unit, in: project) + unit.text
            if let output {
                let path = try write(text, to: unit.fileName, in: output)
                session.print(json(unit).adding([JSON.Member("path", .string(path))]), or: path)
            } else if session.isJSON {
                session.print(json(unit))
            } else {
                session.terminal.print(Array(((index == 0 ? "" : "\n") + text).utf8))
            }
        }
    }

    private func comment(on unit: ComposeConversion.Unit, in project: ComposeProject) -> String {
        var lines = ["\(unit.fileName), in the namespace \(project.name)"]
        if project.builds.contains(where: { $0.service == unit.service }) {
            lines.append("'martlet compose up' builds the image, and names it here by its digest.")
        }
        for image in unit.localImages {
            lines.append(
                "'martlet compose up' pushes '\(image.shownPath.printable)' as an image, and names it here by its digest."
            )
        }
        if !unit.outsideVariables.isEmpty {
            let names = unit.outsideVariables.sorted().joined(separator: ", ").printable
            lines.append("'martlet compose up' moves the values of \(names) into a secret.")
        }
        if !unit.dependencies.isEmpty {
            let list = unit.dependencies.map { "\($0.service) (\($0.condition))" }.joined(
                separator: ", ")
            lines.append(
                "'martlet compose up' starts it after \(list). The unit alone does not wait.")
        }
        return lines.map { "# \($0)\n" }.joined()
    }

    /// A unit's environment may have passwords, so only its owner may read the file.
    private func write(_ text: String, to name: String, in folder: String) throws(CommandError)
        -> String
    {
        let path = folder.hasSuffix("/") ? folder + name : "\(folder)/\(name)"
        do throws(FileError) {
            try SmallFile.makeFolder(folder)
            try SmallFile.replace(path, Array(text.utf8), mode: 0o600)
        } catch {
            throw .failed("cannot write '\(path)': \(error)")
        }
        return path
    }

    private func json(_ unit: ComposeConversion.Unit) -> JSON {
        let dependencies = unit.dependencies.map {
            Rendering.object([
                ("service", .string($0.service)), ("condition", .string($0.condition.rawValue)),
                ("required", .bool($0.isRequired)), ("restart", .bool($0.restarts)),
            ])
        }
        return Rendering.object([
            ("service", .string(unit.service)), ("unit", .string(unit.name.description)),
            ("file", .string(unit.fileName)), ("text", .string(unit.text)),
            ("dependencies", .array(dependencies)),
        ])
    }
}
