import Base
import Client
import CloudConfig
import ClusterModel
import Daemon
import DaemonMain
import EventLoop
import Join
import Prometheus
import RPC
import TLS
import Wire

/// Performs the effects of a `Joiner`, and runs a member's join port.
final class JoinService: Service {
    let recovery: RecoveryWatch
    let trust: TrustFollower
    let storeMembers = MemberWatch()
    private let context: DaemonContext
    private let settings: JoinSettings
    private let certificateLifetime: Int64
    private let reporter: StatusReporter
    private let members: JoinClient
    private var joiner: Joiner
    private var machine: MachineState?
    private var timer: Timer?
    private var generator = SeededGenerator(seed: Loop.seed(), name: "join")
    private var interfaces: InterfaceWatch?
    /// A member's certificate, for its join port and its store client.
    private var keyring: Keyring?
    private var server: JoinServer?
    /// The members' addresses, as the store or the admitting member last told them.
    private var knownHosts: [String]?

    /// It holds also while a full disk refuses the marker.
    private var isRemoved = false

    private var name: String { machine?.name ?? ThisMachine.name }
    private var units: MachineUnits { MachineUnits(loop: context.loop, machine: name) }

    init(
        _ context: DaemonContext, _ settings: JoinSettings, certificateLifetime: Int64,
        _ reporter: StatusReporter
    ) {
        self.context = context
        self.settings = settings
        self.certificateLifetime = certificateLifetime
        self.reporter = reporter
        trust = TrustFollower(settings, context.log)
        members = JoinClient(context, settings, trust)
        recovery = RecoveryWatch(context, settings, members)
        joiner = Joiner(settings)
        timer = Timer(on: context.loop) { [weak self] _ in self?.observe() }
        interfaces = InterfaceWatch(on: context.loop) { [weak self] in self?.observe() }
        trust.onChange = { [weak self] in self?.trustChanged() }
        members.onRemoval = { [weak self] in self?.noteRemoval(by: $0) }
        observe()
    }

    var healthFailure: String? {
        guard let status = reporter.status else { return "starting" }
        guard status.state == .joined else { return status.message }
        let isValid = machine?.certificate?.isValid(at: MachineFiles.now) == true
        return isValid ? joiner.addressFailure : "this machine's certificate is not valid now"
    }

    func collectMetrics(into page: inout Exposition) {
        page.gauge(
            "martlet_provision_joined", .init(reporter.status?.state == .joined),
            "1 if this machine has joined its cluster.")
        page.gauge(
            "martlet_provision_certificate_expiry_seconds",
            .init(Int(machine?.certificate?.validity.to ?? 0)),
            "When this machine's certificate expires, in seconds since 1970.")
        page.counter(
            "martlet_provision_admissions_total", .init(server?.admitted ?? 0),
            "Joins and renewals that this member accepted.")
        page.counter(
            "martlet_provision_refusals_total", .init(server?.refused ?? 0),
            "Joins and renewals that this member refused.")
    }

    func stop(then done: @escaping () -> Void) {
        timer?.close()
        timer = nil
        interfaces?.close()
        recovery.close()
        server?.close()
        done()
    }

    // MARK: Events and effects

    private func readMachine() throws(JoinFailure) -> MachineState {
        var machine = try MachineFiles.observe(settings)
        try trust.amend(&machine)
        machine.storeMembers = storeMembers.hosts
        if isRemoved { machine.isRemoved = true }
        if machine.isRemoved, !MachineFiles.isRemoved {
            _ = try? MachineFiles.write([], to: RemovedMachine.marker)
        }
        try rememberCluster(of: machine)
        return machine
    }

    /// A failed write is repeated with the next observation, and must not hold up a renewal.
    private func rememberCluster(of machine: MachineState) throws(JoinFailure) {
        let record = machine.currentCluster(
            store: recovery.founding?.cluster
                ?? (recovery.isStoreStale ? nil : storeMembers.clusterID),
            authorities: [settings.token.caHash] + (try trust.trust()?.fingerprints ?? []))
        guard let record, record != machine.lastCluster else { return }
        _ = try? MachineFiles.write(record.encoded, to: MachineFiles.lastCluster)
    }

    private func noteRemoval(by member: String) {
        guard timer != nil, !MachineFiles.isRemoved else { return }
        context.log.warning("the member at \(member) says that this machine was removed")
        isRemoved = true
        do throws(JoinFailure) {
            try MachineFiles.write([], to: RemovedMachine.marker)
        } catch {
            context.log.error(error.description)
        }
        observe()
    }

    /// The machine may need a new certificate now.
    private func trustChanged() {
        if let keyring, let current = try? MachineFiles.context() { keyring.context = current }
        timer?.start(after: .milliseconds(0))
    }

    private func observe() {
        storeMembers.resume()
        if !storeMembers.hosts.isEmpty { knownHosts = storeMembers.hosts }
        do throws(JoinFailure) {
            machine = try readMachine()
            machine?.hasSeenWorker = server?.hasSeenWorker ?? false
            machine?.recoveredAt = recovery.recoveredAt
            try serve()
        } catch {
            reporter.report(JoinStatus(.joining, error.description))
            timer?.start(after: Limits.observeRetry)
            return
        }
        if let machine { send(.observed(machine)) }
    }

    private func send(_ event: Joiner.Event) {
        guard timer != nil else { return }
        for effect in joiner.step(event) {
            switch effect {
            case .report(let status): reporter.report(status)
            case .retry(let pause): timer?.start(after: spread(pause, after: event))
            case .probe(let member, let round):
                members.probe(member, former: machine?.formerCluster) { [weak self] in
                    self?.send(.probed(member, $0, round: round))
                }
            case .perform(let step):
                perform(step) { [weak self] failure in
                    self?.context.loop.nextTurn { self?.finished(failure) }
                }
            }
        }
    }

    /// Machines that have failed together do not come back together.
    private func spread(_ pause: Instant.Span, after event: Joiner.Event) -> Instant.Span {
        switch event {
        case .failed, .probed: Backoff.jittered(pause, &generator)
        case .observed, .succeeded: pause
        }
    }

    private func finished(_ failure: JoinFailure?) {
        guard timer != nil else { return }
        do throws(JoinFailure) {
            if let failure { throw failure }
            machine = try readMachine()
            guard machine?.recovery?.isRunning != true else {
                throw .transient("a recovery has begun")
            }
            try serve()
        } catch {
            return send(.failed(error))
        }
        send(.succeeded)
    }

    /// Opens a member's join port once it has a certificate, and admits others once it has joined.
    private func serve() throws(JoinFailure) {
        guard machine?.isRemoved != true else {
            server.take()?.close()
            return
        }
        guard settings.role == .member, let machine, machine.hasPinnedCA,
            machine.certificate?.commonName == settings.role.user(machine.name)
        else { return }
        if keyring == nil { keyring = Keyring(try MachineFiles.context()) }
        if server == nil, let keyring {
            let calls = RecoveryCalls(context, recovery, reporter) { [weak self] in
                self?.joiner.address
            }
            server = try JoinServer(context, settings, keyring, calls, trust)
        }
        guard let server, server.registrar == nil, let store = try MachineFiles.storeEndpoints()
        else { return }
        let client = context.connect(
            StoreSettings(endpoints: store, certificates: nil), keyring: keyring)
        server.registrar = Registrar(
            client, listed: settings.members, token: settings.token, trust: trust,
            certificateLifetime: certificateLifetime, context.log)
        recovery.check()
    }

    // MARK: Steps

    private func perform(_ step: Joiner.Step, _ done: @escaping Completion) {
        switch step {
        case .signCertificate(let addresses):
            complete(done) { () throws(JoinFailure) in try sign(addresses) }
        case .requestAdmission(let member, let addresses, let withToken):
            let isCertified = machine?.certificate?.isValid(at: MachineFiles.now) == true
            members.join(
                member, addresses: addresses, withToken: withToken, isCertified: isCertified
            ) { [self] outcome in
                do throws(JoinFailure) {
                    let response = try outcome.get()
                    try accept(response)
                    try adopt(response.cloudConfig, done)
                } catch {
                    done(error)
                }
            }
        case .requestPromotion(let member, let addresses):
            do throws(JoinFailure) {
                let certificate = try issue(addresses)
                members.join(member, addresses: addresses, as: certificate) { [self] outcome in
                    complete(done) { () throws(JoinFailure) in
                        try accept(outcome.get())
                        try install(certificate)
                        try MachineFiles.remove(MachineFiles.workerMarker)
                    }
                }
            } catch {
                done(error)
            }
        case .endPromotion:
            complete(done) { () throws(JoinFailure) in
                try MachineFiles.write([], to: Paths.promotion)
            }
        case .markWorker:
            complete(done) { () throws(JoinFailure) in
                try MachineFiles.write([], to: MachineFiles.workerMarker)
            }
        case .remember(let member):
            complete(done) { () throws(JoinFailure) in try MachineFiles.remember(member: member) }
        case .writeStoreConfig(let config):
            complete(done) { () throws(JoinFailure) in try write(config) }
        case .restartStore: units.restartStore(done)
        case .enableAccessControl: enableAccessControl(done)
        case .confirmIdentity(let member, _):
            let client = Client(
                on: context.loop, [.host(member, port: Join.storeClientPort)],
                software: context.software, keyring: keyring)
            run([confirmIdentity(client)], closing: client, done)
        case .writeClusterConfig:
            complete(done) { () throws(JoinFailure) in try writeClusterConfig() }
        case .startDaemons: units.startDaemons(done)
        case .leave: units.leave(done)
        case .announceAddress(let address):
            context.log.info("this machine's address is \(address)")
            complete(done) { () throws(JoinFailure) in
                try MachineFiles.write(Array("\(address)\n".utf8), to: AddressRule.choiceFile)
            }
        }
    }

    private func sign(_ addresses: [String]) throws(JoinFailure) {
        try install(issue(addresses))
        try keyring?.context = MachineFiles.context()
    }

    private func issue(_ addresses: [String]) throws(JoinFailure) -> Certificate {
        try MachineFiles.issuer().issue(
            .member(name, addresses: addresses), for: MachineFiles.privateKey().publicKey,
            lifetime: certificateLifetime)
    }

    private func accept(_ response: JoinResponse) throws(JoinFailure) {
        knownHosts = response.endpoints.compactMap(Join.host).compactMap(Join.unicastAddress)
        guard settings.role == .worker else { return }
        let pem = response.certificate
        let key = try MachineFiles.privateKey().publicKey.pem
        guard let ca = members.ca, let certificate = try? Certificate.all(pem: pem.span).first,
            certificate.workerName == name, certificate.publicKey?.pem == key
        else { throw .transient("the member sent no certificate for this machine") }
        if let objection = certificate.rejection(trusting: try members.authorities()) {
            throw .transient("cannot use the member's response: \(objection)")
        }
        if try trust.trust() == nil { try MachineFiles.write(ca.pem, to: MachineFiles.ca) }
        if machine?.isBehindNAT(certified: CertificateState(certificate).addresses) == true {
            try MachineFiles.write([], to: Paths.behindNAT)
        } else {
            try MachineFiles.remove(Paths.behindNAT)
        }
        try install(certificate)
    }

    /// The scheduler does not start before the join has ended, and so takes no unit without this.
    private func adopt(_ cloudConfig: [UInt8], _ done: @escaping Completion) throws(JoinFailure) {
        guard !cloudConfig.isEmpty, machine?.cluster == nil else { return done(nil) }
        try MachineFiles.write(cloudConfig, to: AdoptCommand.file, mode: 0o600)
        units.adoptCloudConfig(done)
    }

    private func install(_ certificate: Certificate) throws(JoinFailure) {
        try MachineFiles.write(certificate.pem, to: MachineFiles.certificate)
        context.log.info("new certificate, valid until \(Day.text(certificate.notAfter))")
    }

    private func write(_ config: StoreConfig) throws(JoinFailure) {
        let path = MachineFiles.storeConfig(of: name)
        // Each founding draws its own seed, and so has its own cluster ID.
        let seed = try MachineFiles.text(path).flatMap(StoreConfig.seed) ?? Hex.id(Loop.seed())
        let text = config.file(pki: MachineFiles.pki, seed: seed, options: settings.storeOptions)
        try MachineFiles.write(Array(text.utf8), to: path, mode: 0o640)
    }

    private func confirmIdentity(_ client: Client) -> Action {
        guard let key = keyring?.context.certifiedKey?.key.publicKey,
            let address = machine?.store?.address
        else { return { $0(.transient("this machine has no certificate yet")) } }
        let identity = Identity(
            role: .member, machineID: ThisMachine.id,
            publicKey: String(decoding: key.pem, as: UTF8.self), addresses: [address])
        return IdentityRecords(client: client, trust: trust).confirm(identity, of: name)
    }

    private func enableAccessControl(_ done: @escaping Completion) {
        let client = Client(
            on: context.loop, [LocalStore.socket], software: context.software)
        let enable = StoreUsers(client: client).enableAccessControl(founder: name)
        let forget: Action = {
            complete($0) { () throws(JoinFailure) in try RecoveryFiles.remove() }
        }
        // The recovered records list backups on disks that may be gone. Each member writes its own again.
        let statuses = DeleteRangeRequest(
            key: SystemKeys.backupStatuses, rangeEnd: SystemKeys.end(of: SystemKeys.backupStatuses))
        let clear = storeCall { client.delete(statuses, $0, then: $1) }
        let record = machine?.recovery?.announcement.map { [clear, client.save($0), forget] } ?? []
        let founding = FoundingRecord.write(with: client)
        run([confirmIdentity(client), enable] + record + [founding], closing: client, done)
    }

    private func run(_ actions: [Action], closing client: Client, _ done: @escaping Completion) {
        inOrder(actions) { [loop = context.loop] failure in
            loop.nextTurn { client.close() }
            done(failure)
        }
    }

    private func writeClusterConfig() throws(JoinFailure) {
        let hosts = settings.storeHosts(known: knownHosts ?? machine?.cluster ?? [])
        try MachineFiles.writeClusterConfig(
            endpoints: hosts.prefix(Client.maximumEndpoints).map {
                Join.endpoint($0, Join.storeClientPort)
            })
    }
}
