internal import Base
internal import ClusterModel
internal import CommandBase
internal import EventLoop
internal import Projects
internal import Wire

/// Waits until the ingress serves a project's domains with their certificates.
struct DomainWait {
    struct Result {
        fileprivate var statuses: [ProjectDomain] = []
        fileprivate var project = ""
        fileprivate var seesIngress = true

        var urls: [String] { statuses.map(\.url) }

        func summary(of project: String) -> String {
            (["project '\(project)' is healthy"] + statuses.map { "  " + $0.summary })
                .dropFirst(failure == nil ? 0 : 1).joined(separator: "\n")
        }

        var failure: String? {
            statuses.first { !$0.trouble.isEmpty }.map {
                "the services of '\(project)' are healthy, but \($0.summary). "
                    + "The cluster keeps trying; see 'martlet \(seesIngress ? "ingress list" : "compose ps")'"
            }
        }
    }

    private let client: ProjectClient
    /// A CA usually needs a few seconds for each name.
    private static let limit = Instant.Span.seconds(120)

    init(_ client: ProjectClient) { self.client = client }

    func run() throws(CommandError) -> Result {
        var result = Result(project: client.name, seesIngress: try client.seesIngress())
        var noted: Set<String> = []
        let session = client.session
        defer { session.terminal.eraseBar() }
        let span = session.globalOptions.timeout?.span ?? DomainWait.limit
        let began = session.loop.now
        var isRead = false
        _ = try client.watch(for: span, with: [.network]) { view in
            isRead = true
            guard let domains = client.domains(in: view, seesIngress: result.seesIngress) else {
                session.note("the scheduler has not reported the domains, so none was checked")
                return true
            }
            result.statuses = domains
            guard let open = result.statuses.first(where: { !$0.isSettled }) else { return true }
            let text = open.summary
            session.terminal.show(bar: text)
            if session.loop.now.since(began) >= .seconds(1), noted.insert(text).inserted {
                session.note("waiting: \(text)")
            }
            return false
        }
        guard isRead else { throw .failed("timed out reading the domains of '\(client.name)'") }
        return result
    }
}
