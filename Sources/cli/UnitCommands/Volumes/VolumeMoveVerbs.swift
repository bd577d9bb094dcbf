package import ArgumentParser
internal import Base
internal import ClusterModel
package import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Records
internal import UnitFiles
internal import VolumeControl
internal import Volumes
internal import Wire

package struct VolumeMoveVerb: Verb {
    package static let examples = [
        Example("Move a database to m3", "martlet volume move pgdata m3"),
        Example("Leave bandwidth for others", "martlet volume move pgdata m3 --rate 20MiB"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "move", "Move a volume and its units to another machine.",
            more: """
                The data is copied while the units run. They are down while the rest is copied and \
                verified, and their other volumes move too. The old copy is deleted once they are \
                healthy on the new one. The cluster does the work: if the command is interrupted, \
                run it again to follow the move.
                """)
    }

    @OptionGroup package var volume: VolumeChoice
    @Argument(help: "The machine to move it to.") package var target: String
    @Option(
        help: ArgumentHelp(
            "The most bytes a second while the units run, such as '20MiB'.", valueName: "size"))
    package var rate: SizeArgument?
    @Flag(help: "Do not wait for the move to finish.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = try VolumeClient(session, for: volume.name)
        let request = try client.request(volume.name, on: volume.machine)
        let (target, names) = (
            try session.resolveMachine(target, client.view), request.group.data.names
        )
        guard var operation = try CommandError.mapping(request.move(to: target)) else {
            return session.print(
                JSON([
                    "volumes": .array([]), "from": .string(target), "to": .string(target),
                    "done": .bool(true),
                ]),
                or: "'\(volume.name)' is on '\(target)' already".printable)
        }
        for warning in request.hostPathWarnings(for: operation) { session.note(warning.printable) }
        operation.rate = rate?.bytes ?? 0
        try client.carryOut(
            operation, "move \(names) to '\(target)'", done: "moved \(names) to '\(target)'",
            waits: !noBlock)
    }
}

package struct VolumePromoteVerb: Verb {
    package static let examples = [
        Example(
            "Start a database on its standby copy after its machine was lost",
            "martlet volume promote pgdata"),
        Example(
            "Go back to the copy that m1 has set aside", "martlet volume promote pgdata --from m1"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "promote", "Start a volume's units on its standby copy.",
            more: """
                The command says how old the copy is, and asks. What was written since stays in the \
                former current copy, which its machine sets aside as 'diverged' when it is online.
                """)
    }

    @OptionGroup package var volume: VolumeChoice
    @Option(
        help: ArgumentHelp(
            "Use the copy on this machine, even if the current one is online.", valueName: "machine"
        ))
    package var from: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @Flag(help: "Do not wait until the units are healthy.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = try VolumeClient(session, for: volume.name)
        let request = try client.request(volume.name, on: volume.machine)
        let (operation, copy) = try CommandError.mapping(request.promote(from: from))
        let (names, time) = (operation.contents.names, copy.time / 1_000_000_000)
        let origin = copy.role == .diverged ? "was replaced at" : "is from"
        session.note(
            ("the copy on '\(copy.machine)' \(origin) \(UTC.text(seconds: time)), \(Formatting.age(of: time)) ago. "
                + "It lacks what was written on '\(operation.source)' since").printable)
        if let warning = request.fencingWarning { session.note(warning.printable) }
        for warning in request.hostPathWarnings(for: operation) { session.note(warning.printable) }
        let what = "promote the copy of \(names) on '\(copy.machine)'"
        try session.confirm(yes, what.printable)
        try client.carryOut(
            operation, what, done: "the current copy of \(names) is on '\(copy.machine)'",
            waits: !noBlock)
    }
}

package struct VolumeCancelVerb: Verb {
    package static let examples = [Example("Call off a move", "martlet volume cancel pgdata")]
    package static var configuration: CommandConfiguration {
        entry(
            "cancel", "Call off a move, a promotion or a restore.",
            more:
                "The units stay with the current copy, or return to it. Once the new copy is the current one, it is too late."
        )
    }

    @OptionGroup package var volume: VolumeChoice
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var operation = VolumeOperation()
        try session.commit("cancel the operation") { () throws(CommandError) in
            let client = try VolumeClient(session, for: volume.name)
            let request = try client.request(volume.name, on: volume.machine)
            operation = try CommandError.mapping(request.cancel())
            return [client.view.write(operation)]
        }
        _ = try VolumeClient(session, for: volume.name).follow(operation)
        session.print(
            JSON(["machine": .string(operation.source)]),
            or: "cancelled; the current copy stays on '\(operation.source)'".printable)
    }
}

package struct VolumePruneVerb: Verb {
    package static let examples = [
        Example("Delete the copies that were set aside", "martlet volume prune pgdata")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "prune", "Delete the copies of a volume that were set aside, and accept its losses.",
            more: """
                These are what a promotion, an import or a restore has replaced, and what a move has \
                left behind. The current copy and the standby copy stay. A machine that is offline \
                deletes its copies when it returns. This ends the warnings about the volume's lost \
                data, and its old backups expire again.
                """)
    }

    @Argument(help: VolumeChoice.nameHelp) package var name: String
    @Option(help: "Only the copies on this machine.") package var machine: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try VolumeClient(session, for: name).view
        let pruning = try CommandError.mapping(
            VolumePruning(
                VolumeAddress(name, namespace: session.namespace), on: machine, in: view))
        guard !pruning.writes.isEmpty else {
            if machine == nil { _ = try VolumeClient(session, for: name).request(name, on: nil) }
            throw .failed(
                "no copy of '\(name.printable)' has been set aside. Try 'martlet volume list'")
        }
        let (what, time) = (pruning.summary("delete", "accept").printable, Loop.wallClock)
        try session.confirm(yes, what)
        guard try session.commit("delete the copies", pruning.writes) else {
            throw .failed("the copies have just changed, and nothing was done. Try again")
        }
        session.recordRequest(what, machine: "", units: [], at: time)
        session.print(
            .strings(pruning.copies.map(\.machine)),
            or: pruning.summary("deleting", "accepted").printable)
    }
}
