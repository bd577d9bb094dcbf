import Base
import Client
import ClusterModel
import ClusterOperations
import Dashboard
import EventLoop
import Logs
import OmahaServer
import Records
import RolloutEngine
import UnitFiles
import UpdateOperations
import UserOperations
import Wire

/// Runs the cluster layer's operations for signed-in users, so that the store authorizes and audits
/// each request.
final class DashboardOperations {
    typealias Then = (Result<JSON, Refusal>) -> Void

    private let server: Client
    private let connect: (Client::Credentials) -> Client
    /// Verifies and hashes release files.
    private let worker: Worker<Void>
    private var running = 0

    init(_ server: Client, connect: @escaping (Client::Credentials) -> Client) {
        (self.server, self.connect) = (server, connect)
        worker = Worker(on: server.loop, name: "releases") {}
    }

    /// Counts an operation as running until `end` is called. A session without a password acts as
    /// this server.
    func begin(
        _ verb: String, as session: Sessions.Session, note: @escaping (String) -> Void = { _ in }
    ) throws(Refusal) -> (caller: Caller, end: () -> Void) {
        guard running < Limits.operations else {
            throw Refusal(503, "too many operations are running; try again")
        }
        running += 1
        let own = session.password.map {
            connect(Client::Credentials(user: session.user, password: $0))
        }
        let caller = Caller(
            own ?? server, CallPolicy(timeout: Limits.storeCall), from: .dashboard(session.user),
            verb: verb, note: note)
        let end = { [self] in
            running -= 1
            server.loop.nextTurn { own?.close() }
        }
        return (caller, end)
    }

    func run(
        _ verb: String, as session: Sessions.Session, then: @escaping Then,
        _ operation: (Caller, @escaping Completion<JSON>) -> Void
    ) throws(Refusal) {
        let (caller, end) = try begin(verb, as: session)
        operation(caller) { result in
            end()
            then(result.mapError { Refusal($0.isDenied ? 403 : 409, $0.message) })
        }
    }

    /// The server's own identity, under the user's name.
    func own(for session: Sessions.Session) -> Caller {
        Caller(
            server, CallPolicy(timeout: Limits.storeCall), from: .dashboard(session.user), verb: ""
        ) { _ in }
    }

    // MARK: Queries

    /// Asks a machine's martlet-update for its slots, or with `explains` for what it waits for.
    func updateStatus(
        of machine: String, explains: Bool, as session: Sessions.Session, then: @escaping Then
    ) throws(Refusal) {
        try run("status", as: session, then: then) { caller, then in
            let ask: Completion<UpdateTarget> = onSuccess(else: then) { target in
                let what = "read the \(explains ? "state" : "slots") of \(target.name)"
                [target].ask(
                    through: caller.client, { $0.updateStatus(within: Limits.query, then: $1) }
                ) { results in
                    let json = results[0].map { explains ? $0.explanationJSON : $0.json }
                    then(json.mapError { $0.context(what) })
                }
            }
            UpdateTarget.find(machine, as: caller, then: ask)
        }
    }

    func explain(unit: String, as session: Sessions.Session, then: @escaping Then) throws(Refusal) {
        try run("why", as: session, then: then) { caller, then in
            find(unit, with: PlacementExplainer.kinds, as: caller, else: then) { name, view in
                let reason = view.explanation(of: name.description)
                then(
                    .success(JSON(["unit": .string(name.description), "reason": .string(reason)])))
            }
        }
    }

    private func find<Final>(
        _ unit: String, with kinds: [RecordKind], as caller: Caller,
        else then: @escaping Completion<Final>, _ next: @escaping (UnitName, ClusterView) -> Void
    ) {
        let name: UnitName
        do { name = try UnitName(unit) } catch {
            return then(.failure(.request(.invalid(error.message))))
        }
        ClusterReader(RecordKind.scheduling, optional: kinds).read(
            with: caller.client, caller.policy,
            then: onSuccess(of: "read the units and machines", else: then) {
                snapshot throws(RequestError) in
                try snapshot.view.requireUnit(name)
                next(name, snapshot.view)
            })
    }

    /// Sends each line of the unit's journal to the stream, until that is closed.
    func followLogs(
        of unit: String, as session: Sessions.Session, into open: () throws(Refusal) -> EventStream
    ) throws(Refusal) {
        let feed = try LogFeed(self, as: session, isPlainText: true, into: open)
        find(unit, with: JournalReader.kinds, as: feed.caller, else: feed.end) { name, view in
            let ticket = CallTicket(
                lines: Limits.logLines, follow: true, journal: JournalRequest(withSystem: true))
            feed.start(.unit(name), ticket, view, in: nil)
        }
    }

    // MARK: Changes

    func perform(
        _ action: DashboardAction, verb: String, as session: Sessions.Session, then: @escaping Then
    ) throws(Refusal) {
        try run(verb, as: session, then: then) { caller, then in
            switch action {
            case .plan(let request):
                plan(request, as: caller, else: then) { plan, _ in then(.success(plan.json)) }
            case .start(let request):
                plan(request, as: caller, else: then) { plan, files in
                    Rollouts(caller).start(plan, files: files) {
                        then($0.map { $0?.rolloutJSON(.release) ?? plan.json })
                    }
                }
            case .control(let control):
                Rollouts(caller).control(control, of: .release) {
                    then($0.map { $0.rolloutJSON(.release) })
                }
            case .addRelease(let path, let version, let application):
                addRelease(path, version, to: application, as: caller, then: then)
            case .edit(let edit, let application):
                apply(edit, to: application, as: caller, then: then)
            }
        }
    }

    private func plan(
        _ request: DashboardAction.RolloutOptions, as caller: Caller,
        else then: @escaping Completion<JSON>,
        _ next: @escaping (RolloutPlan, [BundleFile]) -> Void
    ) {
        let options = RolloutPlan.Options(
            allowsDowngrade: request.allowsDowngrade, ignoresWindows: request.ignoresWindows)
        readFiles(
            { () throws(RequestError) in try BundleFile.release(request.paths) },
            then: onSuccess(else: then) { files in
                Rollouts(caller).plan(
                    .release(RolloutPlan.Release(files[0])), options,
                    then: onSuccess(else: then) { next($0, files) })
            })
    }

    private func addRelease(
        _ path: String, _ version: String?, to application: String, as caller: Caller,
        then: @escaping Completion<JSON>
    ) {
        readFiles(
            { () throws(RequestError) in
                try ApplicationEdit.release(
                    OmahaPackage(describing: path, payloadVersion: version, board: "", url: ""),
                    isBundle: version == nil)
            },
            then: onSuccess(else: then) { [self] in
                apply($0, to: application, as: caller, then: then)
            })
    }

    private func apply(
        _ edit: ApplicationEdit, to application: String, as caller: Caller,
        then: @escaping Completion<JSON>
    ) {
        caller.replace(
            "change application '\(application)'", below: OmahaKeys.applications,
            deciding: { pairs throws(RequestError) in try edit.apply(to: application, among: pairs)
            },
            then: { then($0.map { JSON(["result": .string($0)]) }) })
    }

    private func readFiles<Value: Sendable>(
        _ read: @escaping @Sendable () throws(RequestError) -> Value,
        then: @escaping Completion<Value>
    ) {
        worker.perform { _ in
            Result(catching: read)
        } then: {
            then($0.mapError(OperationError.request))
        }
    }
}
