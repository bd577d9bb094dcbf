import Base
import Compat
import Daemon

/// `fleetctl`, performed by `martlet`.
enum Fleetctl {
    static func run(_ words: [String]) throws(Failure) -> Int32 {
        let command = try FleetCommand(words)
        switch command.options.has("help") ? "help" : command.verb {
        case "help": ThisProcess.print(FleetCommand.usage)
        case "version": try ThisProcess.exec(["martlet", "--version"])
        case "list-machines", "list-units", "list-unit-files":
            try command.table(query).forEach(ThisProcess.print)
        case "ssh": try shell(command)
        default: try ThisProcess.exec(["martlet"] + command.arguments())
        }
        return 0
    }

    private static func query(_ words: [String]) throws(Failure) -> [JSON] {
        let output = try Subprocess.output(of: ["martlet", "--json"] + words)
        guard let rows = (try? JSON(parsing: Array(output.utf8)))?.items else {
            throw Failure("cannot read the output of martlet")
        }
        return rows
    }

    /// As ssh does, this passes the command to a shell.
    private static func shell(_ command: FleetCommand) throws(Failure) {
        var rest = command.operands[...]
        guard let target = command.options["machine"] ?? command.options["unit"] ?? rest.popFirst()
        else {
            throw Failure("specify a machine or a unit", exitCode: 2)
        }
        let unit = try query(["unit", "list"]).first {
            [target, target + ".service"].contains($0["unit"]?.text)
        }
        let machine = unit?["machines"]?.items?.first?["machine"]?.text ?? target
        let line = rest.isEmpty ? [] : ["--", "/bin/sh", "-c", rest.joined(separator: " ")]
        try ThisProcess.exec(["martlet", "machine", "shell", machine] + line)
    }
}
