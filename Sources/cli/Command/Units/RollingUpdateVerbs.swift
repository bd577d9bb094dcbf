package import ArgumentParser
internal import Base
internal import Client
internal import Fleet
internal import Records
internal import UnitFiles
internal import Wire

extension CommandContext {
    /// Modifies the spec of an existing unit by compare-and-swap, and returns the new spec.
    fileprivate func change(
        _ name: UnitName, _ body: (inout UnitWish) throws(CommandError) -> Void
    ) throws(CommandError) -> UnitWish {
        let key = SystemKeys.units + Array(name.description.utf8)
        let known: RangeResponse = try call("read unit '\(name)'") {
            $0.range(RangeRequest(key: key), retryPolicy, then: $1)
        }
        guard let pair = known.kvs.first, var wish = try? UnitWish(decoding: pair.value.span)
        else { throw .failed("unit '\(name)' not found. Try 'martlet unit list-files'") }
        let old = wish
        try body(&wish)
        guard wish != old else { return wish }
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: key, number: pair.modRevision)],
            success: [Operation(operation: .put(PutRequest(key: key, value: wish.encoded)))])
        let answer: TxnResponse = try call("update '\(name)'") {
            $0.transact(request, retryPolicy, then: $1)
        }
        guard answer.succeeded else {
            throw .failed(
                "cannot update '\(name)': another client changed it at the same time. "
                    + "Check 'martlet unit cat \(name)' and try again")
        }
        return wish
    }

    fileprivate func rollout(of name: UnitName) throws(CommandError) -> RolloutRecord? {
        let key = SystemKeys.rollouts + Array(name.description.utf8)
        let answer: RangeResponse = try call("read the update status of '\(name)'") {
            $0.range(RangeRequest(key: key), retryPolicy, then: $1)
        }
        return answer.kvs.first.flatMap { try? RolloutRecord(decoding: $0.value.span) }
    }

    /// Waits until all instances are updated, or the update pauses, stops or is rolled back.
    fileprivate func waitForRollout(_ name: UnitName, _ wish: UnitWish) throws(CommandError) {
        let hash = Hash64.of(Array(wish.text.utf8))
        let key = SystemKeys.rollouts + Array(name.description.utf8)
        var record: RolloutRecord?
        let replica = try client().replica(key, to: key + [0]) { notice in
            switch notice {
            case .whole(let pairs, _):
                record = pairs.first.flatMap { try? RolloutRecord(decoding: $0.value.span) }
            case .changed(let events, _):
                record = events.last?.kv.flatMap { try? RolloutRecord(decoding: $0.value.span) }
            case .stale, .fresh: break
            }
        }
        defer { replica.cancel() }
        var shown = ""
        let (book, isOver) = try watchUnits(for: globalOptions.timeout?.span ?? Limits.drain) {
            book in
            if record?.isOver(hash) == true { return true }
            let (done, all) = book.progress(of: name, hash)
            let bar = "\(done) of \(Formatting.count(all, "instance")) updated"
            if bar != shown { terminal.show(bar: bar) }
            shown = bar
            return done == all && (record == nil || record?.hash != hash)
        }
        let (done, all) = book.progress(of: name, hash)
        let count = "\(done) of \(Formatting.count(all, "instance"))"
        try reportRollout(name, record, hash, count, isOver: isOver)
    }

    private func reportRollout(
        _ name: UnitName, _ record: RolloutRecord?, _ hash: UInt64, _ count: String, isOver: Bool
    ) throws(CommandError) {
        if let record, record.phase == .reverted, record.hash != hash {
            throw .failed("the update of '\(name)' was rolled back: \(record.reason)")
        }
        guard isOver else {
            throw .failed(
                "timed out with \(count) of '\(name)' updated. The update continues; "
                    + "follow it with 'martlet unit update \(name)'")
        }
        var words = "\(count) of '\(name)' updated"
        let resume = "Continue with 'martlet unit update \(name) --resume'"
        if let record, record.hash == hash {
            switch record.phase {
            case .stopped:
                throw .failed(
                    "the update of '\(name)' has stopped: \(record.reason). See 'martlet unit "
                        + "journal \(name)', and roll back with 'martlet unit revert \(name)'")
            case .asking: words += "; the canaries are healthy. \(resume)"
            case .paused: words += "; the update is paused. \(resume)"
            case .spreading, .reverted, .done, .unrecognized: break
            }
        }
        print(
            Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
            or: words)
    }
}

extension RolloutRecord {
    /// Whether the update to the file with this hash will make no more progress on its own.
    fileprivate func isOver(_ text: UInt64) -> Bool {
        if phase == .reverted, hash != text { return Hash64.of(Array(before.utf8)) == text }
        return hash == text && phase != .spreading
    }
}

extension SchedulerState {
    /// The number of instances that are active with this unit file, and the total.
    fileprivate func progress(of name: UnitName, _ hash: UInt64) -> (done: Int, all: Int) {
        let units = locations.keys.filter { unit in
            unit == name.description
                || (desiredStates[unit] == nil && (try? UnitName(unit))?.template == name)
        }
        let all = units.flatMap { currentLocations($0) }
        let done = all.count { $0.report?.hash == hash && $0.report?.active == "active" }
        return (done, all.count)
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
                surge=1 canary=1 healthy=10s deadline=5m revert=yes'. The command waits until all \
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
        let text = try file.map { path throws(CommandError) in
            try CommandContext.read(path, as: name)
        }
        let wish = try session.change(name) { wish throws(CommandError) in
            if let text { wish.text = text }
            let hash = Hash64.of(Array(wish.text.utf8))
            if resumes {
                wish.approved = hash
                wish.paused = 0
            }
            if pause { wish.paused = hash }
        }
        guard !noBlock, !pause else {
            let words =
                pause ? "paused the update of '\(name)'" : "'\(name)' will be updated"
            return session.print(
                Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
                or: words)
        }
        try session.waitForRollout(name, wish)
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
        guard let record = try session.rollout(of: name), !record.before.isEmpty else {
            throw .failed("cannot roll back '\(name)': no previous unit file is recorded")
        }
        guard record.phase != .reverted else {
            throw .failed("'\(name)' was already rolled back: \(record.reason)")
        }
        let wish = try session.change(name) { $0.text = record.before }
        guard !noBlock else {
            let words = "'\(name)' will be rolled back"
            return session.print(
                Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
                or: words)
        }
        try session.waitForRollout(name, wish)
    }
}
