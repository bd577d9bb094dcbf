package import Base
package import Wire

/// Describes each watched key in a few phrases, and makes an event when a phrase changes.
package struct TimelineRecorder: Sendable {
    package struct Entry: Equatable, Sendable {
        package var key: [UInt8]
        package var event: TimelineEvent

        package init(key: [UInt8], event: TimelineEvent) { (self.key, self.event) = (key, event) }
    }

    /// One aspect of a key. A change of `identity` is an event, unless `text` is nil.
    private struct Fact {
        var identity: String
        var text: String?
        var isWarning = false

        init(_ text: String?, identity: String? = nil, isWarning: Bool = false) {
            (self.identity, self.text, self.isWarning) = (identity ?? text ?? "", text, isWarning)
        }
    }

    package static let prefixes = [
        SystemKeys.machines, SystemKeys.machineMarks, SystemKeys.units, SystemKeys.assignments,
        SystemKeys.reports, SystemKeys.pendingReasons, SystemKeys.services, SystemKeys.updates,
        SystemKeys.provisioning,
    ]
    static let removal = "was removed from the machine"

    /// The hashes of the identities, by the hash of the key.
    private var known: [UInt64: [UInt64]] = [:]

    package init() {}

    /// `value` is nil for a deleted key. For keys that are only being loaded, ignore the result.
    package mutating func observe(_ pair: KeyValue, _ value: [UInt8]?, at time: Instant) -> [Entry]
    {
        guard let prefix = TimelineRecorder.prefixes.first(where: pair.key.starts) else {
            return []
        }
        let names = pair.key.dropFirst(prefix.count).split(separator: 0x2F).map {
            String(decoding: $0, as: UTF8.self)
        }
        let id = Hash64.of(pair.key)
        let old = known[id]
        guard let (kind, machine, unit, facts) = describe(prefix, names, value, isNew: old == nil)
        else {
            return []
        }
        let hashes = facts.map { Hash64.of(Array($0.identity.utf8)) }
        known[id] = value == nil ? nil : hashes
        return facts.indices.compactMap { index in
            let isSame = value != nil && old?.dropFirst(index).first == hashes[index]
            guard !isSame, let text = facts[index].text else { return nil }
            var event = TimelineEvent(
                kind, text, machine: machine, units: unit.map { [$0] } ?? [], at: time)
            event.isWarning = facts[index].isWarning
            return Entry(
                key: TimelineEvent.key(revision: pair.modRevision, salt: id &+ UInt64(index)),
                event: event)
        }
    }

    private func describe(_ prefix: [UInt8], _ names: [String], _ value: [UInt8]?, isNew: Bool)
        -> (TimelineEvent.Kind, machine: String, unit: String?, [Fact])?
    {
        let bytes = value ?? []
        switch (prefix, names.count) {
        case (SystemKeys.machines, 1):
            let boot = (try? MachineRecord(decoding: bytes.span))?.boot
            let fact =
                value == nil
                ? Fact("went offline", isWarning: true)
                : Fact(isNew ? "is online" : "has rebooted", identity: boot)
            return (.machine, names[0], nil, [fact])
        case (SystemKeys.machineMarks, 1):
            let mark = (try? MachineMark(decoding: bytes.span)) ?? MachineMark()
            let usual = isNew ? nil : "takes units again"
            let text = mark.draining ? "is being drained" : mark.cordoned ? "is cordoned" : usual
            return (
                .machine, names[0], nil, [Fact(text, identity: "\(mark.draining)\(mark.cordoned)")]
            )
        case (SystemKeys.units, 1):
            return (.unit, "", names[0], TimelineRecorder.unit(value, isNew))
        case (SystemKeys.assignments, 2):
            return (.placement, names[0], names[1], TimelineRecorder.assignment(value, isNew))
        case (SystemKeys.reports, 2):
            return (.health, names[1], names[0], TimelineRecorder.report(value, isNew))
        case (SystemKeys.pendingReasons, 1):
            let reason = value == nil ? nil : (try? Verdict(decoding: bytes.span))?.reason
            return (
                .placement, "", names[0],
                [Fact(reason.map { "is pending: \($0)" }, isWarning: true)]
            )
        case (SystemKeys.services, 4):
            return (.health, names[1], names[2], TimelineRecorder.instance(value, names[0], isNew))
        case (SystemKeys.updates, 2):
            return (.update, names[1], nil, TimelineRecorder.update(value))
        case (SystemKeys.updates, 1): return (.update, "", nil, TimelineRecorder.rollout(value))
        case (SystemKeys.provisioning, 1):
            return (.configuration, names[0], nil, TimelineRecorder.configuration(value))
        default: return nil
        }
    }

    private static func version(_ text: String) -> String {
        String(Hex.id(Hash64.of(Array(text.utf8))).prefix(7))
    }

    private static func unit(_ value: [UInt8]?, _ isNew: Bool) -> [Fact] {
        guard let value, let wish = try? UnitWish(decoding: value.span) else {
            return [Fact("was destroyed")]
        }
        let hash = version(wish.text)
        let state =
            wish.target == .launched ? "started" : wish.target == .loaded ? "loaded" : "unloaded"
        return [
            Fact(
                isNew ? "was submitted (unit file \(hash))" : "has a new unit file (\(hash))",
                identity: hash),
            Fact(isNew ? nil : "is to be \(state)", identity: state),
            Fact(isNew ? nil : "was scaled to \(wish.count)", identity: "\(wish.count)"),
        ]
    }

    private static func assignment(_ value: [UInt8]?, _ isNew: Bool) -> [Fact] {
        guard let value, let work = try? Assignment(decoding: value.span) else {
            return [Fact(removal)]
        }
        guard work.target != .gone else { return [Fact("is being removed from the machine")] }
        let (hash, isRunning) = (version(work.text), work.target == .running)
        let change = isRunning ? "is being started" : "is being stopped"
        return [
            Fact(isNew ? "was assigned to the machine" : change, identity: change),
            Fact(isNew ? nil : "is being updated to unit file \(hash)", identity: hash),
            Fact(isNew ? nil : "is being restarted on request", identity: "\(work.restarts)"),
        ]
    }

    private static func report(_ value: [UInt8]?, _ isNew: Bool) -> [Fact] {
        guard let value, let report = try? UnitReport(decoding: value.span) else { return [] }
        let failed = report.failure.isEmpty ? nil : "has failed: \(report.failure)"
        let state =
            switch (report.active, report.sub) {
            case (_, "auto-restart"):
                Fact("\(failed ?? "has exited"), and systemd restarts it", isWarning: true)
            case ("failed", _): Fact(failed ?? "has failed", isWarning: true)
            case ("active", _): Fact("is running")
            case ("inactive", _) where !isNew: Fact(report.ended ? "has exited" : "has stopped")
            default: Fact(nil, identity: report.active)
            }
        let subject = report.health == .unwell ? "is unhealthy: " : ""
        return [
            state, Fact(report.trouble.isEmpty ? nil : subject + report.trouble, isWarning: true),
        ]
    }

    private static func instance(_ value: [UInt8]?, _ service: String, _ isNew: Bool) -> [Fact] {
        guard let value, let instance = try? Instance(decoding: value.span) else { return [] }
        guard instance.condition != .failing else {
            let text = "is failing in the service '\(service)': \(instance.reason)"
            return [Fact(text, identity: "failing", isWarning: true)]
        }
        let hasRecovered = !isNew && instance.condition == .healthy
        return [
            Fact(hasRecovered ? "is healthy again in the service '\(service)'" : nil, identity: "")
        ]
    }

    private static func update(_ value: [UInt8]?) -> [Fact] {
        guard let value, let record = try? UpdateRecord(decoding: value.span) else { return [] }
        return [
            Fact(
                record.confirmed
                    ? "runs version \(record.version)" : "is trying version \(record.version)"),
            Fact(
                record.staged.isEmpty
                    ? nil : "has installed version \(record.staged) for its next boot"),
            Fact(
                record.failure.map { "failed to update to version \($0.version): \($0.reason)" },
                isWarning: true),
            Fact(record.hold.isEmpty ? nil : "is on hold: \(record.hold)"),
        ]
    }

    private static func rollout(_ value: [UInt8]?) -> [Fact] {
        guard let value, let rollout = try? ReleaseRollout(decoding: value.span) else { return [] }
        let state =
            switch rollout.phase {
            case .halted: "has halted: \(rollout.halt)"
            case .paused: "is paused"
            case .aborted: "was aborted"
            case .finished: rollout.rollingBack ? "was rolled back" : "is complete"
            case .running, .unrecognized:
                rollout.rollingBack ? "is rolling back: \(rollout.cause)" : "is running"
            }
        let isWarning = rollout.phase == .halted || rollout.rollingBack
        return [Fact("the rollout of version \(rollout.version) \(state)", isWarning: isWarning)]
    }

    private static func configuration(_ value: [UInt8]?) -> [Fact] {
        guard let value, let status = try? JSON(parsing: value) else { return [] }
        let hasFailed = status["result"]?.text == "failed"
        return [
            Fact(status["generation"]?.integer.map { "has configuration generation \($0)" }),
            Fact(hasFailed ? "could not apply its configuration" : nil, isWarning: true),
        ]
    }
}
