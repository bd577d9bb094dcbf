package import ArgumentParser
internal import Base
internal import Client
internal import Fleet
internal import Records
internal import UnitFiles
internal import Wire

extension Session {
    /// Changes what is wanted of a unit that the cluster has; what is wanted now.
    fileprivate func change(
        _ name: UnitName, _ body: (inout UnitWish) throws(Complaint) -> Void
    ) throws(Complaint) -> UnitWish {
        let key = SystemKeys.units + Array(name.description.utf8)
        let known: RangeResponse = try ask("read '\(name)'") {
            $0.range(RangeRequest(key: key), patience, then: $1)
        }
        guard let pair = known.kvs.first, var wish = try? UnitWish(decoding: pair.value.span)
        else { throw .failed("there is no '\(name)'. Try 'martlet unit list-files'") }
        let old = wish
        try body(&wish)
        guard wish != old else { return wish }
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: key, number: pair.modRevision)],
            success: [Operation(operation: .put(PutRequest(key: key, value: wish.encoded)))])
        let answer: TxnResponse = try ask("write down what is to become of '\(name)'") {
            $0.transact(request, patience, then: $1)
        }
        guard answer.succeeded else {
            throw .failed("somebody else has just changed '\(name)'. Look at it, and try again")
        }
        return wish
    }

    fileprivate func rollout(of name: UnitName) throws(Complaint) -> RolloutRecord? {
        let key = SystemKeys.rollouts + Array(name.description.utf8)
        let answer: RangeResponse = try ask("read how '\(name)' was updated") {
            $0.range(RangeRequest(key: key), patience, then: $1)
        }
        return answer.kvs.first.flatMap { try? RolloutRecord(decoding: $0.value.span) }
    }

    /// Waits until all have the text that is wanted, or until it does not go on by itself.
    fileprivate func follow(_ name: UnitName, _ wish: UnitWish) throws(Complaint) {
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
        let (book, isOver) = try watchUnits(for: reach.timeout?.span ?? Limits.drain) { book in
            if record?.isOver(hash) == true { return true }
            let (done, all) = book.progress(of: name, hash)
            let bar = "\(done) of \(all) have the new text"
            if bar != shown { terminal.show(bar: bar) }
            shown = bar
            return done == all && (record == nil || record?.hash != hash)
        }
        let (done, all) = book.progress(of: name, hash)
        try tell(name, record, hash, "\(done) of \(all)", isOver: isOver)
    }

    private func tell(
        _ name: UnitName, _ record: RolloutRecord?, _ hash: UInt64, _ count: String, isOver: Bool
    ) throws(Complaint) {
        if let record, record.phase == .reverted, record.hash != hash {
            throw .failed("'\(name)' has its text from before again, as \(record.reason)")
        }
        guard isOver else {
            throw .failed(
                "\(count) of '\(name)' have the new text so far. It goes on; see 'martlet unit "
                    + "update \(name)'")
        }
        var words = "\(count) of '\(name)' have the new text"
        if let record, record.hash == hash {
            switch record.phase {
            case .stopped: throw .failed("'\(name)' is not updated further, as \(record.reason)")
            case .asking: words += ", and are well: 'martlet unit update \(name) --proceed'"
            case .paused: words += "; the others wait: 'martlet unit update \(name) --proceed'"
            case .spreading, .reverted, .done, .unrecognized: break
            }
        }
        print(
            Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
            or: words)
    }
}

extension RolloutRecord {
    /// Whether the text with this hash goes no further by itself.
    fileprivate func isOver(_ text: UInt64) -> Bool {
        if phase == .reverted, hash != text { return Hash64.of(Array(before.utf8)) == text }
        return hash == text && phase != .spreading
    }
}

extension UnitBook {
    /// How many run by the text, and how many there are.
    fileprivate func progress(of name: UnitName, _ hash: UInt64) -> (done: Int, all: Int) {
        let units = places.keys.filter { unit in
            unit == name.description
                || (wishes[unit] == nil && (try? UnitName(unit))?.template == name)
        }
        let all = units.flatMap { kept($0) }
        let done = all.count { $0.report?.hash == hash && $0.report?.active == "active" }
        return (done, all.count)
    }
}

package struct UnitUpdateVerb: Verb {
    package static let examples = [
        Example(
            "Another text, a few at a time", "martlet unit update web@.service --file web@.service"),
        Example(
            "The first have shown that it is good", "martlet unit update web@.service --proceed"),
        Example("How far it is", "martlet unit update web@.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "update", "Bring units another text, a few at a time.",
            more: """
                How many at once, and what happens when one fails, its file says: 'Update=parallel=2 surge=1 canary=1 \
                healthy=10s deadline=5m revert=yes' under [X-Martlet]. It waits until all have the new text; who \
                stops waiting stops nothing.
                """)
    }
    @Argument(help: "The unit, or the template.") package var unit: String
    @Option(help: ArgumentHelp("The new text.", valueName: "path")) package var file: String?
    @Flag(help: "Go on, after the first ones or after --pause.") package var proceed = false
    @Flag(help: "Give it to no more for now.") package var pause = false
    @Flag(help: "Do not wait until it is so.") package var noBlock = false
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        guard !(proceed && pause) else { throw .misused("--proceed and --pause are opposites") }
        let name = try session.unitName(unit)
        let text = try file.map { path throws(Complaint) in try Session.read(path, as: name) }
        let wish = try session.change(name) { wish throws(Complaint) in
            if let text { wish.text = text }
            let hash = Hash64.of(Array(wish.text.utf8))
            if proceed {
                wish.approved = hash
                wish.paused = 0
            }
            if pause { wish.paused = hash }
        }
        guard !noBlock, !pause else {
            let words =
                pause ? "'\(name)' is updated no further for now" : "'\(name)' is to be updated"
            return session.print(
                Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
                or: words)
        }
        try session.follow(name, wish)
    }
}

package struct UnitRevertVerb: Verb {
    package static let examples = [
        Example("The text from before the last update", "martlet unit revert web@.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("revert", "Bring units their text from before the last update.")
    }
    @Argument(help: "The unit, or the template.") package var unit: String
    @Flag(help: "Do not wait until it is so.") package var noBlock = false
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let name = try session.unitName(unit)
        guard let record = try session.rollout(of: name), !record.before.isEmpty else {
            throw .failed("'\(name)' was not updated yet: there is no text from before")
        }
        guard record.phase != .reverted else {
            throw .failed("'\(name)' has its text from before already, as \(record.reason)")
        }
        let wish = try session.change(name) { $0.text = record.before }
        guard !noBlock else {
            let words = "'\(name)' is to have its text from before"
            return session.print(
                Rendering.object([("unit", .string(name.description)), ("state", .string(words))]),
                or: words)
        }
        try session.follow(name, wish)
    }
}
