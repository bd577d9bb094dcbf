import Base
import TLS
import Testing

@testable import Join

private let day: Int64 = 86_400

/// A machine whose steps change its state as the daemon's do.
struct JoiningMachine {
    let settings: JoinSettings
    var joiner: Joiner
    var state: MachineState
    var answers: [String: Joiner.Probe] = [:]
    var failure: (Joiner.Step) -> JoinFailure? = { _ in nil }
    /// The daemon is killed after so many more steps.
    var stepsToLive = Int.max
    var steps: [Joiner.Step] = []
    var probed: [String] = []
    var status: JoinStatus?
    var pause: Instant.Span?
    var hasAccessControl = false

    init(_ role: MachineRole, _ number: Int, listed: Int = 3) throws {
        settings = try JoinSettings(
            role: role.rawValue, members: (1...listed).map { "10.0.0.\($0)" }, token: sampleToken)
        joiner = Joiner(settings)
        state = MachineState(name: "n\(number)", addresses: ["10.0.0.\(number)"], now: 1000 * day)
        state.hasPinnedCA = true
        state.announcedAddress = state.chosenAddress
    }

    /// The last address is the one that leads to the members.
    mutating func setAddresses(_ addresses: String...) {
        (state.addresses, state.chosenAddress) = (addresses, addresses.last)
    }

    mutating func attempt() {
        (steps, probed) = ([], [])
        var effects = joiner.step(.observed(state))
        while !effects.isEmpty {
            switch effects.removeFirst() {
            case .report(let new):
                status = new
                state.hasStartedDaemons = new.state == .joined
            case .retry(let span): pause = span
            case .probe(let address, let round):
                probed.append(address)
                let answer = answers[address] ?? .unreachable("\(address) is down")
                effects += joiner.step(.probed(address, answer, round: round))
            case .perform(let step):
                steps.append(step)
                if let failure = failure(step) {
                    effects += joiner.step(.failed(failure))
                    continue
                }
                perform(step)
                stepsToLive -= 1
                guard stepsToLive != 0 else {
                    joiner = Joiner(settings)
                    return
                }
                effects += joiner.step(.succeeded)
            }
        }
    }

    /// Two attempts, far enough apart that the first member stops waiting for the last ones.
    mutating func persist() {
        attempt()
        guard status?.state != .joined else { return }
        state.now += Limits.foundingGrace
        attempt()
    }

    private mutating func perform(_ step: Joiner.Step) {
        switch step {
        case .signCertificate(let addresses): certify(addresses)
        case .requestAdmission(_, let addresses, _):
            if settings.role == .worker { certify(addresses.filter { $0 != "10.88.0.1" }) }
        case .requestPromotion(_, let addresses): certify(addresses)
        case .endPromotion: state.isPromoting = false
        case .writeStoreConfig(let config):
            #expect(config.stage != .founder || hasAccessControl, "an open store is reachable")
            state.store = config
        case .enableAccessControl: (hasAccessControl, state.recovery) = (true, nil)
        case .remember(let member): state.knownMember = member
        case .writeClusterConfig: state.cluster = settings.storeHosts(known: state.storeMembers)
        case .announceAddress(let address): state.announcedAddress = address
        case .markWorker, .restartStore, .confirmIdentity, .startDaemons, .leave: break
        }
    }

    private mutating func certify(_ addresses: [String]) {
        state.certificate = CertificateState(
            commonName: settings.role.user(state.name), addresses: addresses,
            validity: Issuer.Validity(from: state.now - day, to: state.now + 90 * day))
    }

    static func joined(_ role: MachineRole, _ number: Int) throws -> JoiningMachine {
        var machine = try JoiningMachine(role, number)
        machine.answers = ["10.0.0.1": .joined]
        machine.attempt()
        try #require(machine.status?.state == .joined)
        return machine
    }
}
