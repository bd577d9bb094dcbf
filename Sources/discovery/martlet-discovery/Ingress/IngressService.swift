import Base
import Client
import Daemon
import DaemonMain
import DiscoveryConfig
import EventLoop
import Glibc
import HostNetwork
import Ingress
import NetworkModel
import ServiceRegistration
import Wire

/// Keeps haproxy as `IngressState` wants it, orders certificates, and holds the floating address.
///
/// A path unit starts it when the plan names this machine, and it exits when that ends. haproxy goes on
/// serving while it is stopped.
final class IngressService: Service {
    private let context: DaemonContext
    private let files: IngressFiles
    private let proxy: ProxyRunner
    private let orderer: CertificateOrderer
    private let floating: FloatingAddressHolder
    private let withdrawal: Withdrawal
    private var takenPorts: TakenPorts
    private let requests: RequestMonitor
    private let publisher: StatusPublisher
    private let client: Client
    private var state: IngressState
    private var replicas: [[UInt8]: Replica] = [:]
    private var secrets: [String: Replica] = [:]
    private var unread: Set<[UInt8]> = []
    private var stale: Set<[UInt8]> = []
    private var timer: Timer?
    private var pending: Timer?
    private var ticks = 0
    private let hasSavedState: Bool
    private var isLeaving = false

    private static let interval = Instant.Span.seconds(1)
    /// For so many intervals after its start, it waits for the store before it acts on saved records.
    private static let startupWait = 3
    /// At every so many intervals it looks at what changes without an event: addresses and the time.
    private static let review = 5

    init(_ options: Options, _ context: DaemonContext) throws {
        self.context = context
        let machine = options.host.machine
        state = IngressState(machine: machine)
        files = try IngressFiles(context.log)
        hasSavedState = files.load(into: &state)
        client = context.connect(options.store, keyring: try context.keyring(options.store))
        context.followAddress(options.store, from: options.store.machineAddress ?? "") { _ in }
        proxy = ProxyRunner(on: context.loop, files, context.log)
        orderer = CertificateOrderer(client, context.log)
        floating = FloatingAddressHolder(client, machine: machine, context.log)
        takenPorts = TakenPorts(config: files.lastConfig)
        withdrawal = Withdrawal(on: context.loop, proxy, context.log)
        requests = RequestMonitor(on: context.loop, context.log)
        publisher = StatusPublisher(
            client, key: SystemKeys.ingressStatuses + machine.utf8, of: "ingress", context.log)
        pending = Timer(on: context.loop) { [weak self] _ in self?.reconcile() }
        timer = Timer(on: context.loop) { [weak self] _ in self?.tick() }
        timer?.start(every: IngressService.interval)
        proxy.onChange = { [weak self] in self?.publish() }
        proxy.onInfo = requests.read
        for prefix in NetworkRecords.prefixes + [SystemKeys.ingress, SystemKeys.ingressKeys] {
            follow(prefix)
        }
        context.ready("reading the domains")
    }

    var healthFailure: String? { proxy.failure }

    private func follow(_ prefix: [UInt8]) {
        unread.insert(prefix)
        replicas[prefix] = client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in
            self?.receive($0, under: prefix)
        }
    }

    private func receive(_ notice: Replica.Notice, under prefix: [UInt8]) {
        if case .stale = notice { stale.insert(prefix) } else { stale.remove(prefix) }
        if case .whole = notice { unread.remove(prefix) }
        if prefix == SystemKeys.ingressKeys {
            files.receive(keys: notice)
        } else {
            if case .whole(let pairs, _) = notice {
                state.keep(only: Set(pairs.map(\.key)), under: prefix)
            }
            notice.replay(reset: {}, apply: { state.apply($0.key, $1) })
        }
        if prefix != SystemKeys.ingressStatuses { reconcileSoon() }
    }

    private func reconcileSoon() {
        if pending?.isActive == false { pending?.start(after: .milliseconds(0)) }
    }

    private func tick() {
        ticks += 1
        let isDue = ticks % IngressService.review == 0 || ticks == IngressService.startupWait
        if isDue { _ = state.network.review() }
        withdrawal.tick(hasOthers: state.hasOtherIngressMachines)
        if isDue || isLeaving || files.hasNewLocalInstances || state.isReady != withdrawal.isPassing
        {
            reconcile()
        }
        guard !isLeaving else { return }
        proxy.check()
        requests.tick()
        if hasSavedState || unread.isEmpty { files.save(state) }
        floating.tick(
            address: proxy.served == nil ? "" : state.records.settings.floatingAddress,
            holder: state.records.floatingHolder)
        if unread.isEmpty, stale.isEmpty { orderer.advance(state) }
        publish()
    }

    private func reconcile() {
        let hasPlan = !unread.contains(SystemKeys.networkPlan)
        if isLeaving || hasPlan && !state.isIngressMachine && mustLeave { return leave() }
        followStatuses(if: hasPlan && state.head.orderer == state.machine)
        let hasRecords = unread.subtracting([SystemKeys.ingressStatuses]).isEmpty
        guard state.isIngressMachine,
            hasRecords || hasSavedState && ticks >= IngressService.startupWait
        else { return }
        files.refresh(&state)
        followSecrets(state.head.secrets)
        state.isReady = withdrawal.isPassing
        let listening = state.tcpPorts.filter { ThisMachine.callers(at: $0) != nil }
        // haproxy makes this socket before it listens, so this order never takes it for another program.
        let isRunning = FileStamp(of: ProxyConfig.masterSocket) != nil
        state.takenPorts = takenPorts.among(
            state.tcpPorts, listening: listening, isProxyRunning: isRunning)
        let sites = state.sites(at: Loop.wallClock, after: proxy.served)
        proxy.serve(sites)
        requests.follow(state, sites)
    }

    /// The end of this process is what stops haproxy. It is started again if it still has to order.
    private var mustLeave: Bool { proxy.isConfigured || state.head.orderer != state.machine }

    private func leave() {
        if !isLeaving { context.log.notice("this machine is no longer needed for the ingress") }
        isLeaving = true
        proxy.close()
        floating.tick(address: "", holder: nil)
        files.removeAll()
        followSecrets([])
        publisher.set(nil)
        let isStillMarked = FileStamp(of: IngressHost.wantedFile) != nil
        // Discovery removes its file within moments. Until then, systemd would start this again.
        guard publisher.isSettled, !isStillMarked || state.head.involves(state.machine) || ticks > 5
        else { return }
        kill(getpid(), SIGTERM)
        timer?.stop()
        pending.take()?.close()
    }

    private func followSecrets(_ names: [String]) {
        state.secrets.follow(names, at: Loop.wallClock)
        for name in Set(secrets.keys).subtracting(names) {
            secrets.removeValue(forKey: name)?.cancel()
        }
        for name in names where secrets[name] == nil {
            secrets[name] = client.replica(SystemKeys.secrets + name.utf8, to: []) {
                [weak self] notice in
                guard let self else { return }
                notice.replay(
                    reset: { state.secrets.set(name, nil) }, apply: { state.secrets.set(name, $1) })
                reconcileSoon()
            }
        }
    }

    /// Only the ordering machine needs them, and a worker may not read them.
    private func followStatuses(if isNeeded: Bool) {
        let prefix = SystemKeys.ingressStatuses
        guard isNeeded != (replicas[prefix] != nil) else { return }
        if isNeeded { return follow(prefix) }
        replicas.removeValue(forKey: prefix)?.cancel()
        unread.remove(prefix)
        stale.remove(prefix)
    }

    /// The status of the last process stays until this one knows better.
    private func publish() {
        guard !isLeaving, proxy.hasResult || !state.isIngressMachine && unread.isEmpty else {
            return
        }
        let sites = proxy.served
        publisher.set(
            IngressStatus(
                isServing: sites != nil, generation: sites?.generation ?? 0,
                failure: proxy.failure ?? "", thumbprint: sites?.thumbprint ?? "",
                certificates: sites?.certificates ?? [], unavailable: sites?.unavailable ?? [],
                orderFailure: state.head.orderer == state.machine ? orderer.failure ?? "" : "",
                floatingFailure: floating.failure ?? "", domainFailures: sites?.failures ?? [],
                failing: requests.failing
            ).encoded)
        let hosts = counted(state.records.domains.count, "host")
        context.report(proxy.failure ?? (sites == nil ? "ordering for " : "serving ") + hosts)
    }

    func stop(then done: @escaping () -> Void) {
        if !isLeaving, hasSavedState || unread.isEmpty { files.save(state) }
        for replica in Array(replicas.values) + secrets.values { replica.cancel() }
        timer.take()?.close()
        pending.take()?.close()
        publisher.close()
        proxy.close()
        floating.close { [self] in requests.close(isLeaving: isLeaving, then: done) }
    }
}
