internal import Base
package import Client
package import CommandBase
internal import EventLoop
internal import Wire

/// Fetches the member list, the alarms and the status of every member.
package final class StatusCollector {
    private let session: CommandContext
    private let client: Client
    private var statuses: [UInt64: (StatusResponse, Address)] = [:]
    private var unreachable: [(address: Address, why: String)] = []
    private var members: MemberListResponse?
    private var alarms = AlarmsResponse()
    private var connectedPeers: [UInt64] = []
    private var open = 0

    package init(_ session: CommandContext, _ client: Client) {
        self.session = session
        self.client = client
    }

    private var patience: CallPolicy {
        let span = min(
            session.globalOptions.timeout?.span ?? CommandBase.Limits.timeout,
            CommandBase.Limits.memberTimeout)
        return CallPolicy(timeout: span, rounds: 1)
    }

    package func collect() throws(CommandError) -> ClusterReport {
        for address in client.addresses { requestStatus(address) }
        open += 1
        client.members(patience) { outcome in
            self.open -= 1
            self.members = try? outcome.get()
        }
        open += 1
        client.alarms(patience) { outcome in
            self.open -= 1
            self.alarms = (try? outcome.get()) ?? AlarmsResponse()
        }
        waitForResponses()
        for member in members?.members ?? [] where statuses[member.id] == nil {
            for address in addresses(of: member) { requestStatus(address) }
        }
        waitForResponses()
        if unreachable.contains(where: { StatusCollector.asksForTLS($0.why) }) { requestPeers() }
        return report()
    }

    private static func asksForTLS(_ reason: String) -> Bool { reason.contains("requires TLS") }

    /// On a member's unix socket we need no certificate, so that member vouches for the others.
    private func requestPeers() {
        guard let address = statuses.min(by: { $0.key < $1.key })?.value.1 else { return }
        let result: Result<MetricsResponse, ClientFailure> = client.wait {
            client.metrics(of: address, patience, then: $0)
        }
        let metrics = MetricsText(String(decoding: (try? result.get())?.text ?? [], as: UTF8.self))
        let peers = metrics.families.first { $0.name == "etcd_network_active_peers" }?.samples ?? []
        connectedPeers = peers.filter { $0.value == 1 }
            .compactMap { $0.label("Remote").flatMap { Hex.number($0) } }
    }

    /// Whether a member is still catching up, or more addresses than members are configured and one
    /// of them does not answer. A new cluster is healthy from its first member on.
    package var isMemberJoining: Bool {
        let members = members?.members ?? []
        return members.contains { $0.learner && !$0.standing }
            || (members.count < client.addresses.count && !unreachable.isEmpty)
    }

    private func addresses(of member: MemberInfo) -> [Address] {
        member.clientAddresses.compactMap { try? Address($0) }
            .filter { !client.addresses.contains($0) }
    }

    private func requestStatus(_ address: Address) {
        open += 1
        client.status(of: address, patience) { outcome in
            self.open -= 1
            switch outcome {
            case .success(let status): self.record(status, address)
            case .failure(let failure):
                self.unreachable.append((address, StatusCollector.reason(failure)))
            }
        }
    }

    private func record(_ status: StatusResponse, _ address: Address) {
        let id = status.header?.memberID ?? 0
        if statuses[id] == nil { statuses[id] = (status, address) }
    }

    private static func reason(_ failure: ClientFailure) -> String {
        guard case .unreachable(let tried) = failure, let first = tried.first else {
            return failure.message
        }
        return first.reason
    }

    private func waitForResponses() {
        while open > 0 { _ = session.loop.run(for: .seconds(3600)) { self.open == 0 } }
    }

    private func report() -> ClusterReport {
        guard let members else {
            let heard = statuses.keys.sorted().map { id in
                let (status, address) = statuses[id]!
                return ClusterReport.Row(
                    id: id, name: ClusterReport.name(status), isLearner: false,
                    response: .status(status, at: address))
            }
            let unheard = unreachable.map { (address, why) in
                ClusterReport.Row(
                    id: 0, name: address.description, isLearner: false, response: .unreachable(why))
            }
            return ClusterReport(heard + unheard)
        }
        return ClusterReport(
            members.members.map(row).sorted { ($0.name, $0.id) < ($1.name, $1.id) },
            alarms: alarms)
    }

    private func row(_ member: MemberInfo) -> ClusterReport.Row {
        ClusterReport.Row(
            id: member.id, name: member.name.isEmpty ? Hex.id(member.id) : member.name,
            isLearner: member.learner, response: answer(member))
    }

    private func answer(_ member: MemberInfo) -> ClusterReport.MemberResponse {
        if let (status, address) = statuses[member.id] { return .status(status, at: address) }
        let tried = member.clientAddresses.compactMap { try? Address($0) }
        let whys = unreachable.filter { tried.contains($0.address) }.map(\.why)
        guard let why = whys.last else { return .unreachable("no known client address") }
        let isConnected = StatusCollector.asksForTLS(why) && connectedPeers.contains(member.id)
        return isConnected ? .behindTLS : .unreachable(why)
    }
}
