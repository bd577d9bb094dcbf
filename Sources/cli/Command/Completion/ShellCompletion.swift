internal import ArgumentParser
internal import Base
internal import CommandBase
internal import EventLoop
internal import Roff

/// Answers a shell's request for the words that may stand at the cursor.
struct ShellCompletion {
    private typealias Candidate = (word: String, description: String)

    private let shell: CompletingShell
    private let line: PartialLine
    /// Bash replaces only the part of a word that follows its last ':' or '='.
    private let replaced: String?
    private let environment: [String: String]
    private let loop: Loop

    /// The text to print, if `arguments` ask for a script or for candidates.
    static func answer(_ arguments: [String], environment: [String: String], on loop: Loop)
        -> String?
    {
        guard arguments.first == CompletingShell.request else { return script(arguments) }
        guard arguments.count >= 3, let shell = CompletingShell(rawValue: arguments[1]) else {
            return nil
        }
        return ShellCompletion(
            shell: shell, line: PartialLine(arguments[2], home: environment["HOME"]),
            replaced: arguments.dropFirst(3).first, environment: environment, loop: loop
        ).text
    }

    private static func script(_ arguments: [String]) -> String? {
        let flag = "--generate-completion-script"
        return CompletingShell.allCases.first {
            arguments == [flag, $0.rawValue] || arguments == ["\(flag)=\($0.rawValue)"]
        }?.script
    }

    private var text: String {
        guard let candidates else { return "files" }
        let kept = replaced.flatMap { line.current.hasSuffix($0) ? $0 : nil } ?? line.current
        let lines = candidates.filter { $0.word.hasPrefix(line.current) }.map {
            shell.line(String($0.word.dropFirst(line.current.count - kept.count)), $0.description)
        }
        return (["words"] + lines).joined(separator: "\n")
    }

    /// Nil if the shell should offer files.
    private var candidates: [Candidate]? {
        guard !line.isLost else { return [] }
        if let option = line.openOption { return values(of: option) }
        if line.current.hasPrefix("-") {
            guard let end = line.current.firstIndex(of: "=") else { return options }
            guard let option = line.option(String(line.current[..<end])) else { return [] }
            return values(of: option)?.map { (line.current[...end] + $0.word, $0.description) }
        }
        guard line.command.configuration.subcommands.isEmpty else { return subcommands }
        guard !line.isHelp, let argument = line.positional else { return [] }
        return values(of: argument)
    }

    private var subcommands: [Candidate] {
        let commands: [Candidate] = line.command.configuration.subcommands
            .filter { $0.configuration.shouldDisplay }
            .map { ($0._commandName, $0.configuration.abstract) }
        guard line.path.isEmpty else { return commands }
        let topics: [Candidate] = [
            ("all", "List every command."), ("options", "List the global options."),
        ]
        return commands + (line.isHelp ? topics : [("help", "Explain a command.")])
    }

    private var options: [Candidate] {
        let shown = line.arguments.filter { $0["shouldDisplay"] != .bool(false) }
        let all: [Candidate] = shown.flatMap { argument in
            let text = argument["abstract"]?.text ?? ""
            let sentence = text.split(separator: ". ").first.map(String.init) ?? ""
            return argument.spellings.map { ($0, sentence.replacing("\n", with: " ")) }
        }
        var seen: Set<String> = []
        return all.filter { seen.insert($0.word).inserted }
    }

    private func values(of argument: JSON) -> [Candidate]? {
        if let values = argument["allValues"]?.items { return values.map { ($0.text ?? "", "") } }
        let lookup = NameLookup(line, environment, on: loop)
        switch (line.path.joined(separator: " "), argument.label) {
        case ("compose up", "--scale"):
            return lookup.names(of: .declaredService).map { ($0 + "=", "") }
        case ("compose cp", "<source>"), ("compose cp", "<destination>"):
            // Either may be a local path, so a service is offered only once its name is begun.
            guard NameLookup.isPlain(line.current), !line.current.contains("/") else { return nil }
            let begun = lookup.names(of: .deployedService).filter { $0.hasPrefix(line.current) }
            return begun.isEmpty ? nil : begun.map { ($0 + ":", "") }
        default:
            return NameKind(of: argument, in: line.path).map {
                lookup.names(of: $0).map { ($0, "") }
            }
        }
    }
}
