internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Compose
internal import EventLoop
internal import Plans
internal import Projects
internal import Tickets
internal import UnitFiles
internal import Wire

/// Holds the lease of a `OneOffRun`, and attaches to its container.
struct OneOffSession {
    private let client: ProjectClient

    private static let leaseSeconds: Int64 = 30
    /// How long the unit may make no progress, on its way to a machine or off it.
    private static let stallTimeout = Instant.Span.seconds(60)

    private var session: CommandContext { client.session }

    init(_ client: ProjectClient) { self.client = client }

    /// The container's exit code is ours.
    func perform(_ request: ComposeRun, _ draft: inout DeploymentDraft, wantsTerminal: Bool)
        throws(CommandError)
    {
        let what = "run '\(request.service)'"
        try hold(what) { (lease, view) throws(CommandError) in
            var secrets = OneOffRun.Secrets(draft.secrets, lease: lease)
            let service = try draft.unit(for: request, secrets: &secrets, view)
            return try planned { () throws(PlanRefusal) in
                try OneOffRun(service, of: client.name, secrets, view)
            }
        } during: { (unit, shell) throws(CommandError) in
            let remote = try RemoteCommand(
                session, what, on: shell.machine, shell.view, wantsTerminal: wantsTerminal)
            do throws(CommandError) { try remote.run(.container(unit, .attach), []) } catch {
                guard error.hasMessage else { throw error }
                throw .failed(
                    error.message + ". The command may have run in part, and is not repeated")
            }
        }
    }

    /// Calls `body` while the container of one of `ClusterView.copyUnits` runs.
    func pause(
        _ service: DeploymentRequest.Service,
        during body: (UnitName, MachineShell) throws(CommandError) -> Void
    ) throws(CommandError) {
        try hold("reach the volumes of '\(service.name)'") { (lease, view) throws(CommandError) in
            try planned { () throws(PlanRefusal) in
                try OneOffRun(
                    service, of: client.name, .init([], lease: lease), view, isDeployed: true)
            }
        } during: { (unit, shell) throws(CommandError) in
            try shell.keepContainer(of: unit) { () throws(CommandError) in try body(unit, shell) }
        }
    }

    /// `plan` gets the lease. `body` is called once the machine waits for its client.
    private func hold(
        _ what: String, plan: (Int64, ClusterView) throws(CommandError) -> OneOffRun,
        during body: (UnitName, MachineShell) throws(CommandError) -> Void
    ) throws(CommandError) {
        let (store, asked) = (try session.client(), session.loop.now)
        let lease: LeaseGrantResponse = try session.call(what) {
            $0.grant(
                LeaseGrantRequest(ttl: OneOffSession.leaseSeconds), session.retryPolicy, then: $1)
        }
        let keeper = LeaseKeeper(store, lease: lease.id, ttl: lease.ttl, granted: asked) {
            [session] in session.note("the cluster will stop the container: \($0)")
        }
        var run: OneOffRun?
        defer {
            keeper.close()
            release(lease.id, run, store)
        }
        try session.commit(what) { () throws(CommandError) in
            run = try plan(lease.id, client.read())
            return run?.writes ?? []
        }
        guard let run else { return }
        let (machine, view) = try awaitMachine(of: run, what)
        try body(run.unit, MachineShell(machine, view, session))
    }

    private func awaitMachine(of run: OneOffRun, _ what: String) throws(CommandError)
        -> (String, ClusterView)
    {
        let (interrupt, timeout) = (Interrupt(session), session.globalOptions.timeout?.span)
        defer { interrupt.close() }
        var (stage, last) = (OneOffRun.Stage.waiting("", isAdvancing: false), ClusterView())
        let remind = {
            if case .waiting(let why, _) = stage, !why.isEmpty { session.note(why.printable) }
        }
        while true {
            _ = try client.watch(
                for: timeout ?? OneOffSession.stallTimeout, with: [.volumes], remind: remind
            ) { view in
                (stage, last) = (run.stage(in: view), view)
                if case .waiting = stage { return interrupt.came }
                return true
            }
            guard !interrupt.came else { throw CommandError(.exited(128 + interrupt.number), "") }
            switch stage {
            case .ready(let machine): return (machine, last)
            case .waiting(_, isAdvancing: true) where timeout == nil: continue
            case .failed(let why), .waiting(let why, _):
                throw .failed(
                    "cannot \(what): \(why.isEmpty ? "it has not started in time" : why.printable)")
            }
        }
    }

    /// Waits for the unit to go, so that the next command finds its volumes free. The lease also expires.
    private func release(_ lease: Int64, _ run: OneOffRun?, _ store: Client) {
        let request = LeaseRevokeRequest(id: lease)
        let outcome = store.wait { store.revoke(request, session.retryPolicy, then: $0) }
        guard case .success = outcome, let run else { return }
        _ = try? client.watch(for: OneOffSession.stallTimeout, until: run.isGone)
    }
}
