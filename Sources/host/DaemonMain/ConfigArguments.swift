internal import ArgumentParser
internal import Base
internal import Daemon
internal import Roff

/// A config file as command-line arguments. The keys are the command's own flags, so that a daemon
/// declares each setting once.
struct ConfigArguments {
    static let folder = "/etc/martlet"
    private static let excluded: Set = ["config", "help", "version", "generate-man-pages"]

    private var path = ""
    private var entries: [ConfigFile.Entry] = []
    private(set) var arguments: [String] = []

    var isEmpty: Bool { arguments.isEmpty }

    /// Reads `file`, or else `defaultFile` if it exists. Keys that `commandLine` sets are left out.
    init(
        for command: any ParsableCommand.Type, commandLine: [String], file: String?,
        defaultFile: String
    ) throws {
        guard file != nil || FileStamp(of: defaultFile) != nil else { return }
        do {
            let loaded = try ConfigFile.load(file ?? defaultFile, keys: Self.keys(of: command))
            self = try ConfigArguments(for: command, commandLine: commandLine, loaded)
        } catch {
            throw ValidationError("\(error)")
        }
    }

    init(for command: any ParsableCommand.Type, commandLine: [String], _ file: ConfigFile) throws {
        path = file.file
        let switches = Set(ConfigArguments.flags(of: command).filter(\.isSwitch).map(\.key.name))
        let given = Set(commandLine.compactMap(ConfigArguments.name))
        entries = file.entries.filter {
            !given.contains($0.key) && !given.contains(ConfigArguments.opposite(of: $0.key))
        }
        arguments = try entries.compactMap { entry in
            guard switches.contains(entry.key) else { return "--\(entry.key)=\(entry.value)" }
            let isOn = try file.isOn(entry.key) == true
            let name = isOn ? entry.key : ConfigArguments.opposite(of: entry.key)
            return switches.contains(name) ? "--\(name)" : nil
        }
    }

    static func keys(of command: any ParsableCommand.Type) -> [ConfigFile.Key] {
        flags(of: command).map(\.key)
    }

    /// The entries that a usage error is about. Naming the value counts for more than naming the flag.
    static func entries(_ entries: [ConfigFile.Entry], namedIn message: String) -> [ConfigFile
        .Entry]
    {
        let words = Set(message.split { !$0.isLetter && !$0.isNumber && $0 != "-" })
        let positions = entries.map { message.firstRange(of: "'\($0.value)'")?.lowerBound }
        // A message quotes the wrong value before any example of a right one.
        let first = positions.compactMap { $0 }.min()
        let scores = zip(entries, positions).map { entry, position in
            (position != nil && position == first ? 2 : 0)
                + (words.contains("--\(entry.key)") ? 1 : 0)
        }
        let best = max(scores.max() ?? 0, 1)
        return zip(entries, scores).filter { $1 == best }.map(\.0)
    }

    /// Adds file and line to a usage error that is about a setting of the file.
    func locate(_ error: any Error, in command: any ParsableCommand.Type) -> any Error {
        guard command.exitCode(for: error) == .validationFailure else { return error }
        let message = command.message(for: error)
        let entry = ConfigArguments.entries(entries, namedIn: message).first
        return entry.map { ValidationError("\(path):\($0.line): \(message)") } ?? error
    }

    private static func flags(
        of command: any ParsableCommand.Type
    ) -> [(key: ConfigFile.Key, isSwitch: Bool)] {
        // Hidden flags are keys too, so that aliases work in config files.
        (Roff.table(command._dumpHelp())["arguments"]?.items ?? []).flatMap { argument in
            let repeats = argument["isRepeating"]?.isTrue == true
            return Roff.names(argument).filter { $0.kind == "long" && !excluded.contains($0.name) }
                .map { (ConfigFile.Key($0.name, repeats: repeats), Roff.kind(argument) == "flag") }
        }
    }

    private static func name(of argument: String) -> String? {
        argument.hasPrefix("--") ? String(argument.dropFirst(2).prefix { $0 != "=" }) : nil
    }

    private static func opposite(of key: String) -> String {
        key.hasPrefix("no-") ? String(key.dropFirst(3)) : "no-" + key
    }
}
