import Base
import Daemon
import DaemonMain
import Disk
import EventLoop
import MemberConfig
import RPC
import Raft
import Secrets
import Store
import TLS
import WAL
import Wire

/// The process's exit code. `services/` and `compose/parts/cluster/supervise` depend on these values.
enum ExitStatus: Int32, Comparable {
    case clean = 0
    /// The failure may be temporary, so a restart can help.
    case failed = 1
    /// A restart cannot help: the member was removed, lost its data or runs too old a version. An
    /// operator must intervene.
    case permanent = 4

    static func < (left: ExitStatus, right: ExitStatus) -> Bool { left.rawValue < right.rawValue }
}

/// The daemon's lifecycle: opens storage and listeners, signals readiness and shuts down
/// gracefully.
final class MemberDaemon {
    private let options: Options
    private let log: Daemon::Log
    private lazy var notify = Notify(on: loop)
    private let loop = Loop()
    private var shell: Shell?
    private var clients: Server?
    private var peers: Server?
    private var metricsServer: MetricsServer?
    private var certificates: MemberCertificates?
    private var watchdog: Watchdog?
    private var stopSignals: ShutdownSignals?
    /// Bounds the leadership transfer during shutdown.
    private var handover: Timer?
    private var runFile: ExitStatusFile?
    private var exitStatus = ExitStatus.clean

    /// How long in-flight requests may take during shutdown.
    private static let drain = Instant.Span.seconds(2)
    /// The timeout for transferring leadership.
    private static let handoverTimeout = Instant.Span.seconds(1)

    init(_ options: Options) {
        self.options = options
        log = Daemon::Log(program: "martlet-store", level: options.logLevel)
    }

    /// Runs until the member stops and returns the exit code.
    func run() -> Int32 {
        do throws(StartupError) {
            try start()
        } catch {
            log.error(error.description)
            return error.exitStatus.rawValue
        }
        // LMDB has now allocated its 2 MiB list of dirty pages. As a mapping of its own it takes
        // memory only where it is used, whereas on the heap calloc would touch all of it.
        MemoryTrimmer.keepFreedMemory()
        loop.run()
        runFile?.recordCleanExit()
        return exitStatus.rawValue
    }

    private func start() throws(StartupError) {
        let secrecy = try MemberCertificates(options, log)
        self.certificates = secrecy
        let opened = try open(secrecy)
        runFile = opened.runFile
        if let words = opened.runFile.previousExit.startupMessage(in: options.data) {
            if opened.runFile.previousExit == .killed {
                log.notice(words)
            } else {
                log.error(words)
            }
        }
        for warning in opened.recoveryWarnings { log.warning(warning) }
        let links = PeerLinks(
            on: loop, identity: opened.identity, software: Options.software,
            keyring: secrecy.peers)
        let settings = options.settings.limited(by: opened.directory.budget)
        let shell = Shell(on: loop, opened, settings: settings, links: links)
        shell.report = { [weak self] in self?.handle($0) }
        shell.startSecrets(with: secretsKeyFile())
        self.shell = shell
        let box = CrashDumpBuffers(capacity: shell.store.recordedPieces)
        shell.store.attach(box)
        CrashHandler.install(opened.runFile, box)
        if let doubt = opened.corruption { shell.reportCorruptState(doubt) }
        // Handle signals before listening: a client that can connect may stop the daemon right
        // away.
        try handleSignals()
        try openListeners(opened.identity, shell, links, secrecy)
        try openMetricsServer(shell)
        watchdog = Watchdog(on: loop, notify)
        unsafe CrashHandler.hasWatchdog = watchdog != nil
        log.info(
            "member '\(options.name)' (\(hex(opened.identity.member))) started",
            (name: "member", value: hex(opened.identity.member)),
            (name: "data", value: options.data))
        notify.ready(shell.status)
    }

    private func open(_ secrecy: MemberCertificates) throws(StartupError) -> MemberStorage {
        let isNew = try MemberStorage.isNew(options.data)
        let founding: ClusterBootstrap
        if isNew, let address = options.join {
            founding = try ClusterJoin.join(options, at: address, secrecy.keyringForJoin())
        } else {
            do throws(ClusterBootstrap.Fault) {
                founding = try ClusterBootstrap(
                    name: options.name, peerAddress: options.peerAddress,
                    clientAddresses: options.clientAddresses,
                    initialCluster: options.initialCluster, token: options.clusterToken)
            } catch {
                throw .bootstrap(error)
            }
        }
        return try MemberStorage.open(
            options.data, name: options.name, version: Options.version,
            supported: options.settings.supportedVersion, bootstrap: founding,
            isExplicit: options.initialCluster != nil, wallClock: Loop.wallClock.nanoseconds,
            newBirth: Loop.seed(), acceptClock: options.acceptClock, repair: options.repair)
    }

    private func secretsKeyFile() -> SecretsKeyFile {
        if let path = options.secretsKeyFile { return SecretsKeyFile(path: path) }
        let file = SecretsKeyFile(dataDirectory: options.data)
        if file == SecretsKeyFile(inside: options.data) {
            log.warning(
                "the secrets key file '\(file.path)' is inside the data directory, so a copy of "
                    + "the directory reveals the secrets; move it and set --secrets-key-file")
        }
        return file
    }

    // MARK: Listeners

    private func openListeners(
        _ identity: Identity, _ shell: Shell, _ links: PeerLinks, _ secrecy: MemberCertificates
    ) throws(StartupError) {
        let own = RPC::Settings(
            software: Options.software, clusterID: identity.cluster,
            memberID: identity.member.rawValue)
        let clients = Server(on: loop, own)
        clients.onConnection = { [weak shell] in shell?.serve($0) }
        clients.security = secrecy.clients.map { Security($0, expecting: .user) }
        let strangers = RejectedConnectionLog(log)
        clients.onClose = { [weak shell, loop] connection, reason in
            shell?.left(connection)
            strangers.connectionClosed(connection, reason, at: loop.now)
        }
        let peers = Server(on: loop, PeerLinks.attentive(own))
        peers.security = secrecy.peers.map { Security($0, expecting: .anyMember) }
        peers.onConnection = { links.serve($0) }
        peers.onClose = { [loop] in
            links.left($0)
            strangers.connectionClosed($0, $1, at: loop.now)
        }
        for server in [clients, peers] {
            server.onFailure = { [weak self] in self?.log.warning($0.description) }
        }
        do throws(LoopFailure) {
            try open(clients)
            try peers.listen(on: options.peerListen)
        } catch {
            throw .other(error.description)
        }
        self.clients = clients
        self.peers = peers
        shell.plaintextAddresses = PlaintextListeners.report([clients, peers], to: log)
    }

    private func open(_ clients: Server) throws(LoopFailure) {
        let activated = Activation.sockets()
        for socket in activated {
            try clients.adopt(descriptor: socket.descriptor, socket.kind)
        }
        let access = Listener.Access(mode: 0o660, group: options.socketGroup)
        // martlet-store.socket may be listening on the default path already.
        let defaultPath = "/run/martlet/store.sock"
        let hasDefault = activated.contains { $0.kind == .unix }
        for path in options.listenUnix where !(hasDefault && path == defaultPath) {
            try clients.listen(on: .unix(path), access: access)
        }
        for address in options.listen { try clients.listen(on: address) }
        if activated.isEmpty, options.listenUnix.isEmpty, options.listen.isEmpty {
            try clients.listen(on: .unix(defaultPath), access: access)
        }
    }

    /// With several members on one machine only one gets the default port, which is not an error.
    private func openMetricsServer(_ shell: Shell) throws(StartupError) {
        do throws(LoopFailure) {
            metricsServer = try options.metrics.open(on: loop, defaultPort: 4403, log) {
                [weak shell] in
                shell?.serve($0, $1)
            }
        } catch {
            throw .other(error.description)
        }
    }

    // MARK: Logging and shutdown

    private func handle(_ report: Shell.Report) {
        switch report {
        case .leads(let term): log.info("became leader in term \(term.rawValue)")
        case .follows(let name, let term):
            log.info("following leader '\(name)' in term \(term.rawValue)")
        case .leaderless(let term): log.info("no leader in term \(term.rawValue)")
        case .peerUp(let name): log.info("connected to member '\(name)'")
        case .peerDown(let name, let words):
            log.warning("member '\(name)' is unreachable: \(words)")
        case .noSpace(let words):
            log.error("out of disk space: \(words); retrying automatically")
        case .slow(let words): log.warning("slow operation: \(words)")
        case .notice(let words): log.notice("\(words)")
        case .warning(let words): log.warning("\(words)")
        case .snapshotFailed(let words): log.warning("snapshot transfer failed: \(words)")
        case .audit(let line, let peer): logAudit(line, from: peer)
        case .auditSkipped(let count):
            log.warning("audit: too many events at once; \(count) not logged")
        case .damage(let words): log.error("disk corruption detected: \(words)")
        case .alarm(let words, true): log.error("alarm raised: \(words)")
        case .alarm(let words, false): log.notice("alarm cleared: \(words)")
        case .health(.sound):
            log.notice("this member is healthy again; it is serving requests and voting")
        case .health(.suspect):
            log.error(
                "this member's data is corrupt: it will not serve requests or become leader until "
                    + "it has installed a snapshot from the leader")
        case .health:
            log.warning(
                "this member cannot become leader until it has recovered its missing log entries")
        case .fatal(let words):
            log.error("stopping after a storage failure: \(words)")
            end(.failed)
        case .duplicateMember(let words):
            log.error("stopping: \(words)")
            end(.failed)
        case .mustStop(let words): stopPermanently(words)
        case .raised(let version): log.notice("cluster version is now \(version.name)")
        case .peerRejected(let name, let words):
            log.warning("rejected member '\(name)': \(words)")
        case .removed:
            stopPermanently(
                "this member was removed from the cluster. To rejoin, empty '\(options.data)' and "
                    + "start it with --join and the address of any member")
        }
        if let shell, exitStatus < .permanent { notify.status(shell.status) }
        drainIfHandedOver()
    }

    private func logAudit(_ line: AuditLine, from peer: String) {
        let method = "\(Method(rawValue: Int32(bitPattern: line.method)))"
        let outcome = line.outcome == .none ? "done" : "refused, \(line.outcome)"
        let who = line.user.isEmpty ? "anonymous" : "'\(line.user)'"
        log.info(
            "audit: \(who) from \(peer): \(method)"
                + (line.subject.isEmpty ? "" : " \(line.subject)") + ": \(outcome)",
            (name: "audit_user", value: line.user), (name: "audit_from", value: peer),
            (name: "audit_method", value: method), (name: "audit_subject", value: line.subject),
            (name: "audit_outcome", value: outcome))
    }

    private func handleSignals() throws(StartupError) {
        do throws(LoopFailure) {
            stopSignals = try ShutdownSignals(on: loop) { [weak self] in self?.stop() }
            try certificates?.reloader.watch(on: loop)
        } catch {
            throw .other(error.description)
        }
    }

    /// Transfers leadership, drains client requests and exits.
    private func stop() {
        notify.stopping("stopping")
        log.info("stopping")
        shell?.retire()
        let limit = Timer(on: loop) { [weak self] _ in self?.handedOver() }
        limit.start(after: MemberDaemon.handoverTimeout)
        handover = limit
        drainIfHandedOver()
    }

    private func drainIfHandedOver() {
        if handover != nil, shell?.mustHandOver == false { handedOver() }
    }

    private func handedOver() {
        guard let limit = handover.take() else { return }
        limit.close()
        clients?.drain(within: MemberDaemon.drain) { [weak self] in self?.end(.clean) }
    }

    /// Stops permanently and logs what to do. Several peers may report the same reason; it is
    /// logged once.
    private func stopPermanently(_ words: String) {
        guard exitStatus < .permanent else { return }
        notify.stopping(words)
        log.error("stopping permanently: \(words)")
        end(.permanent)
    }

    private func end(_ departure: ExitStatus) {
        self.exitStatus = max(self.exitStatus, departure)
        loop.stop()
    }
}
