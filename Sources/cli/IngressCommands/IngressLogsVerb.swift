package import ArgumentParser
internal import ClusterModel
package import ClusterQueries
package import CommandBase
internal import ServiceRegistration

package struct IngressLogsVerb: Verb {
    package static let examples = [
        Example("Show the most recent requests", "martlet ingress logs"),
        Example("Follow those for one domain", "martlet ingress logs -f shop.example.com"),
        Example(
            "Find the errors of the last hour", #"martlet ingress logs --since 1h --grep ' 5\d\d '"#
        ),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "logs", "Show the requests for the domains, from all ingress machines.",
            more: """
                It shows the last 100, merged by time. A line has the time, the ingress machine, \
                the client, the method, the host and the path, the status, the duration, the \
                replica, and the cause of an error. Queries are not logged.
                """)
    }
    @Argument(help: "Show only the requests for this host, or for HOST/PATH and below.")
    package var domain: String?
    @OptionGroup package var selection: LogSelection
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let printer = try JournalPrinter(selection, requestsFor: try wanted(), session)
        let view = try session.clusterSnapshot(with: JournalPrinter.kinds + [.network])
        try printer.printRequests(view, in: session.namespace)
    }

    private func wanted() throws(CommandError) -> String {
        guard let domain else { return "" }
        do { return try ServiceDomain(domain).description } catch {
            throw .usage("invalid domain '\(domain.printable)': \(error)")
        }
    }
}
