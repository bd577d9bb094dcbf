import Base
import Daemon
import DaemonMain
import EventLoop
import Join
import RPC
import TLS
import Wire

/// Calls the join ports of members.
final class JoinClient {
    /// The CA that the token names, once a member has shown it.
    private(set) var ca: Certificate?
    private let context: DaemonContext
    private let settings: JoinSettings

    init(_ context: DaemonContext, _ settings: JoinSettings) {
        self.context = context
        self.settings = settings
    }

    /// Fetches the member's CA without trusting it, compares it with the token, and only then asks
    /// over a verified connection.
    func probe(_ member: String, then done: @escaping (Joiner.Probe) -> Void) {
        status(of: member, .unverified()) { [self] outcome in
            switch outcome {
            case .failure(let failure): done(.unreachable(failure.description))
            case .success(let status):
                let pem = status.ca
                guard let shown = try? Certificate.all(pem: pem.span).first,
                    shown.fingerprint == settings.token.caHash,
                    let trusting = try? TLSContext(certifiedKey: nil, authorities: [shown])
                else { return reportOtherCluster(to: member) { done(.otherCluster) } }
                ca = shown
                verifiedProbe(member, trusting, done)
            }
        }
    }

    private func verifiedProbe(
        _ member: String, _ tls: TLSContext, _ done: @escaping (Joiner.Probe) -> Void
    ) {
        status(of: member, tls) { outcome in
            switch outcome {
            case .success(let status):
                done(status.joined ? .joined : status.knowsCluster ? .knowsCluster : .notJoined)
            case .failure(let failure): done(.unreachable(failure.description))
            }
        }
    }

    /// Asks with this machine's certificate.
    func status(
        of member: String, then done: @escaping (Result<JoinStatusResponse, JoinFailure>) -> Void
    ) {
        do throws(JoinFailure) {
            status(of: member, try MachineFiles.context(), then: done)
        } catch {
            done(.failure(error))
        }
    }

    /// Asks to join without the secret, so that the member's log shows the mistake too.
    private func reportOtherCluster(to member: String, then done: @escaping () -> Void) {
        let request = JoinRequest(token: settings.token.withoutSecret, machine: ThisMachine.name)
        call(.join, request, member, .unverified(), Limits.probe) {
            (_: Result<JoinResponse, JoinFailure>) in done()
        }
    }

    /// Only after a probe of this member has succeeded.
    func join(
        _ member: String, addresses: [String], withToken: Bool,
        then done: @escaping (Result<JoinResponse, JoinFailure>) -> Void
    ) {
        do throws(JoinFailure) {
            let request = JoinRequest(
                token: withToken ? settings.token.text : "", machine: ThisMachine.name,
                machineID: ThisMachine.id,
                role: settings.role == .member ? .roleMember : .roleWorker, addresses: addresses,
                publicKey: try MachineFiles.privateKey().publicKey.pem)
            let showsCertificate = settings.role == .member || !withToken
            let tls = try showsCertificate ? MachineFiles.context() : anonymous()
            call(.join, request, member, tls, Limits.admission, done)
        } catch {
            done(.failure(error))
        }
    }

    private func anonymous() throws(JoinFailure) -> TLSContext {
        guard let ca, let tls = try? TLSContext(certifiedKey: nil, authorities: [ca]) else {
            throw .transient("no member has sent the CA certificate yet")
        }
        return tls
    }

    private func status(
        of member: String, _ tls: TLSContext,
        then done: @escaping (Result<JoinStatusResponse, JoinFailure>) -> Void
    ) {
        call(.joinStatus, JoinStatusRequest(), member, tls, Limits.probe, done)
    }

    private func call<Answer: WireMessage>(
        _ method: Method, _ request: some WireMessage, _ member: String, _ tls: TLSContext,
        _ timeout: Instant.Span, _ done: @escaping (Result<Answer, JoinFailure>) -> Void
    ) {
        let loop = context.loop
        let channel = Channel(
            on: loop, to: .host(member, port: Join.port), Settings(software: context.software),
            generator: SeededGenerator(seed: Loop.seed(), name: "join"), keyring: Keyring(tls))
        channel.call(method, timeout: timeout) {
            request.encode(into: &$0)
        } then: { failure, body in
            loop.nextTurn { channel.close() }
            if let failure { return done(.failure(JoinFailure(failure, from: member))) }
            guard let answer = try? Answer(decoding: body) else {
                return done(.failure(.transient("\(member) sent an invalid response")))
            }
            done(.success(answer))
        }
    }
}

extension JoinFailure {
    fileprivate init(_ failure: CallFailure, from member: String) {
        switch failure.cause {
        case .answered where failure.code == .notPermitted:
            self = .refused("the member at \(member) refused this machine: \(failure.message)")
        case .answered, .deadline: self = .transient("\(member): \(failure.message)")
        case .disconnected, .notSent: self = .transient(failure.message)
        }
    }
}
