import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import Placement
import Records
import RolloutEngine
import Wire

/// Runs `RolloutController` while this scheduler leads, and performs its writes, one at a time.
final class RolloutDriver {
    private typealias Task = (@escaping () -> Void) -> Void

    private let client: Client
    private let mirror: ClusterMirror
    private let prober: RolloutProber
    private let log: Log
    /// The condition under which this scheduler leads; nil if it does not.
    private let leadership: () -> Compare?
    private let onHints: (RolloutHints) -> Void
    private var hints = RolloutHints()
    private var inputs = RolloutInputs()
    private var replicas: [Replica] = []
    /// The prefixes of `inputs` that may be out of date.
    private var stale: Set<[UInt8]> = [SystemKeys.changeRequests, SystemKeys.changeReports]
    private var timer: Timer?

    private static let interval = Instant.Span.milliseconds(250)
    /// In a large cluster the interval grows to this many times the duration of one evaluation.
    private static let idleFactor: UInt64 = 10
    private static let idleInterval = Instant.Span.seconds(1)
    private static let callTimeout = Instant.Span.seconds(10)

    init(
        _ client: Client, _ mirror: ClusterMirror, machine: String, _ log: Log,
        leadership: @escaping () -> Compare?, onHints: @escaping (RolloutHints) -> Void
    ) {
        (self.client, self.mirror, self.log) = (client, mirror, log)
        (self.leadership, self.onHints) = (leadership, onHints)
        prober = RolloutProber(client, machine: machine)
        replicas = [
            follow(SystemKeys.changeRequests, into: \.requests, ChangeRequest.init(decoding:)),
            follow(SystemKeys.changeReports, into: \.reports, ChangeReport.init(decoding:)),
        ]
        timer = Timer(on: client.loop) { [weak self] _ in self?.evaluate() }
        timer?.start(after: RolloutDriver.interval)
    }

    private func follow<Record>(
        _ prefix: [UInt8], into path: WritableKeyPath<RolloutInputs, [String: Record]>,
        _ decode: @escaping ([UInt8]) -> Record?
    ) -> Replica {
        client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] notice in
            guard let self else { return }
            if case .stale = notice { stale.insert(prefix) } else { stale.remove(prefix) }
            notice.replay(
                reset: { inputs[keyPath: path] = [:] },
                apply: { pair, value in
                    let name = String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self)
                    inputs[keyPath: path][name] = value.flatMap(decode)
                })
        }
    }

    private func evaluate() {
        let (cluster, started) = (mirror.view, Loop.clock)
        let new = cluster.rolloutHints
        if new != exchange(&hints, with: new) { onHints(new) }
        let leading = mirror.staleness == nil && stale.isEmpty ? leadership() : nil
        let time = Loop.wallClock.nanoseconds / 1_000_000_000
        inputs.watch(leading == nil ? nil : cluster, at: time)
        let tasks = leading.map { decide(cluster, $0, at: time) } ?? []
        let isActive = RolloutKind.allCases.contains { cluster.active($0) != nil }
        let rest = Instant.Span(
            nanoseconds: Loop.clock.since(started).nanoseconds * RolloutDriver.idleFactor)
        perform(
            tasks[...],
            thenWait: max(rest, isActive ? RolloutDriver.interval : RolloutDriver.idleInterval))
    }

    private func perform(_ tasks: ArraySlice<Task>, thenWait pause: Instant.Span) {
        guard timer != nil, let task = tasks.first else { return timer?.start(after: pause) ?? () }
        task { [weak self] in self?.perform(tasks.dropFirst(), thenWait: pause) }
    }

    /// The effects of the stored record come first: they are valid only until it changes.
    private func decide(_ cluster: ClusterView, _ leading: Compare, at time: UInt64) -> [Task] {
        let effects = RolloutEffects(cluster, inputs, at: time)
        prober.run(effects.probes, in: cluster)
        inputs.probes = prober.results
        let conditions = [leading, cluster.isUnchanged(.config)]
        var tasks = effects.writes.map { write -> Task in
            { [self] in perform(write, if: conditions, then: $0) }
        }
        var cluster = cluster
        for kind in RolloutKind.allCases {
            guard let next = RolloutController.advance(kind, in: cluster, inputs, at: time) else {
                continue
            }
            tasks.append { [self, cluster] in store(next, after: cluster, leading, then: $0) }
            cluster[kind] = next
        }
        return tasks
    }

    private func transact(
        _ conditions: [Compare], _ operations: [Operation], then: @escaping (Bool) -> Void
    ) {
        let request = TxnRequest(compare: conditions, success: operations)
        client.transact(request, CallPolicy(timeout: RolloutDriver.callTimeout, mayRepeat: true)) {
            [log] result in
            if case .failure(let failure) = result {
                log.warning("cannot write for a rollout: \(failure.message); retrying")
            }
            then((try? result.get().succeeded) == true)
        }
    }

    // MARK: The record

    private func store(
        _ next: ReleaseRollout, after cluster: ClusterView, _ leading: Compare,
        then: @escaping () -> Void
    ) {
        let old = cluster[next.kind]
        readLog(of: next.suspect == old?.suspect ? nil : next.suspect, in: cluster) {
            [self] lines in
            let record = lines.map { RolloutLog(id: next.id, lines: $0) }
            let writes = next.writes + (record.map { [.put(next.kind.logKey, $0.encoded)] } ?? [])
            transact([leading, cluster.isUnchanged(next.kind)], writes) { [log] isStored in
                if isStored, next.summary(in: cluster) != old?.summary(in: cluster) {
                    log.notice(
                        TerminalText.escape(
                            "rollout of \(next.subject): \(next.summary(in: cluster))"))
                }
                then()
            }
        }
    }

    /// The lines are read before the rollback reboots the machine. Without them it goes on all the same.
    private func readLog(
        of suspect: RolloutSuspect?, in cluster: ClusterView, then: @escaping ([String]?) -> Void
    ) {
        guard let suspect else { return then(nil) }
        LogTail.read(suspect.unit, on: suspect.machine, client, in: cluster, then: then)
    }

    // MARK: Locks and requests

    private func perform(
        _ write: RolloutEffects.Write, if conditions: [Compare], then: @escaping () -> Void
    ) {
        let commit = { [self] (text: [UInt8]?) in
            let request = write.transaction(text: text, at: Loop.wallClock)
            transact(conditions + request.compare, request.success) { _ in then() }
        }
        guard case .request(_, _, sendsText: true) = write else { return commit(nil) }
        client.range(
            RangeRequest(key: SystemKeys.rolloutText),
            CallPolicy(timeout: RolloutDriver.callTimeout)
        ) { result in
            // Without the text, the machine reports that it cannot read it, and the rollout halts.
            guard let answer = try? result.get() else { return then() }
            commit(answer.kvs.first?.value)
        }
    }

    func close() {
        timer.take()?.close()
        for replica in replicas { replica.cancel() }
        prober.close()
    }
}
