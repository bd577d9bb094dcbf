package import ArgumentParser
internal import Base
internal import Fleet
internal import Records
internal import Wire

package struct MachineRemoveVerb: Verb {
    package static let examples = [
        Example("Forget a machine that was renamed or retired", "martlet machine remove m4 --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Remove an offline machine from the list of machines.",
            more: """
                Deletes the machine's labels, cordon, reboot lock, version and unit assignments. If it comes \
                online again, it joins as a new machine. To remove its store member as well, use \
                'martlet store member remove'.
                """)
    }
    @Argument(help: "The name of the machine.") package var machine: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let book = try session.clusterSnapshot(allNamespaces: true)
        let machine = try session.resolveMachineOrRecord(machine, book)
        let online = CommandError.failed(
            "cannot remove '\(machine)': it is online. Drain it and stop its martlet-scheduler first"
        )
        guard book.machines[machine] == nil else { throw online }
        let name = Array(machine.utf8)
        let assignments = book.locations.keys.sorted().filter { unit in
            book.locations[unit]?.contains { $0.machine == machine } == true
        }.map { SystemKeys.assignments + name + Array("/\($0)".utf8) }
        try session.confirm(yes, "remove the machine '\(TerminalText.escape(machine))'")
        let keys =
            assignments + [
                SystemKeys.machineMarks + name, SystemKeys.reboots + name,
                SystemKeys.updateRecords + name,
            ]
        let writes =
            [GuardedWrite(key: SystemKeys.machines + name, revision: 0)]
            + keys.map { GuardedWrite(key: $0, operation: .delete($0)) }
        guard try session.commit("remove '\(machine)'", writes) else { throw online }
        session.print(
            .array([.string(machine)]), or: Rendering.escapedLines(["'\(machine)' removed"]))
    }
}
