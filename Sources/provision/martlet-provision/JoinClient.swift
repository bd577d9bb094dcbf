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
    /// The CA that a member has last proven to have.
    private(set) var ca: Certificate?
    /// Called with the address of a member that has said that this machine was removed.
    var onRemoval: (String) -> Void = { _ in }
    private let context: DaemonContext
    private let settings: JoinSettings
    private let trust: TrustFollower
    private let probes = SharedRequests<Joiner.Probe>()
    private let statuses = SharedRequests<Result<JoinStatusResponse, JoinFailure>>()
    /// TLS with this machine's certificate, and the stamps of the files that it was read from.
    private var own: (tls: TLSContext, stamps: [FileStamp?])?
    /// The connections on which a member keeps asking the others for their status.
    private var kept: [String: (channel: Channel, tls: TLSContext)] = [:]

    init(_ context: DaemonContext, _ settings: JoinSettings, _ trust: TrustFollower) {
        self.context = context
        self.settings = settings
        self.trust = trust
    }

    /// Those of the machine or, before it has any, the one that the token names.
    func authorities() throws(JoinFailure) -> [Certificate] {
        try trust.trust()?.authorities.trusted.map(\.certificate) ?? ca.map { [$0] } ?? []
    }

    func probe(_ member: String, former: LastCluster?, then done: @escaping (Joiner.Probe) -> Void)
    {
        probes.request(to: member, then: done) { done in
            verifiedStatus(of: member) { [self] outcome in
                switch outcome {
                case .failure(let failure): done(.unreachable(failure.description))
                case .success(nil): reportOtherCluster(to: member) { done(.otherCluster) }
                case .success(let status?): done(Joiner.Probe(status, former: former))
                }
            }
        }
    }

    /// Fetches the member's CA without trusting it, compares it with the token, and only then asks
    /// over a verified connection. The answer is nil if the member is in another cluster.
    private func verifiedStatus(
        of member: String, then done: @escaping (Result<JoinStatusResponse?, JoinFailure>) -> Void
    ) {
        status(of: member, .unverified()) { [self] outcome in
            do throws(JoinFailure) {
                let denied = try TrustFiles.denied()
                guard let shown = try recognizedCA(in: try outcome.get()),
                    let trusting = try? TLSContext(
                        certifiedKey: nil, authorities: [shown], denied: denied)
                else { return done(.success(nil)) }
                ca = shown
                status(of: member, trusting) { [self] in done($0.flatMap(catchUp)) }
            } catch {
                done(.failure(error))
            }
        }
    }

    /// The member's CA, if this machine trusts it or a CA that has endorsed it. A machine that has not joined
    /// goes no further with a retired CA.
    private func recognizedCA(in status: JoinStatusResponse) throws(JoinFailure) -> Certificate? {
        let pem = status.ca
        guard let shown = try? Certificate.all(pem: pem.span).first else { return nil }
        let anchors =
            try trust.trust()?.authorities.trusted.map(\.fingerprint) ?? [settings.token.caHash]
        if anchors.contains(shown.fingerprint) { return shown }
        guard let record = Authorities(decoding: status.authorities),
            record.leads(from: anchors, to: shown.fingerprint)
        else { return nil }
        let hasJoined = FileStamp(of: StoreSettings.clusterFile) != nil
        return hasJoined || record.trusted.contains { anchors.contains($0.fingerprint) }
            ? shown : nil
    }

    private func catchUp(with status: JoinStatusResponse) -> Result<
        JoinStatusResponse?, JoinFailure
    > {
        Result { () throws(JoinFailure) in
            if let record = Authorities(decoding: status.authorities) { try trust.adopt(record) }
            return status
        }
    }

    /// Asks with this machine's certificate, and then without: the machine may have missed a rotation,
    /// or have been removed.
    func status(
        of member: String, then done: @escaping (Result<JoinStatusResponse, JoinFailure>) -> Void
    ) {
        let tls: TLSContext
        do throws(JoinFailure) { tls = try ownContext() } catch { return done(.failure(error)) }
        statuses.request(to: member, then: done) { done in
            status(of: member, tls, keeps: settings.role == .member) { [self] outcome in
                guard case .failure = outcome else { return done(outcome) }
                verifiedStatus(of: member) { [self] second in
                    guard let status = try? second.get() else { return done(outcome) }
                    askAboutRemoval(member) { done(.success(status)) }
                }
            }
        }
    }

    /// Only a member's answer counts. A refused handshake proves nothing.
    private func askAboutRemoval(_ member: String, then done: @escaping () -> Void) {
        guard let certificate = own?.tls.certifiedKey?.certificate, let tls = try? anonymous()
        else { return done() }
        let request = JoinStatusRequest(
            user: certificate.commonName ?? "", publicKey: certificate.publicKey?.pem ?? [])
        call(.joinStatus, request, member, tls, Limits.probe, over: MemberTransport()) {
            [self] (outcome: Result<JoinStatusResponse, JoinFailure>) in
            if (try? outcome.get())?.isRemoved == true { onRemoval(member) }
            done()
        }
    }

    private func ownContext() throws(JoinFailure) -> TLSContext {
        let stamps = MachineFiles.contextFiles.map { FileStamp(of: $0) }
        if let own, own.stamps == stamps { return own.tls }
        let tls = try MachineFiles.context()
        own = (tls, stamps)
        return tls
    }

    /// Asks to join without the secret, so that the member's log shows the mistake too.
    private func reportOtherCluster(to member: String, then done: @escaping () -> Void) {
        let request = JoinRequest(token: settings.token.withoutSecret, machine: ThisMachine.name)
        call(.join, request, member, .unverified(), Limits.probe) {
            (_: Result<JoinResponse, JoinFailure>) in done()
        }
    }

    /// Only after a probe of this member has succeeded. `new` is a certificate that is not installed yet.
    func join(
        _ member: String, addresses: [String], withToken: Bool = true, isCertified: Bool = true,
        as new: Certificate? = nil,
        then done: @escaping (Result<JoinResponse, JoinFailure>) -> Void
    ) {
        do throws(JoinFailure) {
            let request = JoinRequest(
                token: withToken ? settings.token.text : "", machine: ThisMachine.name,
                machineID: ThisMachine.id,
                role: settings.role == .member ? .roleMember : .roleWorker, addresses: addresses,
                publicKey: try MachineFiles.privateKey().publicKey.pem, labels: MachineFiles.labels)
            // A token that has ended admits only a machine that has a certificate.
            let showsCertificate = settings.role == .member || !withToken || isCertified
            let tls =
                try new != nil
                ? MachineFiles.context(with: new) : showsCertificate ? ownContext() : anonymous()
            call(.join, request, member, tls, Limits.admission, done)
        } catch {
            done(.failure(error))
        }
    }

    private func anonymous() throws(JoinFailure) -> TLSContext {
        guard
            let tls = try? TLSContext(
                certifiedKey: nil, authorities: authorities(), denied: TrustFiles.denied())
        else {
            throw .transient("no member has sent the CA certificate yet")
        }
        return tls
    }

    private func status(
        of member: String, _ tls: TLSContext, keeps: Bool = false,
        then done: @escaping (Result<JoinStatusResponse, JoinFailure>) -> Void
    ) {
        call(.joinStatus, JoinStatusRequest(), member, tls, Limits.probe, keeps: keeps, done)
    }

    /// A call that `keeps` its connection leaves it to the next such call, unless it fails.
    private func call<Answer: WireMessage>(
        _ method: Method, _ request: some WireMessage, _ member: String, _ tls: TLSContext,
        _ timeout: Instant.Span, keeps: Bool = false,
        over transport: any Transport = DirectTransport(),
        _ done: @escaping (Result<Answer, JoinFailure>) -> Void
    ) {
        let send = { [self] (channel: Channel) -> Void in
            channel.call(method, timeout: timeout) {
                request.encode(into: &$0)
            } then: { [self] failure, body in
                if keeps, failure == nil {
                    kept[member] = (channel, tls)
                } else {
                    context.loop.nextTurn { channel.close() }
                }
                if let failure { return done(.failure(JoinFailure(failure, from: member))) }
                guard let answer = try? Answer(decoding: body) else {
                    return done(.failure(.transient("\(member) sent an invalid response")))
                }
                done(.success(answer))
            }
        }
        if keeps, let earlier = kept.removeValue(forKey: member) {
            if earlier.channel.isUp, earlier.tls === tls { return send(earlier.channel) }
            earlier.channel.close()
        }
        connect(to: member, tls, transport, onUp: send) { done(.failure(.transient($0))) }
    }

    /// Makes one connection, and waits for it even if the handshake is slow. It is not made again.
    private func connect(
        to member: String, _ tls: TLSContext, _ transport: any Transport,
        onUp: @escaping (Channel) -> Void,
        onFailure: @escaping (String) -> Void
    ) {
        let channel = Channel(
            on: context.loop, to: .host(member, port: Join.port),
            Settings(software: context.software),
            generator: SeededGenerator(seed: Loop.seed(), name: "join"), keyring: Keyring(tls),
            transport: transport)
        channel.onUp = { [unowned channel] _ in
            channel.onDown = { [unowned channel] _ in channel.close() }
            onUp(channel)
        }
        channel.onDown = { [unowned channel] reason in
            channel.close()
            onFailure(reason)
        }
        channel.start()
    }
}

/// Accepts only a member. A worker may have a certificate for the address that a member once had.
private struct MemberTransport: Transport {
    func connect(
        on loop: Loop, to address: Address, limit: Instant.Span,
        then: @escaping (Result<EventLoop.Stream, TransportFailure>) -> Void
    ) -> () -> Void {
        DirectTransport().connect(on: loop, to: address, limit: limit, then: then)
    }

    func expectedPeer(at host: String) -> ExpectedPeer { .anyMember }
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
