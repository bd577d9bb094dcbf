package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

extension CommandContext {
    /// How long an instance may fail its health check before the user is told.
    private static let slowCheck = Instant.Span.seconds(10)

    fileprivate func rollout(of name: UnitName) throws(CommandError) -> RolloutRecord? {
        let key = SystemKeys.rollouts + Array(name.description.utf8)
        return try readKey(key, "read the update status of '\(name)'").flatMap {
            try? RolloutRecord(decoding: $0.value.span)
        }
    }

    /// Waits until all instances are updated, or the update pauses, stops or is rolled back.
    fileprivate func waitForRollout(_ change: UnitChange) throws(CommandError) {
        let (name, text) = (change.name, change.new?.text ?? "")
        let hash = Hash64.of(Array(text.utf8))
        var (shown, changed) = ("", loop.now)
        let pulse = Timer(on: loop) { _ in }
        pulse.start(every: .seconds(1))
        defer { pulse.close() }
        let span = globalOptions.timeout?.span ?? Limits.drain
        let scope = try scope(of: [name])
        let (view, isOver) = try watchUnits(for: span, in: scope, withProgress: true) { view in
            let progress = RolloutProgress(of: name, hash, view)
            if progress.summary != shown {
                terminal.show(bar: "\(progress.summary) updated")
                (shown, changed) = (progress.summary, loop.now)
            }
            if let unit = progress.unhealthy, loop.now >= changed + CommandContext.slowCheck {
                let deadline = UnitSpec(text, of: name).update.deadline.words
                note("'\(unit)' has not passed its health check yet; it has \(deadline) to do so")
                changed = .never
            }
            switch view.rolloutState(of: name, hash) {
            case .running: return false
            case .unknown: return (change.isNoOp ? progress.active : progress.done) == progress.all
            case .done, .held, .failed: return true
            }
        }
        try reportRollout(name, hash, view, isOver: isOver)
    }

    private func reportRollout(
        _ name: UnitName, _ hash: UInt64, _ view: ClusterView, isOver: Bool
    ) throws(CommandError) {
        var words = "\(RolloutProgress(of: name, hash, view).summary) of '\(name)' updated"
        guard isOver else {
            throw .failed(
                "timed out with \(words). The update continues; "
                    + "follow it with 'martlet unit update \(name)'")
        }
        switch view.rolloutState(of: name, hash) {
        case .failed(let message): throw .failed(message)
        case .held(let advice): words += "; \(advice)"
        case .unknown, .running, .done: break
        }
        print(
            Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
            or: words)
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
                instances are updated, for at most --timeout (default: 10m). Interrupting it does \
                not stop the update.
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
        let name = try session.unitName(unit)
        // An instance would be told that Count= is invalid in its template's file.
        _ = try session.requireStoredUnit(name)
        let draft = try file.map { path throws(CommandError) in try LocalUnitFile(path, as: name) }
        let changes = try session.modifyUnits([name]) { _, desired throws(CommandError) in
            if let draft, !draft.isSame(as: desired.text) {
                try session.admit(draft, count: desired.count)
                desired.text = draft.text
            }
            let hash = Hash64.of(Array(desired.text.utf8))
            if resumes {
                desired.approved = hash
                desired.paused = 0
            }
            if pause { desired.paused = hash }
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
        let name = try session.unitName(unit)
        _ = try session.requireStoredUnit(name)
        guard let record = try session.rollout(of: name), !record.before.isEmpty else {
            throw .failed("cannot roll back '\(name)': no previous unit file is recorded")
        }
        guard record.phase != .reverted else {
            throw .failed("'\(name)' was already rolled back: \(record.reason)")
        }
        let changes = try session.modifyUnits([name]) { $1.text = record.before }
        guard !noBlock else {
            let words = "'\(name)' will be rolled back"
            return session.print(
                Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
                or: words)
        }
        try session.waitForRollout(changes[0])
    }
}
