package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Placement
internal import Plans
internal import Records
internal import UnitFiles
internal import VolumeControl
internal import Wire

package struct MachineDrainVerb: Verb {
    package static let examples = [
        Example("Drain a machine before maintenance", "martlet machine drain m1"),
        Example("Preview where its units would move", "martlet machine drain m1 --dry-run"),
        Example(
            "Stop units that have not moved after an hour", "martlet machine drain m1 --deadline 1h"
        ),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "drain", "Cordon a machine and move its units to other machines.",
            more: """
                Each unit is healthy on another machine before it is stopped on this one, unless \
                it sets Exclusive=. A unit that fits on no other machine stays, unless --deadline \
                is given, and so does one with a volume or Sticky=yes. Global units also stay. The \
                command waits until no units are left to move, for at most --timeout (default: \
                10m), and names each unit that cannot move. It fails at once if only units with \
                data or with MachineID= are left.

                With --move-volumes, the units with volumes move too, as with 'martlet volume move', \
                and other machines take over the standby copies. That has no default timeout.
                """)
    }
    @Argument(help: "The name of the machine, or a prefix of its id.") package var machine: String
    @Flag(help: "Move its volumes too, to empty it for good.") package var moveVolumes = false
    @Flag(help: "Do not wait for the drain to finish.") package var noBlock = false
    @Flag(help: "Only print where each unit would move, or why it cannot.") package var dryRun =
        false
    @Option(
        help: ArgumentHelp(
            "Stop units that have not moved after this time, such as '30m'.", valueName: "duration")
    )
    package var deadline: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let end = try deadline.map { text throws(CommandError) in
            guard let span = Quantity.span(text) else {
                throw .usage(
                    "invalid --deadline '\(text)': use a duration such as '30s', '10m' or '2h'")
            }
            return Loop.wallClock + span
        }
        let view = try session.clusterSnapshot(of: nil, with: [.volumes, .jobs])
        let machine = try session.resolveMachine(machine, view)
        let drain = try planned { () throws(PlanRefusal) in
            try Drain(machine, view, hasDeadline: end != nil)
        }
        let moves =
            moveVolumes ? drain.moves.map(MachineVolumes(on: machine, view).following) : drain.moves
        var specs = SpecCache(view)
        for case .moves(let unit, _) in moves ?? [] {
            guard let warning = specs.warning(aboutMoving: unit, from: machine) else { continue }
            session.note("warning: \(warning.printable)")
        }
        if dryRun { return try printDryRun(machine, moves, &specs, session) }
        let volumes = moveVolumes ? VolumeDrain(machine: machine, session: session) : nil
        try volumes?.forgetFailures(view)
        try session.updateMachines([machine], "is draining") {
            $0.cordoned = true
            $0.draining = true
            $0.movesVolumes = moveVolumes
            $0.deadline = end?.nanoseconds ?? 0
        }
        for unit in drain.pinned {
            session.note("'\(unit)' cannot move: MachineID= pins it to '\(machine)'")
        }
        for case .staysWithData(let unit, let volume) in moves ?? [] {
            session.note("'\(unit)' cannot move: \(reason(volume, on: machine))".printable)
        }
        guard !noBlock else { return }
        try volumes?.wait()
        try wait(for: drain, of: machine, session)
    }

    private func reason(_ volume: UnitVolume, on machine: String) -> String {
        "it stays with the \(volume) on '\(machine)', and "
            + (deadline == nil
                ? "is down while that machine is" : "is stopped at the deadline until an uncordon")
    }

    private func wait(
        for plan: Drain, of machine: String, _ session: CommandContext
    ) throws(CommandError) {
        var (drain, shown) = (plan, -1)
        for unit in plan.outages {
            session.note("'\(unit)' never runs twice, so it is down while it moves")
        }
        let span = session.globalOptions.timeout?.span ?? Limits.drain
        let pulse = Timer(on: session.loop) { _ in }
        defer { pulse.close() }
        pulse.start(every: Limits.settleTick)
        let (after, isOver) = try session.watchUnits(for: span, in: nil, withProgress: true) {
            view in
            for (unit, reason) in drain.newlyBlocked(in: view) {
                session.note("'\(unit)' cannot move yet: \(TerminalText.escape(reason))")
                shown = -1
            }
            drain.observe(view, at: session.loop.now)
            if case .starting(let unit, _) = drain.outcome(in: view) {
                session.terminal.show(bar: "waiting for '\(unit)' to be healthy on another machine")
                return false
            }
            guard case .moving(let left, _) = drain.outcome(in: view) else { return true }
            if left.count != shown {
                session.terminal.show(bar: "\(Formatting.count(left.count, "unit")) left to move")
            }
            shown = left.count
            return false
        }
        switch drain.outcome(in: after) {
        case .drained:
            // A view that was never loaded is empty too.
            guard isOver else {
                throw .failed("timed out draining '\(machine)': the drain continues")
            }
            session.note("'\(machine)' drained")
        case .moving(let left, let reason):
            throw .failed(
                "timed out draining '\(machine)', which still runs \(left.joined(separator: ", ")): "
                    + (reason ?? "the drain continues"))
        case .starting(let unit, let reason):
            throw .failed(
                "'\(machine)' is empty, but '\(unit)' has not come up elsewhere"
                    + (reason.map { ": \($0)" } ?? "") + ". See 'martlet unit status \(unit)'")
        case .stuck(let left, let byMachineID):
            throw .failed(
                "'\(machine)' still runs \(Formatting.names(left)), pinned there "
                    + (byMachineID ? "with MachineID=. " : "by data, which --move-volumes moves. ")
                    + "Use 'martlet unit unload', or drain with --deadline to stop such units")
        }
    }

    private func printDryRun(
        _ machine: String, _ moves: [Placement.Move]?, _ specs: inout SpecCache,
        _ session: CommandContext
    ) throws(CommandError) {
        guard let moves else {
            throw .failed("machine '\(machine)' is offline: its units are rescheduled or pending")
        }
        var table = Table(["UNIT", "DESTINATION", "BLOCKED-BY"])
        var rows: [JSON] = []
        for move in moves {
            switch move {
            case .moves(let unit, let target):
                table.add([unit, target, "-"])
                var fields: [(String, JSON)] = [("unit", .string(unit)), ("to", .string(target))]
                let paths = specs.pathsLeftBehind(by: unit)
                if !paths.isEmpty { fields.append(("leaves_behind", .strings(paths))) }
                rows.append(Rendering.object(fields))
            case .stays(let unit, let reason):
                table.add([unit, "-", reason])
                rows.append(
                    Rendering.object([
                        ("unit", .string(unit)), ("because", .string(reason)),
                        ("reason", .string(reason)),
                    ]))
            case .staysWithData(let unit, let volume):
                table.add([unit, "-", reason(volume, on: machine)])
                rows.append(
                    Rendering.object([
                        ("unit", .string(unit)), ("because", .string(reason(volume, on: machine))),
                        ("reason", .string(reason(volume, on: machine))),
                        ("volume", .string(volume.name)),
                    ]))
            }
        }
        session.print(
            .array(rows), or: moves.isEmpty ? "'\(machine)' has no units to move" : table.text)
    }
}
