package import Base
internal import ClusterModel
internal import Volumes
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
        var news: ProjectNews?

        init(_ text: String?, identity: String? = nil, isWarning: Bool = false) {
            (self.identity, self.text, self.isWarning) = (identity ?? text ?? "", text, isWarning)
        }
    }

    static let removal = "was removed from the machine"
    static let move = "has moved here"

    /// The hashes of the identities, by the hash of the key.
    private var known: [UInt64: [UInt64]] = [:]

    package init() {}

    /// `value` is nil for a deleted key. For keys that are only being loaded, ignore the result.
    package mutating func observe(_ pair: KeyValue, _ value: [UInt8]?, at time: Instant) -> [Entry]
    {
        guard let record = ClusterRecord(key: pair.key, value: value) else { return [] }
        let id = Hash64.of(pair.key)
        let old = known[id]
        guard let (kind, machine, unit, facts) = Self.describe(record, isNew: old == nil) else {
            return []
        }
        let hashes = facts.map { Hash64.of(Array($0.identity.utf8)) }
        known[id] = value == nil ? nil : hashes
        return facts.indices.compactMap { index in
            let isSame = value != nil && old?.dropFirst(index).first == hashes[index]
            guard !isSame, let text = facts[index].text else { return nil }
            var event = TimelineEvent(
                kind, text, machine: machine,
                units: unit.map { [$0] } ?? facts[index].news?.units ?? [], at: time)
            if let news = facts[index].news {
                (event.project, event.stage) = (news.project, news.stage)
            }
            event.isWarning = facts[index].isWarning
            return Entry(
                key: TimelineEvent.key(revision: pair.modRevision, salt: id &+ UInt64(index)),
                event: event)
        }
    }

    private static func describe(_ record: ClusterRecord, isNew: Bool)
        -> (TimelineEvent.Kind, machine: String, unit: String?, [Fact])?
    {
        switch record {
        case .machine(let name, let record): (.machine, name, nil, machine(record, isNew))
        case .mark(let name, let record): (.machine, name, nil, mark(record, isNew))
        case .unit(let name, let desired): (.unit, "", name, unit(desired, isNew))
        case .assignment(let unit, let machine, let record):
            (.placement, machine, unit, assignment(record, isNew))
        case .report(let unit, let machine, let record):
            (.health, machine, unit, report(record, isNew))
        case .verdict(let unit, let verdict):
            (
                .placement, "", unit,
                [Fact(verdict.map { "is pending: \($0.reason)" }, isWarning: true)]
            )
        case .instance(let id, let record):
            (.health, id.machine, id.unit, instance(record, id.service, isNew))
        case .update(let name, let record): (.update, name, nil, update(record))
        case .rollout(_, let record): (.update, "", nil, rollout(record))
        case .patches(let key, let value):
            key == SystemKeys.patchRecord
                ? (.update, "", nil, patches(PatchRecord(stored: value))) : nil
        case .provisioning(let name, let status): (.configuration, name, nil, configuration(status))
        case .project(let name, let record): (.unit, "", nil, project(name, record))
        case .confinement(let name, let record):
            (.configuration, "", nil, confinement(of: name, record, isNew))
        case .volumeTransfer(let key, let value): operation(key, value)
        case .pushedImages, .imagePin, .projectUnit, .deployment, .ingress: nil
        case .job, .rollingUpdate, .volume, .reboot, .node, .nameConflict, .removedMachine, .ban,
            .problem,
            .webhookStatus, .outages, .backups, .caRotation, .exposedKey, .credential,
            .clusterConfigs, .networkStatus, .networkPlan:
            nil
        }
    }

    private static func machine(_ record: MachineRecord?, _ isNew: Bool) -> [Fact] {
        guard let record else { return [Fact("went offline", isWarning: true)] }
        return [Fact(isNew ? "is online" : "has rebooted", identity: record.boot)]
    }

    private static func mark(_ stored: MachineMark?, _ isNew: Bool) -> [Fact] {
        let mark = stored ?? MachineMark()
        let usual = isNew ? nil : "takes units again"
        let text = mark.draining ? "is being drained" : mark.cordoned ? "is cordoned" : usual
        return [Fact(text, identity: "\(mark.draining)\(mark.cordoned)")]
    }

    private static func project(_ name: String, _ record: ProjectRecord?) -> [Fact] {
        let news = ProjectNews(name, record)
        var fact = Fact(
            news.text, identity: record.map { "\($0.id) \($0.phase)" },
            isWarning: [.rollingBack, .rolledBack].contains(record?.phase))
        fact.news = news
        return [fact]
    }

    private static func confinement(of project: String, _ record: Confinement?, _ isNew: Bool)
        -> [Fact]
    {
        let subject = "project '\(project)'"
        guard var limits = record else { return [Fact("\(subject) is no longer confined")] }
        let change = limits.change.take()
        let state =
            change.map { $0.isLeaving ? "is leaving its confinement" : "is being confined" }
            ?? "is confined"
        return [
            Fact("\(subject) \(state)"),
            Fact(
                isNew ? nil : "\(subject) has new limits or grants", identity: "\(limits.encoded)"),
        ]
    }

    /// Standby copies are too frequent for the timeline.
    private static func operation(_ key: [UInt8], _ value: [UInt8]?) -> (
        TimelineEvent.Kind, String, String?, [Fact]
    )? {
        var transfers = VolumeTransfers()
        transfers.apply(key, value)
        guard let operation = transfers.operations.first, operation.kind != .replicate else {
            return value == nil ? (.placement, "", nil, []) : nil
        }
        let (names, isMove) = (operation.contents.names, operation.kind == .move)
        let text: String? =
            switch operation.phase {
            case .starting where isMove: "\(move) with \(names) from '\(operation.source)'"
            case .starting:
                "now has a \(operation.kind)d copy of \(names), in place of that on '\(operation.source)'"
            case .failed: "could not \(operation.kind) \(names): \(operation.reason)"
            default: nil
            }
        let fact = Fact(text, isWarning: !isMove || operation.phase == .failed)
        return (.placement, operation.target, operation.contents.units.first, [fact])
    }

    private static func version(_ text: String) -> String {
        String(Hex.id(Hash64.of(Array(text.utf8))).prefix(7))
    }

    private static func unit(_ desired: DesiredUnitRecord?, _ isNew: Bool) -> [Fact] {
        guard let desired else {
            return [Fact("was destroyed")]
        }
        let hash = version(desired.text)
        let state =
            desired.target == .launched
            ? "started" : desired.target == .loaded ? "stopped" : "unloaded"
        return [
            Fact(
                isNew ? "was submitted (unit file \(hash))" : "has a new unit file (\(hash))",
                identity: hash),
            Fact(isNew ? nil : "is being \(state)", identity: state),
            Fact(isNew ? nil : "was scaled to \(desired.count)", identity: "\(desired.count)"),
        ]
    }

    private static func assignment(_ assignment: Assignment?, _ isNew: Bool) -> [Fact] {
        guard let assignment else {
            return [Fact(removal)]
        }
        guard assignment.target != .gone else { return [Fact("is being removed from the machine")] }
        let (hash, isRunning) = (version(assignment.text), assignment.target == .running)
        let change = isRunning ? "is being started" : "is being stopped"
        return [
            Fact(isNew ? "was assigned to the machine" : change, identity: change),
            Fact(isNew ? nil : "is being updated to unit file \(hash)", identity: hash),
            Fact(isNew ? nil : "is being restarted on request", identity: "\(assignment.restarts)"),
        ]
    }

    private static func report(_ report: UnitReport?, _ isNew: Bool) -> [Fact] {
        guard let report else { return [] }
        let failed = report.failure.isEmpty ? nil : "has failed: \(report.failure)"
        let state =
            switch (report.active, report.sub) {
            case _ where report.crashLoopSince != 0:
                Fact("is in a crash loop; last exit: \(report.lastExit)", isWarning: true)
            case _ where !report.pulling.isEmpty: Fact("is pulling \(report.pulling)")
            case (_, "auto-restart"):
                Fact("\(failed ?? "has exited"), and systemd restarts it", isWarning: true)
            case ("failed", _): Fact(failed ?? "has failed", isWarning: true)
            case ("active", _): Fact("is running")
            case ("inactive", _) where !isNew: Fact(report.ended ? "has exited" : "has stopped")
            default: Fact(nil, identity: report.active)
            }
        let subject = report.health == .unwell ? "is unhealthy: " : ""
        let error = report.trouble.isEmpty ? nil : subject + report.trouble
        return [state, Fact(error, isWarning: true)]
    }

    private static func instance(_ instance: Instance?, _ service: String, _ isNew: Bool) -> [Fact]
    {
        guard let instance else { return [] }
        guard instance.condition != .failing else {
            let text = "is failing in the service '\(service)': \(instance.reason)"
            return [Fact(text, identity: "failing", isWarning: true)]
        }
        let hasRecovered = !isNew && instance.condition == .healthy
        return [
            Fact(hasRecovered ? "is healthy again in the service '\(service)'" : nil, identity: "")
        ]
    }

    private static func update(_ record: UpdateRecord?) -> [Fact] {
        guard let record else { return [] }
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

    private static func rollout(_ rollout: ReleaseRollout?) -> [Fact] {
        guard let rollout else { return [] }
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
        return [Fact("the rollout of \(rollout.subject) \(state)", isWarning: isWarning)]
    }

    private static func patches(_ record: PatchRecord?) -> [Fact] {
        let built = record?.release.map {
            "the cluster has built version \($0.version), which changes \(counted($0.changes.count, "package"))"
        }
        return [Fact(built)]
    }

    private static func configuration(_ status: ProvisioningStatus?) -> [Fact] {
        guard let status else { return [] }
        return [
            Fact(status.generation.map { "has configuration generation \($0)" }),
            Fact(status.failure.map { _ in "could not apply its configuration" }, isWarning: true),
        ]
    }
}
