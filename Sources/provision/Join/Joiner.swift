package import Base
internal import ClusterModel
internal import TLS

/// Takes a machine into its cluster, and keeps its certificate and its address current.
///
/// An attempt begins with `observed`, runs one step at a time, and ends with `retry`. What has been done
/// is known only from the next observation, so an attempt after a crash is like any other.
package struct Joiner: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        /// A member signs its own certificate.
        case signCertificate(addresses: [String])
        /// Sends JOIN to a member. A worker saves the CA and the certificate that it gets.
        case requestAdmission(member: String, addresses: [String], withToken: Bool)
        /// A worker sends JOIN with a member's certificate, and installs that only once it is admitted.
        case requestPromotion(member: String, addresses: [String])
        case endPromotion
        case markWorker
        /// Saves `MachineState.knownMember`.
        case remember(member: String)
        case writeStoreConfig(StoreConfig)
        case restartStore
        /// Creates the first users, turns access control on, and ends a recovery with its record.
        case enableAccessControl
        /// Makes sure that the store at this member has this machine's `Identity`. A recovery may have
        /// replaced the cluster between the admission and the join of the store.
        case confirmIdentity(member: String, isRequired: Bool)
        case writeClusterConfig
        case startDaemons
        /// Tells the other daemons the machine's address, which its certificate has by now.
        case announceAddress(String)
        /// Stops the store, the scheduler, the ingress and the cluster's units.
        case leave
    }

    /// A member's answer to JOIN_STATUS.
    package enum Probe: Equatable, Sendable {
        case joined, notJoined
        /// It has not joined, but has seen a member that has.
        case knowsCluster
        /// Its CA is not the one in the token.
        case otherCluster
        /// It has the same CA, but not the cluster that this machine has left.
        case otherFounding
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
    /// Since when a majority of the listed members has been ready to bootstrap.
    private var majoritySince: Int64?
    private var wasRefused = false
    private var hasLeft = false
    /// Why the last attempt has left the machine without the address that it should have.
    package private(set) var addressFailure: String?

    package init(_ settings: JoinSettings) { self.settings = settings }

    package mutating func step(_ event: Event) -> [Effect] {
        switch (event, phase) {
        case (.observed(let state), .idle):
            machine = state
            return begin()
        case (.probed(let address, let probe, round), .probing(var answers)):
            answers[address] = probe
            return decide(answers)
        case (.observed(let state), .probing) where state.isRemoved:
            machine = state
            return begin()
        case (.succeeded, .running([.leave], _)):
            hasLeft = true
            return begin()
        case (.failed(let failure), .running([.leave], _)):
            let message = "this machine was removed from the cluster, but \(failure)"
            return stop(JoinStatus(.removed, message), for: Limits.longestRetry)
        case (.succeeded, .running(let steps, let thenProbes)):
            if case .requestAdmission(_, let addresses, _) = steps[0] {
                certifiedAddress = addresses.first
            }
            if case .writeStoreConfig(let config) = steps[0] { machine.store = config }
            return run(Array(steps.dropFirst()), thenProbes: thenProbes)
        case (.failed(let failure), .running(let steps, _)):
            guard case .confirmIdentity(_, isRequired: false) = steps[0] else {
                return fail(failure)
            }
            return step(.succeeded)
        case (.observed, _), (.probed, _), (.succeeded, _), (.failed, _): return []
        }
    }

    // MARK: The start of an attempt

    private mutating func begin() -> [Effect] {
        if machine.isRemoved {
            let status = JoinStatus(.removed, RemovedMachine.notice)
            return hasLeft ? stop(status, for: Limits.slowRetry) : run([.leave])
        }
        if let job = machine.recovery, job.isRunning {
            return stop(JoinStatus(.joining, job.activity), for: Limits.longestRetry)
        }
        if let conflict { return stop(JoinStatus(.refused, conflict), for: Limits.slowRetry) }
        guard address != nil || machine.cluster != nil else {
            return fail(.transient(own.absence))
        }
        if machine.isPromoting { return run([], thenProbes: true) }
        let signing: [Step] =
            settings.role == .member && machine.hasPinnedCA && needsCertificate
            ? [.signCertificate(addresses: certificateAddresses)] : []
        guard machine.cluster == nil else {
            guard machine.hasStartedDaemons else { return run(signing + ending) }
            return maintain(after: signing.isEmpty ? [] : signing + afterRenewal)
        }
        guard machine.recovery?.phase != .ready else { return run(signing + founding) }
        switch machine.store?.stage {
        case .bootstrap, .founder: return run(signing + founding)
        case .joiner, nil: return run(signing, thenProbes: true)
        }
    }

    /// What is left once cluster.conf exists. The daemons of a self-founded machine began with that file.
    private var ending: [Step] {
        machine.isSelfFounded ? [.enableAccessControl] + announcement : [.startDaemons]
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
        guard machine.cluster != nil || machine.store != nil || machine.recovery?.phase == .ready
        else {
            guard machine.hasStoreData else { return nil }
            return "this machine has the store data of another cluster. Save it, and run "
                + "'martlet machine reset'"
        }
        guard machine.hasPinnedCA else {
            return "this machine is in a cluster already, and the token belongs to another cluster"
        }
        let user = settings.role.user(machine.name)
        guard let known = machine.certificate?.commonName, known != user, !machine.isPromoting
        else { return nil }
        return "this machine joined as '\(known)' and cannot become '\(user)'; restore its host "
            + "name and role"
    }

    private var own: MachineAddress { MachineAddress(settings: settings, machine: machine) }

    package var address: String? { own.current }

    private var certificateAddresses: [String] { own.certified }

    private var hasValidCertificate: Bool { machine.certificate?.isValid(at: machine.now) == true }

    /// A daemon that has started without a valid certificate does not load the new one.
    private var afterRenewal: [Step] { hasValidCertificate ? [] : [.startDaemons] }

    /// The store may have been recovered from before this worker joined.
    private var mayBeForgotten: Bool {
        machine.certificate.map { $0.issued < machine.recoveredAt } ?? false
    }

    private var needsCertificate: Bool {
        guard let certificate = machine.certificate, !certificate.isDue(at: machine.now),
            !mayBeForgotten,
            certificate.commonName == settings.role.user(machine.name)
        else { return true }
        return certificateAddresses.contains {
            !certificate.addresses.contains($0)
                && (settings.role == .member || $0 != certifiedAddress)
        }
    }

    // MARK: After joining

    private mutating func maintain(after renewal: [Step]) -> [Effect] {
        let steps = renewal + (hasOutdatedEndpoints ? [.writeClusterConfig] : [])
        if own.move != nil || settings.role == .worker && needsCertificate {
            return run(steps, thenProbes: true)
        }
        let isMoveUnfinished =
            settings.role == .member && own.hasChanged
        return run(steps + (isMoveUnfinished ? [.restartStore] : []) + announcement)
    }

    /// The old address must be silent, or this machine may be a copy of the member's disk. Another member
    /// must respond, or the card that leads to them may just be down.
    private mutating func move(to config: StoreConfig, _ answers: [String: Probe]) -> [Effect] {
        guard answers.count == targets.count else {
            phase = .probing(answers)
            return []
        }
        if let address, answers[address] == .joined {
            return stay(because: "a member still responds at \(address)")
        }
        guard own.isOnlyMember || answers.values.contains(.joined) else {
            return stay(because: "no other member responds")
        }
        // A store that starts with a new address tells the other members.
        return run([.writeStoreConfig(config), .restartStore, .announceAddress(config.address)])
    }

    private mutating func stay(because reason: String) -> [Effect] {
        addressFailure = own.failure(obstacle: reason)
        return stop(JoinStatus(.joined, addressFailure ?? reason), for: Limits.longestRetry)
    }

    private var announcement: [Step] { own.unannounced.map { [.announceAddress($0)] } ?? [] }

    private var hasOutdatedEndpoints: Bool {
        let hosts = machine.cluster ?? []
        guard machine.storeMembers.isEmpty else {
            return Set(hosts) != Set(settings.storeHosts(known: machine.storeMembers))
        }
        return !settings.members.map(\.address).allSatisfy(hosts.contains)
    }

    // MARK: Founding or joining

    private var targets: [String] {
        let former = own.move == nil ? nil : address
        let members = machine.cluster ?? machine.lastCluster?.members ?? []
        let known = members + [machine.knownMember, former].compactMap { $0 }
        return (settings.members.map(\.address) + known).withoutRepeats
            .filter { !machine.addresses.contains($0) && Join.unicastAddress($0) != nil }
    }

    private mutating func probe() -> [Effect] {
        round += 1
        return targets.map { .probe($0, round: round) } + decide([:])
    }

    private mutating func decide(_ answers: [String: Probe]) -> [Effect] {
        if let config = own.move, !machine.isPromoting { return move(to: config, answers) }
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
            let isNews = settings.role == .member && machine.knownMember == nil
            let memory: [Step] = isNews ? [.remember(member: member)] : []
            return announce("joining through \(member)") + run(memory + joining(member))
        }
        let unjoined = targets.count { answers[$0] == .notJoined }
        guard isFounder, !knowsCluster(answers), 2 * (unjoined + 1) > settings.members.count else {
            majoritySince = nil
            return fail(obstacle(answers))
        }
        // A member that does not respond may have a cluster's data. Its workers need time to say so.
        let since = min(majoritySince ?? machine.now, machine.now)
        majoritySince = since
        guard unjoined == targets.count || machine.now >= since + Limits.foundingGrace else {
            return fail(obstacle(answers))
        }
        return announce("bootstrapping the cluster") + run(founding)
    }

    /// Whether a cluster exists although no member of it has responded.
    private func knowsCluster(_ answers: [String: Probe]) -> Bool {
        machine.knownMember != nil || machine.formerCluster != nil
            || targets.contains { answers[$0] == .knowsCluster }
            || machine.hasSeenWorker && targets.contains { answers[$0] != .notJoined }
    }

    private var isFounder: Bool {
        settings.role == .member && machine.store == nil && machine.cluster == nil
            && machine.addresses.contains(settings.members[0].address)
    }

    private func obstacle(_ answers: [String: Probe]) -> JoinFailure {
        if !targets.contains(where: { answers[$0] == .notJoined }),
            let other = targets.first(where: { answers[$0] == .otherCluster })
        {
            return .refused(
                "the token belongs to another cluster than the member at \(other): the hash in it "
                    + "is not that of the member's CA. If the CA was rotated, use the current cloud-config"
            )
        }
        let details = targets.map { target in
            switch answers[target] {
            case .unreachable(let why): why
            case .otherCluster: "\(target) belongs to another cluster"
            case .otherFounding: "\(target) belongs to a cluster that was founded separately"
            case .notJoined, .knowsCluster, .joined, nil: "\(target) has not joined yet"
            }
        }
        if machine.formerCluster != nil {
            let goal =
                "waiting for a member of the cluster that this machine has left, or for 'martlet "
                + "cluster recover'. To give that cluster up, run 'martlet machine reset --local "
                + "--new-cluster'"
            return .transient(([goal] + details).joined(separator: "; "))
        }
        let goal =
            if machine.cluster == nil, settings.role == .member, knowsCluster(answers) {
                "a member of the existing cluster, or for '\(JoinStatus.recoveryCommand)'"
            } else if isFounder {
                (majoritySince == nil ? "a majority of the" : "the other")
                    + " listed members, to bootstrap the cluster"
            } else {
                "a member that has joined"
            }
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
        let isRenewal = machine.cluster != nil && !machine.isPromoting
        let admission: Step =
            machine.isPromoting
            ? .requestPromotion(member: member, addresses: certificateAddresses)
            : .requestAdmission(
                member: member, addresses: certificateAddresses,
                withToken: !isRenewal || !hasValidCertificate || mayBeForgotten && wasRefused)
        if isRenewal { return [admission, .writeClusterConfig] + announcement + afterRenewal }
        guard settings.role == .member, let address else {
            return [admission, .markWorker, .writeClusterConfig, .startDaemons]
        }
        // systemd restarts the store of an earlier attempt. If that has joined a recovered cluster, the
        // admission would remove it as a lost machine's.
        var earlier: [Step] = []
        if case .joiner(let former) = machine.store?.stage {
            earlier = [.confirmIdentity(member: former, isRequired: false)]
        }
        return earlier + [
            admission, .writeStoreConfig(StoreConfig(.joiner(member), address: address)),
            .restartStore, .confirmIdentity(member: member, isRequired: true), .writeClusterConfig,
            .startDaemons,
        ] + (machine.isPromoting ? [.endPromotion] : [])
    }

    // MARK: Steps

    private mutating func run(_ steps: [Step], thenProbes: Bool = false) -> [Effect] {
        if let step = steps.first {
            phase = .running(steps, thenProbes: thenProbes)
            return [.perform(step)]
        }
        if thenProbes { return probe() }
        delay = Limits.firstRetry
        (lastAsked, wasRefused) = (nil, false)
        addressFailure = own.failure()
        let status = JoinStatus(
            .joined, addressFailure ?? "joined as \(settings.role) '\(machine.name)'")
        return stop(status, for: Limits.renewalCheck)
    }

    private func announce(_ message: String) -> [Effect] {
        machine.cluster == nil ? [.report(JoinStatus(.joining, message))] : []
    }

    private mutating func fail(_ failure: JoinFailure) -> [Effect] {
        if case .refused = failure { wasRefused.toggle() }
        let pause = delay
        delay = min(Instant.Span(nanoseconds: 2 * delay.nanoseconds), Limits.longestRetry)
        if machine.cluster != nil, machine.hasStartedDaemons {
            let isMoving = own.move != nil || own.hasChanged
            let isUrgent = !hasValidCertificate || mayBeForgotten || isMoving || machine.isPromoting
            let goal =
                machine.isPromoting
                ? "become a member"
                : isMoving ? "change this machine's address" : "renew the certificate"
            addressFailure = own.failure(obstacle: failure.description)
            return stop(
                JoinStatus(.joined, addressFailure ?? "cannot \(goal): \(failure)"),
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
