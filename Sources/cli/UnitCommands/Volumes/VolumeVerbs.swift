package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Plans
internal import Records
internal import UnitFiles
internal import Volumes
internal import Wire

package struct VolumeListVerb: Verb {
    package static let examples = [
        Example("List the volumes and their machines", "martlet volume list")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "list", "List the volumes with their machines, sizes and units.",
            more: """
                A unit with a named volume, a StateDirectory= or Sticky=yes starts only on the \
                machine that has its data. Each copy has a row: 'current' is the one in use, \
                'diverged' has the same name and other data, 'abandoned' was given up and is still \
                on its machine, 'standby' follows the current one, and 'previous' is what a move \
                has left behind until the units are healthy.
                """, aliases: ["ls"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let state = try session.read(
            ClusterReader(
                RecordKind.scheduling + [.volumes], optional: [.jobs], in: session.namespace),
            "read the volumes"
        ).view
        let copies = VolumeList(
            state.volumes ?? [], machines: state.machines, transfers: state.volumeTransfers
        ).copies
        let hasNotes = copies.contains { !$0.note.isEmpty }
        var table = Table(
            ["NAME", "MACHINE", "SIZE", "STATE", "UNITS"] + (hasNotes ? ["NOTE"] : []))
        for copy in copies {
            table.add(
                [
                    copy.volume.fullName(in: copy.namespace),
                    copy.machine + (copy.isOnline ? "" : " (offline)"),
                    copy.size
                        ?? (copy.isMissing && copy.operation?.phase != .starting
                            ? "not found" : "-"),
                    copy.state.rawValue,
                    copy.users.isEmpty ? "-" : copy.users.joined(separator: ", "),
                ] + (hasNotes ? [copy.note] : []))
        }
        session.print(
            .array(copies.map(\.json)), or: copies.isEmpty ? "no volumes found" : table.text)
        for var copy in copies {
            // The extra instance of an update stays bound after it has gone.
            copy.units = copy.units.filter(state.shouldRun)
            guard copy.isSharedByInstances else { continue }
            session.note(
                "warning: \(Formatting.names(copy.units)) share the \(copy.volume) on '\(copy.machine)'"
                    .printable)
        }
    }
}

extension VolumeList.Copy {
    fileprivate var note: String {
        let age = kept.map { Formatting.age(of: $0.time / 1_000_000_000) }
        let share = operation?.progress.flatMap {
            operation?.phase == .copying && $0.totalBytes >= 100
                ? " (\(min(100, $0.doneBytes / ($0.totalBytes / 100))) %)" : nil
        }
        let notes = [
            age.map { state == .standby ? "\($0) old" : "replaced \($0) ago" }, kept?.failure,
            operation.map {
                ($0.kind == .replicate ? "standby: " : "") + $0.activity + (share ?? "")
            },
            backup.map { "backup \(Formatting.age(of: $0.time)) old" },
        ]
        return notes.compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: "; ")
    }

    fileprivate var size: String? { usage.map { Formatting.size(Int64(clamping: $0.size)) } }
}

package struct VolumeAbandonVerb: Verb {
    package static let examples = [
        Example("Start a database empty after its disk was lost", "martlet volume abandon pgdata"),
        Example("Start it from the copy on m3 instead", "martlet volume abandon pgdata --use m3"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "abandon", "Give up a volume's data, so that its units can start elsewhere.",
            more: """
                The units start with an empty volume on a machine that has no copy, or from the \
                copy that --use names. Their other data on the old machine is given up too. Nothing \
                is deleted, and --use with the old machine takes the decision back. The command \
                exits with 1 if a unit has no place so far; it then moves as soon as it can.
                """)
    }
    @Argument(help: "The name of the volume, as 'martlet volume list' shows it.")
    package var name: String
    @Option(help: "The machine of the copy to give up, if several are in use.")
    package var machine: String?
    @Option(
        help: ArgumentHelp(
            "Start from the copy on this machine instead of an empty volume.", valueName: "machine")
    )
    package var use: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @Flag(help: "Do not wait until the units are assigned.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let halves = name.split(separator: ":", maxSplits: 1).map(String.init)
        let namespace = halves.count == 2 ? halves[0] : session.namespace
        let request = Abandonment.Request(
            halves.last ?? "", namespace: namespace ?? "", machine: machine, replacement: use)
        let (change, state) = try plan(request, session)
        guard !change.puts.isEmpty else {
            return session.print(.array([]), or: "nothing to change for '\(name.printable)'")
        }
        let (loss, outcome) = describe(change, state)
        try session.confirm(yes, "\(loss); \(outcome)".printable)
        // The answer may have taken long, and it covers only what was shown.
        let writes =
            change.puts.map { GuardedWrite(key: $0.key, operation: .put($0.key, $0.encoded)) }
            + change.deletions.map { GuardedWrite(key: $0.key, operation: .delete($0.key)) }
        let time = Loop.wallClock
        guard try plan(request, session).0 == change,
            try session.commit("abandon '\(name.printable)'", writes)
        else {
            throw .failed("the volume's records have just changed, and nothing was done. Try again")
        }
        session.recordRequest(loss.printable, machine: "", units: change.units, at: time)
        let rows = change.puts.map {
            Rendering.object([
                ("name", .string($0.name)), ("unit", .string($0.unit)),
                ("machine", .string($0.machine)), ("abandoned", .bool($0.abandoned)),
            ])
        }
        session.print(.array(rows), or: "recorded the decision to \(loss)".printable)
        for copy in replacements(change, state) where copy.usage == nil {
            session.note(
                ("warning: '\(copy.machine)' has not reported a copy of the \(copy.volume). If it "
                    + "has none, that starts empty").printable)
        }
        if !noBlock { try wait(for: change, state, in: namespace, session) }
    }

    private func plan(
        _ request: Abandonment.Request, _ session: CommandContext
    ) throws(CommandError) -> (Abandonment, ClusterView) {
        let scope = request.namespace.isEmpty ? nil : request.namespace
        let isLimited = try !session.mayRead(SystemKeys.volumes, "read the volumes")
        var state = try session.clusterSnapshot(of: scope)
        let volumes = ClusterReader([.volumes], in: isLimited ? scope : nil)
        let read = try session.read(volumes, "read the volumes").view
        state.volumes = read.volumes
        do throws(Abandonment.Refusal) {
            let change = try Abandonment(
                request, records: state.volumes ?? [], machines: state.machines,
                files: state.desiredStates.mapValues(\.text), copies: read.volumeTransfers.copies)
            return (change, state)
        } catch {
            throw .failed("cannot abandon '\(name)': \(explain(error))".printable)
        }
    }

    private func explain(_ refusal: Abandonment.Refusal) -> String {
        switch refusal {
        case .notFound: "no volume has this name. Try 'martlet volume list'"
        case .whichCopy(let machines):
            "it is in use on \(Formatting.names(machines)). Choose one of them with --machine"
        case .replacementIsOffline: "machine '\(use ?? "")' is offline or unknown"
        case .replacementHasNoCopy:
            "'\(use ?? "")' has not reported a copy of it. A new one is listed within 30 s; to "
                + "start empty, leave out --use"
        case .replacementIsAside:
            "that copy is set aside. Run 'martlet volume promote \(name) --from \(use ?? "")'"
        case .replacementIsForeign(let namespace):
            "the copy on '\(use ?? "")' belongs to "
                + (namespace.isEmpty ? "the default namespace" : "the namespace '\(namespace)'")
        }
    }

    /// The copies that the units get on the machine of --use.
    private func replacements(_ change: Abandonment, _ state: ClusterView) -> [VolumeList.Copy] {
        VolumeList(change.puts.filter { !$0.abandoned }, machines: state.machines)
            .copies.filter { $0.machine == use }
    }

    /// What is given up, and what the units get instead.
    private func describe(_ change: Abandonment, _ state: ClusterView) -> (String, String) {
        let units = Formatting.names(change.units)
        guard !change.startsEmptyInPlace else {
            return (
                "give up '\(name)', which has vanished from '\(change.puts[0].machine)'",
                "\(units) will start there with an EMPTY one"
            )
        }
        let start =
            use.map { machine in
                let kept = replacements(change, state)
                    .map { "\($0.volume.name): \($0.size ?? "no copy reported")" }
                return "from what is on '\(machine)' (\(kept.joined(separator: ", ")))"
            } ?? "EMPTY on another machine"
        guard let machine = change.lost.first?.machine else {
            return ("use the copy of '\(name)' on '\(use ?? "")'", "\(units) will start \(start)")
        }
        let copies = VolumeList(change.lost, machines: state.machines).copies
            .filter { !$0.units.isEmpty }
            .map { "the \($0.volume)" + ($0.size.map { " (\($0))" } ?? "") }
        return (
            "give up \(copies.joined(separator: " and ")) on '\(machine)'",
            "\(units) will start \(start)"
        )
    }

    private func wait(
        for change: Abandonment, _ before: ClusterView, in namespace: String?,
        _ session: CommandContext
    ) throws(CommandError) {
        let wait = AbandonmentWait(change, before: before)
        let span = session.globalOptions.timeout?.span ?? Limits.abandonment
        let scope = try session.mayRead(SystemKeys.assignments, "read the units") ? nil : namespace
        let (after, _) = try session.watchUnits(for: span, in: scope, until: wait.isOver(in:))
        for unit in wait.units {
            guard let machine = wait.machine(of: unit, in: after) else {
                let reason = after.verdicts[unit]?.reason ?? "the scheduler has not answered yet"
                let undo = change.lost.first.map {
                    "; to take it back, run 'martlet volume abandon \(name) --use \($0.machine)'"
                }
                throw .failed(
                    ("'\(unit)' has no other place so far: \(reason). The decision stands, and the "
                        + "unit moves as soon as it can\(undo ?? "")").printable)
            }
            session.note("'\(unit)' is assigned to '\(machine)'".printable)
        }
    }
}
