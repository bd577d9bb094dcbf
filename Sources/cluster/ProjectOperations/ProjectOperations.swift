/// What the CLI and the dashboard do to a deployed project without its Compose file, with the user's
/// permissions. Each change is a deployment, which the leading scheduler carries out.
///
/// - `ProjectOperations` reads a project, and rolls it back, scales it or switches its services.
/// - `ProjectBackup` has a member back up its volumes.
///
/// Imports: `Projects`, `Plans`, `UserOperations`, `ClusterOperations`, `VolumeControl`, `Volumes`,
/// `Tickets`, `Records`, `ClusterModel`, `UnitFiles`, `Client`, `EventLoop`, `Wire`, `Base`. Never: a
/// terminal, files.
internal import Base
internal import Client
package import ClusterModel
internal import ClusterOperations
internal import EventLoop
internal import Plans
package import Projects
internal import Records
package import UserOperations
internal import Wire

package struct ProjectOperations {
    package let project: String
    let caller: Caller

    /// What every question about a project needs.
    package static let kinds = RecordKind.scheduling + ClusterView.projectKinds

    package init(_ project: String, as caller: Caller) {
        (self.project, self.caller) = (project, caller)
    }

    // MARK: Reading

    /// The namespace to read; nil for all. A role may be limited to the project.
    package func scope(then: @escaping Completion<String?>) {
        let range = RangeRequest(key: SystemKeys.projects)
        caller.isPermitted(
            Operation(operation: .range(range)), "read project '\(project)'",
            then: onSuccess(else: then) { then(.success($0 ? nil : project)) })
    }

    /// Of the other kinds, it reads those that the role allows. It fails without the history, if that
    /// is among them.
    package func read(with more: [RecordKind] = [], then: @escaping Completion<ClusterView>) {
        let finish: Client.Then<ClusterReader.Snapshot> = onSuccess(
            of: "read project '\(project)'", else: then
        ) { snapshot in
            guard snapshot.denied.contains(.history) else { return then(.success(snapshot.view)) }
            let message =
                "this role may not read the history of '\(project)'. One from an earlier release needs "
                + "'martlet role grant ROLE --units-of \(project)' again"
            then(.failure(.machine(message, isDenied: true)))
        }
        scope(
            then: onSuccess(else: then) { scope in
                ClusterReader(
                    ProjectOperations.kinds,
                    optional: [.services, .volumes, .network, .health, .confinements] + more,
                    in: scope
                ).read(with: caller.client, caller.policy, then: finish)
            })
    }

    /// Reads the project and the user's name.
    private func prepare<Final>(
        with kinds: [RecordKind] = [], else then: @escaping Completion<Final>,
        _ next: @escaping (ClusterView, String) throws(PlanRefusal) -> Void
    ) {
        caller.requester(
            then: onSuccess(else: then) { user in
                read(
                    with: kinds,
                    then: onSuccess(else: then) { view throws(RequestError) in
                        do throws(PlanRefusal) { try next(view, user) } catch {
                            throw RequestError(error)
                        }
                    })
            })
    }

    // MARK: Rolling back

    package func planRollback(to version: UInt64?, then: @escaping Completion<Rollback>) {
        prepare(with: Rollback.kinds, else: then) { view, user throws(PlanRefusal) in
            let history = DeploymentHistory(of: project, view)
            let key = try Rollback.target(version, in: history).unitsKey
            let plan = { (units: KeyValue?, secrets: [String: [UInt8]]?) throws(RequestError) in
                do throws(PlanRefusal) {
                    let rollback = try Rollback(
                        to: version, in: history, units: units, secrets: secrets, by: user,
                        id: Loop.seed(), at: Loop.wallClock)
                    then(.success(rollback))
                } catch {
                    throw RequestError(error)
                }
            }
            var pairs: [KeyValue] = []
            caller.client.scan(
                RangeRequest(key: key, rangeEnd: SystemKeys.end(of: key)), caller.policy,
                onPart: { pairs += $0.kvs },
                then: onSuccess(of: "read the history of '\(project)'", else: then) { _ in
                    readSecrets(
                        then: onSuccess(else: then) { secrets throws(RequestError) in
                            try plan(DeploymentHistory.joined(pairs), secrets)
                        })
                })
        }
    }

    /// Nil if the role may not read them.
    private func readSecrets(then: @escaping Completion<[String: [UInt8]]?>) {
        let prefix = SystemKeys.secrets + Array("\(project):".utf8)
        let request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        var secrets: [String: [UInt8]] = [:]
        let add = { (part: RangeResponse) in
            for pair in part.kvs {
                secrets[String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self)] =
                    pair.value
            }
        }
        caller.client.scan(request, caller.policy, onPart: add) { outcome in
            guard case .failure(let failure) = outcome else { return then(.success(secrets)) }
            then(
                failure.code == .notPermitted
                    ? .success(nil) : .failure(.call("read the secrets of '\(project)'", failure)))
        }
    }

    /// Begins the rollback, unless it has a warning that is not among the `accepted`.
    package func rollBack(
        to version: UInt64, accepting accepted: [String], then: @escaping Completion<Rollback>
    ) {
        let plan = { (planned: @escaping Completion<([GuardedWrite], Rollback)>) in
            planRollback(
                to: version,
                then: onSuccess(else: planned) { rollback throws(RequestError) in
                    if let new = rollback.warnings.first(where: { !accepted.contains($0) }) {
                        throw .failed("nothing was changed, because this was not confirmed: \(new)")
                    }
                    planned(.success((rollback.writes, rollback)))
                })
        }
        caller.commit("roll back project '\(project)'", planning: plan, then: then)
    }

    // MARK: Services

    package func scale(_ service: String, to count: Int, then: @escaping Completion<DeploymentPlan>)
    {
        let plan = { (planned: @escaping Completion<([GuardedWrite], DeploymentPlan)>) in
            prepare(with: [.history], else: planned) { view, user throws(PlanRefusal) in
                _ = try DeployedServices.named([service], of: project, view)
                let plan = try ServiceScaling.plan(
                    service, to: count, of: project, view, by: user, id: Loop.seed(),
                    at: Loop.wallClock)
                planned(.success((plan.writes, plan)))
            }
        }
        caller.commit("scale '\(service)' of project '\(project)'", planning: plan, then: then)
    }

    /// No `names` mean all services.
    package func perform(
        _ action: ServiceSwitch.Action, _ names: [String], then: @escaping Completion<ServiceSwitch>
    ) {
        let plan = { (planned: @escaping Completion<([GuardedWrite], ServiceSwitch)>) in
            prepare(else: planned) { view, user throws(PlanRefusal) in
                // Scripts stop a project before its first deployment too.
                if action != .stop || view.projects[project]?.services.isEmpty == false {
                    _ = try DeployedServices.named(names, of: project, view)
                }
                let plan = try ServiceSwitch(
                    action, names, of: project, view, by: user, id: Loop.seed(), at: Loop.wallClock)
                planned(.success((plan.writes, plan)))
            }
        }
        caller.commit("\(action) project '\(project)'", planning: plan, then: then)
    }
}

extension RequestError {
    fileprivate init(_ refusal: PlanRefusal) {
        if case .usage(let text) = refusal {
            self = .invalid(text)
        } else {
            self = .failed(refusal.message)
        }
    }
}
