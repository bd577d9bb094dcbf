package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import Wire

package struct FirewallVerb: Verb {
    package static let examples = [
        Example("List what is open to clients outside the cluster", "martlet firewall"),
        Example("The same for one machine", "martlet firewall --machine m1"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "firewall", "Show each open port, and why it is open.",
            more: """
                All other ports are closed, except to the cluster's own machines. A published port \
                admits private addresses. To open it to all, publish it on 0.0.0.0, or list it in \
                'martlet.firewall.open' of the cloud-config. The ingress applies a domain's or a \
                port's 'allow' itself, behind the firewall; see 'martlet ingress list'.
                """)
    }

    @Option(help: ArgumentHelp("Show only this machine.", valueName: "name"))
    package var machine: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.read(
            ClusterReader([.machines, .network], in: nil), "read the firewalls"
        ).view
        let all = (view.machineNames + view.networkStatuses.keys).withoutRepeats.sorted()
        let reports = all.filter { $0 == machine ?? $0 }.map { FirewallReport(of: $0, view) }
        if let machine, reports.isEmpty {
            throw .failed("machine '\(machine.printable)' not found. Try 'martlet machine list'")
        }
        for report in reports {
            guard let doubt = report.doubt else { continue }
            session.note(
                "warning: this is what '\(report.machine)' reported last: \(doubt)".printable)
        }
        session.print(.array(reports.map(FirewallVerb.json)), or: FirewallVerb.text(reports))
    }

    /// Machines with the same opening share a row.
    private static func text(_ reports: [FirewallReport]) -> String {
        var machines: [[String]: [String]] = [:]
        for report in reports {
            for port in report.isOn
                ? report.ports : [OpenPort(ports: "all", reason: "the firewall is off")]
            {
                machines[[port.ports, port.clients, port.reason], default: []].append(
                    report.machine)
            }
        }
        let rank = { (row: [String]) in (Int(row[0].prefix(while: \.isNumber)) ?? 0, row.joined()) }
        var table = Table(["PORT", "FROM", "MACHINES", "WHY"])
        for (row, names) in machines.sorted(by: { rank($0.key) < rank($1.key) }) {
            let isAll = names.withoutRepeats.count == reports.count && reports.count > 1
            table.addEscaped([
                row[0], row[1], isAll ? "all" : names.withoutRepeats.joined(separator: ", "),
                row[2],
            ])
        }
        return reports.isEmpty ? "no machines found" : table.text
    }

    private static func json(_ report: FirewallReport) -> JSON {
        let ports = report.ports.map { port in
            Rendering.object([
                ("ports", .string(port.ports)),
                ("sources", .array(port.sources.map { .string($0) })),
                ("reason", .string(port.reason)),
            ])
        }
        return Rendering.object([
            ("machine", .string(report.machine)), ("enabled", .bool(report.isOn)),
            ("open", .array(ports)),
            ("warning", report.doubt.map { .string($0) } ?? .null),
        ])
    }
}
