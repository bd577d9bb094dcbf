package import Base
internal import Client
package import ClusterModel
internal import ClusterOperations
internal import EventLoop
internal import Plans
internal import Records
internal import ReleaseBundle
package import RolloutEngine
package import UserOperations
internal import Wire

/// Plans, starts and controls rollouts of releases and cloud-configs.
package final class Rollouts {
    private let caller: Caller
    private let timeout: Instant.Span?
    /// The file that is being sent or was sent last, for a progress bar.
    package private(set) var upload: BundleUpload?

    /// `timeout` replaces the defaults for calls to machines.
    package init(_ caller: Caller, timeout: Instant.Span? = nil) {
        (self.caller, self.timeout) = (caller, timeout)
    }

    package func plan(
        _ change: RolloutPlan.Change, _ options: RolloutPlan.Options,
        then: @escaping Completion<RolloutPlan>
    ) {
        let kinds = RecordKind.scheduling + [.updates, .reboots, .services]
        read(ClusterReader(kinds, optional: [.jobs, .volumes, .provisioning]), else: then) {
            [self] view throws(RequestError) in
            var (view, options) = (view, options)
            options.skipped = try options.skipped.map(view.resolveMachine)
            let finish = { (unreachable: [String: String]) in
                then(
                    .success(
                        RolloutPlan(
                            change, options, view, unreachable: unreachable, at: Loop.wallClock)))
            }
            StoreSurvey.run(with: caller.client) { [self] findings in
                view.store = findings.report
                if case .release = change {
                    findUnreachable(view, then: finish)
                } else {
                    finish([:])
                }
            }
        }
    }

    /// A record outlives its daemon, so each machine is asked.
    private func findUnreachable(_ view: ClusterView, then: @escaping ([String: String]) -> Void) {
        let targets = view.machines { !$0.address.isEmpty }.map {
            UpdateTarget($0, view.machines[$0])
        }
        let span = min(timeout ?? UpdateLimits.request, UpdateLimits.pollTimeout)
        let call: [UpdateTarget].Call = { $0.updateStatus(within: span, then: $1) }
        targets.ask(through: caller.client, call) { results in
            var reasons: [String: String] = [:]
            for case (let target, .failure(let error)) in zip(targets, results) {
                reasons[target.machine] = error.message
            }
            then(reasons)
        }
    }

    /// Starts the rollout: of a cloud-config with its `text`, and of a release once the files of
    /// `BundleFile.release` are on the machine that reboots last. Completes with the cluster as it is
    /// then, or with nil if no machine needs the change.
    package func start(
        _ plan: RolloutPlan, files: [BundleFile] = [], text: [UInt8]? = nil,
        then: @escaping Completion<ClusterView?>
    ) {
        do {
            guard try plan.rollout(at: Loop.wallClock) != nil else { return then(.success(nil)) }
        } catch {
            return then(.failure(.request(error)))
        }
        let machine = plan.steps[plan.steps.count - 1].machine
        let id = plan.draft.config?.textID ?? 0
        let keys = [SystemKeys.rolloutText] + (id == 0 ? [] : [ClusterConfig.textKey(id)])
        let secret = text.map { text in keys.map { Operation.put($0, text) } } ?? []
        let commit: Completion<Void> = onSuccess(else: then) { [self] _ in
            change("start the rollout", with: secret, then: { then($0.map { $0 }) }) {
                view throws(RequestError) in
                guard plan.conflict(in: view) == nil,
                    let rollout = try plan.rollout(at: Loop.wallClock)
                else { throw .failed("another rollout has just started") }
                return rollout
            }
        }
        send(files[...], to: UpdateTarget(machine, plan.view.machines[machine]), then: commit)
    }

    /// The deltas go first, so that no machine takes the full bundle only because it finds that sooner.
    private func send(
        _ files: ArraySlice<BundleFile>, to target: UpdateTarget, then: @escaping Completion<Void>
    ) {
        guard let path = files.last?.path else { return then(.success(())) }
        let what = "send '\(path)' to \(target.name)"
        do { upload = try BundleUpload(path, installs: false) } catch {
            return then(.failure(OperationError.request(error).context(what)))
        }
        let span = timeout ?? UpdateLimits.installPart
        upload?.send(to: target, through: caller.client, partTimeout: span) { [self] result in
            if case .failure(let error) = result { return then(.failure(error.context(what))) }
            send(files.dropLast(), to: target, then: then)
        }
    }

    /// Completes with the cluster after the change.
    package func control(
        _ control: RolloutControl, of kind: RolloutKind, then: @escaping Completion<ClusterView>
    ) {
        change("\(control.verb) the rollout", then: then) { view throws(RequestError) in
            try control.apply(to: kind, in: view, at: Loop.wallClock)
        }
    }

    private func change(
        _ what: String, with others: [Operation] = [], then: @escaping Completion<ClusterView>,
        to next: @escaping (ClusterView) throws(RequestError) -> ReleaseRollout
    ) {
        func plan(_ planned: @escaping Completion<([GuardedWrite], ClusterView)>) {
            read(ClusterReader(RecordKind.updating), else: planned) { view throws(RequestError) in
                let rollout = try next(view)
                var writes = (rollout.writes(in: view) + others).map {
                    GuardedWrite(key: $0.key, operation: $0)
                }
                writes[0].revision = view.rolloutRevisions[rollout.kind] ?? 0
                var changed = view
                changed[rollout.kind] = rollout
                planned(.success((writes, changed)))
            }
        }
        caller.commit(what, planning: plan, then: then)
    }

    private func read<Final>(
        _ reader: ClusterReader, else then: @escaping Completion<Final>,
        _ next: @escaping (ClusterView) throws(RequestError) -> Void
    ) {
        reader.read(
            with: caller.client, caller.policy,
            then: onSuccess(of: "read the state of updates", else: then) {
                snapshot throws(RequestError) in try next(snapshot.view)
            })
    }
}

extension RolloutPlan.Release {
    package init(_ file: BundleFile) {
        self.init(version: file.header.manifest.version)
        (content, signers) = (file.header.manifest.content, file.header.signers.map(\.fingerprint))
        clusterVersions = file.clusterVersions
    }
}
