package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Wire

package struct ClusterTopVerb: Verb {
    package static let examples = [
        Example("Watch machines and units", "martlet top"),
        Example("Print one sample for a script", "martlet top --once --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "top", "Show a live view of machines and units.",
            more: """
                Shows the problems of 'martlet health', and then each machine's load average, \
                memory usage, and CPU and memory pressure (the share of time in which tasks were \
                stalled). Press 'q' to quit. For the store, see 'martlet store top'.
                """)
    }
    @Flag(help: "Print one sample and exit.") package var once = false
    @Option(help: ArgumentHelp("The refresh interval. Default: 1s.", valueName: "duration"))
    package var interval: DurationArgument?
    /// A hidden alias of `--interval`.
    @Option(help: .private) package var every: DurationArgument?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let survey = MachinePoller(session)
        defer { survey.close() }
        let screen = LiveScreen(session, every: (interval ?? every)?.span ?? .seconds(1))
        defer { screen.end() }
        try screen.run(once: once) { stop throws(CommandError) in try survey.sample(stop) }
        if once, !survey.hasLeader { throw CommandError(.silent, "") }
    }
}

/// Reads the units and machines from the store, and polls each machine for its resource usage.
private final class MachinePoller {
    private let session: CommandContext
    private(set) var hasLeader = true
    private var connections: [String: MachineConnection] = [:]

    /// The most machines polled per sample. The others are shown without resource usage.
    private static let maximumMachines = 200

    init(_ session: CommandContext) { self.session = session }

    func sample(_ stop: () -> Bool) throws(CommandError) -> MachinesReport {
        let health = try ClusterHealth(session, in: session.namespace)
        if let gap = health.gap, health.isUnreadable { throw .failed(gap) }
        let view = health.view
        hasLeader = health.store.leading != nil
        var answers: [String: MachineStatusResponse] = [:]
        var open = 0
        for name in view.machines.keys.sorted().prefix(MachinePoller.maximumMachines) {
            guard let connection = try self.connection(to: name, view) else { continue }
            open += 1
            connection.status(within: .seconds(1)) { outcome in
                open -= 1
                answers[name] = try? outcome.get()
            }
        }
        while open > 0, !stop() {
            _ = session.loop.run(for: CommandBase.Limits.keyEvery) { open == 0 }
        }
        return MachinesReport(view, health.problems, answers)
    }

    private func connection(to machine: String, _ view: ClusterView) throws(CommandError)
        -> MachineConnection?
    {
        let address = view.machines[machine].flatMap { try? Address($0.listen) }
        if let connection = connections[machine], connection.address == address {
            return connection
        }
        connections[machine]?.close()
        connections[machine] = nil
        guard let address else { return nil }
        let connection = try session.client().machine(at: address)
        connections[machine] = connection
        return connection
    }

    func close() { for connection in connections.values { connection.close() } }
}
