package import ArgumentParser
internal import Base
package import Daemon

/// Runs a daemon's own parser on the text of a config file, and finds the line of each error.
package enum ConfigCheck {
    private static let fileName = "config"

    /// A daemon's flags, as its `DaemonCommand` combines them.
    private struct Command<Flags: ParsableArguments>: ParsableCommand {
        @OptionGroup var flags: Flags
        @OptionGroup var daemon: DaemonFlags
    }

    /// For a `DaemonCommand` with these flags.
    package static func faults<Flags: ParsableArguments>(
        in text: [UInt8], flags: Flags.Type, parse: (Flags) throws -> Void
    ) -> [ConfigFile.Fault] {
        let type = Command<Flags>.self
        return faults(in: text, keys: ConfigArguments.keys(of: type)) { file in
            let command = try type.parse(
                ConfigArguments(for: type, commandLine: [], file).arguments)
            _ = try command.daemon.parsed()
            try parse(command.flags)
        }
    }

    /// A parser stops at its first error, so it runs again without the lines that it has refused.
    package static func faults(
        in text: [UInt8], keys: [ConfigFile.Key], parse: (ConfigFile) throws -> Void
    ) -> [ConfigFile.Fault] {
        var lines = text.split(separator: 0x0A, omittingEmptySubsequences: false)
        var faults: [ConfigFile.Fault] = []
        while faults.count < Limits.configFaults {
            let found = firstFaults(in: Array(lines.joined(separator: [0x0A])), keys, parse)
            guard let first = found.faults.first, !faults.contains(first) else { break }
            faults += found.faults
            for line in found.lines where (1...lines.count).contains(line) { lines[line - 1] = [] }
        }
        return faults
    }

    private static func firstFaults(
        in text: [UInt8], _ keys: [ConfigFile.Key], _ parse: (ConfigFile) throws -> Void
    ) -> (faults: [ConfigFile.Fault], lines: [Int]) {
        let file: ConfigFile
        do throws(ConfigFile.Faults) {
            file = try ConfigFile(text.span, file: fileName, keys: keys)
        } catch {
            return (error.faults, error.faults.map(\.line))
        }
        do {
            try parse(file)
            return ([], [])
        } catch let fault as ConfigFile.Fault {
            return ([fault], [fault.line])
        } catch {
            var message = DaemonFlags.message(for: error)
            if message.hasPrefix(fileName + ":") {
                message = String(message.drop { $0 != " " }.dropFirst())
            }
            let lines = ConfigArguments.entries(file.entries, namedIn: message).map(\.line)
            let fault = ConfigFile.Fault(file: fileName, line: lines.first ?? 0, message: message)
            return ([fault], lines)
        }
    }
}
