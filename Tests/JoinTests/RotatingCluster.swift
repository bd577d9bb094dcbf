import TLS
import Wire

@testable import Join

/// Machines, a store and an operator's folder, which do what the cores decide.
struct RotatingCluster {
    static let validity = Issuer.Validity(from: 0, to: 4_000_000_000)

    struct Machine {
        let name: String
        let role: MachineRole
        let key = PrivateKey.make()
        var trust: MachineTrust
        var certificate: Certificate
        var issuers: [Issuer]
        var report: TrustReport?
        var isOnline = true
        var runsOlderRelease = false

        init(_ name: String, _ role: MachineRole, _ ca: Issuer) {
            (self.name, self.role, issuers) = (name, role, role == .member ? [ca] : [])
            trust = MachineTrust(Authorities(only: Authority(ca.certificate)))
            certificate = ca.issue(.client(role.user(name)), for: key.publicKey, validity)
        }

        var identity: Identity {
            Identity(
                role: role, machineID: name,
                publicKey: String(decoding: key.publicKey.pem, as: UTF8.self),
                addresses: [])
        }

        func issuer(of authority: Authority) -> Issuer? {
            issuers.first { $0.certificate.fingerprint == authority.fingerprint }
        }

        func accepts(_ other: Certificate) -> Bool {
            trust.authorities.trusted.contains { other.isSigned(by: $0.certificate) }
        }
    }

    let first = Issuer.makeCA(named: "Martlet", validity)
    var record: Authorities
    var machines: [Machine]
    /// The folder's ca.key, next.key and the CA of its cloud-configs.
    var current: Issuer
    var next: Issuer?
    var configured: Issuer

    init() {
        (record, current, configured) = (
            Authorities(only: Authority(first.certificate)), first, first
        )
        machines = [
            Machine("m1", .member, first), Machine("m2", .member, first),
            Machine("w1", .worker, first),
        ]
    }

    var observation: Rotation.Observation {
        let newest = [next, current].compactMap { $0 }.first {
            $0.certificate.fingerprint == record.newest.fingerprint
        }
        return Rotation.Observation(
            authorities: record,
            machines: machines.map {
                Rotation.Machine(
                    name: $0.name, identity: $0.identity, report: $0.report, isOnline: $0.isOnline,
                    memberHost: $0.role == .member ? $0.name : nil)
            }, key: current.certificate.fingerprint, nextKey: next?.certificate.fingerprint,
            token: newest.map { TokenRecord(JoinToken(of: $0), note: "", created: 1) })
    }

    @discardableResult
    mutating func step(_ rotation: inout Rotation) -> Rotation.Step {
        let step = rotation.step(observation)
        switch step {
        case .introduce(let generation):
            let (authority, key) = Authority.make(
                generation: generation, after: current, Self.validity)
            (next, record) = (authority.issuer(with: key), record.introducing(authority))
        case .wait(let laggards):
            for index in machines.indices where machines[index].isOnline {
                if laggards.contains(where: { $0.needsKeyAt == machines[index].name }) {
                    machines[index].issuers.append(next!)
                }
            }
        case .switchCredentials: current = next!
        case .store(let authorities): record = Authorities(decoding: authorities.encoded)!
        case .rewriteFolder: configured = current
        case .finish: next = nil
        case .pause, .refuse: break
        }
        return step
    }

    /// The machine follows the store, renews its certificate if that is due, and reports.
    mutating func advance(_ index: Int) {
        var machine = machines[index]
        guard machine.isOnline, !machine.runsOlderRelease else { return }
        machine.trust.adopt(record)
        let authorities = machine.trust.authorities
        let signer = machine.role == .member ? machine : machines[0]
        let issuer = signer.issuer(of: signer.trust.authorities.signer)
        if let issuer, machine.trust.standing(of: machine.certificate, canSign: true) != .current {
            machine.certificate = issuer.issue(
                .client(machine.role.user(machine.name)), for: machine.key.publicKey, Self.validity)
        }
        let hasKey = machine.issuer(of: authorities.newest) != nil
        machine.report = TrustReport(
            decoding: TrustReport(authorities, certificate: machine.certificate, hasKey: hasKey)
                .encoded)
        machines[index] = machine
    }

    /// Returns the last step, after enough of them for a whole rotation.
    @discardableResult
    mutating func run(_ rotation: Rotation = Rotation()) -> Rotation.Step {
        var rotation = rotation
        for _ in 0..<15 {
            let step = step(&rotation)
            switch step {
            case .finish, .pause, .refuse: return step
            default: for index in machines.indices { advance(index) }
            }
        }
        return step(&rotation)
    }

    /// Every machine accepts the certificate of every other, and the operator's.
    var isConnected: Bool {
        let shown =
            machines.map(\.certificate) + [
                current.issue(.client("root"), Self.validity).certificate
            ]
        return machines.allSatisfy { shown.allSatisfy($0.accepts) }
    }
}
