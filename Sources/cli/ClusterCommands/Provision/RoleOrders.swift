internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Wire

/// Tells a machine's martlet-provision to change its part in the cluster.
package struct RoleOrders {
    private let session: CommandContext

    package init(_ session: CommandContext) { self.session = session }

    /// `text` is a member's cloud-config.
    package func promote(_ machine: String, with text: [UInt8]) throws(CommandError) {
        try send(.promote, text, to: machine, "make '\(machine)' a member")
    }

    package func retire(_ machine: String) throws(CommandError) {
        try send(.retire, nil, to: machine, "stop '\(machine)'")
    }

    private func send(
        _ action: ChangeRequest.Action, _ text: [UInt8]?, to machine: String, _ what: String
    )
        throws(CommandError)
    {
        // The request of a command that was killed lasts as long as its lease.
        let deadline = session.loop.now + .seconds(UInt64(Limits.changeLeaseSeconds) + 5)
        while session.loop.now < deadline,
            try session.readKey(ChangeRequest.key(of: machine), what) != nil
        {
            _ = session.loop.run(for: .seconds(1)) { false }
        }
        let channel = try ChangeChannel(session, locks: false)
        defer { channel.close() }
        var request = ChangeRequest(id: "", action: action)
        request.source = "martlet machine \(session.verbName)"
        let report = try channel.send(request, text: text, to: machine)
        guard report?.state != .done else { return }
        let reason = report?.outcome["messages"]?.items?.last?["message"]?.text
        throw .failed("cannot \(what): \(reason ?? "it has not answered")".printable)
    }
}
