package import ArgumentParser
internal import Base
internal import Client
internal import EventLoop
internal import Fleet
internal import UpdateEngine
internal import Wire

package struct StatusVerb: Verb {
    package static let examples = [
        Example("Check cluster health", "martlet status"),
        Example(
            "Wait up to a minute for the cluster to become healthy",
            "martlet status --wait --timeout 1m"),
        Example("Print the status as JSON", "martlet status --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "Show cluster health.",
            more: """
                Queries every member. The cluster is healthy if it has a leader, every member is \
                reachable and no alarm is active. It is degraded if it has a leader but a member \
                is unreachable or an alarm is active, unavailable if it has no leader or no member \
                is reachable, and inconsistent if two members have different data at the same log \
                index.

                Exits with 0 if the cluster is healthy and 1 otherwise. Pending and failed units \
                are counted, but do not affect the exit code. Nor do the lines about updates, or the \
                warning about members that listen on the network without TLS.
                """)
    }

    @Flag(
        help: ArgumentHelp(
            "Wait until the cluster is healthy and the members in the config file have joined, for "
                + "up to --timeout (1m by default)."))
    package var wait = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let report = try wait ? waited(session) : look(session)
        let counts = report.leader == nil ? nil : UnitCounts(session)
        let updates = counts == nil ? nil : try? session.updateCluster()
        if session.isJSON {
            session.print(report.json.adding((counts?.json ?? []) + (updates?.statusJSON ?? [])))
        } else {
            session.terminal.print(report.text(session.terminal.paint))
            if let counts { session.terminal.print(counts.summary(session)) }
            if let versions = updates?.versionsLine { session.terminal.print(versions) }
            for line in updates?.notices ?? [] { session.terminal.print(line) }
            if report.condition == .unreachable, try session.hosts() == [.unix(Command.socket)] {
                session.note(
                    "if this machine should be part of a cluster, see 'martlet provision "
                        + "status'; to connect to a remote cluster, use --config or --host"
                )
            }
        }
        guard report.condition == .healthy else { throw CommandError(.silent, "") }
    }

    private func look(_ session: CommandContext) throws(CommandError) -> ClusterReport {
        try StatusCollector(session, try session.client()).collect()
    }

    private func waited(_ session: CommandContext) throws(CommandError) -> ClusterReport {
        let loop = session.loop
        let deadline = loop.now + (globalOptions.timeout?.span ?? Limits.wait)
        var said = ""
        while true {
            let collector = StatusCollector(session, try session.client())
            let report = try collector.collect()
            let isJoining = session.usesConfiguredHosts && collector.isMemberJoining
            let isHealthy = report.condition == .healthy
            if (isHealthy && !isJoining) || loop.now >= deadline { return report }
            let reason = isHealthy ? "not all members have joined yet" : report.headline()
            if reason != said { session.note("waiting: \(reason)") }
            said = reason
            _ = loop.run(for: Limits.pollInterval) { false }
        }
    }
}

/// The number of machines and units in the cluster.
private struct UnitCounts {
    private var machines: Int64 = 0
    private var units: Int64 = 0
    /// Units that the scheduler cannot place as desired. Some are still assigned to a machine.
    private var waiting: Int64 = 0

    /// Fails if there are no machines or the user may not read the counts.
    init?(_ session: CommandContext) {
        func count(_ prefix: [UInt8]) -> Int64? {
            let request = RangeRequest(
                key: prefix, rangeEnd: SystemKeys.end(of: prefix), countOnly: true)
            let answer: RangeResponse? = try? session.call("count") {
                $0.range(request, session.retryPolicy, then: $1)
            }
            return answer?.count
        }
        guard let machines = count(SystemKeys.machines), machines > 0,
            let units = count(SystemKeys.units), let waiting = count(SystemKeys.pendingReasons)
        else { return nil }
        (self.machines, self.units, self.waiting) = (machines, units, waiting)
    }

    /// The totals, then the pending and failed units as `martlet unit list` selects them.
    func summary(_ session: CommandContext) -> String {
        var parts = [
            "\(Formatting.count(units, "unit file")), \(Formatting.count(machines, "machine"))"
        ]
        guard waiting > 0 || hasFailedReport(session),
            let book = try? session.clusterSnapshot(allNamespaces: true)
        else { return parts[0] }
        let places = book.units.map(book.currentLocations)
        let pending = places.count(where: \.isEmpty)
        let failed = places.count { $0.contains { $0.report?.active == "failed" } }
        for (count, state) in [(pending, "pending"), (failed, "failed")] where count > 0 {
            parts.append(
                "\(Formatting.count(count)) \(state) (see 'martlet unit list --state \(state)')")
        }
        return parts.joined(separator: "; ")
    }

    /// Reads only the reports, so that the unit files are not fetched when nothing is wrong.
    private func hasFailedReport(_ session: CommandContext) -> Bool {
        let prefix = SystemKeys.reports
        let request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        var isFound = false
        let _: RangeResponse? = try? session.call("read unit states") { client, then in
            client.scan(
                request, session.retryPolicy,
                onPart: { part in
                    for pair in part.kvs where !isFound {
                        isFound = (try? UnitReport(decoding: pair.value.span))?.active == "failed"
                    }
                }, then: then)
        }
        return isFound
    }

    var json: [JSON.Member] {
        [
            .init("machines", .integer(machines)), .init("units", .integer(units)),
            .init("units_waiting", .integer(waiting)),
        ]
    }
}

extension JSON {
    func adding(_ more: [Member]) -> JSON {
        guard case .object(let members) = self else { return self }
        return .object(members + more)
    }
}

/// Fetches the member list, the alarms and the status of every member.
final class StatusCollector {
    private let session: CommandContext
    private let client: Client
    private var statuses: [UInt64: (StatusResponse, Address)] = [:]
    private var unreachable: [(address: Address, why: String)] = []
    private var members: MemberListResponse?
    private var alarms = AlarmsResponse()
    private var connectedPeers: [UInt64] = []
    private var open = 0

    init(_ session: CommandContext, _ client: Client) {
        self.session = session
        self.client = client
    }

    private var patience: CallPolicy {
        let span = min(session.globalOptions.timeout?.span ?? Limits.timeout, Limits.memberTimeout)
        return CallPolicy(timeout: span, rounds: 1)
    }

    func collect() throws(CommandError) -> ClusterReport {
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
    var isMemberJoining: Bool {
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
