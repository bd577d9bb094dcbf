package import Base
package import Client
package import ClusterModel
internal import EventLoop
internal import Wire

/// Fetches the member list, the alarms and the status of every member.
///
/// One look cannot tell an election from a lost leader, or a short lag from a member that is stuck.
/// While it sees either, the survey asks again, until its timeout.
package final class StoreSurvey {
    package struct Findings {
        package var report: StoreReport
        /// A member is still catching up, or the client has more addresses than there are members
        /// and one of them does not answer. A new cluster is healthy from its first member on.
        package var isMemberJoining: Bool
    }

    private let client: Client
    private let timeout: Instant.Span
    private let started: Instant
    private var then: ((Findings) -> Void)?
    private var statuses: [UInt64: (status: StatusResponse, address: Address)] = [:]
    private var asked: [Address] = []
    private var unreachable: [(address: Address, failure: ClientFailure)] = []
    private var members: [MemberInfo]?
    /// Nil until they have been asked for, which they are only if a member counts any.
    private var alarms: AlarmsResponse?
    /// Nil until a member has been asked which peers it is connected to.
    private var connectedPeers: [UInt64]?
    /// The applied index of each member when it was first seen to lag, and the time.
    private var lags: [UInt64: (index: UInt64, since: Instant)] = [:]
    private var open = 0
    /// The requests and the pause of a further look that are under way.
    private var rechecks = 0
    private var pause = Limits.surveyPause

    package static func run(
        with client: Client, timeout: Instant.Span = Limits.memberTimeout,
        then: @escaping (Findings) -> Void
    ) {
        StoreSurvey(client, min(timeout, Limits.memberTimeout), then).start()
    }

    private init(_ client: Client, _ timeout: Instant.Span, _ then: @escaping (Findings) -> Void) {
        (self.client, self.timeout, self.then) = (client, timeout, then)
        started = client.loop.now
    }

    private var policy: CallPolicy { CallPolicy(timeout: timeout, rounds: 1) }

    private func start() {
        for address in client.addresses { requestStatus(address) }
        requestMembers(attempts: 2)
    }

    /// An endpoint that does not answer uses up the first attempt, and is avoided by the second.
    private func requestMembers(attempts: Int) {
        open += 1
        client.members(policy) { [self] outcome in
            members = try? outcome.get().members
            if case .failure(.timedOut) = outcome, attempts > 1, !statuses.isEmpty {
                requestMembers(attempts: attempts - 1)
            }
            completed()
        }
    }

    private func requestAlarms() {
        open += 1
        alarms = AlarmsResponse()
        client.alarms(policy) { [self] outcome in
            alarms = (try? outcome.get()) ?? alarms
            completed()
        }
    }

    private func requestStatus(_ address: Address, isRecheck: Bool = false) {
        open += 1
        if isRecheck { rechecks += 1 } else { asked.append(address) }
        client.status(of: address, policy) { [self] outcome in
            if isRecheck { rechecks -= 1 }
            record(outcome, from: address)
            completed()
        }
    }

    private func record(_ outcome: Result<StatusResponse, ClientFailure>, from address: Address) {
        switch outcome {
        case .success(let status):
            let id = status.header?.memberID ?? 0
            statuses[id] = (status, statuses[id]?.address ?? address)
        case .failure(let failure):
            statuses = statuses.filter { $1.address != address }
            unreachable.append((address, failure))
        }
    }

    private static func reason(_ failure: ClientFailure) -> String {
        guard case .unreachable(let tried) = failure, let first = tried.first else {
            return failure.message
        }
        return first.reason
    }

    private func completed() {
        open -= 1
        let silent = (members ?? []).filter { statuses[$0.id] == nil }
        for address in silent.flatMap(\.addresses) where !asked.contains(address) {
            requestStatus(address)
        }
        if alarms == nil, statuses.values.contains(where: { $0.status.alarms > 0 }) {
            requestAlarms()
        }
        let report = report()
        noteLags(report)
        if rechecks == 0, !isSettled(report), client.loop.now < started + timeout { recheck() }
        if open == 0, connectedPeers == nil { requestPeers() }
        guard open == 0 else { return }
        let isShort = members?.count ?? 0 < client.addresses.count && !unreachable.isEmpty
        then.take()?(
            Findings(
                report: report,
                isMemberJoining: isShort || report.members.contains(where: \.isJoining)))
    }

    // MARK: Further looks

    private func noteLags(_ report: StoreReport) {
        for (id, answer) in statuses where lags[id] == nil && report.lag(answer.status) > 0 {
            lags[id] = (answer.status.appliedIndex, client.loop.now)
        }
    }

    /// Since when the member has lagged and applied nothing.
    private func standstill(of id: UInt64) -> Instant? {
        lags[id].flatMap { $0.index == statuses[id]?.status.appliedIndex ? $0.since : nil }
    }

    private func isSettled(_ report: StoreReport) -> Bool {
        report.members.allSatisfy { member in
            guard let status = member.status, !member.isJoining else { return true }
            return status.leaderID == report.leading?.id && standstill(of: member.id) == nil
        }
    }

    private func recheck() {
        open += 1
        rechecks += 1
        let timer = Timer(on: client.loop) { [self] timer in
            timer.close()
            rechecks -= 1
            for answer in statuses.values { requestStatus(answer.address, isRecheck: true) }
            completed()
        }
        timer.start(at: min(client.loop.now + pause, started + timeout))
        pause = Instant.Span(nanoseconds: pause.nanoseconds * 2)
    }

    /// On a member's unix socket we need no certificate, so that member vouches for the others.
    private func requestPeers() {
        guard unreachable.contains(where: \.failure.requiresTLS),
            let address = statuses.min(by: { $0.key < $1.key })?.value.address
        else { return }
        open += 1
        client.metrics(of: address, policy) { [self] outcome in
            let text = String(decoding: (try? outcome.get())?.text ?? [], as: UTF8.self)
            let family = MetricsText(text).families.first { $0.name == "etcd_network_active_peers" }
            connectedPeers = (family?.samples ?? []).filter { $0.value == 1 }
                .compactMap { $0.label("Remote").flatMap { Hex.number($0) } }
            completed()
        }
    }

    // MARK: The report

    private func report() -> StoreReport {
        var report = listedMembers()
        report.endpoints = statuses.values.map(\.status).sorted { $0.name < $1.name }
        return report
    }

    private func listedMembers() -> StoreReport {
        guard let members else {
            let heard = statuses.sorted { $0.key < $1.key }.map { id, answer in
                member(id, StoreReport.name(answer.status), addresses: [])
            }
            let unheard = unreachable.map {
                StoreReport.Member(
                    id: 0, name: $0.address.description,
                    response: .unreachable(StoreSurvey.reason($0.failure)))
            }
            return StoreReport(heard + unheard)
        }
        return StoreReport(
            members.map(member).sorted { ($0.name, $0.id) < ($1.name, $1.id) },
            alarms: alarms ?? AlarmsResponse())
    }

    private func member(_ info: MemberInfo) -> StoreReport.Member {
        var member = member(
            info.id, info.name.isEmpty ? Hex.id(info.id) : info.name, addresses: info.addresses)
        (member.isLearner, member.isJoining) = (info.learner, info.learner && !info.standing)
        (member.peerAddress, member.clientAddresses) = (info.peerAddress, info.clientAddresses)
        return member
    }

    private func member(_ id: UInt64, _ name: String, addresses: [Address]) -> StoreReport.Member {
        var member = StoreReport.Member(id: id, name: name, response: response(id, addresses))
        member.isStalled =
            standstill(of: id).map {
                client.loop.now.since($0).nanoseconds >= Limits.memberTimeout.nanoseconds / 2
            } ?? false
        return member
    }

    private func response(_ id: UInt64, _ addresses: [Address]) -> StoreReport.Response {
        if let answer = statuses[id] {
            return .status(answer.status, at: answer.address.description)
        }
        guard let failure = unreachable.last(where: { addresses.contains($0.address) })?.failure
        else {
            return .unreachable("no known client address")
        }
        let isConnected = failure.requiresTLS && connectedPeers?.contains(id) == true
        return isConnected ? .behindTLS : .unreachable(StoreSurvey.reason(failure))
    }
}

extension MemberInfo {
    fileprivate var addresses: [Address] { clientAddresses.compactMap { try? Address($0) } }
}
