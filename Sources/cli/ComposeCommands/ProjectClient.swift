internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Plans
internal import ProjectOperations
internal import Projects
internal import UnitFiles
internal import UserOperations
internal import Wire

/// Reads and follows one project in the cluster.
struct ProjectClient {
    let name: String
    let session: CommandContext

    init(_ name: String, _ session: CommandContext) { (self.name, self.session) = (name, session) }

    func run<Value>(_ begin: (ProjectOperations, @escaping Completion<Value>) -> Void)
        throws(CommandError) -> Value
    {
        try OperationRunner(session).run { begin(ProjectOperations(name, as: $0), $1) }
    }

    /// The namespace to read. Assignments and other namespaces are read only if the role allows it.
    func scope() throws(CommandError) -> String? { try run { $0.scope(then: $1) } }

    func read(with more: [RecordKind] = []) throws(CommandError) -> ClusterView {
        try run { $0.read(with: more, then: $1) }
    }

    /// The user's name for the history.
    func user() throws(CommandError) -> String {
        try OperationRunner(session).run { $0.requester(then: $1) }
    }

    /// The project's services that `names` select, or all.
    func services(_ names: [String], in view: ClusterView) throws(CommandError) -> [ProjectService]
    {
        try planned { () throws(PlanRefusal) in try DeployedServices.named(names, of: name, view) }
    }

    /// Whether the user's role shows the ingress.
    func seesIngress() throws(CommandError) -> Bool {
        try session.mayRead(SystemKeys.network, "read the domains")
    }

    /// Nil if the role does not show the ingress, and the leader has not reported them.
    func domains(in view: ClusterView, seesIngress: Bool) -> [ProjectDomain]? {
        seesIngress
            ? view.domains(ofProject: name, at: Loop.wallClock)
            : view.reportedDomains(ofProject: name)
    }

    func recordRequest(_ verb: String, units: [UnitName]) {
        session.recordRequest(
            "\(verb) project '\(name)'", machine: "", units: units.map(\.description),
            project: name, at: Loop.wallClock)
    }

    /// Calls `isOver` with each new state of the cluster. Returns false if the time is up first.
    func watch(
        for span: Instant.Span?, with more: [RecordKind] = [], remind: () -> Void = {},
        until isOver: (ClusterView) -> Bool
    ) throws(CommandError) -> Bool {
        let mirror = ClusterMirror(
            try session.client(), ProjectOperations.kinds, optional: [.services] + more,
            in: try scope(),
            needsQuorum: true)
        defer { mirror.close() }
        return mirror.follow("project '\(name)'", in: session, for: span, remind: remind) {
            mirror.staleness == nil && isOver(mirror.view)
        }
    }

    /// Shows the progress until the deployment or removal has ended, and throws unless it has succeeded.
    func follow(_ record: ProjectRecord) throws(CommandError) {
        let display = DeploymentDisplay(session)
        var outcome: DeploymentProgress.Outcome?
        defer { session.terminal.eraseBar() }
        _ = try watch(for: session.globalOptions.timeout?.span, remind: display.remind) { view in
            let progress = DeploymentProgress(of: name, record, view)
            display.show(progress)
            outcome = progress.outcome
            return outcome != nil
        }
        switch outcome {
        case .succeeded?: return
        case .failed(let message, let log)?:
            display.show(log: log)
            throw .failed(TerminalText.escape(message))
        case nil:
            throw .failed(
                "timed out waiting for project '\(name)'\(display.open.map { ": \($0)" } ?? ""). "
                    + "The cluster goes on; see 'martlet compose ps'")
        }
    }
}
