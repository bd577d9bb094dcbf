package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Projects
internal import Tickets
internal import UnitFiles
internal import UserOperations
internal import Wire

package struct PortForwardVerb: Verb {
    package static let examples = [
        Example("Reach a database at 127.0.0.1:5432", "martlet port-forward shop:db 5432"),
        Example("Use another local port", "martlet port-forward shop:db 15432:5432"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "port-forward", "Forward a local TCP port to a service, until Ctrl-C.",
            more: """
                The service needs no published port. Each connection goes to a healthy replica, over \
                this command's TLS, and needs the permission for 'martlet compose exec'. Any user of \
                this computer can connect to the local port.
                """)
    }
    @Argument(help: "The name of the service, of one of its replicas, or of a unit.")
    package var service: String
    @Argument(
        help: ArgumentHelp(
            "The container's port, after the local one if that differs. A local 0 is any free port.",
            valueName: "[local:]port"))
    package var ports: [String]
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let pairs = try ports.map { (text) throws(CommandError) in try pair(text) }
        let name = try ServiceName(service, with: [], session)
        try name.require(session)
        guard let first = ForwardTarget(among: name.forms, name.view) else {
            throw .failed("'\(service.printable)' is not running. Try 'martlet ps'")
        }
        try requirePermission(first, name.view, session)
        let mirror = ClusterMirror(try session.client(), RecordKind.scheduling, in: name.scope)
        defer { mirror.close() }
        let forwarder = PortForwarder(name.forms, try session.client(), session) {
            mirror.isLoaded ? mirror.view : name.view
        }
        defer { forwarder.close() }
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let addresses = try pairs.map { (pair) throws(CommandError) in
            try forwarder.listen(on: pair.local, for: pair.remote)
        }
        for (address, pair) in zip(addresses, pairs) {
            session.print(
                JSON(["address": .string(address.description), "port": .count(pair.remote)]),
                or: "forwarding \(address) to port \(pair.remote) of '\(first.unit.prefix)'")
        }
        session.terminal.flush()
        while !session.loop.run(for: .seconds(3_600), until: { interrupt.came }) {}
    }

    private func pair(_ text: String) throws(CommandError) -> (local: UInt16, remote: UInt16) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, let remote = UInt16(parts[parts.count - 1]), remote > 0,
            let local = parts[0].isEmpty ? 0 : UInt16(parts[0])
        else {
            throw .usage("invalid port '\(text.printable)': expected PORT or LOCAL:PORT, for TCP")
        }
        return (local, remote)
    }

    /// A refusal comes now, and not with the first connection.
    private func requirePermission(
        _ target: ForwardTarget, _ view: ClusterView, _ session: CommandContext
    )
        throws(CommandError)
    {
        let key = Ticket(.container(target.unit, .connect), on: target.machine, 0, 0).key
        let what = "forward a port to '\(target.unit)'"
        guard try OperationRunner(session).run({ $0.isPermitted(.put(key, []), what, then: $1) })
        else {
            throw .failed("cannot \(what): this user lacks the permission for exec")
        }
        _ = try CommandError.mapping(PortForwarder.address(of: target, view))
    }
}
