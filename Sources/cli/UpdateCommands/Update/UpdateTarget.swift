package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import UpdateOperations

/// The flags that choose a machine, or all.
package struct UpdateTargetFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A machine of the cluster. Default: the machine that runs this command.",
            valueName: "name"))
    package var machine: String?

    @Option(
        help: ArgumentHelp(
            "Connect directly to martlet-update at this address, without a lookup in the "
                + "store: 'host', 'host:port' or 'unix:/path'.", valueName: "address"))
    package var address: String?

    @Flag(help: "Every machine of the cluster.") package var all = false

    package init() {}

    /// The same flags for a suggested command, after a space.
    var arguments: String {
        machine.map { " --machine \($0)" } ?? address.map { " --address \($0)" }
            ?? (all ? " --all" : "")
    }

    func resolve(_ session: CommandContext) throws(CommandError) -> UpdateTarget {
        switch (machine, address) {
        case (nil, nil):
            return UpdateTarget(name: "this machine", address: .unix(UpdateLimits.socket))
        case (_?, _?): throw .usage("specify --machine or --address, not both")
        case (nil, let text?):
            do {
                let address = try Address(text, defaultPort: UpdateLimits.port)
                return UpdateTarget(name: "'\(text)'", address: address)
            } catch {
                throw .usage("invalid --address '\(text)': \(error)")
            }
        case (let name?, nil):
            return try OperationRunner(session).run { UpdateTarget.find(name, as: $0, then: $1) }
        }
    }
}

extension [UpdateTarget] {
    /// The client whose certificates reach these machines. The unix socket needs none, so it works
    /// even if they cannot be loaded.
    func client(_ session: CommandContext) throws(CommandError) -> Client {
        guard allSatisfy({ $0.isLocal || $0.address == nil }) else { return try session.client() }
        let client = Client(
            on: session.loop, [.unix(UpdateLimits.socket)], software: "martlet/\(Program.version)")
        client.close()
        return client
    }
}
