internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import RolloutEngine
internal import Scheduling
internal import Wire

/// Runs `RolloutController` for releases and cloud-configs, and carries out `RolloutEffects`.
struct RolloutAdapter: LeaderController {
    let subject = "the state of a rollout"
    let prefixes = [SystemKeys.changeRequests, SystemKeys.changeReports]
    let spacing = Limits.rollouts
    private var prober: RolloutProber
    private var hints = RolloutHints()
    private var inputs = RolloutInputs()
    /// The records that wait for the log of a new suspect, with the revision that each follows.
    private var held: [RolloutKind: (record: ReleaseRollout, revision: Int64?)] = [:]

    init(machine: String) { prober = RolloutProber(machine: machine) }

    mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {
        func follow<Record>(_ records: inout [String: Record], _ decode: ([UInt8]) -> Record?) {
            if update.isSnapshot { records = [:] }
            update.replay { records[$0.name(after: prefix)] = $1.flatMap(decode) }
        }
        switch prefix {
        case SystemKeys.changeRequests: follow(&inputs.requests, ChangeRequest.init(decoding:))
        case SystemKeys.changeReports: follow(&inputs.reports, ChangeReport.init(decoding:))
        default: break
        }
    }

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        RolloutKind.allCases.contains { view.active($0) != nil }
            || key.starts(with: SystemKeys.projects)
    }

    mutating func interrupt() {
        inputs.watch(nil, at: 0)
        held = [:]
    }

    /// Every candidate's dispatcher has the hints, so that a new leader's first plan follows them.
    mutating func observe(_ pass: inout Pass) {
        let new = pass.view.rolloutHints
        if new != exchange(&hints, with: new) { pass.emit(.hints(new)) }
        pass.review = Limits.rolloutReview
    }

    /// The effects of the stored record come first: they are valid only until it changes.
    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        var cluster = pass.view
        inputs.watch(cluster, at: pass.time.clock)
        let effects = RolloutEffects(cluster, inputs, at: pass.time.clock)
        inputs.probes = prober.run(effects.probes, &pass)
        guard var writes = writes(of: effects, &pass) else { return [] }
        for kind in RolloutKind.allCases {
            guard let next = advance(kind, in: cluster, at: pass.time.clock) else { continue }
            guard let write = store(next, after: cluster, &pass) else {
                held[kind] = (next, cluster.rolloutRevisions[kind])
                break
            }
            writes.append(write)
            cluster[kind] = next
        }
        return writes
    }

    private mutating func advance(_ kind: RolloutKind, in cluster: ClusterView, at time: UInt64)
        -> ReleaseRollout?
    {
        if let next = held.removeValue(forKey: kind),
            next.revision == cluster.rolloutRevisions[kind]
        {
            return next.record
        }
        return RolloutController.advance(kind, in: cluster, inputs, at: time)
    }

    /// Nil while the log of a new suspect is read, which must precede the reboot of its rollback.
    private func store(_ next: ReleaseRollout, after cluster: ClusterView, _ pass: inout Pass)
        -> Write?
    {
        let (old, summary) = (cluster[next.kind], next.summary(in: cluster))
        var operations = next.writes(in: cluster)
        if let suspect = next.suspect, suspect != old?.suspect {
            let query = LogQuery(unit: suspect.unit, machine: suspect.machine, since: 0)
            guard case .lines(let lines)? = pass.queries.ask(.log(query)) else { return nil }
            operations.append(.put(next.kind.logKey, RolloutLog(id: next.id, lines: lines).encoded))
        }
        let line = LogLine(.notice, "rollout of \(next.subject): \(summary)")
        return Write(
            transaction: TxnRequest(compare: [cluster.isUnchanged(next.kind)], success: operations),
            lines: summary == old?.summary(in: cluster) ? [] : [line])
    }

    /// Nil while the cloud-config is read. If the store has none, the machine reports that it cannot
    /// read it, and the rollout halts.
    private func writes(of effects: RolloutEffects, _ pass: inout Pass) -> [Write]? {
        var text: RangeResponse?
        if effects.writes.contains(where: \.sendsText) {
            let query = Query.range(RangeRequest(key: SystemKeys.rolloutText))
            guard let answer = pass.queries.take(query) else { return nil }
            if case .store(.range(let response)) = answer { text = response }
        }
        return effects.writes.filter { text != nil || !$0.sendsText }.map {
            var request = $0.transaction(
                text: $0.sendsText ? text?.kvs.first?.value : nil, at: pass.wall)
            request.compare.append(pass.view.isUnchanged(.config))
            return Write(transaction: request)
        }
    }
}

extension RolloutEffects.Write {
    fileprivate var sendsText: Bool {
        if case .request(_, _, let sendsText) = self { sendsText } else { false }
    }
}
