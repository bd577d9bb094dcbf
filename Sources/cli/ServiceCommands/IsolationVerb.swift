package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Records
internal import Wire

package struct IsolationVerb: Verb {
    package enum Setting: String, CaseIterable, ExpressibleByArgument { case on, off }

    package static let examples = [
        Example("Show whether it is on, and what it would cut", "martlet isolation"),
        Example("Separate the networks, as Docker does", "martlet isolation on"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "isolation", "Show or set whether networks separate containers.",
            more: """
                With isolation, a container reaches only those that share a network with it, and on \
                the machines only DNS and what is public. While it is off, each machine notes for \
                seven days the connections that it would cut, and reports them within 20 s. 'on' \
                lists them, and asks before it cuts any. No unit restarts.
                """)
    }

    @Argument(help: "The new setting.") package var setting: Setting?
    @Flag(name: .shortAndLong, help: "Do not ask before connections are cut.")
    package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let reader = ClusterReader([.machines, .network], in: nil)
        var report = IsolationReport(try session.read(reader, "read the network's state").view)
        let crossings = report.isOn ? [] : report.crossings
        if setting == .on, !report.isOn {
            if let obstacle = report.obstacle { throw .failed(obstacle.printable) }
            if !crossings.isEmpty {
                for line in IsolationVerb.lines(crossings) { session.note(line) }
                try session.confirm(yes, "cut these connections")
            }
        }
        if let setting { report = try change(to: setting, from: report, session) }
        let shown = setting == nil && !crossings.isEmpty ? IsolationVerb.lines(crossings) : []
        session.print(
            IsolationVerb.json(report, crossings),
            or: ([report.summary] + shown).joined(separator: "\n"))
        if report.isOn, let obstacle = report.obstacle {
            session.note("warning: \(obstacle.printable)")
        }
    }

    /// Returns when the machines that are online have their rules.
    private func change(to setting: Setting, from old: IsolationReport, _ session: CommandContext)
        throws(CommandError) -> IsolationReport
    {
        let isOn = setting == .on
        let writes = [(SystemKeys.isolation, isOn), (SystemKeys.noIsolation, !isOn)].map {
            key, isSet in
            GuardedWrite(key: key, operation: isSet ? .put(key, []) : .delete(key))
        }
        _ = try session.commit("turn isolation \(setting)", writes)
        let mirror = ClusterMirror(
            try session.client(), [.machines, .network], optional: [], in: nil, needsQuorum: true)
        defer { mirror.close() }
        var report = old
        let span = session.globalOptions.timeout?.span ?? .seconds(60)
        let isDone = {
            report = IsolationReport(mirror.view)
            return mirror.staleness == nil && report.isOn == isOn && report.lateMachines.isEmpty
        }
        guard mirror.follow("the machines", in: session, for: span, until: isDone) else {
            throw .failed(
                "isolation is \(setting), but not every machine has changed its rules yet. "
                    + "Try 'martlet health'")
        }
        return report
    }

    private static func lines(_ crossings: [CrossingConnection]) -> [String] {
        var table = Table(["FROM", "TO", "PORT"])
        for crossing in crossings {
            table.addEscaped([
                crossing.client, crossing.target, crossing.port.isEmpty ? "-" : crossing.port,
            ])
        }
        return ["isolation cuts these connections, which were seen in the last seven days:"]
            + table.text.split(separator: "\n").map(String.init)
    }

    private static func json(_ report: IsolationReport, _ crossings: [CrossingConnection]) -> JSON {
        let connections = crossings.map {
            Rendering.object([
                ("from", .string($0.client)), ("to", .string($0.target)),
                ("port", $0.port.isEmpty ? .null : .string($0.port)),
            ])
        }
        return Rendering.object([
            ("enabled", .bool(report.isOn)), ("projects", .strings(report.projects)),
            ("cuts", .array(connections)),
            ("unable_machines", .array(report.unableMachines.map(JSON.string))),
        ])
    }
}
