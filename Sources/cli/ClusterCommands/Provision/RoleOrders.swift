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
        try awaitEarlierRequest(to: machine)
        let channel = try ChangeChannel(session, locks: false)
        defer { channel.close() }
        try send(.promote, text, to: machine, over: channel, "make '\(machine)' a member")
    }

    /// False if another command has the cluster's lock, or the machine is not ready.
    ///
    /// The lock is held from that check until the machine is gone. Otherwise, two machines that retire
    /// at once could each count on the other's copy of an image.
    package func retire(_ machine: String, if isReady: () throws(CommandError) -> Bool)
        throws(CommandError) -> Bool
    {
        try awaitEarlierRequest(to: machine)
        guard let channel = try? ChangeChannel(session, locks: true) else { return false }
        defer { channel.close() }
        guard try isReady() else { return false }
        try send(.retire, nil, to: machine, over: channel, "stop '\(machine)'")
        try channel.hold(for: Limits.retirementHold) { () throws(CommandError) in
            try session.readKey(SystemKeys.machines + machine.utf8, "look up '\(machine)'") == nil
        }
        return true
    }

    /// The request of a command that was killed lasts as long as its lease.
    private func awaitEarlierRequest(to machine: String) throws(CommandError) {
        let deadline = session.loop.now + .seconds(UInt64(Limits.changeLeaseSeconds) + 5)
        while session.loop.now < deadline,
            try session.readKey(ChangeRequest.key(of: machine), "read earlier requests") != nil
        {
            _ = session.loop.run(for: .seconds(1)) { false }
        }
    }

    private func send(
        _ action: ChangeRequest.Action, _ text: [UInt8]?, to machine: String,
        over channel: ChangeChannel, _ what: String
    ) throws(CommandError) {
        var request = ChangeRequest(id: "", action: action)
        request.source = "martlet machine \(session.verbName)"
        request.jobSeconds = Limits.roleChangeSeconds
        let report = try channel.send(request, text: text, to: machine)
        guard report?.state != .done else { return }
        let reason = report?.outcome["messages"]?.items?.last?["message"]?.text
        throw .failed("cannot \(what): \(reason ?? "it has not answered")".printable)
    }
}
