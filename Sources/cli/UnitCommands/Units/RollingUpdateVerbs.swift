package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Plans
internal import Records
internal import UnitFiles
internal import Wire

extension CommandContext {
    fileprivate func rollout(of name: UnitName) throws(CommandError) -> RolloutRecord? {
        let key = SystemKeys.rollouts + Array(name.description.utf8)
        return try readKey(key, "read the update status of '\(name)'").flatMap {
            try? RolloutRecord(decoding: $0.value.span)
        }
    }

    /// Waits until all instances are updated, or the update pauses, stops or is rolled back.
    func waitForRollout(_ change: UnitChange) throws(CommandError) {
        let scope = try scope(of: [change.name])
        var wait = RollingUpdateWait(change, timeout: globalOptions.timeout?.span, at: loop.now)
        let display = WaitDisplay(self)
        let pulse = Timer(on: loop) { _ in }
        pulse.start(every: .seconds(1))
        defer { pulse.close() }
        // Each round reads the state again, so a stale copy cannot prolong the wait for ever.
        repeat {
            let span = wait.deadline.since(loop.now)
            _ = try watchUnits(
                for: span, in: scope, withProgress: true, remind: display.remind
            ) { view in
                let warning = wait.step(view, at: loop.now)
                display.show(wait.summary, wait.pull.map { [$0] } ?? [])
                if let warning { note(warning) }
                return wait.isOver(at: loop.now)
            }
        } while !wait.isOver(at: loop.now) && !loop.isStopping
        let line = try planned { () throws(PlanRefusal) in try wait.outcome() }
        print(
            Rendering.object([("unit", .string(change.name.description)), ("state", .string(line))]
            ),
            or: line)
    }
}

package struct UnitUpdateVerb: Verb {
    package static let examples = [
        Example(
            "Roll out a new unit file", "martlet unit update web@.service --file web@.service"),
        Example(
            "Continue after the canaries", "martlet unit update web@.service --resume"),
        Example("Follow an update in progress", "martlet unit update web@.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "update", "Perform a rolling update of a unit or a template's instances.",
            more: """
                Update= in the [X-Martlet] section of the unit file sets how many instances are \
                updated at a time and what happens if one fails, for example 'Update=parallel=2 \
                surge=1 canary=1 healthy=10s deadline=5m revert=yes'. An instance counts as \
                updated once it passes Health= or, without that, the Check= of its [X-Service] \
                sections. The command waits until all \
                instances are updated, for at most --timeout (default: 10m after the last image \
                pull). Interrupting it does not stop the update.
                """)
    }
    @Argument(help: "The name of the unit or template.") package var unit: String
    @Option(help: ArgumentHelp("The new unit file.", valueName: "path")) package var file: String?
    @Flag(help: "Continue the update after its canaries or after --pause.") package var resume =
        false
    /// A hidden alias of `--resume`.
    @Flag(help: .private) package var proceed = false
    @Flag(help: "Pause the update: update no further instances until --resume.") package var pause =
        false
    @Flag(help: "Do not wait for the operation to finish.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let resumes = resume || proceed
        guard !(resumes && pause) else {
            throw .usage("--resume and --pause are mutually exclusive")
        }
        let name = try UnitLookup.storedName(unit, session)
        // An instance would be told that Count= is invalid in its template's file.
        _ = try session.requireStoredUnit(name)
        let draft = try file.map { path throws(CommandError) in try LocalUnitFile(path, as: name) }
        let changes = try session.modifyUnits([name]) { stored throws(CommandError) in
            let changed = draft.flatMap { $0.isSame(as: stored.text) ? nil : $0 }
            if let changed { try session.admit(changed, count: stored.count) }
            return .update(text: changed?.text, resume: resumes, pause: pause)
        }
        guard !noBlock, !pause else {
            let words =
                pause ? "paused the update of '\(name)'" : "'\(name)' will be updated"
            return session.print(
                Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
                or: words)
        }
        try session.waitForRollout(changes[0])
    }
}

package struct UnitRevertVerb: Verb {
    package static let examples = [
        Example("Undo the last update", "martlet unit revert web@.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("revert", "Roll back to the unit file from before the last update.")
    }
    @Argument(help: "The name of the unit or template.") package var unit: String
    @Flag(help: "Do not wait for the operation to finish.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let name = try UnitLookup.storedName(unit, session)
        _ = try session.requireStoredUnit(name)
        let record = try session.rollout(of: name)
        let edit = try planned { () throws(PlanRefusal) in try UnitEdit.revert(name, record) }
        let changes = try session.modifyUnits([name]) { _ in edit }
        guard !noBlock else {
            let words = "'\(name)' will be rolled back"
            return session.print(
                Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
                or: words)
        }
        try session.waitForRollout(changes[0])
    }
}
