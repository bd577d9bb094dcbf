internal import Base
internal import ClusterModel
internal import CommandBase
internal import EventLoop
internal import IngressModel

/// Waits until the ingress serves a project's domains with their certificates.
struct DomainWait {
    struct Result {
        fileprivate var statuses: [DomainStatus] = []
        fileprivate var project = ""

        var urls: [String] { statuses.map(\.url) }

        func summary(of project: String) -> String {
            (["project '\(project)' is healthy"] + statuses.map { "  " + $0.summary })
                .dropFirst(failure == nil ? 0 : 1).joined(separator: "\n")
        }

        var failure: String? {
            statuses.first { $0.trouble != nil }.map {
                "the services of '\(project)' are healthy, but \($0.url) \($0.trouble ?? ""). "
                    + "The cluster keeps trying; see 'martlet ingress list'"
            }
        }
    }

    private let client: ProjectClient
    /// A CA usually needs a few seconds for each name.
    private static let limit = Instant.Span.seconds(120)

    init(_ client: ProjectClient) { self.client = client }

    func run() throws(CommandError) -> Result {
        var result = Result(project: client.name)
        guard try client.seesDomains() else {
            client.session.note("this user may not read the ingress, so no domain was checked")
            return result
        }
        var noted: Set<String> = []
        let session = client.session
        defer { session.terminal.eraseBar() }
        let span = session.globalOptions.timeout?.span ?? DomainWait.limit
        let began = session.loop.now
        var isRead = false
        _ = try client.watch(for: span, with: [.network]) { view in
            isRead = true
            result.statuses = view.domainStatuses(in: client.name, at: Loop.wallClock)
            guard let open = result.statuses.first(where: { !$0.isSettled }) else { return true }
            let text = TerminalText.escape("\(open.url) \(open.trouble ?? "")")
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

extension DomainStatus {
    /// Why a browser cannot use it; nil if it can.
    fileprivate var trouble: String? {
        switch (serving, certificate) {
        case (.failed(let reason), _), (.pending(let reason), _): "is not served: \(reason)"
        case (_, .failed(let reason)), (_, .pending(let reason)):
            "has no valid certificate: \(reason)"
        case (.served, .valid), (.served, .selfSigned): nil
        }
    }

    var summary: String {
        if let trouble { return TerminalText.escape("\(url) \(trouble)") }
        guard case .selfSigned = certificate else { return url }
        return "\(url) (self-signed certificate)"
    }
}
