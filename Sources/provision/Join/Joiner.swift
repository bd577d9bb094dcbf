package import Base
internal import TLS

/// Takes a machine into its cluster, and keeps its certificate current.
///
/// An attempt begins with `observed`, runs one step at a time, and ends with `retry`. What has been done
/// is known only from the next observation, so an attempt after a crash is like any other.
package struct Joiner: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        /// A member signs its own certificate.
        case signCertificate(addresses: [String])
        /// Sends JOIN to a member. A worker saves the CA and the certificate that it gets.
        case requestAdmission(member: String, addresses: [String], withToken: Bool)
        case markWorker
        case writeStoreConfig(StoreConfig)
        case restartStore
        /// Creates the first users, and turns access control on.
        case enableAccessControl
        case writeClusterConfig
        case startDaemons
    }

    /// A member's answer to JOIN_STATUS.
    package enum Probe: Equatable, Sendable {
        case joined, notJoined
        /// Its CA is not the one in the token.
        case otherCluster
        case unreachable(String)
    }

    package enum Event: Equatable, Sendable {
        case observed(MachineState)
        case probed(String, Probe, round: Int)
        case succeeded
        case failed(JoinFailure)
    }

    package enum Effect: Equatable, Sendable {
        case probe(String, round: Int)
        case perform(Step)
        case report(JoinStatus)
        /// Observe the machine again after this time.
        case retry(after: Instant.Span)
    }

    private enum Phase: Equatable {
        /// → `running`, `probing` with an observation.
        case idle
        /// The first step is under way. → `probing` or `idle` after the last, → `idle` on a failure.
        case running([Step], thenProbes: Bool)
        /// → `running` to found or join, → `idle` if neither is possible yet.
        case probing([String: Probe])
    }

    private let settings: JoinSettings
    private var machine = MachineState(name: "", addresses: [], now: 0)
    private var phase = Phase.idle
    private var round = 0
    private var delay = Limits.firstRetry
    /// The member that the last unfinished attempt asked. Others are preferred.
    private var lastAsked: String?
    /// The address that a worker last got a certificate for. A member may have left it out.
    private var certifiedAddress: String?

    package init(_ settings: JoinSettings) { self.settings = settings }

    package mutating func step(_ event: Event) -> [Effect] {
        switch (event, phase) {
        case (.observed(let state), .idle):
            machine = state
            return begin()
        case (.probed(let address, let probe, round), .probing(var answers)):
            answers[address] = probe
            return decide(answers)
        case (.succeeded, .running(let steps, let thenProbes)):
            if case .requestAdmission(_, let addresses, _) = steps[0] {
                certifiedAddress = addresses.first
            }
            return run(Array(steps.dropFirst()), thenProbes: thenProbes)
        case (.failed(let failure), .running): return fail(failure)
        case (.observed, _), (.probed, _), (.succeeded, _), (.failed, _): return []
        }
    }

    // MARK: The start of an attempt

    private mutating func begin() -> [Effect] {
        if let conflict { return stop(JoinStatus(.refused, conflict), for: Limits.slowRetry) }
        guard address != nil || machine.cluster != nil else {
            return fail(.transient("waiting for a network address"))
        }
        let signing: [Step] =
            settings.role == .member && machine.hasPinnedCA && needsCertificate
            ? [.signCertificate(addresses: certificateAddresses)] : []
        guard machine.cluster == nil else {
            guard machine.hasStartedDaemons else { return run(signing + [.startDaemons]) }
            guard signing.isEmpty else { return run(signing + afterRenewal) }
            return run([], thenProbes: settings.role == .worker && needsCertificate)
        }
        switch machine.store?.stage {
        case .bootstrap, .founder: return run(signing + founding)
        case .joiner, nil: return run(signing, thenProbes: true)
        }
    }

    /// Why this machine cannot be what the settings say.
    private var conflict: String? {
        if let fault = Join.fault(inName: machine.name) {
            return "the host name is '\(machine.name)', but \(fault)"
        }
        if machine.hasForeignStoreConfig {
            return "/etc/martlet/store has a configuration that was not written for "
                + "'\(machine.name)'. If the host name has changed, restore it; otherwise remove "
                + "that file, or the cluster section of the cloud-config"
        }
        guard machine.cluster != nil || machine.store != nil else {
            guard machine.hasStoreData else { return nil }
            return "this machine has the store data of another cluster. Save it, and run "
                + "'martlet machine reset'"
        }
        guard machine.hasPinnedCA else {
            return "this machine is in a cluster already, and the token belongs to another cluster"
        }
        let user = settings.role.user(machine.name)
        guard let known = machine.certificate?.commonName, known != user else { return nil }
        return "this machine joined as '\(known)' and cannot become '\(user)'; restore its host "
            + "name and role"
    }

    /// A member keeps the address that its store was configured with.
    private var address: String? {
        guard settings.role == .member else { return machine.addresses.first }
        return machine.store?.address
            ?? settings.members.map(\.address).first(where: machine.addresses.contains)
            ?? machine.addresses.first
    }

    private var certificateAddresses: [String] {
        let local = settings.role == .member ? "127.0.0.1" : nil
        return [address, machine.addresses.first, local].compactMap { $0 }.withoutRepeats
    }

    private var hasValidCertificate: Bool { machine.certificate?.isValid(at: machine.now) == true }

    /// A daemon that has started without a valid certificate does not load the new one.
    private var afterRenewal: [Step] { hasValidCertificate ? [] : [.startDaemons] }

    private var needsCertificate: Bool {
        guard let certificate = machine.certificate, !certificate.isDue(at: machine.now),
            certificate.commonName == settings.role.user(machine.name)
        else { return true }
        return certificateAddresses.contains {
            !certificate.addresses.contains($0)
                && (settings.role == .member || $0 != certifiedAddress)
        }
    }

    // MARK: Founding or joining

    private var targets: [String] {
        (settings.members.map(\.address) + (machine.cluster ?? [])).withoutRepeats
            .filter { !machine.addresses.contains($0) && Join.unicastAddress($0) != nil }
    }

    private mutating func probe() -> [Effect] {
        round += 1
        return targets.map { .probe($0, round: round) } + decide([:])
    }

    private mutating func decide(_ answers: [String: Probe]) -> [Effect] {
        let joined = targets.filter { answers[$0] == .joined }
        let isComplete = answers.count == targets.count
        let member = joined.first { $0 != lastAsked } ?? (isComplete ? joined.first : nil)
        guard member != nil || isComplete else {
            phase = .probing(answers)
            return []
        }
        guard settings.role == .worker || machine.hasPinnedCA else {
            return fail(
                .refused("the token belongs to another cluster than 'ca-cert' of the cloud-config"))
        }
        if let member {
            lastAsked = member
            return announce("joining through \(member)") + run(joining(member))
        }
        let unjoined = targets.count { answers[$0] == .notJoined }
        guard isFounder, 2 * (unjoined + 1) > settings.members.count else {
            return fail(obstacle(answers))
        }
        return announce("bootstrapping the cluster") + run(founding)
    }

    private var isFounder: Bool {
        settings.role == .member && machine.store == nil && machine.cluster == nil
            && address == settings.members[0].address
    }

    private func obstacle(_ answers: [String: Probe]) -> JoinFailure {
        if !targets.contains(where: { answers[$0] == .notJoined }),
            let other = targets.first(where: { answers[$0] == .otherCluster })
        {
            return .refused(
                "the token belongs to another cluster than the member at \(other): the hash in it "
                    + "is not that of the member's CA")
        }
        let details = targets.map { target in
            switch answers[target] {
            case .unreachable(let why): why
            case .otherCluster: "\(target) belongs to another cluster"
            case .notJoined, .joined, nil: "\(target) has not joined yet"
            }
        }
        let goal =
            isFounder
            ? "a majority of the listed members, to bootstrap the cluster"
            : "a member that has joined"
        return .transient("waiting for \(goal): \(details.joined(separator: "; "))")
    }

    private var founding: [Step] {
        guard let address else { preconditionFailure("a founder has an address") }
        return [
            .writeStoreConfig(StoreConfig(.bootstrap, address: address)), .restartStore,
            .enableAccessControl, .writeStoreConfig(StoreConfig(.founder, address: address)),
            .restartStore, .writeClusterConfig, .startDaemons,
        ]
    }

    private func joining(_ member: String) -> [Step] {
        let isRenewal = machine.cluster != nil
        let admission = Step.requestAdmission(
            member: member, addresses: certificateAddresses,
            withToken: !isRenewal || !hasValidCertificate)
        if isRenewal { return [admission, .writeClusterConfig] + afterRenewal }
        guard settings.role == .member, let address else {
            return [admission, .markWorker, .writeClusterConfig, .startDaemons]
        }
        return [
            admission, .writeStoreConfig(StoreConfig(.joiner(member), address: address)),
            .restartStore,
            .writeClusterConfig, .startDaemons,
        ]
    }

    // MARK: Steps

    private mutating func run(_ steps: [Step], thenProbes: Bool = false) -> [Effect] {
        if let step = steps.first {
            phase = .running(steps, thenProbes: thenProbes)
            return [.perform(step)]
        }
        if thenProbes { return probe() }
        delay = Limits.firstRetry
        lastAsked = nil
        let status = JoinStatus(.joined, "joined as \(settings.role) '\(machine.name)'")
        return stop(status, for: Limits.renewalCheck)
    }

    private func announce(_ message: String) -> [Effect] {
        machine.cluster == nil ? [.report(JoinStatus(.joining, message))] : []
    }

    private mutating func fail(_ failure: JoinFailure) -> [Effect] {
        let pause = delay
        delay = min(Instant.Span(nanoseconds: 2 * delay.nanoseconds), Limits.longestRetry)
        if machine.cluster != nil, machine.hasStartedDaemons {
            let isUrgent = machine.certificate?.isValid(at: machine.now) != true
            return stop(
                JoinStatus(.joined, "cannot renew the certificate: \(failure)"),
                for: isUrgent ? pause : Limits.slowRetry)
        }
        switch failure {
        case .transient(let why): return stop(JoinStatus(.joining, why), for: pause)
        case .refused(let why): return stop(JoinStatus(.refused, why), for: Limits.slowRetry)
        }
    }

    private mutating func stop(_ status: JoinStatus, for pause: Instant.Span) -> [Effect] {
        phase = .idle
        return [.report(status), .retry(after: pause)]
    }
}
