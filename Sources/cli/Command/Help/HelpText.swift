internal import ArgumentParser
internal import CommandBase

/// The output of `--help`. Only `martlet help options` lists the global options.
enum HelpText {
    static let globalOptionsNote =
        "Run 'martlet help options' for global options such as --host and --json."

    static func render(_ command: any ParsableCommand.Type, includeHidden: Bool) -> String {
        let message = {
            Martlet.helpMessage(
                for: command, includeHidden: includeHidden, columns: CommandBase.Limits.columns)
        }
        guard command != Martlet.self else {
            return includeHidden ? message() : Overview.firstScreen
        }
        var lines = GlobalOptions.hidden(in: message).split(
            separator: "\n", omittingEmptySubsequences: false)
        while lines.last == "" { lines.removeLast() }
        let wrapped = lines.map { $0.hasPrefix("USAGE: ") ? wrap(usage: $0) : String($0) }
        return (wrapped + ["", globalOptionsNote]).joined(separator: "\n")
    }

    /// ArgumentParser does not wrap the usage line. This breaks it before optional arguments.
    private static func wrap(usage: Substring) -> String {
        let parts = usage.split(separator: " [")
        var lines = [String(parts[0])]
        for part in parts.dropFirst() {
            if lines[lines.count - 1].count + part.count + 2 > CommandBase.Limits.columns {
                lines.append(String(repeating: " ", count: 8))
            }
            lines[lines.count - 1] += " [\(part)"
        }
        return lines.joined(separator: "\n")
    }
}
