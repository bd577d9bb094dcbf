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
        path = file ?? defaultFile
        let flags = ConfigArguments.flags(of: command)
        let switches = Set(flags.filter(\.isSwitch).map(\.key.name))
        let given = Set(commandLine.compactMap(ConfigArguments.name))
        do {
            let file = try ConfigFile.load(path, keys: flags.map(\.key))
            entries = file.entries.filter {
                !given.contains($0.key) && !given.contains(ConfigArguments.opposite(of: $0.key))
            }
            arguments = try entries.compactMap { entry in
                guard switches.contains(entry.key) else { return "--\(entry.key)=\(entry.value)" }
                let isOn = try file.isOn(entry.key) == true
                let name = isOn ? entry.key : ConfigArguments.opposite(of: entry.key)
                return switches.contains(name) ? "--\(name)" : nil
            }
        } catch {
            throw ValidationError("\(error)")
        }
    }

    /// Adds file and line to a usage error that is about a setting of the file.
    func locate(_ error: any Error, in command: any ParsableCommand.Type) -> any Error {
        guard command.exitCode(for: error) == .validationFailure else { return error }
        let message = command.message(for: error)
        let entry =
            entries.first { message.contains("'\($0.value)'") }
            ?? entries.first { message.contains("--\($0.key)") }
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
